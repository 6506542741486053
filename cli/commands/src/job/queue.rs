//! `job queue`.

use api::view::{HoldView, NamespaceShareView, QueuedJob};
use api::words::nodes_text;
use api::{Client, Query};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Clock, OutputArgs, Table, go_duration};
use frontend::{CommandError, CommandResult};

/// The nodes of a hold that are listed; `-json` has all.
const MAX_NODES: usize = 10;

/// List queued jobs in order
///
/// Each node pool, quota and concurrency limit has its own queue: by priority, then fair share if that is on, then age.
/// Also shows the room that is held for the job at the head, and the share of each namespace. Jobs that wait for a
/// dependency are listed last, without a position.
#[derive(clap::Args, Debug)]
pub(crate) struct QueueArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Show only the fair shares of namespaces
    #[arg(long, conflicts_with = "prefix")]
    shares: bool,

    /// List only jobs with this ID prefix
    #[arg(value_name = "prefix")]
    prefix: Option<String>,
}

impl QueueArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let failed = |error| CommandError::request("querying the queue", &error);
        if self.shares {
            let reply = client.explain().queue_shares().await.map_err(failed)?;
            let text = || share_table(&reply.value).unwrap_or_else(|| "Fair shares are off".to_owned());
            return self.output.print(context.ui, &reply.raw, text);
        }

        let query = Query { prefix: self.prefix.clone(), ..Query::default() };
        let reply = client.explain().queue(query).await.map_err(failed)?;
        let mut shares = Vec::new();
        if !self.output.is_machine() && !reply.value.is_empty() {
            // Older agents have none.
            shares = client.explain().queue_shares().await.map(|reply| reply.value).unwrap_or_default();
            shares.retain(|share| share.entitled > 0.0);
        }
        self.output.print(context.ui, &reply.raw, || page(&reply.value, &shares, context.clock))
    }
}

fn page(jobs: &[QueuedJob], shares: &[NamespaceShareView], clock: &Clock) -> String {
    if jobs.is_empty() {
        return "No jobs are waiting".to_owned();
    }

    let holds = jobs.iter().filter_map(|job| Some(hold_section(job, job.hold.as_ref()?, clock)));
    // With a hold on nodes, those decide on its start.
    let quota_holds = jobs.iter().filter(|job| job.hold.is_none()).filter_map(|job| {
        let hold = job.quota_hold.as_ref()?;
        Some(format!(
            "Quota is held for {:?} until {}\n{}",
            job.job_id,
            clock.absolute(hold.expires),
            quota_free(hold, clock)
        ))
    });
    let holds = holds.chain(quota_holds);
    let shares = share_table(shares).map(|table| format!("Fair Shares\n{table}"));
    std::iter::once(job_table(jobs, clock)).chain(holds).chain(shares).collect::<Vec<_>>().join("\n\n")
}

fn job_table(jobs: &[QueuedJob], clock: &Clock) -> String {
    let mut table = Table::new(&["Position", "ID", "Namespace", "Priority", "Waiting", "For", "Reason"]);
    for job in jobs {
        let position = if job.position == 0 { "-".to_owned() } else { job.position.to_string() };
        // Agents of 0.3 have only the sentence.
        let reasons = [job.brief_reason.as_str(), job.reason.as_str()];
        let reason = reasons.into_iter().find(|reason| !reason.is_empty()).unwrap_or("-");
        table.row([
            &position,
            &job.job_id,
            &job.namespace,
            &job.priority.to_string(),
            &waited(job, clock),
            &job.waits_for,
            reason,
        ]);
    }
    table.render()
}

fn hold_section(job: &QueuedJob, hold: &HoldView, clock: &Clock) -> String {
    let mut table = Table::new(&["Node", "Allocations", "CPU", "Memory", "GPUs"]);
    for room in hold.nodes.iter().take(MAX_NODES) {
        let (cpu, memory) = (format!("{} MHz", room.cpu), format!("{} MiB", room.memory_mb));
        table.row([&room.node_name, &room.allocations.to_string(), &cpu, &memory, &room.devices.to_string()]);
    }

    let mut lines = vec![
        format!("Held for {:?} until {}", job.job_id, clock.absolute(hold.expires)),
        start(hold, clock),
        table.render(),
    ];
    let unlisted = hold.nodes.len().saturating_sub(MAX_NODES);
    lines.extend((unlisted > 0).then(|| format!("and {unlisted} more")));
    lines.join("\n")
}

fn start(hold: &HoldView, clock: &Clock) -> String {
    match hold.latest_start {
        0 => "Its start time is unknown: work in its way has no max_run_duration".to_owned(),
        start => format!("It starts by {} at the latest", clock.absolute(start)),
    }
}

fn quota_free(hold: &HoldView, clock: &Clock) -> String {
    match hold.latest_start {
        0 => start(hold, clock),
        time => format!("Its quota is free by {}; it may then wait for nodes", clock.absolute(time)),
    }
}

fn share_table(shares: &[NamespaceShareView]) -> Option<String> {
    let percent = |fraction: f64| format!("{:.0}%", fraction * 100.0);
    let mut table = Table::new(&["Namespace", "Weight", "Entitled", "Now", "Average"]);
    for share in shares {
        table.row([
            &share.namespace,
            &share.weight.to_string(),
            &percent(share.entitled),
            &percent(share.current),
            &percent(share.average),
        ]);
    }
    (!shares.is_empty()).then(|| table.render())
}

fn waited(job: &QueuedJob, clock: &Clock) -> String {
    let nanos = clock.now_ns().saturating_sub(job.since).max(0);
    go_duration(nanos - nanos % 1_000_000_000)
}

/// Says where a job is in its queue, and what is held for it; `None` if it does not wait or the agent cannot tell, as older
/// ones cannot.
pub(crate) async fn queue_position(client: &Client, clock: &Clock, id: &str) -> Option<String> {
    let queue = client.explain().queue(Query::prefix(id)).await.ok()?.value;
    let job = queue.iter().find(|job| job.job_id == id && job.position > 0)?;
    let QueuedJob { position, length, waits_for, .. } = job;
    let mut lines = vec![format!(
        "Number {position} of {length} in the queue for {waits_for}; has waited {}",
        waited(job, clock)
    )];

    if let Some(hold) = &job.hold {
        let mut names: Vec<&str> =
            hold.nodes.iter().take(MAX_NODES).map(|room| room.node_name.as_str()).collect();
        names.extend((hold.nodes.len() > MAX_NODES).then_some("…"));
        lines.push(format!(
            "Room is held for it on {}: {}",
            nodes_text(hold.nodes.len() as u64),
            names.join(", ")
        ));
        lines.push(start(hold, clock));
    } else if let Some(hold) = &job.quota_hold {
        lines.extend(["Its quota is held for it".to_owned(), quota_free(hold, clock)]);
    }

    let shares = client.explain().queue_shares().await.map(|reply| reply.value).unwrap_or_default();
    lines.extend(shares.iter().find(|share| share.namespace == job.namespace).map(|share| {
        let [current, average, entitled] = [share.current, share.average, share.entitled].map(|fraction| fraction * 100.0);
        format!("Its namespace has {current:.0}% of the cluster, {average:.0}% on average, and is entitled to {entitled:.0}%")
    }));
    Some(lines.join("\n"))
}
