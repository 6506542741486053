//! `dev status`: a running cluster, its jobs and their addresses.
//!
//! Limits: the first [`MAX_JOBS`] jobs of each region, without dispatched and periodic instances.

use agent::dev::owner::Record;
use api::{ApiError, Client, Query};
use frontend::format::{KeyValue, Table};
use frontend::{CommandError, Context, GlobalArgs, contexts};
use serde::Serialize;

use super::job_status::{JobHandle, JobStatus};

const MAX_JOBS: usize = 200;

/// Returns a client of the cluster, whatever address and context other commands use.
pub(super) fn connect(cluster: &Record, context: &Context<'_>) -> Result<Client, CommandError> {
    context.client(&GlobalArgs {
        address: Some(cluster.http_address()),
        context: Some(contexts::NONE.to_owned()),
        ..GlobalArgs::default()
    })
}

/// A cluster and its jobs.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ClusterStatus {
    address: String,
    #[serde(rename = "PID")]
    pid: u32,
    data_dir: String,
    persist: bool,
    /// The file with the output of a detached cluster.
    log: Option<String>,
    pub(super) jobs: Vec<JobStatus>,
}

impl ClusterStatus {
    pub(super) fn without_jobs(cluster: &Record) -> Self {
        Self {
            address: cluster.http_address(),
            pid: cluster.pid,
            data_dir: cluster.dir.display().to_string(),
            persist: cluster.persist,
            log: cluster.log().exists().then(|| cluster.log().display().to_string()),
            jobs: Vec::new(),
        }
    }

    pub(super) async fn read(cluster: &Record, context: &Context<'_>) -> Result<Self, CommandError> {
        let jobs = read_jobs(&connect(cluster, context)?, context).await;
        let jobs = jobs.map_err(|error| CommandError::request("querying the dev cluster", &error))?;
        Ok(Self { jobs, ..Self::without_jobs(cluster) })
    }

    pub(super) fn render(&self) -> String {
        let kept = if self.persist { " (kept)" } else { "" };
        let header = KeyValue::new()
            .add("Address", &self.address)
            .add("PID", self.pid)
            .add("Data", format!("{}{kept}", self.data_dir))
            .add_some("Log", self.log.as_ref())
            .render();

        let mut jobs = Table::with_blanks(&["Job", "Namespace", "State", "Details"]);
        let mut services = Table::new(&["Service", "Job", "Address", "Healthy"]);
        for job in &self.jobs {
            jobs.row::<&str>([&job.id, &job.namespace, job.state.as_str(), &job.details.join("; ")]);
            for service in &job.services {
                services.row([&service.name, &job.id, &service.address, &service.healthy.to_string()]);
            }
        }

        let mut sections = vec![header];
        sections.extend([jobs, services].iter().filter(|table| !table.is_empty()).map(Table::render));
        sections.join("\n\n")
    }
}

async fn read_jobs(client: &Client, context: &Context<'_>) -> Result<Vec<JobStatus>, ApiError> {
    let mut statuses = Vec::new();
    for region in client.status().regions().await?.value {
        let mut jobs = client.scoped(Some(&region), Some("*")).jobs().list(Query::default()).await?.value;
        jobs.retain(|job| job.parent_id.is_empty());
        if jobs.len() > MAX_JOBS {
            context.ui.warn(&format!("Showing {MAX_JOBS} of the {} jobs in region {region}.", jobs.len()));
        }

        for job in jobs.into_iter().take(MAX_JOBS) {
            let handle = JobHandle { client: client.scoped(Some(&region), Some(&job.namespace)), id: job.id };
            statuses.push(JobStatus::read(&handle).await?);
        }
    }
    Ok(statuses)
}
