//! `explain`: the reasons for a placement, or for a missing one.

mod alloc;
mod eval;
mod job;
mod page;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `explain`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ExplainCommand {
        Job(job::JobArgs),
        Alloc(alloc::AllocArgs),
        Eval(eval::EvalArgs),
    }
}
