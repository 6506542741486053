//! `job adopt`.

use api::Query;
use api::view::AdoptedJob;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{OutputArgs, Table};
use frontend::{CommandError, CommandResult, Exit};

/// Take over jobs that clients still run for a lost cluster
///
/// When all servers are gone and there is no snapshot, clients keep their tasks running. This registers their services
/// and system jobs with the new servers, and no task is restarted. Wait until all clients have joined: instances that
/// are missing are started. Create namespaces, node pools, variables and volumes first.
///
/// A rolling update goes on to its newest version; canaries are not adopted. A template that lists the services of a job that is not
/// adopted yet changes, which may restart its task: prefer -all.
///
/// Exits with 2 if a job was left out.
#[derive(clap::Args, Debug)]
pub(crate) struct AdoptArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Adopt the jobs of all namespaces
    #[arg(long)]
    all: bool,

    /// Only show what would be adopted
    #[arg(long)]
    dry_run: bool,

    /// ID of one job
    #[arg(value_name = "job")]
    job: Option<String>,
}

impl AdoptArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let dry_run = context.hints.command("job adopt -all -dry-run");
        let list = format!("'{dry_run}' lists what clients run for another cluster");
        self.output.check()?;
        let job = self.job.as_deref().unwrap_or_default();
        if self.all != job.is_empty() {
            return Err(CommandError::usage("This command takes either one job or -all").hint(list));
        }
        let query = Query::default().with("job", job).with("dry_run", self.dry_run.to_string());
        let asked = context.client(&self.global)?.operator().adopt_jobs(query).await;
        let reply = asked.map_err(|error| CommandError::request("adopting jobs", &error))?;
        if reply.value.is_empty() && !self.all {
            return Err(
                CommandError::not_found(format!("No client runs job {job:?} for another cluster")).hint(list)
            );
        }
        self.output.print(context.ui, &reply.raw, || self.table(&reply.value))?;
        if reply.value.iter().all(|job| job.refusal.is_empty()) {
            return Ok(Exit::OK);
        }
        context.ui.warn(&format!(
            "What is left out keeps running. Create what it lacks and adopt it again, or end it with '{} NODE'.",
            context.hints.command("node stop-foreign")
        ));
        Ok(Exit::LEFT_OUT)
    }

    fn table(&self, jobs: &[AdoptedJob]) -> String {
        if jobs.is_empty() {
            return "No client runs anything for another cluster".to_owned();
        }
        let mut table = Table::new(&["ID", "Namespace", "Allocations", "Result"]);
        for job in jobs {
            let result = match job.refusal.as_str() {
                "" if self.dry_run => "would be adopted".to_owned(),
                "" => "adopted".to_owned(),
                refusal => format!("left out: {refusal}"),
            };
            table.row([job.job_id.as_str(), &job.namespace, &job.allocations.to_string(), &result]);
        }
        table.render()
    }
}
