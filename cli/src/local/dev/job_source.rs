//! A job file of `dev`, and the job that was last made from it.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::SystemTime;

use agent::dev::Redeployer;
use api::view::{AllocStub, JobView};
use api::{Client, RegisterRequest, StopQuery};
use frontend::follow::{TaskNews, TaskReporter};
use frontend::format::Length;
use frontend::job_file::{JobFile, JobFileArgs};
use frontend::{CommandError, Context, GlobalArgs};
use model::{JobKey, Timestamp};
use serde::Deserialize as _;
use serde_json::Value;

use super::job_status::{JobHandle, JobState, JobStatus};
use super::restart::{Tasks, restart_live, retry_failed};
use super::{DevArgs, ports, privileges, resume};

/// A job file and its job.
pub(super) struct JobSource {
    pub(super) path: String,
    /// Every path that the job is made from.
    pub(super) inputs: BTreeSet<PathBuf>,
    /// The result of the last reading, until it is submitted.
    pub(super) unsubmitted: Option<Result<JobFile, CommandError>>,
    /// The last version that could be read.
    pub(super) outline: JobView,
    /// The job that the cluster last accepted.
    pub(super) registered: Option<JobHandle>,
    /// The state that was last shown.
    pub(super) status: Option<JobStatus>,
    /// Whether the last version had errors.
    pub(super) is_rejected: bool,
    /// Whether a failed build keeps it from being submitted.
    pub(super) awaits_build: bool,
    /// The edited tasks whose restart waits for a build to pass.
    pub(super) outdated: Tasks,
    pub(super) failures: FailureReporter,
    /// The warnings about the last version, which are not repeated for the next.
    warnings: Vec<String>,
    /// Whether the cluster is kept.
    persists: bool,
}

impl JobSource {
    pub(super) fn new(path: &str, args: &DevArgs) -> Self {
        Self {
            path: path.to_owned(),
            inputs: args.var_files.iter().cloned().chain([path.into()]).collect(),
            unsubmitted: None,
            outline: JobView::default(),
            registered: None,
            status: None,
            is_rejected: false,
            awaits_build: false,
            outdated: Tasks::new(),
            failures: FailureReporter::new(args),
            warnings: Vec::new(),
            persists: args.persist.is_some(),
        }
    }

    /// Reads the file and its variables.
    pub(super) fn load(&mut self, args: &DevArgs, context: &Context<'_>) {
        let flags = JobFileArgs {
            vars: args.vars.clone(),
            var_files: args.var_files.clone(),
            hcl2_strict: true,
            shares_variables: args.jobs.len() > 1,
            ..JobFileArgs::default()
        };
        let global = GlobalArgs { no_color: args.detach, ..GlobalArgs::default() };

        let mut file = JobFile::load_tracked(&self.path, &flags, &global, context, &mut self.inputs);
        if let Ok(file) = &mut file {
            // Simulated nodes claim drivers that this machine lacks.
            if !args.simulates_nodes() {
                file.warnings.extend(privileges::warnings(&file.job));
            }
            self.outline = JobView::deserialize(&file.job).unwrap_or_default();
        }
        self.unsubmitted = Some(file);
    }

    /// Returns the key of the job that is registered, or else of the one that is about to be submitted.
    pub(super) fn key(&self, client: &Client) -> Option<JobKey> {
        let key = |scoped: &Client, id: &str| {
            JobKey::new(scoped.config().namespace.as_deref().unwrap_or("default"), id)
        };
        if let Some(job) = &self.registered {
            return Some(key(&job.client, &job.id));
        }
        let Some(Ok(file)) = &self.unsubmitted else { return None };
        Some(key(&file.scope(client), file.text("ID")?))
    }

    /// Tells whether its inputs can be read again, which a pipe cannot.
    pub(super) fn can_reload(&self) -> bool {
        self.path != "-" && self.inputs.iter().all(|path| path.is_file() || path.is_dir() || !path.exists())
    }

    /// Tells whether the job that is about to be submitted has a `depends_on` block.
    pub(super) fn has_dependencies(&self) -> bool {
        let Some(Ok(JobFile { job, .. })) = &self.unsubmitted else { return false };
        let groups = job["TaskGroups"].as_array().into_iter().flatten();
        groups
            .chain([job])
            .filter_map(|block| block.get("DependsOn"))
            .filter_map(Value::as_array)
            .any(|list| !list.is_empty())
    }

    /// Tells whether the job that is about to be submitted took a variable from the flags.
    pub(super) fn takes_variable(&self, name: &str) -> bool {
        let Some(Ok(JobFile { supplied, .. })) = &self.unsubmitted else { return false };
        supplied.simple.contains_key(name) || supplied.complex.contains_key(name)
    }

    /// Registers the job. If the file held another job before, that one is stopped, unless it is among the jobs of the
    /// `others`. `built` are the tasks that have a build.
    pub(super) async fn submit(
        &mut self,
        file: JobFile,
        built: &Tasks,
        others: &[JobHandle],
        client: &Client,
        redeployer: &Redeployer,
        context: &Context<'_>,
    ) -> Result<(), CommandError> {
        let failed = |error| CommandError::request("submitting job", &error);
        let job =
            JobHandle { client: file.scope(client), id: file.text("ID").unwrap_or_default().to_owned() };

        // What a kept cluster runs already is older than the build.
        if self.registered.is_none()
            && !built.is_empty()
            && !self.outline.job_type.ends_with("batch")
            && let Err(error) = restart_live(&job, built).await
        {
            context.ui.error(&CommandError::request("restarting tasks", &error));
        }

        let taken_ports = ports::warnings(&file.job, &job.client).await.unwrap_or_default();
        let request = RegisterRequest {
            job: file.job,
            submission: Some(file.submission),
            ..RegisterRequest::default()
        };
        let response = job.client.jobs().register(&request).await.map_err(failed)?.value;
        let warnings: Vec<String> =
            file.warnings.into_iter().chain(taken_ports).chain([response.warnings]).collect();
        for warning in warnings.iter().filter(|text| !text.is_empty() && !self.warnings.contains(text)) {
            context.ui.warn(&format!("Warning: {}", warning.trim()));
        }
        self.warnings = warnings;

        let job = job.resolved().await.map_err(failed)?;
        if let Some(status) = &mut self.status {
            status.state = JobState::Starting;
        }
        let is_shared = |job: &JobHandle| others.iter().any(|other| other.is_same(job));
        if is_shared(&job) {
            context.ui.warn(&format!("Warning: another file also declares the job {:?}", job.id));
        }
        if let Some(previous) = self
            .registered
            .replace(job.clone())
            .filter(|previous| !previous.is_same(&job) && !is_shared(previous))
        {
            previous.client.jobs().stop(&previous.id, StopQuery::default()).await.map_err(failed)?;
        }
        if !self.outline.job_type.ends_with("batch") {
            retry_failed(&job, redeployer, context.ui).await.map_err(failed)?;
        } else if self.persists {
            resume::keep_result(&job).await.map_err(failed)?;
        }
        Ok(())
    }
}

/// Reports crashes and downloads from its creation on, so that each edit of the code gets reports of its own.
pub(super) struct FailureReporter {
    tasks: TaskReporter,
    since: Timestamp,
}

impl FailureReporter {
    pub(super) fn new(args: &DevArgs) -> Self {
        let tasks = TaskReporter::new(Length::Short);
        let tasks = if args.logs && !args.detach { tasks.without_stderr() } else { tasks };
        Self { tasks, since: SystemTime::now().into() }
    }

    pub(super) async fn report(&mut self, client: &Client, mut allocs: Vec<AllocStub>) -> Vec<TaskNews> {
        for task in allocs.iter_mut().flat_map(|alloc| alloc.task_states.values_mut()) {
            task.forget_before(self.since.0);
        }
        self.tasks.report(client, &allocs).await
    }
}
