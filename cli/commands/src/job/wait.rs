//! `-wait` of `job run` and `job dispatch`: waiting for a batch job and reporting how it ended.

use std::time::{Duration, Instant};

use api::view::{AllocStub, JobView};
use api::{ApiError, Client, JobQuery, Query, Reply};
use frontend::Context;
use frontend::follow::{
    DrainedWork, EvalMonitor, TaskReporter, Verdict, dependency_lines, patiently, unmet_dependencies,
};
use frontend::format::Length;
use frontend::logs::{Log, ReadMode, Target};
use frontend::{CommandError, CommandResult, Exit};
use serde_json::Value;

use super::ended::{
    Ended, cause, is_of_later_version, is_same_work, last_attempts, task_exit, unplaced_at_stop,
};
use crate::show;

/// Time between two looks at the job.
const PAUSE: Duration = Duration::from_millis(250);
/// Further tries for all logs of a job together, one after each pause.
const LOG_RETRIES: u32 = 80;

/// Flags for waiting until a job has finished.
#[derive(clap::Args, Debug, Default)]
pub(super) struct WaitArgs {
    /// Wait until the batch job has finished: exit code 2 if an allocation or a dependency failed, 1 if one was stopped or never placed
    #[arg(long)]
    wait: bool,

    /// Like -wait, but exit with the failed task's own exit code
    #[arg(long)]
    exit_code: bool,

    /// Like -wait, and print the stdout and stderr of the tasks at the end
    #[arg(long)]
    logs: bool,
}

impl WaitArgs {
    pub(super) const fn is_wanted(&self) -> bool {
        self.wait || self.exit_code || self.logs
    }

    /// Whether more is asked for than `-wait`, which `job dispatch -detach` has always overruled.
    pub(super) const fn wants_results(&self) -> bool {
        self.exit_code || self.logs
    }

    /// Waits until a job is over and reports how it ended. With `json`, stdout is taken and everything goes to stderr.
    /// `eval_id` is empty when the request made no evaluation.
    pub(super) async fn run(
        &self,
        client: &Client,
        context: &Context<'_>,
        (id, eval_id): (&str, &str),
        json: bool,
    ) -> CommandResult {
        let client = &client.without_stale_reads();
        let asked_at = await_evaluation(client, context, eval_id).await;
        let Reply { value: mut job, raw, .. } = read(client, id).await?;
        // A new version of a batch job runs everything again, so what older versions did says nothing about it.
        let oldest = if job.job_type == "batch" && job.parent_id.is_empty() { job.version } else { 0 };
        let awaited_index = if asked_at > 0 { asked_at } else { job.job_modify_index };
        let awaited = (job.job_modify_index <= awaited_index).then_some(raw);

        let mut reporter = TaskReporter::new(Length::Short);
        if self.logs {
            reporter = reporter.without_stderr();
        }
        if job.status != "dead" {
            report_dependencies(client, context, &job).await;
        }
        let mut earlier = Vec::new();
        let (mut allocs, summary) = loop {
            job = await_end(client, context, job, (!json).then_some(&mut reporter)).await?;
            let (allocs, summary) = read_results(client, id).await?;
            if context.ui.is_closed() || !may_beat_drain(&allocs, &earlier) {
                break (allocs, summary);
            }
            earlier = allocs;
            tokio::time::sleep(TaskReporter::POLL_INTERVAL).await;
            job = read(client, id).await?.value;
        };
        allocs.retain(|alloc| alloc.job_version >= oldest);
        let last = last_attempts(&job, &allocs);
        if is_of_later_version(&job, &last, awaited_index) {
            ensure_same_work(client, &job, awaited.as_ref()).await?;
        }
        if !json {
            let failed: Vec<AllocStub> =
                last.iter().filter(|alloc| alloc.client_status == "failed").copied().cloned().collect();
            report_tasks(client, context, &mut reporter, &failed).await;
            if let Some(summary) = &summary {
                context.ui.print(summary);
            }
        }
        if self.logs {
            print_logs(client, context, &last, if json { Target::Err } else { Target::Out }).await;
        }
        if !last.is_empty() && last.iter().all(|alloc| alloc.create_index < asked_at) {
            context
                .ui
                .warn(&format!("Job {id:?} was not started again: this is the result of its earlier run"));
        }
        self.judge(client, context, &job, &allocs).await
    }

    /// Returns the exit code for a job that is over, and says why if it did not succeed.
    async fn judge(
        &self,
        client: &Client,
        context: &Context<'_>,
        job: &JobView,
        allocs: &[AllocStub],
    ) -> CommandResult {
        let (id, last) = (&job.id, last_attempts(job, allocs));
        let ended = Ended::of(job, allocs);
        // A job that is over has a description only if a dependency failed.
        let failed_dependency = (job.status == "dead" && !job.status_description.is_empty())
            .then(|| job.status_description.clone());
        let shortfall = shortfall(client, job, &ended).await?;
        let Some(shortfall) = failed_dependency.clone().or(shortfall) else { return Ok(Exit::OK) };
        let how = if job.stop { "was stopped" } else { "did not succeed" };
        let exit = task_exit(&last);
        let why = exit.as_ref().map(ToString::to_string);
        let why = why.or_else(|| cause(&last)).map(|why| format!("; {why}")).unwrap_or_default();
        context.ui.error(&CommandError::failed(format!("Job {id:?} {how}: {shortfall}{why}")));
        Ok(match exit {
            Some(exit) if self.exit_code => Exit(exit.code.into()),
            _ if ended.has_failures() || failed_dependency.is_some() => Exit::UNPLACED,
            _ => Exit::FAILED,
        })
    }
}

/// Refuses the result of a later version, unless that does the same as the `awaited` one.
async fn ensure_same_work(
    client: &Client,
    job: &JobView,
    awaited: Option<&Value>,
) -> Result<(), CommandError> {
    let JobView { id, version, .. } = job;
    match awaited {
        Some(awaited) if is_same_work(awaited, &read(client, id).await?.raw) => Ok(()),
        _ => Err(CommandError::failed(format!(
            "Job {id:?} was replaced by version {version} before it had succeeded"
        ))),
    }
}

/// Returns a job once it is dead. With a `reporter`, it says meanwhile what goes wrong with its tasks.
async fn await_end(
    client: &Client,
    context: &Context<'_>,
    mut job: JobView,
    mut reporter: Option<&mut TaskReporter>,
) -> Result<JobView, CommandError> {
    let mut reported_at = Instant::now();
    while job.status != "dead" && !context.ui.is_closed() {
        tokio::time::sleep(PAUSE).await;
        job = read(client, &job.id).await?.value;
        if let Some(reporter) = &mut reporter
            && reported_at.elapsed() >= TaskReporter::POLL_INTERVAL
        {
            report_tasks(client, context, reporter, &poll_allocs(client, &job).await).await;
            reported_at = Instant::now();
        }
    }
    Ok(job)
}

/// Whether a drain has told an allocation to stop, which ends its job, and it can still finish within its shutdown delay. If it is lost,
/// its job is pending again for as long as its client may report that. So a loss is final if it was known `earlier`, before the job was last read as dead.
fn may_beat_drain(allocs: &[AllocStub], earlier: &[AllocStub]) -> bool {
    let was_lost =
        |alloc: &AllocStub| earlier.iter().any(|old| old.id == alloc.id && old.client_status == "lost");
    let mut drained = allocs.iter().filter(|alloc| DrainedWork::from(*alloc).is_drained());
    drained.any(|alloc| match alloc.client_status.as_str() {
        "pending" | "running" => true,
        "lost" => !was_lost(alloc),
        _ => false,
    })
}

/// Describes what keeps a job that is over from being a success.
async fn shortfall(client: &Client, job: &JobView, ended: &Ended) -> Result<Option<String>, CommandError> {
    let of_allocs = ended.shortfall();
    if of_allocs.is_some() || !job.stop {
        return Ok(of_allocs);
    }
    let evals = patiently(|| async move { client.jobs().evaluations(&job.id).await }).await;
    Ok(unplaced_at_stop(job, &evals.map_err(waiting)?.value))
}

/// Lists the allocations of a job's current version; none if there are too many, or if the request fails.
async fn poll_allocs(client: &Client, job: &JobView) -> Vec<AllocStub> {
    if job.task_groups.iter().map(|group| group.count).sum::<i64>() > TaskReporter::MAX_POLLED {
        return Vec::new();
    }

    let reply = client.jobs().allocations(&job.id, JobQuery::Current).await;
    reply.into_iter().flat_map(|reply| reply.value).filter(|alloc| alloc.job_version == job.version).collect()
}

async fn report_tasks(
    client: &Client,
    context: &Context<'_>,
    reporter: &mut TaskReporter,
    allocs: &[AllocStub],
) {
    for news in reporter.report(client, allocs).await {
        context.ui.warn(&news.to_string());
    }
}

async fn report_dependencies(client: &Client, context: &Context<'_>, job: &JobView) {
    if !job.status_description.is_empty() {
        for line in dependency_lines(&unmet_dependencies(client, &job.id).await) {
            context.ui.warn(&line);
        }
    }
}

fn waiting(error: ApiError) -> CommandError {
    CommandError::request("waiting for the job", &error)
}

/// Says why the job cannot start yet, if that is so, and returns the index at which its evaluation was made; 0 if that is
/// not known.
async fn await_evaluation(client: &Client, context: &Context<'_>, id: &str) -> u64 {
    while !id.is_empty() && !context.ui.is_closed() {
        let asked = patiently(|| async move { client.evals().info(id, Query::default()).await }).await;
        // The result does not depend on it.
        let Ok(eval) = asked.map(|reply| reply.value) else { break };
        if eval.status != "pending" {
            if let Some((Verdict::Unplaced, lines)) = EvalMonitor::new(Length::Short).verdict(&eval) {
                context.ui.warn(&lines.join("\n"));
            }
            return eval.create_index;
        }
        tokio::time::sleep(PAUSE).await;
    }
    0
}

async fn read(client: &Client, id: &str) -> Result<Reply<JobView>, CommandError> {
    match patiently(|| async move { client.jobs().info(id, Query::default()).await }).await {
        Err(error) if error.status() == Some(404) => Err(removed(id)),
        job => job.map_err(waiting),
    }
}

/// Returns the allocations of a job that is over, and its summary as a table unless the job has been removed since.
async fn read_results(client: &Client, id: &str) -> Result<(Vec<AllocStub>, Option<String>), CommandError> {
    let allocs = patiently(|| async move { client.jobs().allocations(id, JobQuery::Current).await }).await;
    let allocs = allocs.map_err(waiting)?.value;
    // Asked last: it tells a job that is gone from one that was never placed.
    match patiently(|| async move { client.jobs().summary(id).await }).await {
        Ok(summary) => Ok((allocs, Some(show::summary_table(&summary.value)))),
        Err(error) if error.status() != Some(404) => Err(waiting(error)),
        Err(_) if allocs.is_empty() => Err(removed(id)),
        Err(_) => Ok((allocs, None)),
    }
}

fn removed(id: &str) -> CommandError {
    CommandError::not_found(format!("Job {id:?} was purged or garbage collected: how it ended is not known"))
        .hint("'nomadctl history' may still show it.")
}

/// A log that cannot be read is a warning: the exit code belongs to the job.
async fn print_logs(client: &Client, context: &Context<'_>, allocs: &[&AllocStub], stdout: Target) {
    let mut retries = LOG_RETRIES;
    for alloc in allocs {
        for (task, state) in &alloc.task_states {
            context.ui.warn(&format!("\n==> Logs of task {task:?} in {}", alloc.name));
            let has_log = state.events.iter().any(|event| event.kind == "Started");
            for (kind, target) in [("stdout", stdout), ("stderr", Target::Err)] {
                let log = Log { client, alloc: &alloc.id, task, kind };
                let retries = if has_log { &mut retries } else { &mut 0 };
                if let Err(error) = print_log(context, log, target, retries).await {
                    context.ui.warn(&error.message);
                    break;
                }
            }
        }
    }
}

/// Tries again while nothing has arrived: a server that has just started may know neither the allocation nor the way to its node.
async fn print_log(
    context: &Context<'_>,
    log: Log<'_>,
    target: Target,
    retries: &mut u32,
) -> Result<(), CommandError> {
    let may_pass = |error: &CommandError| error.status.is_none_or(|status| status == 404 || status >= 500);
    loop {
        let mut last_byte = None;
        let write = |bytes: &[u8]| {
            last_byte = bytes.last().copied().or(last_byte);
            target.write(context.ui, bytes);
        };
        let printed = log.read(context.ui, None, ReadMode::Once, write).await;
        // On stderr, so that stdout stays what the task wrote.
        if last_byte.is_some_and(|last| last != b'\n') {
            context.ui.raw_err(b"\n");
        }
        if last_byte.is_some() || *retries == 0 || !printed.as_ref().is_err_and(may_pass) {
            return printed;
        }
        *retries -= 1;
        tokio::time::sleep(PAUSE).await;
    }
}
