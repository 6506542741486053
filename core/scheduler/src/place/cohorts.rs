//! Cohorts: the feasible nodes of one chunk that have the same room, the same use, the same affinity and the same
//! free cores and devices. Whatever is asked, they fit alike and score alike, so one is scored for all.
//!
//! They hold no scores and are shared between evaluations. Where the use of a few nodes of a chunk has changed, those
//! move to other cohorts; where that of many has, the chunk is sorted anew.
//!
//! Limits: where no two nodes are alike there are as many cohorts as nodes, and they take 84 bytes each.

use std::sync::Arc;

use parking_lot::Mutex;
use state::columns::{CHUNK, Room};

use super::GroupFeasibility;
use super::static_ports::PortUse;
use super::tally::Verdict;
use crate::candidate_set::amounts;
use crate::cluster::Cluster;
use crate::rank::{Bounds, Columns, LANES};
use crate::usage::Amounts;

/// Places of the hash table in which the cohorts of a chunk are found.
const TABLE: usize = 4 * CHUNK;
/// Nodes of a chunk that are moved at most: more take longer than sorting it.
const MOST_MOVES: usize = 24;

/// A node of a cohort.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Member {
    /// A hash of its id, for ties.
    pub(super) mixed: u64,
    pub(super) row: u32,
    /// The number of its node class.
    pub(super) class: u32,
}

/// The properties that the members of a cohort share.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Common {
    pub(super) has: Room,
    pub(super) used: Room,
    /// Whether they have as many allocations as they take.
    pub(super) capped: bool,
    pub(super) hardware: Hardware,
}

/// A summary of a node's free cores, devices and ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Hardware {
    pub(super) hash: u64,
    /// The most instances that are entirely free in one device group.
    pub(super) whole_devices: u32,
    /// The most that is free on one instance, in millionths.
    pub(super) largest_share: u32,
    pub(super) ports: PortUse,
}

/// The properties that distinguish cohorts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Traits {
    common: Common,
    /// Bit pattern of the affinity's term.
    affinity: u64,
}

/// The cohorts of one chunk.
#[derive(Debug, Clone)]
pub(super) struct Cohorts {
    /// The last one is filled up with places that take nothing.
    columns: Vec<Columns>,
    hardware: Vec<Hardware>,
    /// The start offset of each cohort's members, followed by the end of the last cohort.
    starts: Vec<u16>,
    members: Vec<Member>,
    /// The cohort of every feasible node of the chunk.
    of_place: [u8; CHUNK],
    /// Whether a place of the chunk has a feasible node.
    is_feasible: [bool; CHUNK],
}

/// The cohorts of all chunks, with the stamp that each chunk had.
pub(super) type AllCohorts = Arc<Vec<(u64, Arc<Cohorts>)>>;

/// The cohorts that were used last.
#[derive(Debug, Default)]
pub(super) struct CohortCache(Mutex<AllCohorts>);

impl GroupFeasibility {
    /// The cohorts of all chunks; only those that changed since the last call are looked at.
    pub(super) fn cohorts(&self, cluster: &Cluster<'_>) -> AllCohorts {
        let known = Arc::clone(&self.cohorts.0.lock());
        if known.iter().map(|chunk| &chunk.0).eq(cluster.stamps()) {
            return known;
        }
        let current = cluster.stamps().iter().enumerate().map(|(chunk, &stamp)| {
            let known = known.get(chunk);
            known.filter(|known| known.0 == stamp).cloned().unwrap_or_else(|| {
                let updated = known.and_then(|known| known.1.updated(cluster, self, chunk));
                (stamp, Arc::new(updated.unwrap_or_else(|| Cohorts::new(cluster, self, chunk))))
            })
        });
        let current = Arc::new(current.collect());
        *self.cohorts.0.lock() = Arc::clone(&current);
        current
    }

    /// Returns the properties of the node in a place of a chunk, with those that only this group sees.
    #[inline(always)]
    fn common(&self, cluster: &Cluster<'_>, chunk: usize, place: usize, row: usize) -> Common {
        let mut common = Common::of(cluster, chunk, place, row);
        if self.splits_cohorts() {
            self.refine(&mut common.hardware, cluster, chunk, place, row);
        }
        common
    }

    fn refine(&self, hardware: &mut Hardware, cluster: &Cluster<'_>, chunk: usize, place: usize, row: usize) {
        let columns = cluster.snapshot().columns();
        let (summary, held) = (&columns.chunks()[chunk].held, || columns.held(cluster.id(row)));

        if let Some(devices) = summary.free_devices(place).filter(|_| self.picker.tells_instances_apart()) {
            hardware.hash ^= self.picker.hash_instances(devices, held());
        }
        if let Some(ports) = &self.static_ports
            && summary.ports[place] > 0
            && ports.any(|port| port >= summary.lowest_port[place])
            && let Some(held) = held()
        {
            hardware.ports = ports.use_on(cluster.node(row), held, self.task_group());
        }
    }
}

impl Common {
    /// Those of the node in a place of a chunk.
    #[inline(always)]
    fn of(cluster: &Cluster<'_>, chunk: usize, place: usize, row: usize) -> Self {
        let columns = &cluster.snapshot().columns().chunks()[chunk];
        let (used, allocs) = cluster.as_stamped(chunk * CHUNK + place, row);
        let max = columns.max_allocs[place];
        let held = &columns.held;
        let hardware = Hardware {
            hash: held.devices[place] ^ held.cores[place],
            whole_devices: held.whole_devices[place],
            largest_share: held.largest_share[place],
            ports: PortUse::Free,
        };
        Self { has: columns.capacity.at(place), used, capped: max > 0 && allocs >= max, hardware }
    }

    /// Returns the properties of any candidate, feasible or not.
    #[inline]
    pub(super) fn of_slot(cluster: &Cluster<'_>, slot: usize, row: usize) -> Self {
        Self::of(cluster, slot / CHUNK, slot % CHUNK, row)
    }

    /// Returns the allocation slots, CPU, memory, disk and bandwidth that are missing for a request.
    #[inline]
    pub(super) fn missing(&self, request: Amounts) -> [u64; 5] {
        let missing = amounts(&self.used).plus(request).minus(amounts(&self.has));
        [self.capped.into(), missing.cpu_mhz, missing.memory_mb, missing.disk_mb, missing.mbits]
    }

    /// Returns its bucket in a hash table of this size.
    #[inline]
    pub(super) fn bucket(&self, seed: u64, size: usize) -> usize {
        let Self { has, used, hardware, .. } = self;
        let numbers = [has.cpu_mhz, has.memory_mb, has.disk_mb, used.cpu_mhz, used.memory_mb, used.disk_mb];
        let mix = |sum: u64, number: i32| sum.rotate_left(11) ^ u64::from(number.cast_unsigned());
        let hash = model::splitmix(numbers.into_iter().fold(seed ^ hardware.hash, mix));
        usize::try_from(hash % size as u64).unwrap_or(0)
    }
}

impl Traits {
    fn of(feasible: &GroupFeasibility, row: usize, common: Common) -> Self {
        let affinity = feasible.affinity.as_ref().map_or(0, |scores| scores[row].to_bits());
        Self { common, affinity }
    }
}

impl Cohorts {
    fn new(cluster: &Cluster<'_>, feasible: &GroupFeasibility, chunk: usize) -> Self {
        let slots = &cluster.candidate_set().by_slot[chunk * CHUNK..][..CHUNK];
        let mut table = [None::<u8>; TABLE];
        let mut found: Vec<Traits> = Vec::with_capacity(CHUNK);
        let mut open: Vec<(u8, Member)> = Vec::with_capacity(CHUNK);
        let (mut of_place, mut is_feasible) = ([0; CHUNK], [false; CHUNK]);
        for (place, slot) in slots.iter().enumerate() {
            let row = slot.row as usize;
            if feasible.verdicts.get(row) != Some(&Verdict::Open) {
                continue;
            }
            let traits = Traits::of(feasible, row, feasible.common(cluster, chunk, place, row));
            is_feasible[place] = true;
            let mut at = traits.common.bucket(traits.affinity, TABLE);
            while table[at].is_some_and(|cohort| found[usize::from(cohort)] != traits) {
                at = (at + 1) % TABLE;
            }
            of_place[place] = *table[at].get_or_insert_with(|| {
                found.push(traits);
                u8::try_from(found.len() - 1).expect("a chunk has 256 nodes")
            });
            open.push((of_place[place], Member { mixed: slot.mixed, row: slot.row, class: slot.class }));
        }
        let (starts, members) = by_cohort(&open, found.len());
        Self { columns: columns(&found), hardware: hardware(&found), starts, members, of_place, is_feasible }
    }

    /// These cohorts after the use of their chunk has changed; none if that of too many nodes has. Nothing else can
    /// differ: a change of a node ends the life of all cohorts.
    fn updated(&self, cluster: &Cluster<'_>, feasible: &GroupFeasibility, chunk: usize) -> Option<Self> {
        let slots = &cluster.candidate_set().by_slot[chunk * CHUNK..][..CHUNK];
        let traits = |cohort| Traits::of(feasible, self.members(cohort)[0].row as usize, self.common(cohort));
        let mut found = Vec::with_capacity(self.len() + MOST_MOVES);
        found.extend((0..self.len()).map(traits));
        let mut changed = Vec::new();
        for (place, slot) in slots.iter().enumerate() {
            if !self.is_feasible[place] {
                continue;
            }
            let before = &found[usize::from(self.of_place[place])];
            let common = feasible.common(cluster, chunk, place, slot.row as usize);
            if common != before.common {
                if changed.len() == MOST_MOVES {
                    return None;
                }
                changed.push((place, Traits { common, ..*before }));
            }
        }
        let (starts, members) = (self.starts.clone(), self.members.clone());
        let mut updated = Self { columns: Vec::new(), hardware: Vec::new(), starts, members, ..*self };
        for (place, traits) in changed {
            let member = updated.take_out(&mut found, place, slots[place].row)?;
            updated.put_in(&mut found, place, member, traits);
        }
        updated.columns = columns(&found);
        updated.hardware = hardware(&found);
        Some(updated)
    }

    /// Takes a node out of its cohort, which ends with its last member. `found` has the traits of each cohort.
    fn take_out(&mut self, found: &mut Vec<Traits>, place: usize, row: u32) -> Option<Member> {
        let number = self.of_place[place];
        let cohort = usize::from(number);
        let at = self.members(cohort).iter().position(|member| member.row == row)?;
        let member = self.members.remove(usize::from(self.starts[cohort]) + at);
        self.starts[cohort + 1..].iter_mut().for_each(|start| *start -= 1);
        if self.members(cohort).is_empty() {
            self.starts.remove(cohort);
            found.remove(cohort);
            self.of_place.iter_mut().for_each(|other| *other -= u8::from(*other > number));
        }
        Some(member)
    }

    /// Puts a node into the cohort of its traits, which begins if there is none.
    fn put_in(&mut self, found: &mut Vec<Traits>, place: usize, member: Member, traits: Traits) {
        let cohort = found.iter().position(|known| *known == traits).unwrap_or(found.len());
        if cohort == found.len() {
            found.push(traits);
            let end = self.starts[cohort];
            self.starts.push(end);
        }
        self.members.insert(usize::from(self.starts[cohort + 1]), member);
        self.starts[cohort + 1..].iter_mut().for_each(|start| *start += 1);
        self.of_place[place] = u8::try_from(cohort).expect("a chunk has 256 nodes");
    }

    /// Returns the number of cohorts.
    pub(super) const fn len(&self) -> usize {
        self.starts.len() - 1
    }

    /// The cohort of the feasible node in a slot.
    #[inline]
    pub(super) fn of_slot(&self, slot: usize) -> usize {
        usize::from(self.of_place[slot % CHUNK])
    }

    /// The nodes of a cohort: one at least.
    #[inline]
    pub(super) fn members(&self, cohort: usize) -> &[Member] {
        &self.members[usize::from(self.starts[cohort])..usize::from(self.starts[cohort + 1])]
    }

    /// Returns the properties that the nodes of a cohort share.
    #[inline]
    pub(super) fn common(&self, cohort: usize) -> Common {
        let (columns, at) = (&self.columns[cohort / LANES], cohort % LANES);
        let room = |of: &[[i32; LANES]; 4]| Room {
            cpu_mhz: of[0][at],
            memory_mb: of[1][at],
            disk_mb: of[2][at],
            mbits: of[3][at],
        };
        Common {
            has: room(&columns.has),
            used: room(&columns.used),
            capped: columns.capped[at] != 0,
            hardware: self.hardware[cohort],
        }
    }

    /// Returns the free cores and devices of each cohort.
    pub(super) fn hardware(&self) -> &[Hardware] {
        &self.hardware
    }

    /// Returns the number of cohorts, rounded up to whole vectors.
    pub(super) const fn places(&self) -> usize {
        self.columns.len() * LANES
    }

    /// The cohorts as a scan reads them.
    pub(super) fn columns(&self) -> &[Columns] {
        &self.columns
    }
}

/// The members cohort by cohort, and where those of each begin.
fn by_cohort(open: &[(u8, Member)], cohorts: usize) -> (Vec<u16>, Vec<Member>) {
    // Each entry is the end of its cohort first, and moves to its start as the members are put in.
    let mut starts = vec![0_u16; cohorts + 1];
    open.iter().for_each(|(cohort, _)| starts[usize::from(*cohort)] += 1);
    for cohort in 1..=cohorts {
        starts[cohort] += starts[cohort - 1];
    }
    let mut members = vec![Member::default(); open.len()];
    for (cohort, member) in open {
        let start = &mut starts[usize::from(*cohort)];
        *start -= 1;
        members[usize::from(*start)] = *member;
    }
    (starts, members)
}

fn hardware(found: &[Traits]) -> Vec<Hardware> {
    found.iter().map(|traits| traits.common.hardware).collect()
}

fn columns(found: &[Traits]) -> Vec<Columns> {
    let mut all = vec![Columns::EMPTY; found.len().div_ceil(LANES)];
    for (cohort, traits) in found.iter().enumerate() {
        let (columns, at) = (&mut all[cohort / LANES], cohort % LANES);
        let Common { has, used, capped, .. } = traits.common;
        for (columns, room) in [(&mut columns.has, has), (&mut columns.used, used)] {
            for (column, quantity) in
                columns.iter_mut().zip([room.cpu_mhz, room.memory_mb, room.disk_mb, room.mbits])
            {
                column[at] = quantity;
            }
        }
        columns.capped[at] = i32::from(capped);
        columns.affinity[at] = Bounds::rounded(f64::from_bits(traits.affinity));
    }
    all
}
