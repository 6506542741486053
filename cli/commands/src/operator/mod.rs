//! Tools of operators.

mod api;
mod audit;
mod autopilot;
mod client_state;
mod debug;
mod diagnose;
mod gossip;
mod metrics;
mod queue_flags;
mod raft;
mod root;
mod scheduler;
mod snapshot;

pub(super) use debug::DebugArgs;
use frontend::subcommands;

use super::unlicensed::RefusedArgs;

subcommands! {
    /// The subcommands of `operator`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum OperatorCommand {
        ClientState(client_state::ClientStateArgs),
        /// Work with the Raft peers and log
        #[command(subcommand)]
        Raft(raft::RaftCommand),
        /// Save and restore the state of the servers
        #[command(subcommand)]
        Snapshot(snapshot::SnapshotCommand),
        Api(api::ApiArgs),
        Audit(audit::AuditArgs),
        /// Work with autopilot, which watches servers and removes dead ones
        #[command(subcommand)]
        Autopilot(autopilot::AutopilotCommand),
        /// Work with the gossip between servers
        #[command(subcommand)]
        Gossip(gossip::GossipCommand),
        Debug(Box<DebugArgs>),
        Diagnose(diagnose::DiagnoseArgs),
        Metrics(metrics::MetricsArgs),
        /// Work with the root keys, which encrypt variables and sign identities
        #[command(subcommand)]
        Root(root::RootCommand),
        /// Work with the scheduler configuration
        #[command(subcommand)]
        Scheduler(scheduler::SchedulerCommand),
        /// Export utilization for licence reporting (not supported)
        #[command(hide = true)]
        Utilization(RefusedArgs),
    }
}
