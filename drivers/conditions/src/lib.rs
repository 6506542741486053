//! The registry of conditions. Whatever retries in the background reports each outcome here; a failure that lasts is logged and
//! listed until the next success.
//!
//! Must never do: retry anything itself, or hold up whoever reports.
//! Limits: [`MAX_OF_KIND`] conditions of each kind are listed, with [`MAX_MESSAGE`] characters.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use parking_lot::Mutex;
pub use primitives::{AgentCondition, ConditionKind};
use primitives::{CLOCK_SKEW, Name, Nanos, Timestamp};
use tokio::sync::watch;

/// Further failures of a kind are listed once there is room.
pub const MAX_OF_KIND: usize = 16;
/// Longer messages are cut.
pub const MAX_MESSAGE: usize = 500;
/// The time for which something has to fail before it counts.
const GRACE: Duration = Duration::from_secs(10);
/// The time after which a condition is logged again, and takes the newest message. Each change is a write to the cluster.
const REMINDER: Duration = Duration::from_mins(10);

/// The conditions of one server or client. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Conditions {
    failures: Arc<Mutex<BTreeMap<ConditionKind, BTreeMap<Name, Failure>>>>,
    listed: watch::Sender<Vec<AgentCondition>>,
}

#[derive(Debug)]
struct Failure {
    began: Instant,
    since: Timestamp,
    logged: Option<Instant>,
}

impl Conditions {
    /// Returns those that have lasted, oldest first.
    #[must_use]
    pub fn list(&self) -> Vec<AgentCondition> {
        self.listed.borrow().clone()
    }

    /// Follows the list.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<Vec<AgentCondition>> {
        self.listed.subscribe()
    }

    /// Notes the outcome of an attempt: its failure, or none.
    pub fn report(&self, kind: ConditionKind, subject: &str, failure: Option<impl Display>) {
        match failure {
            Some(failure) => self.fail(Instant::now(), kind, subject, &failure),
            None => self.retain(kind, |other| other != subject),
        }
    }

    /// Notes a failure that no prompt retry will mend, and lists it at once.
    pub fn report_lasting(&self, kind: ConditionKind, subject: &str, failure: &dyn Display) {
        self.fail_after(Duration::ZERO, Instant::now(), kind, subject, failure);
    }

    /// Ends the failures of a kind, except for the subjects to `keep`.
    pub fn retain(&self, kind: ConditionKind, keep: impl Fn(&str) -> bool) {
        let mut failures = self.failures.lock();
        let Some(of_kind) = failures.get_mut(&kind) else { return };
        of_kind.retain(|subject, _| keep(subject));

        self.listed.send_if_modified(|listed| {
            let ended =
                listed.extract_if(.., |condition| condition.kind == kind && !keep(&condition.subject));
            ended.inspect(|condition| tracing::info!("resolved: {}", condition.message)).count() > 0
        });
    }

    /// Returns a reporter for work that may end while it fails. The condition ends when that is dropped.
    pub fn reporter(&self, kind: ConditionKind, subject: impl Into<Name>) -> Reporter {
        Reporter { conditions: self.clone(), kind, subject: subject.into() }
    }

    /// Compares this host's date with one that `other` has just told, and returns whether they differ too much.
    pub fn compare_clocks(&self, other: &str, its_date: Timestamp) -> bool {
        let failure = clock_difference(SystemTime::now().into(), its_date).map(|difference| {
            format!("the clock of this host is {difference} that of {other}, so certificates and tokens may be refused")
        });
        self.report(ConditionKind::Clock, other, failure.as_ref());
        failure.is_some()
    }

    fn fail(&self, now: Instant, kind: ConditionKind, subject: &str, message: &dyn Display) {
        self.fail_after(grace(kind), now, kind, subject, message);
    }

    fn fail_after(
        &self,
        grace: Duration,
        now: Instant,
        kind: ConditionKind,
        subject: &str,
        message: &dyn Display,
    ) {
        let mut failures = self.failures.lock();
        let of_kind = failures.entry(kind).or_default();
        if of_kind.len() >= MAX_OF_KIND && !of_kind.contains_key(subject) {
            return;
        }
        let first = || Failure { began: now, since: SystemTime::now().into(), logged: None };
        let failure = of_kind.entry(subject.into()).or_insert_with(first);
        if now < failure.logged.map_or(failure.began + grace, |logged| logged + REMINDER) {
            return;
        }

        failure.logged = Some(now);
        let message: String = message.to_string().chars().take(MAX_MESSAGE).collect();
        tracing::warn!("{message}. {}", kind.remedy());
        let condition =
            AgentCondition { kind, subject: subject.into(), message: message.into(), since: failure.since };
        self.listed.send_if_modified(|listed| {
            match listed.iter_mut().find(|known| known.kind == kind && *known.subject == *subject) {
                Some(known) if *known == condition => return false,
                Some(known) => *known = condition,
                None => listed.push(condition),
            }
            true
        });
    }
}

/// Reports the outcomes of one piece of work.
#[derive(Debug)]
#[must_use]
pub struct Reporter {
    conditions: Conditions,
    kind: ConditionKind,
    subject: Name,
}

impl Reporter {
    /// Notes a failure.
    pub fn failed(&self, message: impl Display) {
        self.conditions.report(self.kind, &self.subject, Some(message));
    }

    /// Notes a success.
    pub fn succeeded(&self) {
        self.conditions.retain(self.kind, |subject| *subject != *self.subject);
    }
}

impl Drop for Reporter {
    fn drop(&mut self) {
        self.succeeded();
    }
}

/// Some kinds are findings rather than failed attempts: trying again would change nothing.
const fn grace(kind: ConditionKind) -> Duration {
    use ConditionKind::{Address, Backup, Clock, Disk, Firewall, Systemd};
    if matches!(kind, Address | Backup | Clock | Disk | Firewall | Systemd) { Duration::ZERO } else { GRACE }
}

/// Says how one date differs from another, as in `10m0s ahead of`; none if that does no harm, or if the other is unknown.
fn clock_difference(own: Timestamp, other: Timestamp) -> Option<String> {
    let size = Nanos::from_secs((own.distance(other).0 / 500_000_000 + 1) / 2);
    let side = if own > other { "ahead of" } else { "behind" };
    (!other.is_never() && size > CLOCK_SKEW).then(|| format!("{size} {side}"))
}

#[cfg(test)]
mod tests {
    use super::ConditionKind::{Dns, Firewall};
    use super::*;

    #[test]
    fn a_lasting_failure_is_listed_at_once() {
        let conditions = Conditions::default();
        conditions.report_lasting(Dns, "", &"refused");
        assert_eq!(conditions.list().len(), 1);
    }

    #[test]
    fn a_failure_is_listed_once_it_has_lasted_and_until_the_next_success() {
        let (conditions, start) = (Conditions::default(), Instant::now());
        let messages =
            || Vec::from_iter(conditions.list().iter().map(|condition| condition.message.to_string()));
        conditions.fail(start, Dns, "", &"first");
        assert_eq!(messages(), [""; 0]);

        conditions.fail(start + GRACE, Dns, "", &"second");
        conditions.fail(start + 2 * GRACE, Dns, "", &"third");
        assert_eq!(messages(), ["second"]);
        conditions.fail(start + GRACE + REMINDER, Dns, "", &"fourth");
        assert_eq!(messages(), ["fourth"]);

        conditions.report(Dns, "", None::<&str>);
        conditions.fail(start + 2 * REMINDER, Dns, "", &"fifth");
        assert_eq!(messages(), [""; 0]);
    }

    #[test]
    fn the_list_is_bounded_and_conditions_end_with_their_work() {
        let conditions = Conditions::default();
        let reporters =
            Vec::from_iter((0..100).map(|number| conditions.reporter(Firewall, number.to_string())));
        reporters.iter().for_each(|reporter| reporter.failed("x".repeat(9_000)));
        assert_eq!((conditions.list().len(), conditions.list()[0].message.len()), (MAX_OF_KIND, MAX_MESSAGE));

        drop(reporters);
        assert_eq!(conditions.list(), []);
    }

    #[test]
    fn clocks_may_differ_by_a_minute() {
        let at = |seconds| Timestamp(Nanos::from_secs(seconds).0);
        assert_eq!(clock_difference(at(1_060), at(1_000)), None);
        assert_eq!(clock_difference(at(1_600), at(1_000)).as_deref(), Some("10m0s ahead of"));
        assert_eq!(clock_difference(at(1_000), at(1_090)).as_deref(), Some("1m30s behind"));
        assert_eq!(clock_difference(at(1_000), Timestamp::NEVER), None);
    }
}
