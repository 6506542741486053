//! `whatif`: the effects of a change, without making it.

mod add;
mod ask;
mod drain;
mod lose;
mod run;
mod scale;
mod select;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `whatif`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum WhatIfCommand {
        Drain(drain::DrainArgs),
        Lose(lose::LoseArgs),
        Add(add::AddArgs),
        Run(run::RunArgs),
        Scale(scale::ScaleArgs),
    }
}
