//! `rebalance`.

mod follow;
mod show;

use api::Query;
use api::request::RebalanceRequest;
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};

use crate::job::{find_job, in_namespace};

/// The flags that only go with a goal.
const OF_A_PLAN: [&str; 6] = ["job", "max_moves", "batch", "gangs", "apply", "detach"];

/// The purpose of a rebalance.
#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
enum Goal {
    Pack,
    Spread,
    Fit,
}

impl Goal {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Pack => "pack",
            Self::Spread => "spread",
            Self::Fit => "fit",
        }
    }
}

/// Move allocations to free nodes, repair spreads, or make room for a job
///
/// Prints the moves and their gain, and changes nothing without -apply. The servers then carry them out as they would for a
/// drain, and stop at the first replacement that is not healthy. See 'nomadctl help rebalancing'.
#[derive(clap::Args, Debug)]
#[command(group = clap::ArgGroup::new("action").required(true).args(["goal", "status", "cancel"]))]
#[expect(clippy::struct_excessive_bools, reason = "they are flags")]
pub(crate) struct RebalanceArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Purpose: pack frees whole nodes, spread repairs spreads and affinities, fit makes room for -job
    #[arg(long, value_name = "goal", hide_possible_values = true)]
    goal: Option<Goal>,

    /// Waiting job to make room for, with the goal fit
    #[arg(long, value_name = "job", requires = "goal", required_if_eq("goal", "fit"))]
    job: Option<String>,

    /// Highest number of moves
    #[arg(long, value_name = "count", requires = "goal")]
    max_moves: Option<usize>,

    /// Also move batch work, which then begins anew
    #[arg(long, requires = "goal")]
    batch: bool,

    /// Also move gangs, which then restart as a whole
    #[arg(long, requires = "goal")]
    gangs: bool,

    /// Carry the moves out, and follow them
    #[arg(long, requires = "goal")]
    apply: bool,

    /// Return once the moves have begun
    #[arg(long, requires = "apply")]
    detach: bool,

    /// Show the last rebalance
    #[arg(long, conflicts_with_all = OF_A_PLAN)]
    status: bool,

    /// Begin no further move of the rebalance in progress
    #[arg(long, conflicts_with_all = OF_A_PLAN)]
    cancel: bool,
}

impl RebalanceArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let mut client = context.client(&self.global)?;
        let Some(goal) = self.goal else {
            let api = client.rebalance();
            let reply = if self.cancel { api.cancel().await } else { api.last(Query::default()).await };
            let doing = if self.cancel { "cancelling the rebalance" } else { "querying the rebalance" };
            let reply = reply.map_err(|error| CommandError::request(doing, &error))?;
            context.ui.report(&show::status(&reply.value, context.clock), &reply.raw);
            return Ok(Exit::OK);
        };

        let mut request = RebalanceRequest {
            goal: goal.as_str().to_owned(),
            job_id: String::new(),
            max_moves: self.max_moves,
            batch: self.batch,
            gangs: self.gangs,
        };
        if let Some(prefix) = &self.job {
            if goal != Goal::Fit {
                return Err(CommandError::usage("-job goes with -goal fit only"));
            }
            let job = find_job(&client, context, prefix).await?;
            client = in_namespace(&client, &job);
            request.job_id = job.id;
        }

        let api = client.rebalance();
        let reply = if self.apply { api.begin(&request).await } else { api.plan(&request).await };
        let reply = reply.map_err(|error| CommandError::request("planning the rebalance", &error))?;
        context.ui.print(&show::plan(&reply.value));
        for warning in reply.value.gain.iter().flat_map(|gain| &gain.warnings) {
            context.ui.warn(&format!("Warning: {warning}"));
        }

        if !reply.value.moves.is_empty() {
            if self.apply {
                let starts_job =
                    goal == Goal::Fit && reply.value.gain.as_ref().is_some_and(|gain| gain.queued_after == 0);
                let exit = follow::follow(context, &client, reply, self.detach).await?;
                if starts_job && !self.detach {
                    follow::await_start(&client, &request.job_id).await?;
                }
                return Ok(exit);
            }
            context.ui.print("\nNothing was changed. To carry this out, add -apply");
        }
        context.ui.document(&reply.raw);
        if goal == Goal::Fit && reply.value.moves.is_empty() {
            let within = self.max_moves.map(|most| format!(" within -max-moves {most}")).unwrap_or_default();
            return Err(CommandError::failed(format!(
                "No room can be made for job {:?}{within}",
                request.job_id
            )));
        }
        Ok(Exit::OK)
    }
}
