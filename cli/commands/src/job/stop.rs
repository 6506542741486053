//! `job stop`.

use api::view::JobStub;
use api::{Client, Query, StopQuery};
use frontend::follow::follow_into;
use frontend::format::{Length, canonical_json};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;

use super::find::{find_job, in_namespace};

/// Stop a running job
///
/// Several jobs are stopped together and then followed one by one. The exit code is that of the first failure, or 0.
#[derive(clap::Args, Debug)]
pub(crate) struct StopArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Return without waiting for the job to stop
    #[arg(long)]
    detach: bool,

    /// Priority of the evaluation. Default: the job's priority
    #[arg(long, value_name = "priority")]
    eval_priority: Option<u32>,

    /// No effect: multiregion jobs are not supported
    #[arg(long = "global", id = "all_regions")]
    all_regions: bool,

    /// Skip the shutdown delays
    #[arg(long)]
    no_shutdown_delay: bool,

    /// Remove the job at once instead of leaving it to garbage collection
    #[arg(long)]
    purge: bool,

    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Stop only the jobs that match this expression, such as 'Status == "pending"'
    #[arg(long, value_name = "expression", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    filter: Option<String>,

    /// Print the stopped jobs as JSON and do not follow their evaluations
    #[arg(long)]
    json: bool,

    /// Job IDs, ID prefixes, or patterns such as 'work/*'
    #[arg(value_name = "job", required = true)]
    jobs: Vec<String>,
}

/// Says what became of one job; the others are stopped all the same.
fn fail(context: &Context<'_>, error: CommandError, exit: &mut Exit) {
    context.ui.error(&error);
    if *exit == Exit::OK {
        *exit = error.exit;
    }
}

impl StopArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        if self.all_regions {
            context.ui.warn("Warning: -global has no effect. Stop the job in each other region with -region");
        }
        let mut exit = Exit::OK;
        let mut found: Vec<JobStub> = Vec::new();
        for name in &self.jobs {
            match self.choose(&client, context, name).await {
                Ok(jobs) => found.extend(jobs),
                Err(error) => fail(context, error, &mut exit),
            }
        }
        let mut stopped = Vec::new();
        // All are told before the first is followed, which may take long.
        let mut told: Vec<(Client, String)> = Vec::new();
        for job in &found {
            let client = in_namespace(&client, job);
            match self.stop(&client, job).await {
                Ok(eval_id) => {
                    stopped.push(json!({ "JobID": job.id, "Namespace": job.namespace, "EvalID": eval_id }));
                    told.push((client, eval_id));
                }
                Err(error) => fail(context, error, &mut exit),
            }
        }

        if !self.is_noninteractive(context) {
            let followed = told.iter().zip(&mut stopped).filter(|((_, eval_id), _)| !eval_id.is_empty());
            for ((client, eval_id), result) in followed {
                if self.detach {
                    context.ui.print(eval_id);
                    continue;
                }
                match follow_into(client, context, Length::verbose(self.verbose), eval_id, result).await {
                    Ok(ended) => exit = if exit == Exit::OK { ended } else { exit },
                    Err(error) => {
                        fail(context, error, &mut exit);
                        break;
                    }
                }
            }
        }

        // `-json-output` has reported the error already if nothing could be stopped.
        let is_only_error = context.ui.is_json() && stopped.is_empty() && exit != Exit::OK;
        if self.json && !is_only_error {
            context.ui.print_data(&canonical_json(&stopped.into()));
        }
        Ok(exit)
    }

    /// Unlike `-json-output`, `-json` neither asks nor follows.
    fn is_noninteractive(&self, context: &Context<'_>) -> bool {
        self.json && !context.ui.is_json()
    }

    /// Finds the jobs that an argument stands for. Anything but an exact id has to be confirmed.
    async fn choose(
        &self,
        client: &Client,
        context: &Context<'_>,
        name: &str,
    ) -> Result<Vec<JobStub>, CommandError> {
        let jobs = if name.contains('*') || self.filter.is_some() {
            self.matching(client, name).await?
        } else {
            vec![find_job(client, context, name).await?]
        };
        let what = match jobs.as_slice() {
            [] => return Err(CommandError::not_found(format!("No job(s) to stop match {name:?}"))),
            [job] if job.id == name => return Ok(jobs),
            [job] => format!("job {:?}", job.id),
            [first, .., last] => format!("{} jobs, from {:?} to {:?}", jobs.len(), first.id, last.id),
        };
        if self.is_noninteractive(context) && !self.yes {
            return Err(CommandError::usage(format!("With -json, add -yes to stop {what}")));
        }
        if self.yes || context.ui.confirm(&format!("Are you sure you want to stop {what}?")) {
            return Ok(jobs);
        }
        context.ui.print("Cancelling job stop");
        Ok(Vec::new())
    }

    /// Lists the jobs that match a pattern and the filter. Dead ones are left alone unless they are to be purged.
    async fn matching(&self, client: &Client, pattern: &str) -> Result<Vec<JobStub>, CommandError> {
        let prefix = pattern.split('*').next().unwrap_or_default();
        let asked = client.jobs().list(Query { filter: self.filter.clone(), ..Query::prefix(prefix) }).await;
        let mut jobs = asked.map_err(|error| CommandError::request("querying jobs", &error))?.value;
        // An id may itself contain a star.
        if jobs.iter().any(|job| job.id == pattern) {
            jobs.retain(|job| job.id == pattern);
        } else {
            jobs.retain(|job| {
                text::matches_wildcard(pattern, &job.id) && (self.purge || job.status != "dead")
            });
        }
        // Waiting jobs go first, or they would start in the room that the running ones leave.
        jobs.sort_by_key(|job| job.status != "pending");
        Ok(jobs)
    }

    /// Tells a job to stop and returns its evaluation; empty when there is none.
    async fn stop(&self, client: &Client, job: &JobStub) -> Result<String, CommandError> {
        let how = StopQuery {
            purge: self.purge,
            global: self.all_regions,
            no_shutdown_delay: self.no_shutdown_delay,
            eval_priority: self.eval_priority,
        };
        let asked = client.jobs().stop(&job.id, how).await;
        Ok(asked.map_err(|error| CommandError::request("deregistering job", &error))?.value.eval_id)
    }
}
