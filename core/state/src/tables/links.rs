//! Links of a job to its allocations, evaluations and deployments, and to those that its status follows from.

use std::cmp::Ordering;
use std::ops::Bound;

use equivalent::{Comparable, Equivalent};
use model::{AllocId, DeploymentId, EvalId, Job, JobKey, Name};

use crate::State;
use crate::sorted_set::SortedSet;

/// The objects that belong to a job, whether or not the job itself still exists.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct JobLinks {
    pub(crate) allocs: SortedSet<AllocId>,
    pub(crate) evals: SortedSet<EvalId>,
    pub(crate) deployments: SortedSet<DeploymentId>,
    /// Allocations that neither side is done with.
    pub(crate) live: u32,
    /// Evaluations that are not terminal.
    pub(crate) open_evals: SortedSet<EvalId>,
}

impl JobLinks {
    pub(crate) fn is_empty(&self) -> bool {
        self.allocs.is_empty() && self.evals.is_empty() && self.deployments.is_empty()
    }
}

/// A job key that borrows its parts, to look one up without making one.
struct KeyRef<'a> {
    namespace: &'a str,
    id: &'a str,
}

impl Equivalent<JobKey> for KeyRef<'_> {
    fn equivalent(&self, key: &JobKey) -> bool {
        self.namespace == &*key.namespace && self.id == &*key.id
    }
}

impl Comparable<JobKey> for KeyRef<'_> {
    fn compare(&self, key: &JobKey) -> Ordering {
        self.namespace.cmp(&key.namespace).then_with(|| self.id.cmp(&key.id))
    }
}

impl State {
    /// Returns the next key after `last` of a job, or of a purged one that has left records, with the number of its records.
    #[must_use]
    pub fn next_job_key(&self, last: Option<&JobKey>) -> Option<(&JobKey, usize)> {
        let after = (last.cloned().map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded);
        let of_job = self.jobs.range::<_, JobKey>(after.clone()).next().map(|(key, _)| key);
        let of_records = self.job_links.range::<_, JobKey>(after).next().map(|(key, _)| key);

        let key = of_job.into_iter().chain(of_records).min()?;
        let count = |links: &JobLinks| links.allocs.len() + links.evals.len() + links.deployments.len();
        Some((key, self.job_links.get(key).map_or(0, count)))
    }

    /// The key of a job; the one that the tables share where there is one.
    pub(crate) fn key_of(&self, job: &Job) -> JobKey {
        let key = KeyRef { namespace: &job.namespace, id: &job.id };
        self.job_links.get_key_value(&key).map_or_else(|| self.shared_key(&key), |(key, _)| key.clone())
    }

    /// The key that the table of jobs has, or a new one with the namespace's own name. The first write after a snapshot
    /// copies some dozens of keys in each table and counts a reference to each text: the fewer texts, the fewer cache misses.
    fn shared_key(&self, key: &KeyRef<'_>) -> JobKey {
        if let Some((known, _)) = self.jobs.get_key_value(key) {
            return known.clone();
        }
        let namespace = self.namespaces.get_key_value(key.namespace).map(|(name, _)| name);
        JobKey::new(namespace.map_or_else(|| Name::from(key.namespace), Name::clone), key.id)
    }

    pub(crate) fn links_mut(&mut self, key: &JobKey) -> &mut JobLinks {
        if !self.job_links.contains_key(key) {
            let shared = self.shared_key(&KeyRef { namespace: &key.namespace, id: &key.id });
            self.job_links.insert(shared, JobLinks::default());
        }
        self.job_links.get_mut(key).expect("it was there, or has just been inserted")
    }

    /// Changes what belongs to a job, and forgets the entry once it is empty.
    pub(crate) fn unlink(&mut self, key: &JobKey, change: impl FnOnce(&mut JobLinks)) {
        let Some(links) = self.job_links.get_mut(key) else { return };
        change(links);
        if links.is_empty() {
            self.job_links.remove(key);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use model::{Eval, EvalTrigger, JobKind};

    use super::*;

    #[test]
    fn tables_share_the_texts_of_job_keys() {
        let mut state = State::new();
        for id in ["a", "b"] {
            state.put_job(Arc::new(testkit::job(id)));
        }
        let own = testkit::job("a").key();
        state.put_eval(Eval::new(EvalId(1), own, JobKind::Service, 50, EvalTrigger::JobRegister));
        let keys: Vec<&JobKey> = state.jobs.keys().collect();
        assert!(Arc::ptr_eq(&keys[0].namespace, &keys[1].namespace));
        assert!(Arc::ptr_eq(&keys[0].id, &state.job_links.keys().next().unwrap().id));
    }
}
