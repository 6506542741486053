//! The failure of a task: as its agent has decided it, or else as its events suggest.

use super::{TaskEventView, TaskStateView, view};

/// Events of a task that could not be started.
const START_FAILURES: [&str; 5] =
    ["Driver Failure", "Failed Validation", "Setup Failure", "Failed Artifact Download", "Task hook failed"];
/// Events that follow a problem and do not name it.
const AFTERMATH: [&str; 5] = ["Alloc Unhealthy", "Restarting", "Not Restarting", "Started", "Killed"];
/// The event that cancels the stop before it.
const STOP_GIVEN_UP: &str = "Stop Given Up";

view! {
    /// The last thing that went wrong with a task.
    TaskFailureView {
        /// `start`, `exit`, `signal`, `out-of-memory`, `driver`, `killed`, `check` or `unhealthy`.
        kind: String,
        /// The same in words that follow the task's name.
        description: String,
        /// The position of its event among the task's.
        event: usize,
    }
}

/// The stage of a task's life at which it has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureStage {
    /// It could not be started.
    Start,
    /// It ran, and has ended or was ended.
    Run,
    /// It runs, but did not become healthy.
    Health,
}

impl TaskStateView {
    /// Whether it was told to stop, but finished its work before the signal.
    #[must_use]
    pub fn has_beaten_signal(&self) -> bool {
        self.last_run().any(|kind| kind == "Finished Before Signal")
    }

    /// Whether its client killed it although its work was not done.
    #[must_use]
    pub fn was_interrupted(&self) -> bool {
        self.was_killed() && !self.has_outlived_others()
    }

    /// Whether it is dead without an exit: it never started, or a reboot ended it.
    #[must_use]
    pub fn was_left_out(&self) -> bool {
        self.state == "dead" && self.ending().is_none() && !self.has_outlived_others()
    }

    /// Whether it was stopped in order, as a sidecar or the follower of a leader. That may have come while it was still starting.
    /// The servers apply the same rule in `TaskState::has_outlived_others`.
    fn has_outlived_others(&self) -> bool {
        self.since(&["Restarting"]).any(|kind| matches!(kind, "Leader Task Dead" | "Main Tasks Dead"))
    }

    /// Whether a stop ended its last run. Clients before 0.4 show that only after the exit if it was still starting.
    /// The servers apply the same rule in `TaskState::was_killed`.
    fn was_killed(&self) -> bool {
        let has = |wanted| self.last_run().any(|kind| kind == wanted);
        let was_told = self.ending() == Some("Killing") || (has("Killed") && !has("Killing"));
        was_told && !self.has_beaten_signal()
    }

    fn ending(&self) -> Option<&str> {
        self.last_run().find(|kind| matches!(*kind, "Killing" | "Terminated"))
    }

    fn last_run(&self) -> impl Iterator<Item = &str> {
        self.since(&["Started", "Restarting", STOP_GIVEN_UP])
    }

    /// Returns the kinds of its events from the last one of these kinds on.
    fn since(&self, kinds: &[&str]) -> impl Iterator<Item = &str> {
        let began = self.events.iter().rposition(|event| kinds.contains(&event.kind.as_str()));
        self.events.iter().skip(began.unwrap_or(0)).map(|event| event.kind.as_str())
    }

    /// Returns the event of its last failure. An exit that somebody asked for is none.
    #[must_use]
    pub fn failure_event(&self) -> Option<(FailureStage, &TaskEventView)> {
        let Some(failure) = &self.failure else { return self.guess_failure() };
        let stage = match failure.kind.as_str() {
            "start" => FailureStage::Start,
            "unhealthy" => FailureStage::Health,
            _ => FailureStage::Run,
        };
        Some((stage, self.events.get(failure.event)?))
    }

    /// Returns the event that says most about why it does not run: its failure, or else what it last did.
    #[must_use]
    pub fn telling_event(&self) -> Option<&TaskEventView> {
        let failure = self.failure_event().filter(|(stage, _)| *stage != FailureStage::Health);
        failure
            .map(|(_, event)| event)
            .or_else(|| self.events.iter().rfind(|event| !AFTERMATH.contains(&event.kind.as_str())))
    }

    /// Drops the events before a time, and its failure if that is among them.
    pub fn forget_before(&mut self, time: i64) {
        let old = self.events.iter().take_while(|event| event.time < time).count();
        self.events.drain(..old);
        self.failure = self
            .failure
            .take()
            .and_then(|failure| Some(TaskFailureView { event: failure.event.checked_sub(old)?, ..failure }));
    }

    fn guess_failure(&self) -> Option<(FailureStage, &TaskEventView)> {
        let (mut latest, mut was_told_to_stop) = (None, false);
        for (index, event) in self.events.iter().enumerate() {
            match event.kind.as_str() {
                "Started" | STOP_GIVEN_UP => was_told_to_stop = false,
                "Killing" | "Restart Signaled" => was_told_to_stop = true,
                // What preceded the oldest event is not known.
                "Terminated" if index > 0 && !was_told_to_stop => {
                    // A service fails by ending at all.
                    let next = self.events.get(index + 1).map(|next| next.kind.as_str());
                    let has_error_code = event.details.get("exit_code").is_some_and(|code| code != "0");
                    if has_error_code || matches!(next, Some("Restarting" | "Not Restarting")) {
                        latest = Some((FailureStage::Run, event));
                    }
                }
                "Alloc Unhealthy" => latest = latest.or(Some((FailureStage::Health, event))),
                kind if START_FAILURES.contains(&kind) => latest = Some((FailureStage::Start, event)),
                _ => {}
            }
        }
        latest
    }
}
