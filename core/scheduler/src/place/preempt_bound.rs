//! Bounds on the score that a preemption can reach on a row, by which most rows are passed over.
//!
//! They assume the best devices, and victims that have the lowest priority of the row.

use std::cmp::Reverse;
use std::sync::Arc;

use model::Alloc;

use super::group_pass::GroupPass;
use super::request::Request;
use super::row::After;
use crate::assign::Picked;
use crate::cluster::Cluster;
use crate::rank::DeviceTerms;
use crate::usage::{Amounts, Claim};

/// Victims that count toward a bound.
const MOST_VICTIMS: usize = 32;

/// The best that a row can offer: the priority of its most important victim, and its score. Better ones are greater.
pub(super) type Bound = (Reverse<i64>, f64);

/// Computes the bounds of one request.
pub(super) struct Bounds<'a> {
    pass: &'a GroupPass,
    cluster: &'a Cluster<'a>,
    request: &'a Request,
    devices: DeviceTerms,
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
        Self { pass, cluster, request, devices }
    }

    /// Returns a bound for which no allocation is read: every victim is taken to be as large as the largest of the row.
    pub(super) fn rough(&self, row: usize) -> Bound {
        let largest = self.cluster.largest_alloc(row);
        self.with_victims(row, |missing| {
            let for_cpu = missing.cpu_mhz.div_ceil(largest.cpu_mhz.max(1));
            let for_memory = missing.memory_mb.div_ceil(largest.memory_mb.max(1));
            usize::try_from(for_cpu.max(for_memory)).unwrap_or(usize::MAX)
        })
    }

    /// Returns a bound from the sizes of the possible victims.
    pub(super) fn close(&self, row: usize, candidates: &[Arc<Alloc>]) -> Bound {
        self.with_victims(row, |missing| {
            let sizes = candidates.iter().map(|alloc| Claim::of(alloc).amounts());
            let (cpu, memory) = sizes.map(|size| (size.cpu_mhz, size.memory_mb)).unzip();
            fewest_to_cover(missing.cpu_mhz, cpu).max(fewest_to_cover(missing.memory_mb, memory))
        })
    }

    fn with_victims(&self, row: usize, fewest_for: impl FnOnce(Amounts) -> usize) -> Bound {
        let Self { pass, cluster, request, devices } = *self;
        let floor = cluster.priority_floor(row);
        if pass.ask.cores > 0 || floor < 1 || cluster.broken(row).is_some() {
            return (Reverse(floor.into()), f64::INFINITY);
        }

        let after =
            After { used: cluster.used(row).plus(pass.plain_amounts()), picked: Picked::default(), devices };
        let victims = fewest_for(after.used.minus(cluster.has(row))).clamp(1, MOST_VICTIMS);
        let priorities = &[floor.into(); MOST_VICTIMS][..victims];
        (Reverse(floor.into()), pass.preempting_terms(cluster, row, &after, request, priorities).mean())
    }
}

/// Returns how many of the largest sizes make up for an amount; all of them if they do not.
fn fewest_to_cover(mut missing: u64, mut sizes: Vec<u64>) -> usize {
    sizes.sort_unstable_by_key(|size| Reverse(*size));
    let needed = sizes.iter().take_while(|size| {
        let is_needed = missing > 0;
        missing = missing.saturating_sub(**size);
        is_needed
    });
    needed.count()
}
