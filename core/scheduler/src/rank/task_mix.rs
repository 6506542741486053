//! The mix of tasks that request devices, and the usable device capacity that a placement costs them.
//!
//! A shape weighs as much as its number of tasks divided by the supply of the models that it accepts, so scarce models are
//! worth more. A model that no job requests is kept for one task on each free instance, with an even part of its node.
//!
//! Limits: of the region's [`MAX_BUCKETS`] most frequent shapes, the first [`MAX_SHAPES`] that these nodes could serve are
//! weighed. Datacenters and constraints on nodes are ignored.

#![expect(clippy::cast_precision_loss, reason = "an estimate that only ranks nodes")]

use std::sync::Arc;

use model::Share;
use state::columns::FreeGroup;
use state::tables::{DeviceDemand, ShapeTotals, TaskShape};

use super::DeviceModels;
use super::usable::{MAX_SHAPES, PerShape, ShapeColumns, fraction};
use crate::usage::Amounts;

const MAX_BUCKETS: usize = 1_024;

/// The most frequent task shapes, weighted for each device model of a set of nodes.
#[derive(Debug)]
pub(crate) struct TaskMix {
    demand: Arc<DeviceDemand>,
    models: Arc<DeviceModels>,
    shapes: ShapeColumns,
    by_model: Vec<ModelDemand>,
    smallest_share: Share,
}

#[derive(Debug, Clone)]
struct ModelDemand {
    weights: PerShape,
    /// The sum of the weights: 1 for a model of average scarcity, 0 for one that no job requests.
    price: f32,
}

/// The resources that are left on a node.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Vacancy<'a> {
    pub(crate) room: Amounts,
    pub(crate) devices: &'a [FreeGroup],
}

/// The effect of a placement on a node's usable device capacity, in devices.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(crate) struct DeviceLoss {
    /// The amount that the placement takes itself.
    pub(crate) taken: f32,
    /// The whole decrease, weighted by scarcity.
    pub(crate) cost: f32,
    /// The decrease beyond `taken`, not weighted.
    pub(crate) stranded: f32,
}

impl TaskMix {
    /// Weighs the demand for the devices of a node pool.
    pub(crate) fn new(demand: &Arc<DeviceDemand>, models: &Arc<DeviceModels>, pool: &str) -> Self {
        let all = models.all();
        let no_demand = ModelDemand { weights: [0.0; MAX_SHAPES], price: 0.0 };
        let mut by_model = vec![no_demand; all.len()];
        let mut shapes = ShapeColumns::EMPTY;

        // Collected first, so that the cache misses overlap.
        let mut buckets = shapes_of_pool(demand, pool);
        let mut frequent = Vec::with_capacity(MAX_SHAPES);
        frequent.extend(buckets.by_ref().take(MAX_SHAPES));
        let servable = frequent
            .into_iter()
            .chain(buckets)
            .map(|(shape, totals)| (shape, totals, models.matching(&shape.selector)))
            .filter(|(shape, _, accepted)| {
                accepted.iter().any(|&model| all[model].largest_group >= shape.count)
            });

        let (mut all_tasks, mut smallest_share) = (0.0, Share::WHOLE);
        for (lane, (shape, totals, accepted)) in servable.take(MAX_SHAPES).enumerate() {
            shapes.set(lane, shape, mean_request(totals, all[accepted[0]].core_mhz));
            all_tasks += totals.tasks as f32;
            smallest_share = smallest_share.min(shape.per_instance);

            let supply: u64 = accepted.iter().map(|&model| all[model].supply).sum();
            let weight = totals.tasks as f32 / supply as f32;
            for &model in accepted.iter() {
                let demand = &mut by_model[model];
                demand.weights[lane] = weight;
                demand.price += weight;
            }
        }

        let requested = all.iter().zip(&by_model).filter(|(_, demand)| demand.price > 0.0);
        let scale = requested.map(|(model, _)| model.supply).sum::<u64>() as f32 / f32::max(all_tasks, 1.0);
        for demand in &mut by_model {
            demand.weights.iter_mut().for_each(|weight| *weight *= scale);
            demand.price *= scale;
        }

        Self { demand: Arc::clone(demand), models: Arc::clone(models), shapes, by_model, smallest_share }
    }

    /// Whether it was built from this very histogram.
    pub(crate) fn is_of(&self, demand: &Arc<DeviceDemand>) -> bool {
        Arc::ptr_eq(&self.demand, demand)
    }

    /// Returns the least that any shape requests of an instance. Smaller remainders are worthless.
    pub(crate) const fn smallest_share(&self) -> Share {
        self.smallest_share
    }

    /// Compares a node before and after a placement. None if the placement neither takes nor endangers a device.
    pub(crate) fn loss(
        &self,
        capacity: Amounts,
        before: Vacancy<'_>,
        after: Vacancy<'_>,
    ) -> Option<DeviceLoss> {
        let mut loss = DeviceLoss::default();
        for (old, new) in before.devices.iter().zip(after.devices) {
            let demand = &self.by_model[self.models.number(old.model)];
            let decrease = self.usable(demand, capacity, old, before.room)
                - self.usable(demand, capacity, new, after.room);
            let cost = decrease.max(0.0);
            let price = if demand.price > 0.0 { demand.price } else { 1.0 };
            let taken = fraction(old.total().saturating_sub(new.total()));

            loss.taken += taken;
            loss.cost += cost;
            loss.stranded += (cost / price - taken).max(0.0);
        }

        let has_idle_device = before.devices.iter().any(|group| group.whole > 0);
        (has_idle_device || loss.taken > 0.0 || loss.cost > 0.0).then_some(loss)
    }

    fn usable(&self, demand: &ModelDemand, capacity: Amounts, group: &FreeGroup, room: Amounts) -> f32 {
        if group.whole == 0 && group.remainders.last().is_none_or(|largest| *largest < self.smallest_share) {
            return 0.0;
        }
        if demand.price > 0.0 {
            return self.shapes.usable(&demand.weights, group, room);
        }

        let free_part = |left: u64, total: u64| left as f32 / total.max(1) as f32;
        let tightest =
            free_part(room.cpu_mhz, capacity.cpu_mhz).min(free_part(room.memory_mb, capacity.memory_mb));
        (tightest * group.healthy as f32).min(group.whole as f32)
    }
}

/// Iterates over the shapes of the jobs that may run in a node pool, most frequent first.
pub(crate) fn shapes_of_pool<'a>(
    demand: &'a DeviceDemand,
    pool: &str,
) -> impl Iterator<Item = (&'a TaskShape, &'a ShapeTotals)> {
    let overlaps = move |other: &str| other == pool || other == "all" || pool == "all";
    demand.most_frequent().take(MAX_BUCKETS).filter(move |(shape, _)| overlaps(&shape.selector.pool))
}

/// Returns the mean request of a bucket's tasks, with reserved cores counted as CPU.
pub(crate) fn mean_request(totals: &ShapeTotals, core_mhz: u32) -> Amounts {
    let [cpu_mhz, cores, memory_mb, disk_mb, mbits] = totals.resources.map(|sum| sum / totals.tasks);
    Amounts {
        cpu_mhz: cpu_mhz.saturating_add(cores.saturating_mul(core_mhz.into())),
        memory_mb,
        disk_mb,
        mbits,
    }
}
