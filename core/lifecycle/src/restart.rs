//! Decides whether a task that ended is started again on its node, and when.
//!
//! Restarts are counted in windows of `interval`, which begin with the first restart after the last window.
//! Beyond `attempts` the task fails, or waits for the next window (`mode = "delay"`).
//! Limits: a task is restarted at most `attempts` times in a window; up to a quarter is added to `delay`, so
//! that tasks that failed together do not start together.

use model::{Name, Nanos, Now, Restart, RestartMode, Timestamp, splitmix};

/// The way a task ended, which decides whether it restarts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ended {
    /// It did what it should.
    Success,
    /// It did not.
    Failure,
    /// It could not be started, and trying again may help.
    StartFailed,
    /// It could not be started, and trying again is of no use.
    Unrecoverable,
}

/// The decision about a task that ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// Start it again.
    Restart {
        /// After this long.
        delay: Nanos,
        /// The reason, as the API words it.
        reason: Name,
    },
    /// It is done.
    Done,
    /// It failed for good.
    Fail {
        /// The reason, as the API words it.
        reason: Name,
    },
}

/// Restarts that still count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RestartWindow {
    /// The number of restarts in the window.
    pub count: i64,
    /// The start of the window.
    pub since: Timestamp,
}

/// Counts the restarts of one task.
#[derive(Debug, Clone)]
pub struct RestartTracker {
    policy: Restart,
    /// Whether a success ends it: tasks of batch jobs, and those that only prepare or clean up.
    runs_to_end: bool,
    seed: u64,
    count: i64,
    window: Option<Now>,
}

impl RestartTracker {
    /// A tracker that has seen nothing. The jitter follows from `seed`.
    #[must_use]
    pub const fn new(policy: Restart, runs_to_end: bool, seed: u64) -> Self {
        Self { policy, runs_to_end, seed, count: 0, window: None }
    }

    /// The restarts that still count; none if there were none.
    #[must_use]
    pub fn window(&self) -> Option<RestartWindow> {
        self.window.map(|start| RestartWindow { count: self.count, since: start.date })
    }

    /// Goes on with what an earlier agent counted.
    pub fn resume(&mut self, now: Now, window: RestartWindow) {
        self.count = window.count;
        self.window = Some(Now { date: window.since, uptime: now.uptime_at(window.since) });
    }

    /// Goes on with another policy.
    pub fn set_policy(&mut self, policy: Restart, runs_to_end: bool) {
        self.policy = policy;
        self.runs_to_end = runs_to_end;
    }

    /// Judges a task that ended now.
    pub fn judge(&mut self, now: Now, ended: Ended) -> Verdict {
        match ended {
            Ended::Success if self.runs_to_end => return Verdict::Done,
            Ended::Unrecoverable => return Verdict::Fail { reason: Name::from("Error was unrecoverable") },
            Ended::Success | Ended::Failure | Ended::StartFailed => {}
        }
        if self.policy.attempts <= 0 && self.policy.mode != RestartMode::Delay {
            return Verdict::Fail { reason: Name::from("Policy allows no restarts") };
        }
        if self.window.take_if(|start| now.uptime.since(start.uptime) > self.policy.interval).is_some() {
            self.count = 0;
        }
        let start = self.window.get_or_insert(now).uptime;
        self.count += 1;
        if self.count <= self.policy.attempts {
            let delay = self.jitter(self.policy.delay);
            return Verdict::Restart { delay, reason: Name::from("Restart within policy") };
        }
        if self.policy.mode != RestartMode::Delay {
            let reason = Name::from(format!(
                "Exceeded allowed attempts {} in interval {} and mode is \"{}\"",
                self.policy.attempts, self.policy.interval, self.policy.mode
            ));
            return Verdict::Fail { reason };
        }
        let reason = Name::from("Exceeded allowed attempts, applying a delay");
        let rest = (start + self.policy.interval).since(now.uptime);
        Verdict::Restart { delay: rest.max(self.policy.delay), reason }
    }

    fn jitter(&mut self, delay: Nanos) -> Nanos {
        self.seed = splitmix(self.seed);
        let quarter = delay.0.max(0).unsigned_abs() / 4;
        let addition = if quarter == 0 { 0 } else { self.seed % quarter };
        Nanos(delay.0.saturating_add(i64::try_from(addition).unwrap_or(0)))
    }
}
