//! Records of jobs: their versions, launches, ends and rolling restarts, and that they find no room.

use std::collections::BTreeSet;

use model::{Eval, EvalStatus, EvalTrigger, Job, JobKey, JobStatus};
use state::apply::RestartCommand;
use state::tables::{Outcome, RestartStatus};
use state::{Change, Command};

use super::{Records, job_changes};
use crate::{Action, Record, Subject};

impl Records<'_> {
    pub(super) fn of_jobs(&mut self, purged: Option<&Job>) {
        let state = self.state;
        if let Some(job) = purged {
            self.add_requested(Subject::job(job), Action::JobPurged, "purged");
        }
        self.of_command();

        let changed = self
            .applied
            .changes
            .iter()
            .filter_map(|change| if let Change::Job(key) = change { Some(key) } else { None });
        for key in changed.collect::<BTreeSet<_>>() {
            let Some(job) = state.job(key) else { continue };
            if job.job_modify_index == self.applied.index {
                let (action, message) = self.version(key, job);
                self.add_requested(Subject::job(job), action, message);
            } else {
                self.of_end(key, job);
                self.of_restart_end(key, job);
            }
        }
    }

    /// Adds what only the command tells.
    fn of_command(&mut self) {
        let (key, action, message) = match self.command() {
            Command::ApplyPlans(group) => {
                return self.of_evals(group.commits.iter().flat_map(|commit| &commit.evals));
            }
            Command::UpsertEvals(evals) => return self.of_evals(evals.iter()),
            Command::SkipLaunch { key, .. } => {
                (key, Action::JobSkipped, "launch skipped, since the last one has not ended".to_owned())
            }
            Command::Restart(
                RestartCommand::Begin { key, allocs, batch_size }
                | RestartCommand::BeginPaced { key, allocs, batch_size },
            ) => (
                key,
                Action::RestartChanged,
                format!("rolling restart started: {batch_size} of {} at a time", allocs.len()),
            ),
            Command::TagJobVersion { key, version, tag } => {
                (key, Action::Written, format!("version {version} tagged {:?}", tag.name))
            }
            Command::UntagJobVersion { key, tag } => (key, Action::Deleted, format!("tag {tag:?} removed")),
            _ => return,
        };
        if let Some(job) = self.state.job(key) {
            self.add_requested(Subject::job(job), action, message);
        }
    }

    /// Describes the version that the entry has made.
    fn version(&self, key: &JobKey, job: &Job) -> (Action, String) {
        let version = job.version;
        let previous = version.checked_sub(1).and_then(|version| self.state.job_version(key, version));
        let changes = || previous.map(|previous| job_changes::between(previous, job)).unwrap_or_default();
        let reverts_to = self.entry.origin.as_ref().and_then(|origin| origin.reverts_to);
        let was_stopped = previous.is_some_and(|previous| previous.stop);

        match (self.command(), reverts_to) {
            (Command::DeregisterJob { .. }, _) => (Action::JobStopped, "stopped".to_owned()),
            _ if job.stop && !was_stopped => (Action::JobStopped, format!("stopped{}", changes())),
            (_, Some(earlier)) => (
                Action::JobReverted,
                format!("reverted to version {earlier}, as version {version}{}", changes()),
            ),
            (Command::SetDeploymentStatus { .. } | Command::SetAllocHealth { .. }, _) => {
                (Action::JobReverted, format!("reverted by auto_revert, as version {version}{}", changes()))
            }
            (Command::ScaleJob { event, .. }, _) => {
                let reason =
                    if event.message.is_empty() { String::new() } else { format!(" ({})", event.message) };
                (Action::JobScaled, format!("scaled, as version {version}{}{reason}", changes()))
            }
            (Command::AdoptJob(_), _) => (Action::JobRun, "adopted from another cluster".to_owned()),
            _ if version == 0 && job.dispatched => (Action::JobLaunched, "dispatched".to_owned()),
            _ if version == 0 && !job.parent_id.is_empty() => (Action::JobLaunched, "launched".to_owned()),
            _ if version == 0 => (Action::JobRun, "created".to_owned()),
            _ if was_stopped && !job.stop => {
                (Action::JobStarted, format!("started, as version {version}{}", changes()))
            }
            _ => (Action::JobRun, format!("updated to version {version}{}", changes())),
        }
    }

    fn of_end(&mut self, key: &JobKey, job: &Job) {
        let changes_version = matches!(
            self.command(),
            Command::TagJobVersion { .. }
                | Command::UntagJobVersion { .. }
                | Command::SetJobStability { .. }
                | Command::Gc(_)
        );
        let has_ended = job.modify_index == self.applied.index && job.status == JobStatus::Dead.as_str();
        if changes_version || !has_ended || !job.kind().is_batch() {
            return;
        }

        let (action, message) = match self.state.outcome_of(key, job) {
            Outcome::Succeeded => (Action::JobSucceeded, "succeeded".to_owned()),
            Outcome::Failed(reason) => (Action::JobFailed, format!("failed: {reason}")),
            Outcome::Stopped => return,
        };
        self.add(Record::new(Subject::job(job), action, message));
    }

    fn of_restart_end(&mut self, key: &JobKey, job: &Job) {
        let restart =
            self.state.rolling_restart(key).filter(|restart| restart.modify_index == self.applied.index);
        let Some(restart) = restart else { return };
        let (done, reason) =
            (format!("{} of {}", restart.restarted, restart.allocs.len()), &restart.description);

        let (action, message) = match restart.status {
            RestartStatus::Running => return,
            RestartStatus::Successful => {
                (Action::RestartChanged, format!("rolling restart succeeded: {done} restarted"))
            }
            RestartStatus::Cancelled => {
                (Action::RestartChanged, format!("rolling restart cancelled after {done}: {reason}"))
            }
            RestartStatus::Failed => {
                (Action::RestartFailed, format!("rolling restart failed after {done}: {reason}"))
            }
        };
        self.add_requested(Subject::job(job), action, message);
    }

    /// Adds the first try that finds no room. The later ones of a job that waits are no news.
    fn of_evals<'e>(&mut self, evals: impl Iterator<Item = &'e Eval>) {
        for eval in evals
            .filter(|eval| eval.status == EvalStatus::Complete && eval.trigger != EvalTrigger::QueuedAllocs)
        {
            if let Some((group, metric)) = eval.failed_group()
                && let Some(job) = self.state.job(&eval.job)
            {
                let message = format!("group {group:?} cannot be placed: {}", metric.pass.wait_reason());
                self.add(Record::new(Subject::job(job), Action::JobBlocked, message));
            }
        }
    }
}
