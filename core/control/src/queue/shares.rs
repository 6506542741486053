//! Fair shares by dominant resource: a namespace's use is the largest fraction that it has of the cluster's CPU, memory or devices.
//!
//! Each fraction is the mean of present and past use. The present part splits room that is free now; the past part lets a
//! namespace catch up that has had less. Limits: node pools are not told apart.

use model::{Eval, GroupAsk, Job, Share, Timestamp};
use state::State;
use state::tables::Weighed;

/// The resources of all nodes that take allocations.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Capacity(Weighed<f64>);

impl Capacity {
    pub(super) fn of(state: &State) -> Self {
        let columns = state.columns();
        let mut total = [0.0; 3];
        for (row, slot) in columns.in_order().zip(columns.slots()).filter(|(row, _)| row.ready) {
            let groups = columns.free_devices(slot).into_iter().flat_map(|devices| &devices.groups);
            total[0] += f64::from(row.capacity.cpu_mhz);
            total[1] += f64::from(row.capacity.memory_mb);
            total[2] +=
                float(Share::devices(groups.map(|group| u64::from(group.healthy)).sum()).millionths());
        }
        Self(total)
    }

    /// Returns the largest fraction of the cluster among some amounts.
    pub(super) fn dominant(&self, amounts: Weighed<f64>) -> f64 {
        let fractions = amounts.into_iter().zip(self.0).filter(|(_, total)| *total > 0.0);
        fractions.map(|(amount, total)| amount / total).fold(0.0, f64::max)
    }

    /// Ranks a namespace that is about to get `pending` on top of what it has: above 0, and lowest for the most deserving.
    pub(super) fn rank(&self, state: &State, now: Timestamp, namespace: &str, pending: Weighed<u64>) -> u64 {
        let (config, used) = (state.config.queue(), state.namespace_use(namespace));
        let past = used.average(now, config.half_life);
        let mean = std::array::from_fn(|resource| {
            f64::midpoint(float(used.current[resource]) + float(pending[resource]), past[resource])
        });

        // Positive floats are ordered like their bits.
        (self.dominant(mean) / config.weight(namespace)).to_bits() + 1
    }
}

/// Returns the resources of the allocations that an evaluation could not place.
#[must_use]
pub fn wanted(job: &Job, eval: &Eval) -> Weighed<u64> {
    let groups = eval
        .failed
        .iter()
        .filter_map(|(name, metric)| Some((job.group(name)?, u64::from(metric.coalesced_failures) + 1)));
    groups.fold([0; 3], |total, (group, count)| {
        let ask = GroupAsk::of(group);
        sum(
            total,
            [ask.cpu_mhz, ask.memory_mb, group.total_devices().millionths()]
                .map(|amount| amount.saturating_mul(count)),
        )
    })
}

pub(super) fn sum(left: Weighed<u64>, right: Weighed<u64>) -> Weighed<u64> {
    std::array::from_fn(|resource| left[resource].saturating_add(right[resource]))
}

#[expect(clippy::cast_precision_loss, reason = "shares need not be exact")]
pub(super) const fn float(amount: u64) -> f64 {
    amount as f64
}
