//! `job run`.

use api::view::RegisterResponse;
use api::{Client, RegisterRequest, Reply};
use frontend::follow::Monitor;
use frontend::format::{Length, canonical_json, ordered_json};
use frontend::job_file::{JobFile, JobFileArgs};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs, Hints, shell_quote};
use model::JobDraft;
use serde_json::{Value, json};

use super::empty_disks::warn_of_empty_disks;
use super::launch::next_launch;
use super::wait::WaitArgs;
use crate::show;

/// Run a new job or update an existing one
///
/// The job file is checked locally, and nothing is sent if it has errors. The command then follows the evaluation and
/// the deployment until everything runs, even if it has to wait for capacity. The exit code is 0 when everything is
/// placed and healthy, 2 when a job without deployments could not be placed completely, and 1 for all other failures.
/// An update touches only the parts of the job that changed. Downloads and failed tasks are reported on stderr,
/// with the last lines that the task wrote.
#[derive(clap::Args, Debug)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    file: JobFileArgs,

    /// Run only if the registered job has this modify index; 0 for a new job
    #[arg(long, value_name = "index")]
    check_index: Option<u64>,

    /// Return as soon as the job is registered
    #[arg(long)]
    detach: bool,

    #[command(flatten)]
    wait: WaitArgs,

    /// Print the response as JSON and do not follow the evaluation
    #[arg(long)]
    json_output: bool,

    /// Priority of the evaluation. Default: the job's priority
    #[arg(long, value_name = "priority")]
    eval_priority: Option<u32>,

    /// Print the job as JSON instead of running it
    #[arg(long)]
    output: bool,

    /// Override policies that only warn
    #[arg(long)]
    policy_override: bool,

    /// Keep the counts of the registered job
    #[arg(long)]
    preserve_counts: bool,

    /// Keep the resources of the registered job
    #[arg(long)]
    preserve_resources: bool,

    /// Namespace in Consul that the job uses
    #[arg(long, value_name = "namespace")]
    consul_namespace: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Path of the job file; - reads stdin
    #[arg(value_name = "path")]
    path: String,
}

impl RunArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let mut file = JobFile::load(&self.path, &self.file, &self.global, context)?;
        if let Some(namespace) = &self.consul_namespace {
            file.job["ConsulNamespace"] = Value::String(namespace.clone());
        }
        for warning in &file.warnings {
            context.ui.warn(&format!("Warning: {warning}"));
        }
        if self.output {
            context.ui.print(&ordered_json(&json!({ "Job": file.job })));
            return Ok(Exit::OK);
        }
        let hints = scoped_hints(context, &client, &file);
        let client = file.scope(&client);
        self.check_wait(&file)?;
        let mut reply = self.register(&client, &file).await?;
        let id = file.text("ID").unwrap_or_default();
        let exit = if self.json_output {
            if let Some(answer) = reply.raw.as_object_mut() {
                answer.insert("JobID".to_owned(), json!(id));
            }
            context.ui.print(&canonical_json(&reply.raw));
            Exit::OK
        } else {
            if let Some(warnings) = show::warnings_block(&reply.value.warnings) {
                context.ui.print(&format!("{warnings}\n"));
            }
            warn_of_mistakes(context, &file);
            if (1..reply.value.index).contains(&reply.value.job_modify_index) && !self.wait.is_wanted() {
                context.ui.warn(&unchanged_notice(&file, &hints));
            }
            self.report(&client, context, &file, &reply.value).await?
        };
        if self.wait.is_wanted() {
            return self.wait.run(&client, context, (id, &reply.value.eval_id), self.json_output).await;
        }
        Ok(exit)
    }

    /// Refuses to wait for a job that has no end.
    fn check_wait(&self, file: &JobFile) -> Result<(), CommandError> {
        let ends = matches!(file.text("Type"), Some("batch" | "sysbatch"))
            && file.job["Periodic"].is_null()
            && file.job["ParameterizedJob"].is_null();
        let problem = match (self.wait.is_wanted(), self.detach, ends) {
            (true, true, _) => "cannot be used with -detach",
            (true, _, false) => "need a batch or sysbatch job that is neither periodic nor parameterized",
            _ => return Ok(()),
        };
        Err(CommandError::failed(format!("-wait, -exit-code and -logs {problem}")))
    }

    async fn register(
        &self,
        client: &Client,
        file: &JobFile,
    ) -> Result<Reply<RegisterResponse>, CommandError> {
        let request = RegisterRequest {
            job: file.job.clone(),
            submission: Some(file.submission.clone()),
            check_index: self.check_index,
            preserve_counts: self.preserve_counts,
            preserve_resources: self.preserve_resources,
            policy_override: self.policy_override,
            eval_priority: self.eval_priority,
        };
        client.jobs().register(&request).await.map_err(|error| match error.body() {
            Some(text) if text.contains("Enforcing job modify index") => {
                let start = text.find("Enforcing").unwrap_or(0);
                CommandError::from_api(format!("{}\nJob not updated", &text[start..]), &error)
            }
            _ => CommandError::request("submitting job", &error),
        })
    }

    async fn report(
        &self,
        client: &Client,
        context: &Context<'_>,
        file: &JobFile,
        answer: &RegisterResponse,
    ) -> CommandResult {
        let id = file.text("ID").unwrap_or_default();
        let namespace = client.config().namespace.as_deref().unwrap_or("default");
        let page = format!("jobs/{id}@{namespace}");
        if self.detach || self.wait.is_wanted() || answer.eval_id.is_empty() {
            context.ui.print("Job registration successful");
            if !answer.eval_id.is_empty() {
                context.ui.print(&format!("Evaluation ID: {}", answer.eval_id));
            }
            if let Some(launch) = next_launch(client, context.clock, &file.job).await {
                context.ui.print(&format!("Approximate next launch time: {launch}"));
            }
            context.web_hint(client, "this job", &page);
            return Ok(Exit::OK);
        }
        context.web_hint(client, "this job", &page);
        let length = Length::verbose(self.verbose);
        let exit = Monitor::new(client, context, length).follow(&answer.eval_id).await?;
        warn_of_empty_disks(client, context, file, answer.index, length).await;
        Ok(exit)
    }
}

/// Warns of mistakes that servers accept and that will fail a task on its client.
fn warn_of_mistakes(context: &Context<'_>, file: &JobFile) {
    let Ok(draft) = JobDraft::from_json(&file.job) else { return };
    for warning in super::lint::lint_job(&draft.into_job("global")) {
        context.ui.warn(&format!("Warning: {warning}"));
    }
}

/// Returns hints that reach the job even if its file names another region or namespace than `client` has.
fn scoped_hints(context: &Context<'_>, client: &Client, file: &JobFile) -> Hints {
    let config = client.config();
    let mut hints = context.hints.clone();
    for (flag, field, current) in
        [("region", "Region", &config.region), ("namespace", "Namespace", &config.namespace)]
    {
        if let Some(value) = file.text(field).filter(|value| Some(*value) != current.as_deref()) {
            hints.set(flag, value);
        }
    }
    hints
}

fn unchanged_notice(file: &JobFile, hints: &Hints) -> String {
    let id = file.text("ID").unwrap_or_default();
    let notice = format!("Job {id:?} is unchanged: no new version was created.");
    match file.text("Type") {
        Some("batch" | "sysbatch") => notice,
        _ => format!(
            "{notice} To restart its tasks, run '{} {}'.",
            hints.command("job restart"),
            shell_quote(id)
        ),
    }
}
