//! `node drain`.

use std::collections::BTreeMap;
use std::sync::Once;
use std::time::Duration;

use api::view::AllocView;
use api::{ApiError, Client, DrainSpec, Query};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::{DrainMonitor, patiently, with_leader};
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use primitives::Nanos;
use serde_json::json;

use super::find::{NO_NODE, named_node, querying};

/// Deadline that a drain has when none is given: an hour.
const DEADLINE_NS: i64 = 3_600_000_000_000;
/// The wait time of a blocking query while the drain is followed.
const WAIT: Duration = Duration::from_secs(1);
/// Pause between two questions about the allocations.
const PAUSE: Duration = Duration::from_millis(200);
const HELP: &str = "For additional help try 'nomadctl node drain -help'";

/// Drain a node: move its allocations to other nodes
///
/// Allocations migrate a few at a time, as the `migrate` blocks of their jobs specify; those left at the deadline are
/// stopped. The node gets no new allocations until the drain is disabled. The command follows the drain to its end.
#[derive(clap::Args, Debug)]
pub(crate) struct DrainArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Start the drain
    #[arg(long)]
    enable: bool,

    /// End the drain
    #[arg(long)]
    disable: bool,

    /// Time after which all remaining allocations are stopped. Default: 1h
    #[arg(long, value_name = "duration")]
    deadline: Option<String>,

    /// Stop all allocations at once
    #[arg(long)]
    force: bool,

    /// Drain without a deadline
    #[arg(long)]
    no_deadline: bool,

    /// Keep the allocations of system jobs running
    #[arg(long)]
    ignore_system: bool,

    /// Keep the node ineligible for new allocations when the drain is disabled
    #[arg(long)]
    keep_ineligible: bool,

    /// Follow a drain that is in progress
    #[arg(long)]
    monitor: bool,

    /// Return without following the drain
    #[arg(long)]
    detach: bool,

    /// Message that records the reason for the drain
    #[arg(long = "m", value_name = "message")]
    message: Option<String>,

    /// Metadata of the drain as key=value. May be repeated
    #[arg(long, value_name = "key=value", action = clap::ArgAction::Append)]
    meta: Vec<String>,

    /// Use the node of the agent that the command connects to
    #[arg(long = "self", id = "own")]
    own: bool,

    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,

    /// Node ID or ID prefix
    #[arg(value_name = "node")]
    id: Option<String>,
}

impl DrainArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let spec = self.spec()?;
        let meta = self.meta()?;
        let client = context.client(&self.global)?.without_stale_reads();
        if self.monitor {
            await_leader(&client, context).await;
        }
        let named = named_node(&client, self.own, self.id.as_deref(), Length::Short).await?;
        let id = named.ok_or_else(|| CommandError::usage(NO_NODE).hint(HELP))?;
        if !self.enable && !self.disable {
            let node = patiently(|| async { client.nodes().info(&id).await }).await.map_err(querying)?.value;
            let is_ending = node.last_drain.status == "complete" && node.stopping_allocs > 0;
            if !node.drain && !is_ending && !allocations(&client, &id).await?.iter().any(DrainMonitor::awaits)
            {
                context.ui.warn("No drain strategy set");
                context.ui.document(&json!({ "NodeID": id, "Drain": false }));
                return Ok(Exit::OK);
            }
            return follow(&client, context, &id, &format!("{id:?}: Monitoring node")).await;
        }
        if !self.yes && !self.confirm(context, &id) {
            context.ui.report("Canceling drain toggle", &json!({ "Canceled": true }));
            return Ok(Exit::OK);
        }
        let eligible = self.disable && !self.keep_ineligible;
        let asked = client.nodes().drain(&id, spec, eligible, &meta).await;
        asked.map_err(|error| CommandError::request("updating drain specification", &error))?;
        if self.disable {
            let result = json!({ "NodeID": id, "Drain": false });
            context.ui.report(&format!("Node {id:?} drain strategy unset"), &result);
            return Ok(Exit::OK);
        }
        let set = format!("Node {id:?} drain strategy set");
        if self.detach {
            context.ui.report(&set, &json!({ "NodeID": id, "Drain": true }));
            return Ok(Exit::OK);
        }
        follow(&client, context, &id, &set).await
    }

    /// The drain to start; none to end one, or only to look on.
    fn spec(&self) -> Result<Option<DrainSpec>, CommandError> {
        let refuse = |text: &str| Err(CommandError::usage(text).hint(HELP));
        if self.enable && self.disable || !(self.enable || self.disable || self.monitor) {
            return refuse("Either the '-enable' or '-disable' flag must be set, unless using '-monitor'");
        }
        if self.monitor && (self.enable || self.disable) {
            return refuse("The '-monitor' flag cannot be used with '-enable' or '-disable'");
        }
        let starts = [self.deadline.is_some(), self.force, self.no_deadline];
        if !self.enable {
            return if starts.contains(&true) || self.ignore_system {
                refuse("-deadline, -force, -no-deadline and -ignore-system can only be used with -enable")
            } else {
                Ok(None)
            };
        }
        let deadline_ns = match (&self.deadline, self.force, self.no_deadline) {
            (None, false, false) => DEADLINE_NS,
            (None, true, false) => -1,
            (None, false, true) => 0,
            (Some(text), false, false) => {
                let deadline: Option<Nanos> = text.parse().ok().filter(|deadline| *deadline > Nanos::ZERO);
                let wrong = || CommandError::usage(format!("Failed to parse deadline {text:?}")).hint(HELP);
                deadline.ok_or_else(wrong)?.0
            }
            _ => return refuse("Only one of -deadline, -force and -no-deadline can be used"),
        };
        Ok(Some(DrainSpec { deadline_ns, ignore_system_jobs: self.ignore_system }))
    }

    fn meta(&self) -> Result<BTreeMap<String, String>, CommandError> {
        let mut meta = BTreeMap::new();
        for pair in &self.meta {
            let Some((key, value)) = pair.split_once('=') else {
                return Err(CommandError::usage(format!("Invalid -meta {pair:?}: expected key=value")));
            };
            meta.insert(key.to_owned(), value.to_owned());
        }
        meta.extend(self.message.clone().map(|message| ("message".to_owned(), message)));
        Ok(meta)
    }

    fn confirm(&self, context: &Context<'_>, id: &str) -> bool {
        let verb = if self.enable { "enable" } else { "disable" };
        context.ui.confirm(&format!("Are you sure you want to {verb} drain mode for node {id:?}?"))
    }
}

/// Waits while the servers have no leader, and says so. Any other error is left to the next request.
async fn await_leader(client: &Client, context: &Context<'_>) {
    let notice = Once::new();
    let ask = || async {
        let answer = client.nodes().list(Query { per_page: 1, ..Query::default() }).await;
        if answer.as_ref().is_err_and(ApiError::is_leaderless) {
            notice.call_once(|| context.ui.warn("Waiting for the servers to elect a leader"));
        }
        answer
    };
    let _ = with_leader(ask).await;
}

async fn allocations(client: &Client, id: &str) -> Result<Vec<AllocView>, CommandError> {
    let allocs = patiently(|| async move { client.nodes().allocations(id).await }).await;
    Ok(allocs.map_err(|error| CommandError::request("querying node allocations", &error))?.value)
}

/// Follows a drain to its end.
async fn follow(client: &Client, context: &Context<'_>, id: &str, headline: &str) -> CommandResult {
    let say = |line: &str| {
        let now = context.clock.absolute(context.clock.now_ns());
        context.ui.print(&format!("{now}: {line}"));
    };
    say("Ctrl-C to stop monitoring: will not cancel the node drain");
    say(headline);
    let mut monitor = DrainMonitor::default();
    let (mut index, mut was_ineligible) = (0, false);
    while !monitor.is_done() && !context.ui.is_closed() {
        let query = || Query { index, wait: Some(WAIT), ..Query::default() };
        let node =
            patiently(|| async { client.nodes().follow(id, query()).await }).await.map_err(querying)?;
        // A drain that is complete before its tasks have ended is taken back by the node's eligibility alone.
        let is_ineligible = node.value.scheduling_eligibility == "ineligible";
        let takes_work_again = std::mem::replace(&mut was_ineligible, is_ineligible) && !is_ineligible;
        if !node.value.drain && (node.value.last_drain.status == "canceled" || takes_work_again) {
            return Err(CommandError::failed(format!(
                "The drain of node {id:?} was cancelled; allocations may still run there"
            )));
        }
        let allocs = allocations(client, id).await?;
        for line in monitor.observe(&node.value, &allocs) {
            say(&line);
        }
        if monitor.is_done() {
            context
                .ui
                .document(&json!({ "NodeID": id, "Drain": false, "Allocations": monitor.drained(&allocs) }));
        }
        // Once the drain is over only the allocations change.
        index = if node.value.drain { node.meta.index } else { 0 };
        tokio::time::sleep(PAUSE).await;
    }
    Ok(Exit::OK)
}
