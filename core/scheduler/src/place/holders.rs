//! Allocations that have to go so that devices or bandwidth become free.
//!
//! Devices: of the groups from which a request could be met, the one whose holders cost least: the sum of their
//! different priorities. Bandwidth: lowest priority first, then who comes closest to what is still needed.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocId, DeviceAsk, Node, Numa, Share, TaskGroup};

use crate::assign_task::{InstanceRoom, eligible, is_near, unmet_devices};
use crate::usage::{Amounts, Claim, NodeUse, UsedDevice};
use crate::victims::dearness;

/// Takes the holders of devices away until every request can be met; none when that is not possible.
pub(crate) fn free_devices(
    node: &Node,
    used: &mut NodeUse,
    group: &TaskGroup,
    candidates: &[Arc<Alloc>],
) -> Option<Vec<Arc<Alloc>>> {
    let mut victims: Vec<Arc<Alloc>> = Vec::new();
    // Every round takes at least one of the candidates.
    while let Some(unmet) = unmet_devices(node, used, group) {
        let open: Vec<&Arc<Alloc>> =
            candidates.iter().filter(|alloc| victims.iter().all(|victim| victim.id != alloc.id)).collect();
        let groups = eligible(node, used, &unmet.before, &unmet.same_task, unmet.ask, unmet.driver);
        let options = groups.iter().filter_map(|(_, instances)| holders(instances, unmet.ask, used, &open));
        let chosen = options.min_by_key(|holders| cost(holders))?;
        chosen.iter().for_each(|alloc| used.remove(&Claim::of(alloc)));
        victims.extend(chosen);
    }
    Some(victims)
}

/// Returns for each NUMA node the candidates that can be in the way there; nothing unless a task requires one NUMA node.
pub(super) fn by_numa_node(
    node: &Node,
    group: &TaskGroup,
    candidates: &[Arc<Alloc>],
) -> Vec<Vec<Arc<Alloc>>> {
    let mut affinities = group.tasks.iter().filter_map(|task| task.resources.as_ref()?.numa.as_ref());
    if !affinities.any(Numa::is_required) {
        return Vec::new();
    }

    let numa_nodes: BTreeSet<u8> = node.resources.cores.iter().map(|core| core.numa).collect();
    let local =
        |numa: u8| candidates.iter().filter(|alloc| !is_elsewhere(node, alloc, numa)).cloned().collect();
    numa_nodes.into_iter().map(local).collect()
}

/// Whether an allocation holds cores or devices, but none of a NUMA node.
fn is_elsewhere(node: &Node, alloc: &Alloc, numa: u8) -> bool {
    let Some(exclusive) = &alloc.assigned.exclusive else { return false };
    let mut cores = exclusive.tasks.iter().flat_map(|task| &task.cores);
    let mut devices = exclusive.tasks.iter().flat_map(|task| &task.devices).flat_map(|device| &device.ids);

    let has_core =
        cores.any(|id| node.resources.cores.iter().any(|core| core.id == *id && core.numa == numa));
    let has_device = devices.any(|id| {
        let mut groups = node.resources.devices.iter();
        groups.any(|group| {
            group.instances.iter().any(|instance| instance.id == *id) && is_near(group, id, numa)
        })
    });
    !has_core && !has_device
}

/// Allocations that make room on some instances if all of them go.
struct Eviction<'a> {
    allocs: Vec<&'a Arc<Alloc>>,
    instances: u64,
}

impl Eviction<'_> {
    fn ids(&self) -> impl Iterator<Item = AllocId> {
        self.allocs.iter().map(|alloc| alloc.id)
    }

    fn priority(&self) -> Option<i64> {
        self.allocs.iter().map(|alloc| alloc.job.priority).max()
    }
}

/// The holders of one device group that have to go, the least important first and no more than needed.
fn holders(
    instances: &[InstanceRoom<'_>],
    ask: &DeviceAsk,
    used: &NodeUse,
    open: &[&Arc<Alloc>],
) -> Option<Vec<Arc<Alloc>>> {
    let mut needed = ask.count;
    let mut evictions: Vec<Eviction<'_>> = Vec::new();
    for instance in instances {
        let shortfall = ask.per_instance().saturating_sub(instance.left);
        if shortfall == Share::ZERO {
            needed = needed.saturating_sub(1);
        } else if let Some(eviction) = evict_from(used.device_holders(instance.id), shortfall, open) {
            match evictions.iter_mut().find(|known| known.ids().eq(eviction.ids())) {
                Some(known) => known.instances += 1,
                None => evictions.push(eviction),
            }
        }
    }

    evictions.sort_by_key(|eviction| {
        let (is_gang, age) = eviction.allocs.iter().map(|alloc| dearness(alloc)).max().unwrap_or_default();
        (
            eviction.priority(),
            is_gang,
            Reverse(eviction.instances),
            eviction.allocs.len(),
            age,
            eviction.ids().next(),
        )
    });
    let evictions = cover(evictions, needed, |eviction| eviction.instances)?;

    let mut seen = BTreeSet::new();
    let victims = evictions.into_iter().flat_map(|eviction| eviction.allocs);
    Some(victims.filter(|alloc| seen.insert(alloc.id)).cloned().collect())
}

/// Chooses holders of one instance whose shares make up for `shortfall`.
fn evict_from<'a>(claims: &[UsedDevice], shortfall: Share, open: &[&'a Arc<Alloc>]) -> Option<Eviction<'a>> {
    let held = |alloc: &Alloc| -> Share {
        claims.iter().filter(|claim| claim.alloc == alloc.id).map(|claim| claim.share).sum()
    };

    let mut allocs: Vec<_> = open.iter().copied().filter(|alloc| held(alloc) > Share::ZERO).collect();
    // Within a priority: the smallest share that is enough by itself, or else the largest.
    allocs.sort_by_cached_key(|alloc| {
        let share = held(alloc);
        (alloc.job.priority, shortfall.saturating_sub(share), share, dearness(alloc), alloc.id)
    });

    let allocs = cover(allocs, shortfall.millionths(), |alloc| held(alloc).millionths())?;
    Some(Eviction { allocs, instances: 1 })
}

/// Takes items in order until their sizes reach `needed`, then drops the small ones that larger ones made unnecessary.
fn cover<T>(mut items: Vec<T>, needed: u64, size: impl Fn(&T) -> u64) -> Option<Vec<T>> {
    let prefix = |items: &[T]| {
        let mut total = 0;
        let last = items.iter().position(|item| {
            total += size(item);
            total >= needed
        });
        last.map(|last| last + 1)
    };

    items.truncate(prefix(&items)?);
    items.sort_by_key(|item| Reverse(size(item)));
    items.truncate(prefix(&items)?);
    Some(items)
}

/// The sum of the different priorities.
fn cost(allocs: &[Arc<Alloc>]) -> i64 {
    allocs.iter().map(|alloc| alloc.job.priority).collect::<BTreeSet<_>>().into_iter().sum()
}

/// Takes allocations with bandwidth away until there is enough of it; none when there never is.
pub(super) fn free_bandwidth(
    has: Amounts,
    asked: u64,
    used: &mut NodeUse,
    mut candidates: Vec<Arc<Alloc>>,
) -> Option<Vec<Arc<Alloc>>> {
    let mut victims = Vec::new();
    while asked > 0 && used.amounts.mbits + asked > has.mbits {
        let needed = used.amounts.mbits + asked - has.mbits;
        let holding = candidates.iter().enumerate().filter(|entry| mbits(entry.1) > 0);
        let at = holding
            .min_by_key(|(_, alloc)| (alloc.job.priority, mbits(alloc).abs_diff(needed), alloc.id))
            .map(|entry| entry.0)?;
        let alloc = candidates.swap_remove(at);
        used.remove(&Claim::of(&alloc));
        victims.push(alloc);
    }
    Some(victims)
}

fn mbits(alloc: &Alloc) -> u64 {
    Claim::of(alloc).ask.mbits
}
