//! Processes on the simulated hosts: a process goes on until it ends by itself or somebody ends it.
//!
//! It needs no agent for that, as the executors of production do not. Limits: one process for an allocation, since every
//! group of the simulation has one task.

use std::collections::BTreeMap;
use std::time::Duration;

use model::{AllocId, JobKind, NodeId};

use super::job;
use crate::Random;

/// The run time of a process that ends by itself, in microseconds.
const RUNS_FOR: std::ops::Range<u64> = 100_000..6_000_000;
/// One of so many processes fails.
const FAILS: u64 = 8;
/// One of so many does not heed the signal that asks it to stop.
const STUBBORN: u64 = 10;
/// The time the other processes take to stop, in microseconds.
const STOPS_WITHIN: std::ops::Range<u64> = 0..500_000;

/// A process, or what is left of one that ended.
#[derive(Clone, Copy, Debug)]
pub(super) struct Process {
    /// Its end time and exit code.
    end: Option<(Duration, i32)>,
}

impl Process {
    /// One of a job that starts at the time `now`; only `fallible` ones may fail.
    pub(super) fn start(kind: JobKind, now: Duration, fallible: bool, random: &mut Random) -> Self {
        // Nobody places a failed instance of a system job anew before its node or job changes.
        let fails = fallible && !kind.is_system() && random.chance(1, FAILS);
        let ends = fails || !job::runs_on(kind);
        Self { end: ends.then(|| (now + random.micros(RUNS_FOR), i32::from(fails))) }
    }

    /// Asks it to stop at the time `now`; after `patience` it is killed.
    pub(super) fn stop(&mut self, now: Duration, patience: Duration, random: &mut Random) {
        let stubborn = random.chance(1, STUBBORN);
        let takes = if stubborn { patience } else { random.micros(STOPS_WITHIN).min(patience) };
        let stopped = (now + takes, 0);
        self.end = Some(self.end.map_or(stopped, |end| end.min(stopped)));
    }

    /// Its exit code, once it has ended.
    pub(super) fn exit_code(&self, now: Duration) -> Option<i32> {
        self.end.filter(|(at, _)| *at <= now).map(|(_, code)| code)
    }
}

/// The processes of all hosts.
#[derive(Debug, Default)]
pub(crate) struct Processes {
    table: BTreeMap<(NodeId, AllocId), Process>,
}

impl Processes {
    /// Starts the process of an allocation; says whether none ran for it there.
    pub(super) fn start(&mut self, node: NodeId, alloc: AllocId, now: Duration, process: Process) -> bool {
        let before = self.table.insert((node, alloc), process);
        before.is_none_or(|before| before.exit_code(now).is_some())
    }

    /// The process of an allocation, also when it has ended, until somebody clears it away.
    pub(super) fn get(&mut self, node: NodeId, alloc: AllocId) -> Option<&mut Process> {
        self.table.get_mut(&(node, alloc))
    }

    /// Kills a process, if it still runs, and forgets it.
    pub(super) fn destroy(&mut self, node: NodeId, alloc: AllocId) {
        self.table.remove(&(node, alloc));
    }

    /// The host was asleep for so long: what ran did not go on.
    pub(super) fn sleep(&mut self, node: NodeId, since: Duration, span: Duration) {
        let all = self.table.iter_mut().filter(|((host, _), _)| *host == node);
        for (at, _) in all.filter_map(|(_, process)| process.end.as_mut()).filter(|(at, _)| *at > since) {
            *at += span;
        }
    }

    /// The host lost its power: nothing runs there any more.
    pub(super) fn lose_power(&mut self, node: NodeId) {
        self.table.retain(|(host, _), _| *host != node);
    }

    /// Returns the allocations that have processes on a host.
    pub(super) fn on(&self, node: NodeId) -> Vec<AllocId> {
        self.all().filter(|(host, _)| *host == node).map(|(_, alloc)| alloc).collect()
    }

    /// Everything, each with its host: what runs, and what has ended and was not cleared away yet.
    pub(crate) fn all(&self) -> impl Iterator<Item = (NodeId, AllocId)> {
        self.table.keys().copied()
    }
}
