//! `-wait` of `job run` and `job dispatch`: waiting for a batch job and reporting how it ended.

use std::time::Duration;

use api::view::{AllocStub, JobView};
use api::{ApiError, Client, JobQuery, Query};

use super::ended::{Ended, last_attempts, task_exit_code};
use crate::commands::alloc::{Target, print_log};
use crate::commands::show;
use crate::context::Context;
use crate::{CommandError, CommandResult, Exit};

/// Time between two looks at the job.
const PAUSE: Duration = Duration::from_millis(250);

/// Whether and how a command waits for its job.
#[derive(clap::Args, Debug, Default)]
pub(super) struct WaitArgs {
    /// Wait until the batch job is over: exit code 2 when an allocation failed, 1 when one was stopped or never placed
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

    /// Waits until a job is over and reports how it ended. With `json`, stdout is taken and everything goes to stderr.
    pub(super) async fn run(
        &self,
        client: &Client,
        context: &Context<'_>,
        id: &str,
        json: bool,
    ) -> CommandResult {
        let mut job = read(client, id).await?;
        // A new version of a batch job runs everything again, so what older versions did says nothing about it.
        let oldest = if job.job_type == "batch" && job.parent_id.is_empty() { job.version } else { 0 };
        while job.status != "dead" && !context.ui.is_closed() {
            tokio::time::sleep(PAUSE).await;
            job = read(client, id).await?;
        }
        let summary = client.jobs().summary(id).await.map_err(waiting)?.value;
        let mut allocs = client.jobs().allocations(id, JobQuery::Current).await.map_err(waiting)?.value;
        allocs.retain(|alloc| alloc.job_version >= oldest);
        let last = last_attempts(&job, &allocs);
        if !json {
            context.ui.print(&show::summary_table(&summary));
        }
        if self.logs {
            print_logs(client, context, &last, if json { Target::Err } else { Target::Out }).await;
        }
        let ended = Ended::of(&job, &allocs);
        let Some(shortfall) = ended.shortfall() else { return Ok(Exit::OK) };
        let how = if job.stop { "was stopped" } else { "did not succeed" };
        let code = task_exit_code(&last);
        let task =
            code.map(|(task, code)| format!("; task {task:?} exited with code {code}")).unwrap_or_default();
        context.ui.warn(&format!("Job {id:?} {how}: {shortfall}{task}"));
        Ok(match code {
            Some((_, code)) if self.exit_code => Exit(code.into()),
            _ if ended.has_failures() => Exit::UNPLACED,
            _ => Exit::FAILED,
        })
    }
}

fn waiting(error: ApiError) -> CommandError {
    CommandError::request("waiting for the job", &error)
}

async fn read(client: &Client, id: &str) -> Result<JobView, CommandError> {
    match client.jobs().info(id, Query::default()).await {
        Err(error) if error.status() == Some(404) => {
            Err(CommandError::failed(format!("Job {id:?} was purged: how it ended is not known")))
        }
        job => Ok(job.map_err(waiting)?.value),
    }
}

/// A log that cannot be read is a warning: the exit code belongs to the job.
async fn print_logs(client: &Client, context: &Context<'_>, allocs: &[&AllocStub], stdout: Target) {
    for alloc in allocs {
        for task in alloc.task_states.keys() {
            context.ui.warn(&format!("\n==> Logs of task {task:?} in {}", alloc.name));
            for (kind, target) in [("stdout", stdout), ("stderr", Target::Err)] {
                let write = |bytes: &[u8]| target.write(context.ui, bytes);
                if let Err(error) = print_log(client, context, (&alloc.id, task, kind), write).await {
                    context.ui.warn(&error.message);
                    break;
                }
            }
        }
    }
}
