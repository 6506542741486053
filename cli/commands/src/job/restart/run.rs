//! Restarts batch after batch, and asks what to do when something goes wrong.
//!
//! Limits: the allocations of a batch are restarted together; each is waited for [`PATIENCE`] at most.

use std::time::Duration;

use api::Client;
use api::view::AllocStub;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Length;
use frontend::span;
use frontend::{CommandError, CommandResult, Exit};
use futures::future::join_all;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::super::find::{find_job, in_namespace};
use super::choose::{BatchSize, Choice};
use super::progress::Progress;
use super::rolling::Rolling;

/// The time that restarted tasks or a replacement have to start running.
const PATIENCE: Duration = Duration::from_secs(15 * 60);
/// Time between two looks at an allocation.
const LOOK: Duration = Duration::from_millis(500);

/// Restart or replace the allocations of a job
///
/// Only running allocations are restarted, including those of earlier versions of the job. A batch begins when the
/// tasks of the previous one run again; -batch-wait gives them more time to become ready. Tasks of the last batch may
/// still be restarting when the command ends.
///
/// With -rolling the servers do the work instead. Each batch has to be healthy again, by the rules of the group's update block,
/// before the next one begins. The restart stops at the first allocation that is not, and goes on if this command is ended.
#[derive(clap::Args, Debug)]
pub(crate) struct RestartArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Also restart tasks that have finished
    #[arg(long)]
    all_tasks: bool,

    /// Number of allocations to restart at a time, or a percentage such as 20%
    #[arg(long, value_name = "size", default_value = "1")]
    batch_size: String,

    /// Time to wait between batches, or 'ask' to confirm each batch
    #[arg(long, value_name = "time", default_value = "0s")]
    batch_wait: String,

    /// Restart only allocations of this group; may be repeated
    #[arg(long = "group", value_name = "group")]
    groups: Vec<String>,

    /// Restart only this task; may be repeated
    #[arg(long = "task", value_name = "task")]
    tasks: Vec<String>,

    /// With -reschedule: skip the shutdown delays
    #[arg(long)]
    no_shutdown_delay: bool,

    /// Action when an allocation cannot be restarted: ask or fail
    #[arg(long, value_name = "ask|fail", default_value = "ask", value_parser = ["ask", "fail"])]
    on_error: String,

    /// Replace allocations instead of restarting them in place
    #[arg(long)]
    reschedule: bool,

    /// Let the servers restart the job, and wait for health checks between batches
    #[arg(long, conflicts_with_all = ["all_tasks", "batch_wait", "tasks", "on_error", "reschedule", "no_shutdown_delay"])]
    rolling: bool,

    /// With -rolling: return as soon as the restart has begun
    #[arg(long, requires = "rolling")]
    detach: bool,

    /// End the rolling restart that is in progress
    #[arg(long, conflicts_with_all = [
        "detach", "groups", "batch_size", "all_tasks", "batch_wait", "tasks", "on_error", "reschedule", "no_shutdown_delay",
    ])]
    cancel: bool,

    /// Answer every question with yes
    #[arg(long)]
    yes: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,
}

impl RestartArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let size = BatchSize::parse(&self.batch_size)?;
        let wait = self.checked_wait(context)?;
        let client = context.client(&self.global)?;
        let job = find_job(&client, context, &self.job).await?;
        let client = in_namespace(&client, &job);
        let rolling =
            Rolling { context, client: &client, job: &job.id, length: Length::verbose(self.verbose) };
        if self.cancel {
            return rolling.cancel().await;
        }
        if self.reschedule && matches!(job.job_type.as_str(), "system" | "sysbatch") {
            return Err(CommandError::usage(format!(
                "Jobs of type {:?} are not allowed to be rescheduled",
                job.job_type
            )));
        }
        let choice = Choice { groups: &self.groups, tasks: &self.tasks, all_tasks: self.all_tasks };
        let asked = client.jobs().allocations(&job.id, api::JobQuery::Current).await;
        let all = asked.map_err(|error| CommandError::request("retrieving allocations", &error))?.value;
        if let Some(unknown) = choice.unknown(&all).into_iter().next() {
            return Err(CommandError::not_found(unknown));
        }
        let has_failed =
            all.iter().any(|alloc| alloc.client_status == "failed" && alloc.desired_status == "run");
        let allocs = choice.keep(all);
        if self.rolling {
            return rolling.run(&self.groups, size.of(allocs.len()), self.detach).await;
        }
        let mut results: Vec<Value> = allocs
            .iter()
            .map(|alloc| json!({ "ID": alloc.id, "TaskGroup": alloc.task_group, "Result": "skipped" }))
            .collect();

        let outcome = if allocs.is_empty() {
            context.ui.print("No allocations to restart");
            if has_failed && !job.stop {
                let remedy = format!("{} job eval -force-reschedule {}", context.program, job.id);
                context.ui.warn(&format!(
                    "Failed allocations cannot be restarted. To replace them, run '{remedy}'."
                ));
            }
            Ok(Exit::OK)
        } else {
            let restart = Restart { args: self, context, client: &client, choice };
            restart.all(&allocs, size.of(allocs.len()), wait, &mut results).await
        };
        context.ui.document(&json!({ "JobID": job.id, "Namespace": job.namespace, "Allocations": results }));
        outcome
    }

    /// Checks what excludes each other and reads the wait; none is a question.
    fn checked_wait(&self, context: &Context<'_>) -> Result<Option<Duration>, CommandError> {
        if self.all_tasks && !self.tasks.is_empty() {
            return Err(CommandError::usage("The -all-tasks and -task options cannot be used together."));
        }
        if self.reschedule && (self.all_tasks || !self.tasks.is_empty()) {
            return Err(CommandError::usage(
                "The -reschedule option cannot be used with -all-tasks or -task: whole allocations are replaced.",
            ));
        }
        if self.no_shutdown_delay && !self.reschedule {
            return Err(CommandError::usage("The -no-shutdown-delay option needs -reschedule."));
        }
        if self.batch_wait == "ask" {
            if self.yes || !context.ui.input_is_terminal() {
                return Err(CommandError::usage(
                    "The -batch-wait=ask option needs a terminal and cannot be used with -yes.",
                ));
            }
            return Ok(None);
        }
        let wait = span(&self.batch_wait).ok_or_else(|| {
            CommandError::usage(format!(
                "Invalid -batch-wait value {:?}: must be \"ask\" or a time such as 10s",
                self.batch_wait
            ))
        })?;
        Ok(Some(wait))
    }
}

/// A restart under way.
struct Restart<'a> {
    args: &'a RestartArgs,
    context: &'a Context<'a>,
    client: &'a Client,
    choice: Choice<'a>,
}

impl Restart<'_> {
    /// Restarts the allocations, and notes in `results` what became of each.
    async fn all(
        &self,
        allocs: &[AllocStub],
        size: usize,
        wait: Option<Duration>,
        results: &mut [Value],
    ) -> CommandResult {
        let count = counted(allocs.len());
        let ui = self.context.ui;
        if !self.args.yes
            && ui.input_is_terminal()
            && !ui.confirm(&format!("Are you sure you want to restart {count}?"))
        {
            ui.print("Job restart canceled");
            return Ok(Exit::OK);
        }
        self.say(true, &format!("Restarting {count}"));
        let mut batches = allocs.chunks(size).zip(results.chunks_mut(size)).peekable();
        let mut failed = 0_usize;
        while let Some((batch, results)) = batches.next() {
            let is_last = batches.peek().is_none();
            let restarted = join_all(batch.iter().map(|alloc| self.one(alloc, is_last))).await;
            for (result, outcome) in results.iter_mut().zip(&restarted) {
                result["Result"] = if outcome.is_ok() { "restarted" } else { "failed" }.into();
                if let Err(error) = outcome {
                    result["Error"] = error.to_json();
                }
            }

            for (alloc, done) in batch.iter().zip(restarted) {
                let Err(error) = done else { continue };
                failed += 1;
                self.say(false, &error.to_string());
                if !self.goes_on() {
                    return Err(CommandError::new(
                        error.kind,
                        format!(
                            "Error restarting job: allocation {:?} was not restarted",
                            self.length().id(&alloc.id)
                        ),
                    ));
                }
            }
            if !is_last && !self.pause(wait).await {
                ui.print("Job restart canceled");
                return Ok(Exit::OK);
            }
        }
        self.say(true, "Job restart finished");
        if failed > 0 {
            return Err(CommandError::failed(format!("{} of {count} could not be restarted", failed)));
        }
        ui.print("\nJob restarted successfully!");
        Ok(Exit::OK)
    }

    fn goes_on(&self) -> bool {
        self.args.on_error == "ask"
            && !self.args.yes
            && self.context.ui.input_is_terminal()
            && self.context.ui.confirm("Do you want to go on with the other allocations?")
    }

    /// Waits for the next batch; says whether it may come.
    async fn pause(&self, wait: Option<Duration>) -> bool {
        match wait {
            None => self.context.ui.confirm("Do you want to restart the next batch?"),
            Some(Duration::ZERO) => true,
            Some(wait) => {
                let text = frontend::format::go_duration(i64::try_from(wait.as_nanos()).unwrap_or(i64::MAX));
                self.say(true, &format!("Waiting {text} before restarting the next batch"));
                sleep(wait).await;
                true
            }
        }
    }

    async fn one(&self, alloc: &AllocStub, in_last_batch: bool) -> Result<(), CommandError> {
        if self.args.reschedule {
            let (id, group) = (self.length().id(&alloc.id), &alloc.task_group);
            self.say(false, &format!("Rescheduling allocation {id:?} for group {group:?}"));
            return self.replace(alloc).await;
        }
        if in_last_batch { self.restart(alloc).await } else { self.restart_and_wait(alloc).await }
    }

    /// A client answers as soon as it has signalled the tasks. Without this wait, all batches would be down at once.
    async fn restart_and_wait(&self, alloc: &AllocStub) -> Result<(), CommandError> {
        let id = self.length().id(&alloc.id);
        let failed = |why: &str| CommandError::failed(format!("Error restarting allocation {id:?}: {why}"));
        let read = async || self.client.allocs().info(&alloc.id).await.map(|reply| reply.value);
        let before = read().await.map_err(|error| failed(&error.to_string()))?;
        self.restart(alloc).await?;
        let deadline = Instant::now() + PATIENCE;
        while Instant::now() < deadline {
            match read().await.map(|now| Progress::of(&before, &now, &self.args.tasks)) {
                Ok(Progress::Done) => return Ok(()),
                Ok(Progress::Failed(task)) => return Err(failed(&format!("task {task:?} has failed"))),
                Ok(Progress::Unreachable) => return Err(failed("its node does not answer")),
                Err(error @ api::ApiError::Status { status: 403 | 404, .. }) => {
                    return Err(failed(&error.to_string()));
                }
                Ok(Progress::Restarting) | Err(_) => sleep(LOOK).await,
            }
        }
        Err(failed(&format!("its tasks do not run after {} minutes", PATIENCE.as_secs() / 60)))
    }

    async fn restart(&self, alloc: &AllocStub) -> Result<(), CommandError> {
        let (id, group) = (self.length().id(&alloc.id), &alloc.task_group);
        let restart = async |task: Option<&str>| {
            let response = self.client.client().restart(&alloc.id, task, self.args.all_tasks).await;
            response.map_err(|error| {
                CommandError::from_api(format!("Error restarting allocation {id:?}: {error}"), &error)
            })
        };
        if self.args.tasks.is_empty() {
            let which = if self.args.all_tasks { "all" } else { "running" };
            self.say(false, &format!("Restarting {which} tasks in allocation {id:?} for group {group:?}"));
            return restart(None).await.map(drop);
        }
        for task in self.choice.tasks_of(alloc) {
            self.say(false, &format!("Restarting task {task:?} in allocation {id:?} for group {group:?}"));
            restart(Some(task)).await?;
        }
        Ok(())
    }

    /// Stops an allocation and waits until another one runs in its place.
    async fn replace(&self, alloc: &AllocStub) -> Result<(), CommandError> {
        let stopped = self.client.allocs().stop(&alloc.id, self.args.no_shutdown_delay).await;
        stopped.map_err(|error| CommandError::request("stopping allocation", &error))?;
        let deadline = Instant::now() + PATIENCE;
        let mut id = alloc.id.clone();
        while Instant::now() < deadline {
            // A question that fails is asked again until the deadline.
            if let Ok(reply) = self.client.allocs().info(&id).await {
                if id != alloc.id && reply.value.client_status == "running" {
                    let (old, new) = (self.length().id(&alloc.id), self.length().id(&id));
                    self.say(
                        false,
                        &format!("Allocation {old:?} replaced by {new:?} for group {:?}", alloc.task_group),
                    );
                    return Ok(());
                }
                if !reply.value.next_allocation.is_empty() {
                    id = reply.value.next_allocation;
                    continue;
                }
            }
            sleep(LOOK).await;
        }
        Err(CommandError::failed(format!(
            "Error rescheduling allocation {:?}: no replacement runs after {} minutes",
            self.length().id(&alloc.id),
            PATIENCE.as_secs() / 60
        )))
    }

    fn length(&self) -> Length {
        Length::verbose(self.args.verbose)
    }

    /// Prints a line with the time; headlines begin with an arrow.
    fn say(&self, headline: bool, line: &str) {
        frontend::follow::say(self.context, headline, line);
    }
}

fn counted(allocs: usize) -> String {
    format!("{allocs} allocation{}", if allocs == 1 { "" } else { "s" })
}
