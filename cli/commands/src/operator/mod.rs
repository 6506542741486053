//! Tools of operators that only ask a cluster.

mod api;
mod audit;
mod autopilot;
mod debug;
mod diagnose;
mod gossip;
mod metrics;
mod root;
mod scheduler;

pub(super) use debug::DebugArgs;
use frontend::subcommands;

use super::unlicensed::RefusedArgs;

subcommands! {
    /// The subcommands of `operator`, but for those in `cli/command_line/src/local/operator`.
    #[derive(clap::Subcommand, Debug)]
    #[expect(private_interfaces, reason = "the crate above only parses and runs it")]
    pub enum OperatorCommand {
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
