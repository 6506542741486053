//! One run of a workload under one rule, until every job has ended.

use std::collections::BTreeMap;

use model::{AllocId, Job, Nanos, Node, QueueConfig, Timestamp};

use crate::farm;
use crate::input::WithGpus;
use crate::leader::Cluster;
use crate::workload::{SPAN, TEAMS, Workload, hours};

/// The time that the cluster gets to fill before its use counts.
const WARM_UP: Nanos = Nanos::from_mins(6 * 60);
/// The fewest GPUs of a job that counts as large.
const LARGE_GPUS: f64 = 8.0;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Policy {
    /// Whatever fits starts.
    NoHolds,
    /// No job is submitted before all earlier ones have started.
    Fifo,
    Holds,
    /// Each job has a `max_run_duration` of one and a half times what it takes.
    Backfill,
    FairShare,
}

impl Policy {
    pub(crate) const ALL: [(&str, Self); 5] = [
        ("no holds (as 0.2.0)", Self::NoHolds),
        ("strict FIFO", Self::Fifo),
        ("holds", Self::Holds),
        ("holds and backfill", Self::Backfill),
        ("holds and fair shares", Self::FairShare),
    ];

    fn config(self) -> QueueConfig {
        QueueConfig {
            holds: !matches!(self, Self::NoHolds | Self::Fifo),
            fair_share: self == Self::FairShare,
            weights: TEAMS.iter().map(|team| (team.name.to_owned(), team.weight)).collect(),
            ..QueueConfig::initial()
        }
    }
}

/// Waiting times, in hours.
#[derive(Default)]
pub(crate) struct Waits {
    count: u32,
    total: f64,
    pub(crate) max: f64,
}

impl Waits {
    pub(crate) fn mean(&self) -> f64 {
        self.total / f64::from(self.count)
    }
}

#[derive(Default)]
pub(crate) struct Results {
    /// The fraction of all GPU time that each team used while jobs arrived.
    pub(crate) used: [f64; 3],
    /// Of large jobs, and of the others.
    pub(crate) waits: [Waits; 2],
    /// The runs of the scheduler for each job.
    pub(crate) tries: f64,
}

impl Results {
    pub(crate) fn utilisation(&self) -> f64 {
        self.used.iter().sum()
    }
}

struct Replay<'a> {
    cluster: Cluster,
    workload: &'a Workload,
    policy: Policy,
    began: Timestamp,
    submitted: usize,
    started: usize,
    /// The allocations that run, by their end and their job.
    ends: BTreeMap<(Timestamp, usize), Vec<AllocId>>,
    results: Results,
}

pub(crate) fn replay(nodes: &[WithGpus<Node>], workload: &Workload, policy: Policy) -> Results {
    let cluster = farm::start(nodes.iter().map(|node| node.item.clone()), policy.config());
    let began = cluster.now;
    let mut replay = Replay {
        cluster,
        workload,
        policy,
        began,
        submitted: 0,
        started: 0,
        ends: BTreeMap::new(),
        results: Results::default(),
    };

    while replay.step() {}
    assert_eq!(replay.started, workload.arrivals.len(), "some jobs never started");
    Results {
        tries: f64::from(replay.cluster.plans.answered) / f64::from(u32::try_from(replay.started).unwrap()),
        ..replay.results
    }
}

impl Replay<'_> {
    /// Goes to the next arrival or end. Returns whether there was one.
    fn step(&mut self) -> bool {
        let is_held_back = self.policy == Policy::Fifo && self.started < self.submitted;
        let arrival = self.workload.arrivals.get(self.submitted).filter(|_| !is_held_back);
        let arrives = arrival.map(|arrival| (self.began + arrival.after).max(self.cluster.now));
        let Some(next) = arrives.into_iter().chain(self.ends.keys().next().map(|(end, _)| *end)).min() else {
            return false;
        };

        self.cluster.pass(next.since(self.cluster.now));
        if let Some(arrival) = arrival.filter(|_| arrives == Some(next)) {
            let mut job = Job::clone(&arrival.job);
            job.task_groups[0].max_run_duration =
                (self.policy == Policy::Backfill).then_some(Nanos(arrival.duration.0 * 3 / 2));
            farm::submit(&mut self.cluster, self.submitted, &job);
            self.submitted += 1;
        } else if let Some((_, allocs)) = self.ends.pop_first() {
            farm::finish(&mut self.cluster, &allocs);
        }

        for alloc in std::mem::take(&mut self.cluster.placed) {
            self.note_start(alloc.job.id.parse().unwrap(), alloc.id);
        }
        true
    }

    fn note_start(&mut self, number: usize, alloc: AllocId) {
        let (arrival, now) = (&self.workload.arrivals[number], self.cluster.now);
        let members = self.ends.entry((now + arrival.duration, number)).or_default();
        members.push(alloc);
        if members.len() > 1 {
            return;
        }
        self.started += 1;

        let waits = &mut self.results.waits[usize::from(arrival.gpus < LARGE_GPUS)];
        let wait = hours(now.since(self.began + arrival.after));
        *waits = Waits { count: waits.count + 1, total: waits.total + wait, max: waits.max.max(wait) };

        let start = hours(now.since(self.began));
        let counted = (start + hours(arrival.duration)).min(hours(SPAN)) - start.max(hours(WARM_UP));
        self.results.used[arrival.team] +=
            arrival.gpus * counted.max(0.0) / (self.workload.gpus * (hours(SPAN) - hours(WARM_UP)));
    }
}
