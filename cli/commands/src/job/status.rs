//! `job status`.

use api::view::JobStub;
use api::{ApiError, Client, JobQuery, Query};
use frontend::format::{Length, OutputArgs, canonical_json, document};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use futures::StreamExt as _;
use serde_json::{Value, json};

use super::find::{find_job, in_namespace};
use super::launch::next_launch;
use super::queue::queue_position;
use crate::service::read_health;
use crate::show::{self, JobPage};
use crate::status::DetailArgs;

/// Jobs whose details are requested at a time.
const AT_ONCE: usize = 8;

/// Show the status of jobs
///
/// Without a job all jobs are listed.
#[derive(clap::Args, Debug, Default)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Show only a summary of the job, without its allocations
    #[arg(long)]
    short: bool,

    /// Show the job's evaluations
    #[arg(long)]
    evals: bool,

    /// Also show allocations of earlier jobs with the same ID
    #[arg(long)]
    all_allocs: bool,

    /// Show full IDs and more details
    #[arg(long)]
    verbose: bool,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: Option<String>,
}

impl StatusArgs {
    /// Arguments for another command that shows a job.
    pub(crate) fn of(
        global: GlobalArgs,
        output: OutputArgs,
        detail: DetailArgs,
        job: Option<String>,
    ) -> StatusArgs {
        let DetailArgs { verbose, short, evals, all_allocs, stats: _ } = detail;
        StatusArgs { global, output, short, evals, all_allocs, verbose, job }
    }

    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        match &self.job {
            None => self.list(&client, context).await,
            Some(prefix) => {
                let found = find_job(&client, context, prefix).await?;
                self.show(&in_namespace(&client, &found), context, &found).await
            }
        }
    }

    async fn list(&self, client: &Client, context: &Context<'_>) -> CommandResult {
        let asked = client.jobs().list(Query::default()).await;
        let reply = asked.map_err(|error| CommandError::request("querying jobs", &error))?;
        if self.output.is_machine() {
            return self.list_for_machines(client, context, &reply.value).await;
        }
        let all_namespaces = client.config().namespace.as_deref() == Some("*");
        context.ui.print(&show::job_list(&reply.value, context.clock, all_namespaces));
        context.web_hint(client, "and manage Nomad jobs", "jobs");
        Ok(Exit::OK)
    }

    async fn show(&self, client: &Client, context: &Context<'_>, found: &JobStub) -> CommandResult {
        let job = client.jobs().info(&found.id, Query::default()).await.map_err(querying)?;
        let (mut page, mut raw) = self.ask(client, found).await.map_err(querying)?;
        if raw.is_object()
            && has_services(&job.raw)
            && let Some(services) =
                read_health(client, Query::default(), "job", &found.id).await.map_err(querying)?
        {
            (raw["Services"], page.services) = (services.raw, services.value);
        }
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &json!([raw]));
        }
        page.job = job.value;
        if !self.short {
            page.children = children(client, found).await.map_err(querying)?;
        }
        if page.evals.iter().any(|eval| eval.status == "blocked") {
            page.queue_position = queue_position(client, context.clock, &found.id).await;
        }
        if found.periodic && !found.stop {
            page.next_launch = next_launch(client, context.clock, &job.raw).await;
        }
        context.ui.print(&show::job_status(&page, context.clock, Length::verbose(self.verbose)));
        context.web_hint(
            client,
            "job details and metrics",
            &format!("jobs/{}@{}", found.id, found.namespace),
        );
        Ok(Exit::OK)
    }

    /// Prints the details of all jobs. JSON is printed as it arrives, since thousands of jobs take gigabytes.
    async fn list_for_machines(
        &self,
        client: &Client,
        context: &Context<'_>,
        jobs: &[JobStub],
    ) -> CommandResult {
        let requests = jobs.iter().map(|job| async move { self.ask(&in_namespace(client, job), job).await });
        let mut answers = futures::stream::iter(requests).buffered(AT_ONCE);
        let (mut kept, mut begun) = (Vec::new(), false);
        while let Some(answer) = answers.next().await
            && !context.ui.is_closed()
        {
            let raw = match answer {
                // It was purged after it was listed.
                Err(error) if error.status() == Some(404) => continue,
                answer => answer.map_err(querying)?.1,
            };
            if self.output.json {
                let item = format!("{}\n{}", if begun { ',' } else { '[' }, canonical_json(&raw));
                context.ui.raw_out(item.replace('\n', "\n    ").as_bytes());
                begun = true;
            } else {
                kept.push(raw);
            }
        }
        if !begun {
            return self.output.print_data(context.ui, &kept.into());
        }
        context.ui.print_data("\n]");
        Ok(Exit::OK)
    }

    /// Asks for what a job runs; returns that part of its page, and the JSON for machines.
    async fn ask(&self, client: &Client, job: &JobStub) -> Result<(JobPage, Value), ApiError> {
        let (jobs, id) = (client.jobs(), job.id.as_str());
        let mut page =
            JobPage { short: self.short, show_evals: self.evals || self.verbose, ..JobPage::default() };
        if self.short && !self.output.is_machine() {
            return Ok((page, Value::Null));
        }
        let of = if self.all_allocs { JobQuery::All } else { JobQuery::Current };
        let summary = jobs.summary(id).await?;
        let allocs = document::ALLOC_STUB.of(jobs.allocations(id, of).await?);
        let evals = document::EVAL.of(jobs.evaluations(id).await?);
        let deployment = document::DEPLOYMENT.of(jobs.latest_deployment(id).await?);
        let mut raw = json!({
            "Summary": summary.raw,
            "Allocations": allocs.raw,
            "LatestDeployment": deployment.raw,
            "Evaluations": evals.raw,
        });
        if !job.status_description.is_empty()
            && let Ok(dependencies) = jobs.unmet_dependencies(id).await
        {
            raw["Dependencies"] = dependencies.raw;
            page.dependencies = dependencies.value;
        }
        page.summary = summary.value;
        page.allocs = allocs.value;
        page.evals = evals.value;
        page.deployment = deployment.value;
        Ok((page, raw))
    }
}

fn has_services(job: &Value) -> bool {
    let items = |value: &'_ Value| value.as_array().map_or(0, Vec::len);
    let groups = job["TaskGroups"].as_array().into_iter().flatten();
    let mut owners = groups.flat_map(|group| group["Tasks"].as_array().into_iter().flatten().chain([group]));
    owners.any(|owner| items(&owner["Services"]) > 0)
}

fn querying(error: ApiError) -> CommandError {
    CommandError::request("querying job", &error)
}

/// Lists the jobs that a periodic or parameterized job made.
async fn children(client: &Client, found: &JobStub) -> Result<Vec<JobStub>, ApiError> {
    let prefix = match (found.periodic, found.parameterized_job) {
        (true, _) => format!("{}/periodic-", found.id),
        (false, true) => format!("{}/dispatch-", found.id),
        (false, false) => return Ok(Vec::new()),
    };
    Ok(client.jobs().list(Query::prefix(prefix)).await?.value)
}
