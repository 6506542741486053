//! Generated contention on small clusters, against a brute-force model of `help queue`.
//!
//! The model knows cards and CPU. `NOMADCTL_PROPERTY_CASES` sets the number of cases.

use model::{Job, splitmix};

use crate::farm::{Farm, gang, gpu_job, pinned, with_cpu};
use crate::gangs::preempting;
use crate::servers::{register, stop};

/// Cards, and thousands of MHz.
type Size = [u64; 2];

const NODE_CPU: u64 = 40;
/// The difference in priority from which a job may evict another.
const GAP: i64 = 10;
/// Cases that every run tries. In these, a hold moved behind a job that had started after it began.
const ONCE_WRONG: [u64; 2] = [4_850, 28_776];

pub(crate) struct Random(pub(crate) u64);

impl Random {
    /// Returns a number from 1 to `most`.
    pub(crate) fn up_to(&mut self, most: u64) -> u64 {
        self.0 = splitmix(self.0.wrapping_add(1));
        1 + self.0 % most
    }

    fn work(&mut self, id: String, cards: u64) -> Work {
        let priority = 5 * self.up_to(18).cast_signed();
        Work { id, priority, size: [self.up_to(cards), self.up_to(25)], members: 1 }
    }
}

#[derive(Debug, Clone)]
struct Work {
    id: String,
    priority: i64,
    size: Size,
    members: u64,
}

impl Work {
    fn job(&self) -> Job {
        let build = if self.members > 1 { gang } else { gpu_job };
        let job = build(&self.id, self.members.cast_signed(), self.size[0]);
        Job { priority: self.priority, ..with_cpu(job, self.size[1].cast_signed() * 1_000) }
    }
}

#[derive(Debug)]
struct Host {
    size: Size,
    running: Vec<Work>,
}

impl Host {
    /// Counts the members of `work` that fit beside what `stays`.
    fn places(&self, work: &Work, stays: impl Fn(&Work) -> bool) -> u64 {
        let times = |resource: usize| {
            let staying = self.running.iter().filter(|other| stays(other));
            (self.size[resource] - staying.map(|other| other.size[resource]).sum::<u64>())
                / work.size[resource]
        };
        times(0).min(times(1))
    }
}

fn fits(hosts: &[Host], work: &Work, stays: impl Fn(&Work) -> bool) -> bool {
    hosts.iter().map(|host| host.places(work, &stays)).sum::<u64>() >= work.members
}

#[expect(clippy::disallowed_methods, reason = "a night tries more cases")]
pub(crate) fn seeds() -> impl Iterator<Item = u64> {
    let cases =
        std::env::var("NOMADCTL_PROPERTY_CASES").map_or(300, |cases| cases.parse().expect("a number"));
    ONCE_WRONG.into_iter().chain(0..cases)
}

/// Returns a cluster of up to this many nodes that is nearly full, and its model.
fn occupied(random: &mut Random, nodes: u64) -> (Farm, Vec<Host>) {
    let cards: Vec<u32> = (0..random.up_to(nodes)).map(|_| 1 << random.up_to(3)).collect();
    let mut farm = preempting(&cards);
    farm.cluster.checks_state = false;
    let algorithm = if random.up_to(2) == 1 { "pack" } else { "binpack" };
    farm.configure(|config| config.algorithm = algorithm.to_owned());
    let mut hosts = Vec::new();
    for (number, cards) in (1..).zip(cards) {
        let mut host = Host { size: [cards.into(), NODE_CPU], running: Vec::new() };
        for attempt in 0..6 {
            let work = random.work(format!("old-{number}-{attempt}"), 3);
            if host.places(&work, |_| true) > 0 {
                farm.submit(pinned(work.job(), number));
                host.running.push(work);
            }
        }
        hosts.push(host);
    }
    (farm, hosts)
}

#[test]
fn the_most_important_victim_is_as_unimportant_as_possible() {
    for seed in seeds() {
        let mut random = Random(seed);
        let (mut farm, hosts) = occupied(&mut random, 4);
        let work = Work { members: random.up_to(3), ..random.work("new".to_owned(), 6) };
        farm.submit(work.job());

        assert_cheapest(&farm, &hosts, &work, seed);
    }
}

/// There are enough nodes for the search to pass over some.
#[test]
fn work_that_is_stopping_has_no_importance() {
    for seed in seeds().step_by(3) {
        let mut random = Random(seed);
        let (mut farm, mut hosts) = occupied(&mut random, 16);
        let work = Work { members: random.up_to(3), ..random.work("new".to_owned(), 6) };
        for (call, old) in (1_000..).zip(hosts.iter_mut().flat_map(|host| &mut host.running)) {
            if old.priority <= work.priority - GAP && random.up_to(4) == 1 {
                stop(&mut farm.cluster, &old.id, call);
                old.priority = 0;
            }
        }
        register(&mut farm.cluster, work.job(), 2_000);

        assert_cheapest(&farm, &hosts, &work, seed);
    }
}

/// Compares the priority of the most important allocation that `work` has evicted with the model's. Without any it is 0.
fn assert_cheapest(farm: &Farm, hosts: &[Host], work: &Work, seed: u64) {
    let mut allowed = 0..=(work.priority - GAP).max(0);
    let expected = allowed.find(|highest| fits(hosts, work, |other| other.priority > *highest));
    let started = farm.live(&work.id);
    let victims = farm.cluster.state.allocs().filter(|alloc| {
        alloc.rare.as_ref().is_some_and(|rare| started.iter().any(|new| new.id == rare.preempted_by))
    });
    let highest = victims.map(|alloc| alloc.job.priority).max().unwrap_or(0);
    assert_eq!((!started.is_empty()).then_some(highest), expected, "seed {seed}: {work:?} on {hosts:?}");
}

/// Without holds the first job that fits starts. With them, others at least never keep the head from fitting.
#[test]
fn jobs_start_in_their_order() {
    for seed in seeds() {
        let mut random = Random(seed);
        let (mut farm, mut hosts) = occupied(&mut random, 4);
        let holds = seed % 2 == 0;
        farm.configure(|config| config.preemption.batch = false);
        farm.configure_queue(|queue| queue.holds = holds);
        let mut waiting: Vec<Work> = (0..6)
            .map(|number| Work { members: random.up_to(2), ..random.work(format!("new-{number}"), 6) })
            .filter(|work| !fits(&hosts, work, |_| true) && fits(&hosts, work, |_| false))
            .collect();
        waiting.iter().for_each(|work| farm.submit(work.job()));
        waiting.sort_by_key(|work| -work.priority);
        let head = waiting.first().map(|work| work.id.clone());

        let mut old: Vec<_> =
            hosts.iter().flat_map(|host| &host.running).map(|work| work.id.clone()).collect();
        old.sort_by_cached_key(|_| random.up_to(1_000));
        farm.cluster.chance = seed;
        for id in old {
            farm.finish(&id);
            hosts.iter_mut().for_each(|host| host.running.retain(|work| work.id != id));
            let mut is_behind_hold = false;
            waiting.retain(|work| {
                let started = farm.live(&work.id);
                let is_right = is_behind_hold || started.is_empty() != fits(&hosts, work, |_| true);
                assert!(is_right, "seed {seed}: {work:?} after the end of {id} on {hosts:?}");
                for (number, host) in (1..).zip(&mut hosts) {
                    let there = started.iter().filter(|alloc| alloc.node == testkit::node_id(number));
                    host.running.extend(there.map(|_| work.clone()));
                }
                is_behind_hold |= holds && started.is_empty();
                started.is_empty()
            });
        }
        if let Some(head) = head.filter(|_| holds) {
            assert!(
                !farm.live(&head).is_empty(),
                "seed {seed}: jobs behind {head} have its room on {hosts:?}"
            );
        }
    }
}
