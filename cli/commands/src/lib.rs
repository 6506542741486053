//! The commands that ask a cluster, or work on its files: their tree, then a folder per noun and a file per verb.
//!
//! Limits: a command reads its arguments, asks, prints through [`Ui`](frontend::Ui), and returns its exit code. Output that
//! several nouns share is rendered in [`show`]. The commands that run agents are in `cli/src/local`.
#![forbid(unsafe_code)]

mod acl;
mod agent_info;
mod alloc;
mod answer;
mod check;
mod connect;
mod context;
mod deployment;
mod eval;
mod example;
mod explain;
mod external_service;
mod fmt;
mod history;
mod id_prefix;
mod import;
mod job;
mod login;
mod monitor;
mod namespace;
mod node;
mod operator;
mod plugin;
mod quota;
mod rebalance;
mod scaling;
mod server;
mod service;
mod setup;
pub mod show;
mod spec;
mod status;
mod system;
mod tls;
mod unlicensed;
mod var;
mod volume;
mod web;
mod what_if;

use clap::Subcommand;
use frontend::subcommands;

use self::acl::AclCommand;
use self::alloc::{AllocCommand, ExecArgs, FsArgs, LogsArgs};
use self::deployment::DeploymentCommand;
use self::eval::EvalCommand;
use self::explain::ExplainCommand;
use self::job::{
    ActionArgs, InitArgs, InspectArgs, JobCommand, PlanArgs, RunArgs, StartArgs, StopArgs, ValidateArgs,
};
use self::namespace::NamespaceCommand;
use self::node::NodeCommand;
use self::operator::{DebugArgs, OperatorCommand};
use self::plugin::PluginCommand;
use self::quota::QuotaCommand;
use self::server::ServerCommand;
use self::service::ServiceCommand;
use self::setup::SetupCommand;
use self::system::SystemCommand;
use self::unlicensed::{LicenseCommand, RecommendationCommand, SentinelCommand};
use self::var::VarCommand;
use self::volume::VolumeCommand;

subcommands! {
    /// The top-level commands of this crate.
    #[derive(Subcommand, Debug)]
    #[expect(private_interfaces, reason = "the crate above only parses and runs it")]
    pub enum Command {
        Run(RunArgs),
        Stop(StopArgs),
        Status(status::StatusArgs),
        /// Work with ACL policies, roles and tokens
        #[command(subcommand)]
        Acl(AclCommand),
        /// Work with jobs
        #[command(subcommand)]
        Job(JobCommand),
        /// Work with allocations
        #[command(subcommand)]
        Alloc(AllocCommand),
        /// Work with nodes
        #[command(subcommand)]
        Node(NodeCommand),
        AgentInfo(agent_info::AgentInfoArgs),
        #[command(hide = true)]
        Check(check::CheckArgs),
        /// Work with the service mesh
        #[command(subcommand)]
        Connect(connect::ConnectCommand),
        /// Save the settings of clusters by name, and switch between them
        #[command(subcommand)]
        Context(context::ContextCommand),
        /// Work with deployments
        #[command(subcommand)]
        Deployment(DeploymentCommand),
        /// Work with evaluations
        #[command(subcommand)]
        Eval(EvalCommand),
        /// Explain placement decisions and suggest fixes for failed placements
        #[command(subcommand)]
        Explain(ExplainCommand),
        Fmt(fmt::FmtArgs),
        History(history::HistoryArgs),
        /// Show the licence (nomadctl has none)
        #[command(subcommand, hide = true)]
        License(LicenseCommand),
        Monitor(monitor::MonitorArgs),
        Login(login::LoginArgs),
        /// Work with namespaces
        #[command(subcommand)]
        Namespace(NamespaceCommand),
        /// Work with resource quotas
        #[command(subcommand)]
        Quota(QuotaCommand),
        /// Work with storage plugins
        #[command(subcommand)]
        Plugin(PluginCommand),
        /// Work with sizing recommendations (not supported)
        #[command(subcommand, hide = true)]
        Recommendation(RecommendationCommand),
        /// Work with scaling policies
        #[command(subcommand)]
        Scaling(scaling::ScalingCommand),
        /// Work with Sentinel policies (not supported)
        #[command(subcommand, hide = true)]
        Sentinel(SentinelCommand),
        /// Work with servers
        #[command(subcommand)]
        Server(ServerCommand),
        /// Work with services
        #[command(subcommand)]
        Service(ServiceCommand),
        /// Configure Consul and Vault to trust workload identities
        #[command(subcommand)]
        Setup(SetupCommand),
        /// Run garbage collection and other maintenance
        #[command(subcommand)]
        System(SystemCommand),
        /// Create and inspect TLS certificates
        #[command(subcommand)]
        Tls(tls::TlsCommand),
        /// Work with variables
        #[command(subcommand)]
        Var(VarCommand),
        Ui(web::UiArgs),
        /// Work with volumes
        #[command(subcommand)]
        Volume(VolumeCommand),
        Import(Box<import::ImportArgs>),
        /// Tools for cluster operators
        #[command(subcommand)]
        Operator(OperatorCommand),
        Rebalance(rebalance::RebalanceArgs),
        /// Simulate a change to the cluster without making it
        #[command(subcommand)]
        Whatif(what_if::WhatIfCommand),
        #[command(hide = true)]
        Plan(PlanArgs),
        #[command(hide = true)]
        Validate(ValidateArgs),
        #[command(hide = true)]
        Init(InitArgs),
        #[command(hide = true)]
        Inspect(InspectArgs),
        #[command(hide = true)]
        Logs(LogsArgs),
        #[command(hide = true)]
        Exec(ExecArgs),
        #[command(hide = true)]
        Action(ActionArgs),
        #[command(hide = true)]
        Fs(FsArgs),
        #[command(hide = true)]
        AllocStatus(alloc::StatusArgs),
        #[command(hide = true)]
        ClientConfig(node::ConfigArgs),
        #[command(hide = true)]
        EvalStatus(eval::StatusArgs),
        #[command(hide = true)]
        NodeDrain(node::DrainArgs),
        #[command(hide = true)]
        NodeStatus(node::StatusArgs),
        #[command(hide = true)]
        ServerMembers(server::MembersArgs),
        #[command(hide = true)]
        ServerJoin(server::JoinArgs),
        #[command(hide = true)]
        ServerForceLeave(server::ForceLeaveArgs),
        #[command(hide = true)]
        Start(StartArgs),
        #[command(hide = true)]
        Debug(Box<DebugArgs>),
    }
}
