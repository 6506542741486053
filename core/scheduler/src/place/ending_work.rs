//! An instance that is down because batch work has the room beside its data, while such work is ending on other nodes.
//!
//! Batch work that began together tends to end together, and the first node that it leaves is seldom the right one. So the instance
//! passes up room that has only just become free that way. The wait needs no record: it ends as that room gets older.

use std::sync::Arc;

use model::{Alloc, AllocId, AllocMetric, Job, Nanos, Timestamp};

use super::home::Instance;
use super::placer::{Placed, Placer};
use super::request::Request;
use super::tally::Verdict;
use crate::assign::has_room;
use crate::held_room::FURTHER_HOLDS;
use crate::usage::Claim;

/// How far apart batch work may begin to count as begun together, and for how long the room that it frees is passed up.
const TOGETHER: Nanos = Nanos::from_mins(1);
/// The rows with room whose allocations are read for one instance.
const MAX_ROWS: usize = 32;

/// The choice of an instance for which ending work matters.
enum Choice {
    /// A row that had room before. Those that have just got some are left for other instances to pass up.
    Take(usize),
    Wait {
        /// The row with its data.
        home: usize,
        /// The batch work there that should end soon, and without which it fits.
        ending: Vec<AllocId>,
        /// A row that it passes up.
        other: usize,
    },
}

impl Placer<'_> {
    /// Returns the row with the data of an instance that is down, if batch work runs there.
    pub(crate) fn taken_home(&self, job: &Job, group: usize, request: &Request) -> Option<usize> {
        let instance = Instance::of(job, group, request.index);
        let row = self.home(instance.group, request)?;
        let live =
            || self.snapshot().allocs_on_node(self.cluster.id(row)).filter(|alloc| !alloc.is_terminal());
        let is_up = || live().any(|alloc| instance.has(alloc));
        (live().any(|alloc| is_batch_of_others(alloc, job)) && !is_up()).then_some(row)
    }

    /// Whether such an instance passes up all the room that there is.
    pub(crate) fn awaits_ending_work(&mut self, job: &Arc<Job>, group: usize, request: &Request) -> bool {
        matches!(self.choose(job, group, request), Some(Choice::Wait { .. }))
    }

    /// Returns its failure if it does. Its room is then kept at its data, and on another node in case the wait is in vain.
    /// Otherwise `request` may come to prefer another node.
    pub(crate) fn wait_for_ending_work(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
    ) -> Option<Box<AllocMetric>> {
        let (home, ending, other) = match self.choose(job, group, request)? {
            Choice::Wait { home, ending, other } => (home, ending, other),
            Choice::Take(row) => {
                request.preferred = Some(self.cluster.id(row));
                return None;
            }
        };
        let metric = self.failure_on(job, group, request.index, home);
        let instance = Instance::of(job, group, request.index);
        self.keep_room(home, instance, &ending);
        self.keep_room(other, instance, &[]);
        Some(metric)
    }

    /// Notes for a hold the room of a placement that is taken back, since the rest of its gang waits.
    pub(crate) fn note_placed(&mut self, job: &Job, group: usize, placed: &Placed) {
        self.noted.on(placed.node).add(&job.task_groups[group], &placed.assigned);
    }

    /// Takes over what a copy of this plan has noted for a hold.
    pub(crate) fn adopt_notes(&mut self, copy: Self) {
        self.noted = copy.noted;
    }

    /// Looks at the room as the instance's placement would. Without a hold it makes no choice: a wait could cost it both nodes.
    fn choose(&mut self, job: &Arc<Job>, group: usize, request: &Request) -> Option<Choice> {
        let state = self.snapshot();
        let can_hold = state.config.queue().holds || state.level >= FURTHER_HOLDS;
        let home = self.taken_home(job, group, request).filter(|_| can_hold)?;
        let is_exempt = self.holds.exempt(&job.task_groups[group].name, request.index);
        self.passing_holds(
            |kept| is_exempt && !kept.guards_data(),
            |placer| placer.choose_beside(home, job, group, request.index),
        )
    }

    fn choose_beside(&mut self, home: usize, job: &Arc<Job>, group: usize, index: u32) -> Option<Choice> {
        if !self.is_full(job, group, index, home) {
            return None;
        }
        let (pass, cluster) = self.pass(job, group, index);
        let open: Vec<_> =
            (0..cluster.len()).filter(|row| pass.verdict(*row) == Verdict::Open).take(MAX_ROWS).collect();

        let (state, instance) = (self.snapshot(), Instance::of(job, group, index));
        let batch_on = |node| state.allocs_on_node(node).filter(|alloc| is_batch_of_others(alloc, job));
        let running: Vec<_> = batch_on(self.cluster.id(home)).filter(|alloc| !alloc.is_terminal()).collect();
        let is_ended_peer = |other: &&Arc<Alloc>| {
            other.client_terminal()
                && state.now.since(other.modify_time) < TOGETHER
                && running.iter().any(|alloc| began_together(alloc, other))
        };
        let (mut peers, mut old, mut fresh) = (Vec::new(), None, Vec::new());
        for row in open {
            let ended: Vec<_> = batch_on(self.cluster.id(row)).filter(is_ended_peer).collect();
            let first_end = ended.iter().map(|peer| peer.modify_time).min();
            match first_end.filter(|time| !self.had_room(row, instance, &ended, *time)) {
                Some(time) => fresh.push((time, row)),
                None => old = old.or(Some(row)),
            }
            peers.extend(ended);
        }
        // A hold that moved on to newer room would renew the wait.
        let (_, other) = fresh.into_iter().min()?;

        let ending = running.iter().filter(|alloc| peers.iter().any(|peer| began_together(alloc, peer)));
        let ending: Vec<_> = ending.map(|alloc| alloc.id).collect();
        let helps = !ending.is_empty() && instance.will_fit(state, self.cluster.node(home), &ending);
        helps.then(|| old.map_or(Choice::Wait { home, ending, other }, Choice::Take))
    }

    /// Whether an instance fitted on a row before the first of some allocations ended there, at `time`.
    fn had_room(
        &mut self,
        row: usize,
        instance: Instance<'_>,
        ended: &[&Arc<Alloc>],
        time: Timestamp,
    ) -> bool {
        let mut used = self.cluster.node_use(row).clone();
        let later =
            self.snapshot().allocs_on_node(self.cluster.id(row)).filter(|alloc| alloc.create_time >= time);
        for alloc in later.filter(|alloc| !alloc.is_terminal() && is_batch_of_others(alloc, instance.job)) {
            used.remove(&Claim::of(alloc));
        }
        for alloc in ended {
            used.add(&Claim::of(alloc));
        }
        has_room(self.cluster.node(row), &mut used, instance.group, instance.index)
    }
}

fn is_batch_of_others(alloc: &Alloc, job: &Job) -> bool {
    alloc.job.kind().is_batch() && !alloc.job.is_version_of(job)
}

fn began_together(one: &Alloc, other: &Alloc) -> bool {
    one.create_time.max(other.create_time).since(one.create_time.min(other.create_time)) < TOGETHER
}
