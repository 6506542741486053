//! Evaluations.

mod delete;
mod find;
mod list;
mod status;

pub(super) use find::find_eval;
pub(super) use status::StatusArgs;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `eval`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum EvalCommand {
        Delete(delete::DeleteArgs),
        List(list::ListArgs),
        Status(StatusArgs),
    }
}
