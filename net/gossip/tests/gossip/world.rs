//! Machines on virtual time with a network that loses, splits and delays.

use std::collections::{BTreeMap, BTreeSet};

use gossip::{Action, Event, Identity, Machine, Profile, Timing};
use primitives::{Nanos, Timestamp};
use rand::rngs::SmallRng;
use rand::{RngExt as _, SeedableRng as _};

/// The start time of the world, in ns since the epoch.
const START: Timestamp = Timestamp(1_000_000_000_000_000_000);

enum Happening {
    Wake(u64),
    Arrives(u64, Event),
    /// A stream between two servers on which they swap views.
    Swap(u64, u64),
}

pub(crate) struct World {
    now: Timestamp,
    timing: Timing,
    machines: BTreeMap<u64, Machine>,
    plan: BTreeMap<(Timestamp, u64), Happening>,
    planned: u64,
    /// The next wake-up time of each machine.
    wakes: BTreeMap<u64, Timestamp>,
    random: SmallRng,
    loss: u32,
    apart: BTreeSet<u64>,
    pub(crate) longest: usize,
}

fn machine(id: u64, seed: u64, now: Timestamp, timing: Timing) -> Machine {
    let generation = now.0.unsigned_abs() / 1_000_000;
    let address = format!("10.0.0.{id}:4647");
    let this = Identity::new(id, generation, "east", &address).unwrap();
    let profile = Profile {
        id,
        version: generation,
        name: format!("server-{id}").into(),
        region: "east".into(),
        datacenter: "dc1".into(),
        address: address.into(),
        build: "0.0.0".into(),
        expect: 3,
        left: false,
    };
    Machine::new(this, &profile, timing, seed ^ id, now)
}

impl World {
    pub(crate) fn new(servers: u64, seed: u64) -> World {
        World::with_timing(Timing::LAN, servers, seed)
    }

    pub(crate) fn with_timing(timing: Timing, servers: u64, seed: u64) -> World {
        let mut world = World {
            now: START,
            timing,
            machines: (0..servers).map(|id| (id, machine(id, seed, START, timing))).collect(),
            plan: BTreeMap::new(),
            planned: 0,
            wakes: BTreeMap::new(),
            random: SmallRng::seed_from_u64(seed),
            loss: 0,
            apart: BTreeSet::new(),
            longest: 0,
        };
        (0..servers).for_each(|id| world.plan(0, Happening::Wake(id)));
        world
    }

    fn plan(&mut self, in_ms: i64, what: Happening) {
        self.planned += 1;
        self.plan.insert((self.now + Nanos::from_millis(in_ms), self.planned), what);
    }

    pub(crate) fn join(&mut self, from: u64, to: u64) {
        self.plan(0, Happening::Swap(from, to));
    }

    pub(crate) fn all_join(&mut self, to: u64) {
        let others: Vec<u64> = self.machines.keys().copied().filter(|id| *id != to).collect();
        others.into_iter().for_each(|from| self.join(from, to));
    }

    pub(crate) fn kill(&mut self, id: u64) {
        self.machines.remove(&id);
    }

    pub(crate) fn restart(&mut self, id: u64) {
        self.machines.insert(id, machine(id, 99, self.now, self.timing));
        self.wakes.remove(&id);
        self.plan(0, Happening::Wake(id));
    }

    pub(crate) fn leave(&mut self, id: u64) {
        self.handle(id, Event::Leave);
        self.wakes.remove(&id);
        self.plan(200, Happening::Wake(id));
        self.run(200);
        self.kill(id);
    }

    pub(crate) fn force_leave(&mut self, at: u64, id: u64) {
        self.handle(at, Event::ForceLeave(id));
    }

    pub(crate) fn forget(&mut self, at: u64, id: u64) {
        self.handle(at, Event::Forget(id));
    }

    /// Loses so many percent of all datagrams.
    pub(crate) fn lose(&mut self, percent: u32) {
        self.loss = percent;
    }

    /// Cuts these servers off from the rest.
    pub(crate) fn split(&mut self, apart: &[u64]) {
        self.apart = apart.iter().copied().collect();
    }

    fn reach(&self, from: u64, to: u64) -> bool {
        self.apart.contains(&from) == self.apart.contains(&to)
    }

    fn handle(&mut self, id: u64, event: Event) {
        let now = self.now;
        let Some(machine) = self.machines.get_mut(&id) else { return };
        for action in machine.handle(now, event) {
            match action {
                Action::Send { to, datagram } => {
                    self.longest = self.longest.max(datagram.len());
                    let lost = self.random.random_range(0..100) < self.loss;
                    if !lost && self.reach(id, to.id) {
                        let delay = self.random.random_range(1..30);
                        self.plan(delay, Happening::Arrives(to.id, Event::Datagram(datagram)));
                    }
                }
                Action::Swap(with) => self.plan(5, Happening::Swap(id, with.id)),
                Action::WakeAt(at) => {
                    let at = at.max(now + Nanos(1));
                    let wakes_in_time = self.wakes.get(&id).is_some_and(|wake| *wake > now && *wake <= at);
                    if !wakes_in_time {
                        self.planned += 1;
                        self.wakes.insert(id, at);
                        self.plan.insert((at, self.planned), Happening::Wake(id));
                    }
                }
                Action::Ignored(reason) => panic!("server {id} at {now:?}: {reason}"),
            }
        }
    }

    pub(crate) fn run(&mut self, millis: i64) {
        let end = self.now + Nanos::from_millis(millis);
        while let Some(entry) = self.plan.first_entry().filter(|entry| entry.key().0 <= end) {
            let ((at, _), what) = entry.remove_entry();
            self.now = at;
            match what {
                // A server that is to be woken later has been woken since this was planned.
                Happening::Wake(id) if self.wakes.get(&id).is_some_and(|wake| *wake > self.now) => {}
                Happening::Wake(id) => self.handle(id, Event::Tick),
                Happening::Arrives(id, event) => self.handle(id, event),
                Happening::Swap(from, to) => {
                    let (Some(asks), Some(_)) = (self.machines.get(&from), self.machines.get(&to)) else {
                        continue;
                    };
                    if self.reach(from, to) {
                        let view = asks.view();
                        self.handle(to, Event::Told(Box::new(view)));
                        let answer = self.machines[&to].view();
                        self.handle(from, Event::Told(Box::new(answer)));
                    }
                }
            }
        }
        self.now = end;
    }

    /// Returns a server's view of the members.
    pub(crate) fn belief_of(&self, id: u64) -> String {
        let members = self.machines[&id].members();
        let words = members.iter().map(|one| format!("{} {}", one.profile.id, one.status.as_str()));
        words.collect::<Vec<_>>().join(", ")
    }

    /// Returns the views of all servers; one line each if they differ.
    pub(crate) fn beliefs(&self) -> String {
        let all: Vec<(u64, String)> = self.machines.keys().map(|id| (*id, self.belief_of(*id))).collect();
        if all.iter().all(|(_, belief)| *belief == all[0].1) {
            return format!("everybody: {}", all[0].1);
        }
        all.into_iter().map(|(id, belief)| format!("{id}: {belief}\n")).collect()
    }

    /// Whether anybody has it that a server has left.
    pub(crate) fn says_left(&self, id: u64) -> bool {
        let said =
            |machine: &Machine| machine.members().iter().any(|one| one.profile.id == id && one.profile.left);
        self.machines.values().any(said)
    }
}
