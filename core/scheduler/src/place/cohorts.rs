//! Cohorts: the feasible nodes of one chunk that have the same room, the same use, the same affinity and the same
//! devices to pick. Whatever is asked, they fit alike and score alike, so one is scored for all.
//!
//! They hold no scores and are shared between evaluations. A chunk is sorted anew when its use has changed.
//!
//! Limits: where no two nodes are alike there are as many cohorts as nodes, and they take 60 bytes each.

use std::sync::{Arc, Mutex, PoisonError};

use state::columns::{CHUNK, Room};

use super::GroupFeasibility;
use super::tally::Verdict;
use crate::cluster::Cluster;
use crate::rank::{Bounds, Columns, LANES};

/// Places of the hash table in which the cohorts of a chunk are found.
const TABLE: usize = 4 * CHUNK;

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
}

/// The properties that distinguish cohorts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Traits {
    common: Common,
    /// Bit pattern of the affinity's term.
    affinity: u64,
    /// The number of what would be picked.
    picks: u32,
}

/// The cohorts of one chunk.
#[derive(Debug)]
pub(super) struct Cohorts {
    /// The last one is filled up with places that take nothing.
    columns: Vec<Columns>,
    /// The start offset of each cohort's members, followed by the end of the last cohort.
    starts: Vec<u16>,
    members: Vec<Member>,
    /// The cohort of every feasible node of the chunk.
    of_place: [u8; CHUNK],
}

/// The cohorts of all chunks, with the stamp that each chunk had.
pub(super) type AllCohorts = Arc<Vec<(u64, Arc<Cohorts>)>>;

/// The cohorts that were used last.
#[derive(Debug, Default)]
pub(super) struct CohortCache(Mutex<AllCohorts>);

impl GroupFeasibility {
    /// The cohorts of all chunks; only those that changed since the last call are sorted.
    pub(super) fn cohorts(&self, cluster: &Cluster<'_>) -> AllCohorts {
        let lock = || self.cohorts.0.lock().unwrap_or_else(PoisonError::into_inner);
        let known = Arc::clone(&lock());
        if known.iter().map(|chunk| &chunk.0).eq(cluster.stamps()) {
            return known;
        }
        let current = cluster.stamps().iter().enumerate().map(|(chunk, &stamp)| {
            let kept = known.get(chunk).filter(|known| known.0 == stamp).cloned();
            kept.unwrap_or_else(|| (stamp, Arc::new(Cohorts::new(cluster, self, chunk))))
        });
        let current = Arc::new(current.collect());
        *lock() = Arc::clone(&current);
        current
    }
}

impl Traits {
    fn of(cluster: &Cluster<'_>, feasible: &GroupFeasibility, slot: usize, row: usize) -> Self {
        let chunk = &cluster.snapshot().columns().chunks()[slot / CHUNK];
        let (used, allocs) = cluster.as_stamped(slot, row);
        let max = chunk.max_allocs[slot % CHUNK];
        Self {
            common: Common { has: chunk.capacity.at(slot % CHUNK), used, capped: max > 0 && allocs >= max },
            affinity: feasible.affinity.as_ref().map_or(0, |scores| scores[row].to_bits()),
            picks: feasible.picks.number(row),
        }
    }

    /// Returns the position at which the search in the hash table starts.
    fn place(&self) -> usize {
        let Common { has, used, .. } = self.common;
        let numbers = [has.cpu_mhz, has.memory_mb, has.disk_mb, used.cpu_mhz, used.memory_mb, used.disk_mb];
        let mix = |sum: u64, number: i32| sum.rotate_left(11) ^ u64::from(number.cast_unsigned());
        usize::try_from(model::splitmix(numbers.into_iter().fold(self.affinity, mix)) % TABLE as u64)
            .unwrap_or(0)
    }
}

impl Cohorts {
    fn new(cluster: &Cluster<'_>, feasible: &GroupFeasibility, chunk: usize) -> Self {
        let slots = &cluster.candidate_set().by_slot[chunk * CHUNK..][..CHUNK];
        let mut table = [None::<u8>; TABLE];
        let mut found: Vec<Traits> = Vec::with_capacity(CHUNK);
        let mut open: Vec<(u8, Member)> = Vec::with_capacity(CHUNK);
        let mut of_place = [0; CHUNK];
        for (place, slot) in slots.iter().enumerate() {
            let row = slot.row as usize;
            if feasible.verdicts.get(row) != Some(&Verdict::Open) {
                continue;
            }
            let traits = Traits::of(cluster, feasible, chunk * CHUNK + place, row);
            let mut at = traits.place();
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
        Self { columns: columns(&found), starts, members, of_place }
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
    pub(super) fn members(&self, cohort: usize) -> &[Member] {
        &self.members[usize::from(self.starts[cohort])..usize::from(self.starts[cohort + 1])]
    }

    /// Returns the properties that the nodes of a cohort share.
    pub(super) fn common(&self, cohort: usize) -> Common {
        let (columns, at) = (&self.columns[cohort / LANES], cohort % LANES);
        let room = |of: &[[i32; LANES]; 4]| Room {
            cpu_mhz: of[0][at],
            memory_mb: of[1][at],
            disk_mb: of[2][at],
            mbits: of[3][at],
        };
        Common { has: room(&columns.has), used: room(&columns.used), capped: columns.capped[at] != 0 }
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

fn columns(found: &[Traits]) -> Vec<Columns> {
    let mut all = vec![Columns::EMPTY; found.len().div_ceil(LANES)];
    for (cohort, traits) in found.iter().enumerate() {
        let (columns, at) = (&mut all[cohort / LANES], cohort % LANES);
        let Common { has, used, capped } = traits.common;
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
