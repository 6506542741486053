//! The command tree.
//!
//! Limits: the tree and one match; nothing is done here.

use clap::{Parser, Subcommand};

use super::acl::AclCommand;
use super::alloc::{AllocCommand, ExecArgs, FsArgs, LogsArgs};
use super::config::ConfigCommand;
use super::deployment::DeploymentCommand;
use super::eval::EvalCommand;
use super::explain::ExplainCommand;
use super::import::ImportArgs;
use super::job::{
    ActionArgs, InitArgs, InspectArgs, JobCommand, PlanArgs, RunArgs, StartArgs, StopArgs, ValidateArgs,
};
use super::namespace::NamespaceCommand;
use super::node::NodeCommand;
use super::operator::{DebugArgs, OperatorCommand};
use super::plugin::PluginCommand;
use super::quota::QuotaCommand;
use super::scaling::ScalingCommand;
use super::server::ServerCommand;
use super::service::ServiceCommand;
use super::setup::SetupCommand;
use super::system::SystemCommand;
use super::tls::TlsCommand;
use super::unlicensed::{LicenseCommand, RecommendationCommand, SentinelCommand};
use super::var::VarCommand;
use super::volume::VolumeCommand;
use super::whatif::WhatIfCommand;
use super::{
    agent, agent_info, alloc, check, dev, eval, fmt, login, monitor, node, server, status, version, web,
};
use crate::CommandResult;
use crate::context::Context;

/// The program.
#[derive(Parser, Debug)]
#[command(name = "nomadctl", disable_help_flag = true, disable_help_subcommand = true)]
pub(crate) struct Cli {
    #[command(subcommand)]
    command: Command,
}

/// Everything that can be asked for.
#[derive(Subcommand, Debug)]
enum Command {
    Dev(dev::DevArgs),
    Agent(Box<agent::AgentArgs>),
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
    /// Work with configuration files of agents
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Work with deployments
    #[command(subcommand)]
    Deployment(DeploymentCommand),
    /// Work with evaluations
    #[command(subcommand)]
    Eval(EvalCommand),
    /// Say why something is placed where it is, or is not, and what would help
    #[command(subcommand)]
    Explain(ExplainCommand),
    Fmt(fmt::FmtArgs),
    Import(Box<ImportArgs>),
    /// Read the licence; there is none
    #[command(subcommand, hide = true)]
    License(LicenseCommand),
    Monitor(monitor::MonitorArgs),
    Login(login::LoginArgs),
    /// Work with namespaces
    #[command(subcommand)]
    Namespace(NamespaceCommand),
    /// Tools for cluster operators
    #[command(subcommand)]
    Operator(OperatorCommand),
    /// Work with resource quotas
    #[command(subcommand)]
    Quota(QuotaCommand),
    /// Work with storage plugins
    #[command(subcommand)]
    Plugin(PluginCommand),
    /// Work with recommendations of sizes; there are none
    #[command(subcommand, hide = true)]
    Recommendation(RecommendationCommand),
    /// Work with scaling policies
    #[command(subcommand)]
    Scaling(ScalingCommand),
    /// Work with Sentinel policies; there are none
    #[command(subcommand, hide = true)]
    Sentinel(SentinelCommand),
    /// Work with servers
    #[command(subcommand)]
    Server(ServerCommand),
    /// Work with services
    #[command(subcommand)]
    Service(ServiceCommand),
    /// Have Consul and Vault trust the identities of tasks
    #[command(subcommand)]
    Setup(SetupCommand),
    /// Run garbage collection and other maintenance
    #[command(subcommand)]
    System(SystemCommand),
    /// Make and read TLS certificates
    #[command(subcommand)]
    Tls(TlsCommand),
    /// Work with variables
    #[command(subcommand)]
    Var(VarCommand),
    Ui(web::UiArgs),
    Version(version::VersionArgs),
    /// Work with volumes
    #[command(subcommand)]
    Volume(VolumeCommand),
    /// Say what would happen, without doing it
    #[command(subcommand)]
    Whatif(WhatIfCommand),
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

/// Runs a command. Those that ask an agent run on a runtime of one thread; those that serve start their own.
pub(crate) fn dispatch(cli: Cli, context: &Context<'_>) -> CommandResult {
    match cli.command {
        Command::Dev(args) => args.run(context),
        Command::Agent(args) => args.run(context),
        Command::Version(args) => args.run(context),
        Command::Tls(command) => command.run(context),
        Command::Fmt(args) => args.run(context),
        Command::Config(command) => command.run(context),
        Command::Recommendation(command) => command.run(),
        asking => super::runtime::one_thread()?.block_on(ask(asking, context)),
    }
}

async fn ask(command: Command, context: &Context<'_>) -> CommandResult {
    match command {
        Command::Dev(args) => args.run(context),
        Command::Agent(args) => args.run(context),
        Command::Run(args) => args.run(context).await,
        Command::Stop(args) => args.run(context).await,
        Command::Status(args) => args.run(context).await,
        Command::Acl(command) => command.run(context).await,
        Command::Job(command) => command.run(context).await,
        Command::Alloc(command) => command.run(context).await,
        Command::Node(command) => command.run(context).await,
        Command::AgentInfo(args) => args.run(context).await,
        Command::Deployment(command) => command.run(context).await,
        Command::Eval(command) => command.run(context).await,
        Command::Explain(command) => command.run(context).await,
        Command::Fmt(args) => args.run(context),
        Command::Import(args) => args.run(context).await,
        Command::Check(args) => args.run(context).await,
        Command::Config(command) => command.run(context),
        Command::License(command) => command.run(context).await,
        Command::Monitor(args) => args.run(context).await,
        Command::Sentinel(command) => command.run(context).await,
        Command::Ui(args) => args.run(context).await,
        Command::Login(args) => args.run(context).await,
        Command::Namespace(command) => command.run(context).await,
        Command::Operator(command) => command.run(context).await,
        Command::Quota(command) => command.run(context).await,
        Command::Plugin(command) => command.run(context).await,
        Command::Recommendation(command) => command.run(),
        Command::Scaling(command) => command.run(context).await,
        Command::Server(command) => command.run(context).await,
        Command::Service(command) => command.run(context).await,
        Command::Setup(command) => command.run(context).await,
        Command::System(command) => command.run(context).await,
        Command::Tls(command) => command.run(context),
        Command::Var(command) => command.run(context).await,
        Command::Version(args) => args.run(context),
        Command::Volume(command) => command.run(context).await,
        Command::Whatif(command) => command.run(context).await,
        Command::Plan(args) => args.run(context).await,
        Command::Validate(args) => args.run(context).await,
        Command::Init(args) => args.run(context).await,
        Command::Inspect(args) => args.run(context).await,
        Command::Logs(args) => args.run(context).await,
        Command::Exec(args) => args.run(context).await,
        Command::Action(args) => args.run(context).await,
        Command::Fs(args) => args.run(context).await,
        Command::AllocStatus(args) => args.run(context).await,
        Command::ClientConfig(args) => args.run(context).await,
        Command::EvalStatus(args) => args.run(context).await,
        Command::NodeDrain(args) => args.run(context).await,
        Command::NodeStatus(args) => args.run(context).await,
        Command::ServerMembers(args) => args.run(context).await,
        Command::ServerJoin(args) => args.run(context).await,
        Command::ServerForceLeave(args) => args.run(context).await,
        Command::Start(args) => args.run(context).await,
        Command::Debug(args) => args.run(context).await,
    }
}
