//! Allocations that have to go so that CPU, memory and disk become free.
//!
//! The lowest priority goes first; among equals the one whose size is closest to what is still needed. Afterwards those that turn
//! out not to be needed are spared.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::Alloc;

use super::preempt::Evicted;
use crate::fits::amounts_fit;
use crate::usage::{Amounts, Claim, NodeUse};

/// Added to the distance for each allocation of a group evicted from the node beyond its `migrate.max_parallel`.
const PARALLEL_PENALTY: f64 = 50.0;

/// A node's capacity and the resources requested from it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Room {
    pub(super) has: Amounts,
    pub(super) ask: Amounts,
    pub(super) max_allocs: u32,
}

impl Room {
    pub(super) fn is_enough(&self, used: &NodeUse) -> bool {
        let wanted = used.amounts.plus(self.ask);
        used.allocs < self.max_allocs && amounts_fit(self.has, wanted).is_ok()
    }
}

/// Takes allocations out of `used` until the ask fits, then spares those that are not needed. Their sizes are compared with
/// `wanted`, the part of the ask that stopping work does not cover.
pub(super) fn make_room(
    room: &Room,
    wanted: Amounts,
    used: &mut NodeUse,
    candidates: Vec<Arc<Alloc>>,
    evicted: &Evicted,
) -> Option<Vec<Arc<Alloc>>> {
    if room.is_enough(used) {
        return Some(Vec::new());
    }
    let before = used.clone();
    let mut groups: BTreeMap<(i64, bool), Vec<Candidate<'_>>> = BTreeMap::new();
    for alloc in &candidates {
        let candidate =
            Candidate { alloc, claim: Claim::of(alloc), penalty: parallel_penalty(alloc, evicted) };
        groups.entry((alloc.job.priority, alloc.gang().is_some())).or_default().push(candidate);
    }
    let mut chosen = Vec::new();
    let mut needed = wanted;
    for mut group in groups.into_values() {
        while !group.is_empty() && !room.is_enough(used) {
            let candidate = group.remove(closest(&needed, &group)?);
            used.remove(&candidate.claim);
            needed = needed.minus(candidate.claim.amounts());
            chosen.push(candidate);
        }
    }
    if !room.is_enough(used) {
        return None;
    }
    *used = before;
    Some(spare(room, wanted, used, chosen))
}

/// A possible victim, with the values that every comparison needs.
struct Candidate<'a> {
    alloc: &'a Arc<Alloc>,
    claim: Claim<'a>,
    penalty: f64,
}

/// Keeps the farthest ones until the ask fits, and spares the rest.
fn spare(
    room: &Room,
    wanted: Amounts,
    used: &mut NodeUse,
    mut chosen: Vec<Candidate<'_>>,
) -> Vec<Arc<Alloc>> {
    chosen.sort_by(|left, right| distance(&wanted, right).total_cmp(&distance(&wanted, left)));
    let mut kept = Vec::new();
    for candidate in chosen {
        if room.is_enough(used) {
            break;
        }
        used.remove(&candidate.claim);
        kept.push(Arc::clone(candidate.alloc));
    }
    kept
}

fn closest(needed: &Amounts, group: &[Candidate<'_>]) -> Option<usize> {
    let distances = group.iter().map(|candidate| distance(needed, candidate));
    distances.enumerate().min_by(|left, right| left.1.total_cmp(&right.1)).map(|entry| entry.0)
}

/// Returns the distance between an allocation's size and the needed amounts.
fn distance(needed: &Amounts, candidate: &Candidate<'_>) -> f64 {
    let size = candidate.claim.amounts();
    let part = |needed: u64, size: u64| {
        if needed == 0 { 0.0 } else { (float(needed) - float(size)) / float(needed) }
    };
    let memory = part(needed.memory_mb, size.memory_mb);
    let cpu = part(needed.cpu_mhz, size.cpu_mhz);
    let disk = part(needed.disk_mb, size.disk_mb);
    libm::sqrt(memory * memory + cpu * cpu + disk * disk) + candidate.penalty
}

fn parallel_penalty(alloc: &Alloc, evicted: &Evicted) -> f64 {
    if evicted.ids.is_empty() {
        return 0.0;
    }

    let max =
        alloc.task_group().and_then(|group| group.migrate.as_ref()).map_or(0, |migrate| migrate.max_parallel);
    let there = evicted.beside(alloc);
    let max = u32::try_from(max).unwrap_or(0);
    if max == 0 || there < max { 0.0 } else { f64::from(there + 1 - max) * PARALLEL_PENALTY }
}

#[expect(clippy::cast_precision_loss, reason = "MHz and MB are far below 2^53")]
const fn float(number: u64) -> f64 {
    number as f64
}
