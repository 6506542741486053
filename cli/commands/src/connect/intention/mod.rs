//! Intentions of the service mesh.

mod check;
mod create;
mod delete;
mod list;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `connect intention`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum IntentionCommand {
        Check(check::CheckArgs),
        Create(create::CreateArgs),
        Delete(delete::DeleteArgs),
        List(list::ListArgs),
    }
}

/// The two services of an intention.
#[derive(clap::Args, Debug)]
struct PairArgs {
    /// Service that calls, as NAME or NAMESPACE/NAME
    #[arg(value_name = "source")]
    source: String,

    /// Service that is called
    #[arg(value_name = "destination")]
    destination: String,
}
