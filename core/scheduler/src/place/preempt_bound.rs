//! Bounds on the score that a preemption can reach on a row, by which most rows are passed over.
//!
//! They assume the best devices, and that all victims but one are stopping or have the lowest priority of the row.

use std::cmp::Reverse;

use state::columns::CHUNK;

use super::group_pass::GroupPass;
use super::request::Request;
use super::row::After;
use crate::assign::Picked;
use crate::candidate_set::{ChunkFootprints, Footprint};
use crate::cluster::Cluster;
use crate::rank::DeviceTerms;
use crate::usage::Amounts;
use crate::victims::Importance;

/// Victims that count toward a bound.
const MOST_VICTIMS: usize = 32;

/// The best that a row can offer: the importance of its most important victim, and its score. Better ones are greater.
pub(super) type Bound = (Reverse<Importance>, f64);

/// Returns an importance that no victim on a row is below.
pub(crate) fn importance_floor(cluster: &Cluster<'_>, row: usize) -> Importance {
    let slot = cluster.candidate_set().rows[row].slot as usize;
    let stopping = cluster.snapshot().columns().chunks()[slot / CHUNK].stopping_allocs[slot % CHUNK];
    (stopping == 0).then(|| cluster.priority_floor(row).into())
}

/// Computes the bounds of one request.
pub(super) struct Bounds<'a> {
    pass: &'a GroupPass,
    cluster: &'a Cluster<'a>,
    request: &'a Request,
    devices: DeviceTerms,
    footprints: Vec<ChunkFootprints>,
}

impl<'a> Bounds<'a> {
    pub(super) fn new(pass: &'a GroupPass, cluster: &'a Cluster<'a>, request: &'a Request) -> Self {
        let asks = || pass.task_group().device_asks();
        let has_affinity = asks().flat_map(|ask| &ask.affinities).any(|affinity| affinity.weight != 0);
        let devices = DeviceTerms {
            affinity: has_affinity.then_some(1.0),
            fill: asks().next().map(|_| 1.0),
            loss: None,
        };
        let set = cluster.candidate_set();
        let footprints = set.footprints.of(&set.stamps.of(cluster.snapshot().columns().chunks()));
        Self { pass, cluster, request, devices, footprints }
    }

    /// Returns a bound for which every victim is taken to be as large as the largest of the row, so that no allocation is read.
    /// Where some are stopping, it is the close one.
    pub(super) fn rough(&self, row: usize) -> Option<Bound> {
        let (Some(missing), Some(floor)) = (self.missing(row), importance_floor(self.cluster, row)) else {
            return self.close(row);
        };
        let largest = self.cluster.largest_alloc(row);
        let for_cpu = missing.cpu_mhz.div_ceil(largest.cpu_mhz.max(1));
        let for_memory = missing.memory_mb.div_ceil(largest.memory_mb.max(1));

        let victims = usize::try_from(for_cpu.max(for_memory)).unwrap_or(usize::MAX);
        Some(self.with_victims(row, Some(floor), victims))
    }

    /// Returns a bound from the priorities and sizes of the row's allocations; none if all of them are not enough.
    pub(super) fn close(&self, row: usize) -> Option<Bound> {
        let Some(missing) = self.missing(row) else { return Some(self.unbounded(row)) };
        let slot = self.cluster.candidate_set().rows[row].slot as usize;
        let read = || Footprint::read(self.cluster.snapshot(), self.cluster.id(row));

        let (highest, victims) =
            self.footprints[slot / CHUNK][slot % CHUNK].get_or_init(read).cheapest_cover(missing)?;
        Some(self.with_victims(row, highest, victims))
    }

    /// Returns what a row lacks; none if that says nothing about its score.
    fn missing(&self, row: usize) -> Option<Amounts> {
        let Self { pass, cluster, .. } = *self;
        let is_plain =
            pass.ask.cores == 0 && cluster.priority_floor(row) >= 1 && cluster.broken(row).is_none();
        is_plain.then(|| cluster.used(row).plus(pass.plain_amounts()).minus(cluster.has(row)))
    }

    fn unbounded(&self, row: usize) -> Bound {
        (Reverse(importance_floor(self.cluster, row)), f64::INFINITY)
    }

    fn with_victims(&self, row: usize, highest: Importance, victims: usize) -> Bound {
        let Self { pass, cluster, request, devices, .. } = *self;
        let mut priorities = [cluster.priority_floor(row).into(); MOST_VICTIMS];
        priorities[0] = highest.and_then(|highest| i32::try_from(highest).ok()).unwrap_or(0);
        let lost = if highest.is_some() { victims.clamp(1, MOST_VICTIMS) } else { 0 };

        let after =
            After { used: cluster.used(row).plus(pass.plain_amounts()), picked: Picked::default(), devices };
        let terms = pass.preempting_terms(cluster, row, &after, request, &priorities[..lost]);
        (Reverse(highest), terms.mean())
    }
}
