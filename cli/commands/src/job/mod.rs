//! Jobs.

mod action;
mod adopt;
mod allocs;
mod deployments;
mod dispatch;
mod empty_disks;
mod ended;
mod eval;
mod find;
mod history;
mod init;
mod inspect;
mod launch;
mod lint;
mod periodic;
mod plan;
mod promote;
mod queue;
mod restart;
mod revert;
mod run;
mod scale;
mod scaling_events;
mod start;
mod status;
mod stop;
mod tag;
mod usage;
mod validate;
mod wait;

pub(super) use action::ActionArgs;
pub(super) use find::{find_job, in_namespace};
pub(super) use init::InitArgs;
pub(super) use inspect::InspectArgs;
pub(super) use plan::PlanArgs;
pub(super) use queue::queue_position;
pub(crate) use run::RunArgs;
pub(crate) use scale::GroupCount;
pub(super) use start::StartArgs;
pub(crate) use start::{copy_scaling_state, submission_of};
pub(super) use status::StatusArgs;
pub(super) use stop::StopArgs;
pub(super) use validate::ValidateArgs;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `job`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum JobCommand {
        Action(ActionArgs),
        Adopt(adopt::AdoptArgs),
        Allocs(allocs::AllocsArgs),
        Deployments(deployments::DeploymentsArgs),
        Dispatch(dispatch::DispatchArgs),
        Eval(eval::EvalArgs),
        History(history::HistoryArgs),
        Init(InitArgs),
        Inspect(InspectArgs),
        /// Work with periodic jobs
        #[command(subcommand)]
        Periodic(periodic::PeriodicCommand),
        Plan(PlanArgs),
        Promote(promote::PromoteArgs),
        Queue(queue::QueueArgs),
        Restart(restart::RestartArgs),
        Revert(revert::RevertArgs),
        Run(RunArgs),
        Scale(scale::ScaleArgs),
        ScalingEvents(scaling_events::ScalingEventsArgs),
        Start(StartArgs),
        Status(StatusArgs),
        Stop(StopArgs),
        /// Work with tags of job versions
        #[command(subcommand)]
        Tag(tag::TagCommand),
        Usage(usage::UsageArgs),
        Validate(ValidateArgs),
    }
}
