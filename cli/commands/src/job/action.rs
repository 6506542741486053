//! `job action`.

use api::view::{JobView, TaskGroupView, TaskView};
use api::{ActionRequest, Query};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::session::{SessionArgs, run_session};
use frontend::{CommandError, CommandResult};

/// Run an action of a job in one of its running tasks
///
/// Actions are commands defined in the job file. The exit code is that of the command, or 1 if it could not be run.
#[derive(clap::Args, Debug)]
#[group(id = frontend::WITHOUT_JSON)]
pub(crate) struct ActionArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    session: SessionArgs,

    /// Job that defines the action
    #[arg(long, value_name = "job")]
    job: String,

    /// Allocation to run the action in. Default: any running one
    #[arg(long, value_name = "id")]
    alloc: Option<String>,

    /// Task group to run the action in
    #[arg(long, value_name = "group")]
    group: Option<String>,

    /// Task to run the action in. Default: the only one that defines it
    #[arg(long, value_name = "task")]
    task: Option<String>,

    /// Name of the action
    #[arg(value_name = "action")]
    action: String,
}

impl ActionArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let terminal = self.session.terminal(context.ui)?;
        let client = context.client(&self.global)?;
        let task = match &self.task {
            Some(task) => task.clone(),
            None => {
                let asked = client.jobs().info(&self.job, Query::default()).await;
                let job = asked.map_err(|error| CommandError::request("querying job", &error))?.value;
                self.only_task(&job)?
            }
        };
        let request = ActionRequest {
            job: self.job.clone(),
            alloc: self.alloc.clone().unwrap_or_default(),
            group: self.group.clone().unwrap_or_default(),
            task,
            action: self.action.clone(),
            terminal,
        };
        let session = client.client().action(&request).await;
        let session =
            session.map_err(|error| CommandError::failed(format!("failed to exec into task: {error}")))?;
        run_session(session, &self.session, terminal, context).await
    }

    /// Returns the only task of the wanted group that has the action.
    fn only_task(&self, job: &JobView) -> Result<String, CommandError> {
        let wanted = |group: &&TaskGroupView| self.group.as_ref().is_none_or(|name| *name == group.name);
        let tasks: Vec<&TaskView> =
            job.task_groups.iter().filter(wanted).flat_map(|group| &group.tasks).collect();
        let with_it: Vec<&str> = tasks
            .iter()
            .filter(|task| task.actions.iter().any(|action| action.name == self.action))
            .map(|task| task.name.as_str())
            .collect();
        match with_it.as_slice() {
            [only] => Ok((*only).to_owned()),
            [] => {
                let known = tasks.iter().flat_map(|task| &task.actions).map(|action| action.name.as_str());
                let near = text::nearest_name(&self.action, known);
                let near = near.map(|near| format!(". Did you mean {near:?}?")).unwrap_or_default();
                let text = format!("Job {:?} has no action {:?}{near}", self.job, self.action);
                Err(CommandError::failed(text))
            }
            several => Err(CommandError::failed(format!(
                "Several tasks have action {:?}: {}. Choose one with -task",
                self.action,
                several.join(", ")
            ))),
        }
    }
}
