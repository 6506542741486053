//! Tools of operators.

mod api;
mod audit;
mod autopilot;
mod client_state;
mod debug;
mod gossip;
mod metrics;
mod raft;
mod root;
mod scheduler;
mod snapshot;

pub(super) use debug::DebugArgs;

use super::unlicensed::RefusedArgs;
use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `operator`.
#[derive(clap::Subcommand, Debug)]
pub(super) enum OperatorCommand {
    Api(api::ApiArgs),
    Audit(audit::AuditArgs),
    /// Work with autopilot, which watches servers and removes dead ones
    #[command(subcommand)]
    Autopilot(autopilot::AutopilotCommand),
    ClientState(client_state::ClientStateArgs),
    /// Work with the gossip between servers
    #[command(subcommand)]
    Gossip(gossip::GossipCommand),
    Debug(Box<DebugArgs>),
    Metrics(metrics::MetricsArgs),
    /// Work with the Raft peers and log
    #[command(subcommand)]
    Raft(raft::RaftCommand),
    /// Work with the root keys, which encrypt variables and sign identities
    #[command(subcommand)]
    Root(root::RootCommand),
    /// Work with the scheduler configuration
    #[command(subcommand)]
    Scheduler(scheduler::SchedulerCommand),
    /// Save and restore the state of the servers
    #[command(subcommand)]
    Snapshot(snapshot::SnapshotCommand),
    /// Export utilization for licence reporting (not supported)
    #[command(hide = true)]
    Utilization(RefusedArgs),
}

impl OperatorCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            OperatorCommand::Api(args) => args.run(context).await,
            OperatorCommand::Audit(args) => args.run(context).await,
            OperatorCommand::Autopilot(command) => command.run(context).await,
            OperatorCommand::ClientState(args) => args.run(context),
            OperatorCommand::Gossip(command) => command.run(context).await,
            OperatorCommand::Debug(args) => args.run(context).await,
            OperatorCommand::Metrics(args) => args.run(context).await,
            OperatorCommand::Raft(command) => command.run(context).await,
            OperatorCommand::Root(command) => command.run(context).await,
            OperatorCommand::Scheduler(command) => command.run(context).await,
            OperatorCommand::Snapshot(command) => command.run(context).await,
            OperatorCommand::Utilization(args) => args.run(),
        }
    }
}
