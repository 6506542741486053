//! Node pools.

mod apply;
mod delete;
mod info;
mod init;
mod jobs;
mod list;
mod nodes;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `node pool`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum PoolCommand {
        Apply(apply::ApplyArgs),
        Delete(delete::DeleteArgs),
        Info(info::InfoArgs),
        Init(init::InitArgs),
        Jobs(jobs::JobsArgs),
        List(list::ListArgs),
        Nodes(nodes::NodesArgs),
    }
}
