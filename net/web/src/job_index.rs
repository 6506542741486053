//! The index of jobs: the condition of every job, kept from one snapshot to the next.
//!
//! Purpose: a page of the list costs the same with a hundred jobs and with a hundred thousand. Jobs that look alike in the
//! list's menus form a class, which knows its size and its first jobs in each order.
//! Limits: an update looks only at the jobs that changed. A condition that ends by the clock is up to [`REVIEW`] late.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use model::{Job, JobKey, Name, Nanos, Timestamp};
use state::State;
use state::tables::JobWork;

use crate::condition::{condition_of, has_restarted_lately};
use crate::look::Mark;

const REVIEW: Nanos = Nanos::from_secs(10);

/// A job with its condition.
pub(crate) struct Row<'a> {
    pub(crate) job: &'a Job,
    pub(crate) mark: Mark,
    pub(crate) word: &'static str,
    /// The number of jobs that it represents: itself, and those of its class that were not picked.
    pub(crate) weight: usize,
}

/// The jobs to pick from each class.
#[derive(Clone, Copy)]
pub(crate) enum Pick {
    All,
    /// So many, by id.
    First(usize),
    /// So many, by the time of their submission.
    Oldest(usize),
    /// Likewise, with all that are as old as the last of them.
    Newest(usize),
}

/// All that decides whether a job is listed, and how it is counted.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Class {
    mark: Mark,
    word: &'static str,
    namespace: String,
    is_child: bool,
    job_type: String,
    node_pool: String,
    datacenters: Vec<String>,
}

#[derive(Clone, Debug, Default)]
struct Members {
    by_id: BTreeMap<Name, Arc<Job>>,
    by_time: BTreeMap<(i64, Name), Arc<Job>>,
}

/// The jobs of one snapshot, by their condition.
#[derive(Clone, Debug, Default)]
pub struct JobIndex {
    /// The snapshot; none at first, and after an update that did not finish.
    state: Option<State>,
    classes: BTreeMap<Arc<Class>, Members>,
    /// The class of each job, and when it was submitted.
    places: HashMap<JobKey, (Arc<Class>, i64)>,
    /// Jobs that may stop failing with no change of the state.
    restarted: HashSet<JobKey>,
    /// The time of their last review.
    reviewed: Timestamp,
}

impl JobIndex {
    /// Makes this the index of a snapshot, which may also be older than the last one.
    pub fn update(&mut self, state: &State, now: Timestamp) {
        if let Some(before) = self.state.take() {
            for key in self.outdated(&before, state, now) {
                self.remove(&key);
                if let Some(job) = state.job(&key) {
                    self.insert(state, key, (job, state.work_of(job)), now);
                }
            }
        } else {
            *self = Self { reviewed: now, ..Self::default() };
            for (job, work) in state.jobs().zip(state.jobs_with_work()) {
                self.insert(state, job.key(), (job, work), now);
            }
        }
        self.state = Some(state.clone());
    }

    /// The jobs whose condition may have changed. That of a periodic job follows its last launch.
    fn outdated(&mut self, before: &State, state: &State, now: Timestamp) -> HashSet<JobKey> {
        let mut open = Vec::from_iter(state.jobs_that_differ(before));
        if !(self.reviewed..self.reviewed + REVIEW).contains(&now) {
            self.reviewed = now;
            open.extend(self.restarted.iter().cloned());
        }
        let mut keys = HashSet::new();
        while let Some(key) = open.pop() {
            if keys.insert(key.clone()) {
                let versions = before.job(&key).into_iter().chain(state.job(&key));
                let children = versions.filter(|job| !job.parent_id.is_empty());
                open.extend(children.map(|job| JobKey::new(job.namespace.as_str(), job.parent_id.as_str())));
            }
        }
        keys
    }

    fn remove(&mut self, key: &JobKey) {
        self.restarted.remove(key);
        let Some((class, time)) = self.places.remove(key) else { return };
        let Some(members) = self.classes.get_mut(&class) else { return };
        members.by_id.remove(&key.id);
        members.by_time.remove(&(time, Name::clone(&key.id)));
        if members.by_id.is_empty() {
            self.classes.remove(&class);
        }
    }

    fn insert(&mut self, state: &State, key: JobKey, (job, work): (&Arc<Job>, JobWork<'_>), now: Timestamp) {
        let (mark, word) = condition_of(state, work, now);
        if mark == Mark::Bad && has_restarted_lately(work, now) {
            self.restarted.insert(key.clone());
        }
        let entry = self.classes.entry(Arc::new(Class {
            mark,
            word,
            namespace: job.namespace.clone(),
            is_child: !job.parent_id.is_empty(),
            job_type: job.job_type.to_string(),
            node_pool: job.node_pool.clone(),
            datacenters: job.datacenters.clone(),
        }));
        let (class, time) = (Arc::clone(entry.key()), job.submit_time.unwrap_or(0));
        let members = entry.or_default();
        members.by_id.insert(Name::clone(&key.id), Arc::clone(job));
        members.by_time.insert((time, Name::clone(&key.id)), Arc::clone(job));
        self.places.insert(key, (class, time));
    }

    /// Picks jobs of the namespaces that `shows` lets through: those that need attention first, then by namespace and id.
    pub(crate) fn rows(&self, shows: &dyn Fn(&str) -> bool, with_children: bool, pick: Pick) -> Vec<Row<'_>> {
        let mut found = Vec::new();
        for (class, members) in &self.classes {
            if (class.is_child && !with_children) || !shows(&class.namespace) {
                continue;
            }
            let picked = members.pick(pick);
            let mut left_out = members.by_id.len() - picked.len();
            for (id, job) in picked {
                let weight = 1 + std::mem::take(&mut left_out);
                let row = Row { job, mark: class.mark, word: class.word, weight };
                found.push(((class.mark, class.namespace.as_str(), id), row));
            }
        }
        found.sort_by_key(|(order, _)| *order);
        found.into_iter().map(|(_, row)| row).collect()
    }
}

impl Members {
    fn pick(&self, pick: Pick) -> Vec<(&Name, &Arc<Job>)> {
        match pick {
            Pick::All => self.by_id.iter().collect(),
            Pick::First(count) => self.by_id.iter().take(count).collect(),
            Pick::Oldest(count) => self.by_time.iter().take(count).map(|((_, id), job)| (id, job)).collect(),
            Pick::Newest(count) => {
                let last = self.by_time.keys().nth_back(count.saturating_sub(1));
                let since = last.map_or(i64::MIN, |(time, _)| *time);
                let newest = self.by_time.iter().rev().take_while(|((time, _), _)| *time >= since);
                newest.map(|((_, id), job)| (id, job)).collect()
            }
        }
    }
}
