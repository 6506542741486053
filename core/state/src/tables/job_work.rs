//! A job with what belongs to it: its summary, allocations, evaluations and deployments.
//!
//! Limits: listing all jobs is a merge join of three tables that have the same order, with no lookup by key.

use std::collections::BTreeSet;
use std::iter::Peekable;
use std::sync::Arc;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use model::{Alloc, Deployment, EvalStatus, Job, JobKey};

use super::{HeldGroups, JobLinks, JobSummary};
use crate::State;

/// A job with what belongs to it.
#[derive(Clone, Copy, Debug)]
pub struct JobWork<'a> {
    /// The job.
    pub job: &'a Job,
    /// The counts of its allocations by state.
    pub summary: Option<&'a JobSummary>,
    links: Option<&'a JobLinks>,
    state: &'a State,
}

impl<'a> JobWork<'a> {
    /// Its allocations, by id.
    pub fn allocs(self) -> impl Iterator<Item = &'a Arc<Alloc>> {
        let state = self.state;
        self.links
            .into_iter()
            .flat_map(|links| links.allocs.iter())
            .filter_map(move |id| state.allocs.get(&id))
    }

    /// Its newest deployment.
    #[must_use]
    pub fn latest_deployment(self) -> Option<&'a Arc<Deployment>> {
        let deployments = self.links?.deployments.iter().filter_map(|id| self.state.deployments.get(&id));
        deployments.max_by_key(|deployment| (deployment.create_index, deployment.id))
    }

    /// Its groups that `depends_on` holds back.
    #[must_use]
    pub fn held_groups(self) -> Option<&'a HeldGroups> {
        if self.job.has_dependencies() { self.state.held_groups(&self.job.key()) } else { None }
    }

    /// Whether one of its evaluations waits for room.
    #[must_use]
    pub fn is_blocked(self) -> bool {
        let ids = self.links.into_iter().flat_map(|links| links.open_evals.iter());
        ids.filter_map(|id| self.state.evals.get(&id)).any(|eval| eval.status == EvalStatus::Blocked)
    }
}

impl State {
    /// Returns the objects that belong to one job.
    #[must_use]
    pub fn work_of<'a>(&'a self, job: &'a Job) -> JobWork<'a> {
        let key = job.key();
        let summary = self.job_summaries.get(&key).map(|summary| &**summary);
        JobWork { job, summary, links: self.job_links.get(&key), state: self }
    }

    /// Every job with what belongs to it, by namespace and id.
    pub fn jobs_with_work(&self) -> impl Iterator<Item = JobWork<'_>> {
        let mut summaries = self.job_summaries.iter().peekable();
        let mut links = self.job_links.iter().peekable();
        self.jobs.iter().map(move |(key, job)| JobWork {
            job,
            summary: advance_to(&mut summaries, key).map(|summary| &**summary),
            links: advance_to(&mut links, key),
            state: self,
        })
    }

    /// The jobs whose [`JobWork`] may differ in another state, including those that only one of the two has. What two
    /// snapshots share is skipped, so the cost follows the number of changes between them.
    #[must_use]
    pub fn jobs_that_differ(&self, other: &State) -> BTreeSet<JobKey> {
        let mut keys = BTreeSet::new();
        keys.extend(differing(&self.jobs, &other.jobs).map(|(key, _)| key.clone()));
        keys.extend(differing(&self.job_summaries, &other.job_summaries).map(|(key, _)| key.clone()));
        keys.extend(differing(&self.allocs, &other.allocs).map(|(_, alloc)| self.key_of(&alloc.job)));
        keys.extend(differing(&self.deployments, &other.deployments).map(|(_, one)| one.job.clone()));
        let evals =
            differing(&self.evals, &other.evals).filter(|(_, eval)| eval.status == EvalStatus::Blocked);
        keys.extend(evals.map(|(_, eval)| eval.job.clone()));
        keys
    }
}

/// The entries of either table that the other does not have.
fn differing<'a, K: Ord + Clone, V: Eq + Clone>(
    one: &'a OrdMap<K, V>,
    other: &'a OrdMap<K, V>,
) -> impl Iterator<Item = (&'a K, &'a V)> {
    one.diff(other).flat_map(|item| {
        let (first, second) = match item {
            DiffItem::Add(key, value) | DiffItem::Remove(key, value) => ((key, value), None),
            DiffItem::Update { old, new } => (old, Some(new)),
        };
        std::iter::once(first).chain(second)
    })
}

/// Skips the entries before `key`, and takes its value if it has one.
fn advance_to<'a, V: 'a>(
    entries: &mut Peekable<impl Iterator<Item = (&'a JobKey, &'a V)>>,
    key: &JobKey,
) -> Option<&'a V> {
    loop {
        let order = Ord::cmp(entries.peek()?.0, key);
        if order.is_gt() {
            return None;
        }
        let (_, value) = entries.next()?;
        if order.is_eq() {
            return Some(value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Builder;

    #[test]
    fn each_job_gets_its_own_allocations_even_beside_those_of_a_purged_one() {
        let [idle, purged, busy, last] = ["a", "b", "c", "d"].map(|id| Arc::new(testkit::job(id)));
        let node = testkit::node(1);
        let allocs = [(&purged, 0), (&busy, 0), (&busy, 1)].map(|(job, at)| testkit::alloc(job, at, &node));
        let state = Builder::new().node(node).job(idle).job(busy).job(last).allocs(allocs).build();
        let counted: Vec<_> =
            state.jobs_with_work().map(|work| (work.job.id.as_str(), work.allocs().count())).collect();
        assert_eq!(counted, [("a", 0), ("c", 2), ("d", 0)]);
        for work in state.jobs_with_work() {
            assert_eq!(work.summary, state.work_of(work.job).summary);
        }
    }

    #[test]
    fn two_states_differ_in_the_jobs_that_were_touched() {
        let job = |at: usize| Arc::new(testkit::job(&format!("j{at:03}")));
        let before = (0..500).map(job).fold(Builder::new(), Builder::job).node(testkit::node(1)).build();
        let mut blocked = testkit::eval(1, &job(300));
        blocked.status = EvalStatus::Blocked;
        let mut after = before.clone();
        after.put_job(job(500));
        after.put_job(Arc::new(Job { stop: true, ..Job::clone(&job(7)) }));
        after.remove_job(&job(100).key());
        after.put_alloc(&job(200).key(), Arc::new(testkit::alloc(&job(200), 0, &testkit::node(1))));
        after.put_eval(blocked);
        after.put_eval(testkit::eval(2, &job(400)));
        let touched = BTreeSet::from([7, 100, 200, 300, 500].map(|at| job(at).key()));
        assert_eq!(after.jobs_that_differ(&before), touched);
        assert_eq!(before.jobs_that_differ(&after), touched);
        assert!(after.jobs_that_differ(&after.clone()).is_empty());
    }
}
