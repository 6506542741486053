//! `job queue`.

use api::view::QueuedJob;
use api::{Client, Query};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Clock, OutputArgs, Table, go_duration};
use frontend::{CommandError, CommandResult};

/// List queued jobs in order
///
/// Each node pool, quota and concurrency limit has its own queue: highest priority first, then oldest first. A job
/// further back starts earlier if those ahead of it do not fit. Jobs that wait for a dependency are listed last, without
/// a position.
#[derive(clap::Args, Debug)]
pub(crate) struct QueueArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// List only jobs with this ID prefix
    #[arg(value_name = "prefix")]
    prefix: Option<String>,
}

impl QueueArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let asked = client.explain().queue(Query { prefix: self.prefix.clone(), ..Query::default() }).await;
        let reply = asked.map_err(|error| CommandError::request("querying the queue", &error))?;
        self.output.print(context.ui, &reply.raw, || table(&reply.value, context.clock))
    }
}

fn table(jobs: &[QueuedJob], clock: &Clock) -> String {
    if jobs.is_empty() {
        return "No jobs are waiting".to_owned();
    }
    let mut table = Table::new(&["Position", "ID", "Namespace", "Priority", "Waiting", "For"]);
    for job in jobs {
        let position = if job.position == 0 { "-".to_owned() } else { job.position.to_string() };
        let priority = job.priority.to_string();
        table.row([
            position.as_str(),
            &job.job_id,
            &job.namespace,
            &priority,
            &waited(job, clock),
            &job.waits_for,
        ]);
    }
    table.render()
}

fn waited(job: &QueuedJob, clock: &Clock) -> String {
    let nanos = clock.now_ns().saturating_sub(job.since).max(0);
    go_duration(nanos - nanos % 1_000_000_000)
}

/// Says where a job is in its queue; `None` if it does not wait or the agent cannot tell, as older ones cannot.
pub(crate) async fn queue_position(client: &Client, clock: &Clock, id: &str) -> Option<String> {
    let queue = client.explain().queue(Query::prefix(id)).await.ok()?.value;
    let job = queue.iter().find(|job| job.job_id == id && job.position > 0)?;
    let QueuedJob { position, length, waits_for, .. } = job;
    Some(format!(
        "Number {position} of {length} in the queue for {waits_for}; has waited {}",
        waited(job, clock)
    ))
}
