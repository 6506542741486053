//! The loop of `dev`: it submits the job files, reports on their jobs, and reacts to changed files.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use agent::dev::{Redeployer, StartGate};
use api::Client;
use frontend::job_file::JobFile;
use frontend::{CommandError, Context};
use model::JobKey;
use serde_json::json;

use super::DevArgs;
use super::build::Build;
use super::job_source::{FailureReporter, JobSource};
use super::job_status::{JobState, JobStatus};
use super::output::Output;
use super::restart::{RestartRule, Tasks, restart};
use super::watch::{Changes, Exclusions, MAX_ENTRIES, Watcher};

/// Time between two readings of the jobs while one of them starts.
const STARTING_POLL: Duration = Duration::from_millis(100);
/// The same once all have settled.
const SETTLED_POLL: Duration = Duration::from_secs(1);
/// The pause after a reading is at least this many times as long as the reading, so that huge jobs do not hog the servers.
const IDLE_FACTOR: u32 = 3;

/// The job files and watched paths of one `dev`.
pub(super) struct Project<'a> {
    args: &'a DevArgs,
    context: &'a Context<'a>,
    output: &'a Output<'a>,
    sources: Vec<JobSource>,
    rules: Vec<RestartRule>,
    builds: Vec<Build>,
    watcher: Watcher,
    /// Whether each file waits for those before it. With `depends_on` the jobs have an order of their own.
    is_sequential: bool,
    /// Keeps the jobs that a kept cluster resumes from starting before their file's turn.
    pub(super) start_gate: StartGate,
    pause: Duration,
}

/// A change below a watched path, with the tasks of one job that it restarts.
struct Edit {
    file: PathBuf,
    tasks: Tasks,
}

impl<'a> Project<'a> {
    /// Reads the files. An error in one is reported when its turn comes, except that it keeps a detached cluster from starting.
    pub(super) fn load(
        args: &'a DevArgs,
        context: &'a Context<'a>,
        output: &'a Output<'a>,
    ) -> Result<Self, CommandError> {
        let mut project = Self {
            args,
            context,
            output,
            sources: args.jobs.iter().map(|path| JobSource::new(path, args)).collect(),
            rules: args.watch_paths.iter().map(|flag| RestartRule::parse(flag)).collect::<Result<_, _>>()?,
            builds: args.builds.iter().map(|flag| Build::parse(flag)).collect::<Result<_, _>>()?,
            watcher: Watcher::new(Exclusions {
                data_dir: args.persist.clone(),
                patterns: args.watch_ignores.iter().map(PathBuf::from).collect(),
            }),
            is_sequential: true,
            start_gate: StartGate::default(),
            pause: STARTING_POLL,
        };

        args.jobs.iter().try_for_each(|path| JobFile::require(path, context))?;
        project.watch_inputs();
        project.sources.iter_mut().for_each(|source| source.load(args, context));
        project.watch_inputs();

        // A build may write what is missing.
        let lacks_input = project.sources.iter().flat_map(|source| &source.inputs).any(|path| !path.exists());
        if project.builds.is_empty() || !lacks_input {
            project.check()?;
        }
        Ok(project)
    }

    fn check(&self) -> Result<(), CommandError> {
        match self.sources.iter().find_map(|source| source.unsubmitted.as_ref()?.as_ref().err()) {
            Some(error) if self.args.detach => Err(error.clone()),
            Some(_) => Ok(()),
            None => self.check_targets().and(self.check_variables()),
        }
    }

    /// Tells whether no job is still starting. Once one has failed, those that wait for a dependency do not count.
    pub(super) fn is_settled(&self) -> bool {
        let is_stuck = self.has_errors()
            || self.statuses().any(|job| matches!(job.state, JobState::Failed | JobState::Blocked));
        let is_held = |source: &JobSource| source.status.as_ref().is_some_and(|job| !job.details.is_empty());
        self.sources.iter().all(|source| is_settled(source) || (is_stuck && is_held(source)))
    }

    /// Returns the jobs as they were last seen.
    pub(super) fn statuses(&self) -> impl Iterator<Item = &JobStatus> {
        self.sources.iter().filter_map(|source| source.status.as_ref())
    }

    /// Tells whether the last version of some file was not accepted, or could not be built.
    pub(super) fn has_errors(&self) -> bool {
        self.sources.iter().any(|source| source.is_rejected || source.awaits_build)
    }

    /// Returns the jobs in the order of their files, unless `depends_on` gives them another.
    pub(super) fn start_order(&self) -> Vec<JobKey> {
        let jobs = self.statuses().filter(|_| self.is_sequential);
        jobs.map(|job| JobKey::new(job.namespace.as_str(), job.id.as_str())).collect()
    }

    /// Runs every build, in the order of the flags, and then reads the job files again, which may use what was built.
    pub(super) async fn build_all(&mut self) -> Result<(), CommandError> {
        if self.builds.is_empty() {
            return Ok(());
        }
        for build in &mut self.builds {
            build.run(self.output).await;
        }
        for source in self.sources.iter_mut().filter(|source| source.can_reload()) {
            source.load(self.args, self.context);
        }
        self.watch_inputs();
        self.check()
    }

    /// Takes steps without end.
    pub(super) async fn follow(&mut self, client: &Client, redeployer: &Redeployer) -> ! {
        loop {
            self.step(client, redeployer).await;
        }
    }

    /// Waits for a moment or for an edit, and then brings the cluster and the output up to date.
    pub(super) async fn step(&mut self, client: &Client, redeployer: &Redeployer) {
        if self.sources.is_empty() {
            return std::future::pending().await;
        }

        if let Ok(changes) = tokio::time::timeout(self.pause, self.watcher.next()).await {
            self.reload_files(&changes);
            let edits = self.edits(&changes);
            self.rebuild(&edits).await;
            self.restart_tasks(edits, redeployer).await;
            self.pause = STARTING_POLL;
        } else {
            let start = Instant::now();
            self.report_progress().await;
            let interval = if self.is_settled() { SETTLED_POLL } else { STARTING_POLL };
            self.pause = interval.max(start.elapsed() * IDLE_FACTOR);
        }
        self.submit_due(client, redeployer).await;
    }

    /// Submits the files that have changed or whose turn has come.
    pub(super) async fn submit_due(&mut self, client: &Client, redeployer: &Redeployer) {
        self.is_sequential &= !self.sources.iter().any(JobSource::has_dependencies);

        let (mut due, mut waiting) = (BTreeSet::<JobKey>::new(), BTreeSet::new());
        let mut earlier_have_settled = true;
        for index in 0..self.sources.len() {
            let others = self.sources[..index].iter().chain(&self.sources[index + 1..]);
            let others: Vec<_> = others.filter_map(|other| other.registered.clone()).collect();
            let source = &mut self.sources[index];
            let is_due = earlier_have_settled || !self.is_sequential || source.registered.is_some();
            let is_readable = matches!(source.unsubmitted, Some(Ok(_)));
            source.awaits_build = is_readable && !unbuilt(&self.builds, source).is_empty();
            if let Some(file) = source.unsubmitted.take_if(|_| is_due && !source.awaits_build) {
                self.output.say(&format!("Running {}", source.path), "Run", json!({ "File": source.path }));
                let built = self.builds.iter().flat_map(|build| build.tasks(&source.outline)).collect();
                let outcome =
                    async { source.submit(file?, &built, &others, client, redeployer, self.context).await }
                        .await;
                source.is_rejected = outcome.is_err();
                match outcome {
                    Ok(()) => {}
                    Err(error) if source.registered.is_some() => {
                        self.context.ui.error(&error.hint("The previous version keeps running."))
                    }
                    Err(error) => self.context.ui.error(&error),
                }
            }
            earlier_have_settled &= is_settled(source);
            let jobs = if is_due { &mut due } else { &mut waiting };
            jobs.extend(source.key(client));
        }
        // Two files may declare the same job.
        self.start_gate.hold_only(&waiting - &due);
    }

    /// Checks that each `-watch-path` and `-build` has an effect.
    fn check_targets(&self) -> Result<(), CommandError> {
        for rule in &self.rules {
            let path = rule.path.display();
            if self.watcher.is_truncated(&rule.path) {
                return Err(CommandError::usage(format!(
                    "-watch-path: {path} has more than {MAX_ENTRIES} files"
                )));
            }
            if self.sources.iter().all(|source| rule.tasks(&source.outline).is_empty()) {
                return Err(CommandError::usage(match &rule.target {
                    Some(target) => format!("-watch-path: no job, group or task is called {target:?}"),
                    None => format!("-watch-path: batch work is restarted only by name, as in <task>={path}"),
                }));
            }
        }

        let is_unused =
            |build: &&Build| self.sources.iter().all(|source| build.tasks(&source.outline).is_empty());
        if let Some(Build { target, .. }) = self.builds.iter().find(is_unused) {
            return Err(CommandError::usage(format!("-build: no job, group or task is called {target:?}")));
        }
        Ok(())
    }

    fn check_variables(&self) -> Result<(), CommandError> {
        let mut names = self.args.vars.iter().filter_map(|flag| Some(flag.split_once('=')?.0));
        match names.find(|name| !self.sources.iter().any(|source| source.takes_variable(name))) {
            Some(name) => {
                Err(CommandError::usage(format!("-var: no job file declares the variable {name:?}")))
            }
            None => Ok(()),
        }
    }

    fn watch_inputs(&mut self) {
        if self.args.watches() {
            let inputs = self.sources.iter().flat_map(|source| &source.inputs);
            inputs.chain(self.rules.iter().map(|rule| &rule.path)).for_each(|path| self.watcher.add(path));
        }
    }

    fn reload_files(&mut self, changes: &Changes) {
        for source in &mut self.sources {
            if source.inputs.iter().any(|input| changes.contains_key(input)) {
                source.load(self.args, self.context);
            }
        }
        // A task may have been renamed.
        if self.sources.iter().any(|source| matches!(source.unsubmitted, Some(Ok(_))))
            && let Err(error) = self.check_targets()
        {
            self.context.ui.warn(&format!("Warning: {}", error.message));
        }
        self.watch_inputs();
    }

    /// Returns the edit of each source's code, if there was one.
    fn edits(&self, changes: &Changes) -> Vec<Option<Edit>> {
        // Editing a job file is no reason to restart what it leaves unchanged, and neither is our own redirected output.
        let inputs =
            self.args.jobs.iter().map(Path::new).chain(self.args.var_files.iter().map(PathBuf::as_path));
        let identity = |path: &Path| path.metadata().ok().map(|file| os::fs::identity(&file));
        let own_files: Vec<_> =
            inputs.map(identity).chain(os::process::output_identities()).flatten().collect();
        let is_source_code = |file: &&PathBuf| !identity(file).is_some_and(|file| own_files.contains(&file));

        let edit_of = |source: &JobSource| {
            let (mut tasks, mut cause) = (Tasks::new(), None);
            // Saving a job file gives its failed builds another try.
            if let Some(input) = source.inputs.iter().find(|input| changes.contains_key(*input)) {
                (tasks, cause) = (unbuilt(&self.builds, source), Some(input));
            }
            for rule in &self.rules {
                let file = changes.get(&rule.path).and_then(|files| files.iter().find(is_source_code));
                let matching = rule.tasks(&source.outline);
                if file.is_some() && !matching.is_empty() {
                    tasks.extend(matching);
                    cause = file;
                }
            }
            Some(Edit { file: cause?.clone(), tasks })
        };
        self.sources.iter().map(edit_of).collect()
    }

    /// Runs the builds of edited tasks.
    async fn rebuild(&mut self, edits: &[Option<Edit>]) {
        for build in &mut self.builds {
            let is_due = self.sources.iter().zip(edits).any(|(source, edit)| {
                edit.as_ref().is_some_and(|edit| !edit.tasks.is_disjoint(&build.tasks(&source.outline)))
            });
            if is_due {
                build.run(self.output).await;
            }
        }
    }

    /// Restarts edited tasks. Those whose build has failed wait until it passes.
    async fn restart_tasks(&mut self, edits: Vec<Option<Edit>>, redeployer: &Redeployer) {
        let Some(any_file) = edits.iter().flatten().next().map(|edit| edit.file.clone()) else { return };
        for (source, edit) in self.sources.iter_mut().zip(edits) {
            let Some(job) = &source.registered else { continue };
            let file = edit.as_ref().map_or(&any_file, |edit| &edit.file).clone();
            source.outdated.extend(edit.into_iter().flat_map(|edit| edit.tasks));
            let unbuilt = unbuilt(&self.builds, source);
            let tasks: Tasks = source.outdated.extract_if(.., |task| !unbuilt.contains(task)).collect();
            if tasks.is_empty() {
                continue;
            }

            let file = file.to_string_lossy();
            let names: Vec<String> = tasks.iter().map(|(group, task)| format!("{group}.{task}")).collect();
            let headline = format!("{file:?} changed: restarting {} of job {:?}", names.join(", "), job.id);
            self.output.say(&headline, "Restart", json!({ "File": file, "JobID": job.id, "Tasks": names }));
            source.failures = FailureReporter::new(self.args);
            if let Err(error) = restart(job, &tasks, redeployer, self.context.ui).await {
                self.context.ui.error(&CommandError::request("restarting tasks", &error));
            }
        }
    }

    async fn report_progress(&mut self) {
        for source in &mut self.sources {
            let Some(job) = &source.registered else { continue };
            match JobStatus::read(job).await {
                Ok(mut status) => {
                    for news in source.failures.report(&job.client, std::mem::take(&mut status.allocs)).await
                    {
                        self.context.ui.warn(&news.to_string());
                    }
                    self.output.job_changes(source.status.as_ref(), &status);
                    source.status = Some(status);
                }
                // The job was purged.
                Err(error) if error.status() == Some(404) => {
                    (source.registered, source.status) = (None, None)
                }
                // An injected fault, which the agents log themselves.
                Err(_) => {}
            }
        }
    }
}

/// Returns the tasks of a source whose last build has failed.
fn unbuilt(builds: &[Build], source: &JobSource) -> Tasks {
    builds.iter().filter(|build| build.has_failed).flat_map(|build| build.tasks(&source.outline)).collect()
}

fn is_settled(source: &JobSource) -> bool {
    let has_started = source.status.as_ref().is_some_and(|status| status.state != JobState::Starting);
    (source.unsubmitted.is_none() || source.awaits_build) && (source.registered.is_none() || has_started)
}
