//! The usable device capacity that a placement costs on one row, with the plan's own changes counted.

use model::{AllocId, AssignedDevice, Share};

use super::group_pass::GroupPass;
use super::tally::Verdict;
use crate::assign::Picked;
use crate::cluster::Cluster;
use crate::rank::{DeviceLoss, Vacancy};
use crate::usage::Amounts;

impl GroupPass {
    /// Returns the devices that a placement would strand on a row. None where that is not part of the score.
    pub(crate) fn device_loss(&self, cluster: &mut Cluster<'_>, row: usize) -> Option<f64> {
        if self.mix.is_none() || self.verdict(row) != Verdict::Open {
            return None;
        }
        Some(self.after_scored(cluster, row, AllocId::NONE).ok()?.devices.loss?.stranded.into())
    }

    /// Returns the loss from a placement that gets `picked` and raises the row's usage to `used`.
    pub(super) fn loss_on(
        &self,
        cluster: &Cluster<'_>,
        row: usize,
        used: Amounts,
        picked: &Picked,
    ) -> Option<DeviceLoss> {
        let mix = self.mix.as_ref()?;
        let committed = cluster.committed_devices(row)?;

        let left = |id: &str| cluster.device_left(row, id);
        let planned = cluster.has_hardware_changes(row).then(|| committed.recount(left));
        let before = planned.as_ref().unwrap_or(&committed.groups);

        let with_picks = picked.assigned.exclusive.as_ref().map(|exclusive| {
            committed.recount(|id| {
                let devices = exclusive.tasks.iter().flat_map(|task| &task.devices);
                let holders = devices.filter(|device| device.ids.iter().any(|held| **held == *id));
                left(id).saturating_sub(holders.map(AssignedDevice::per_instance).sum::<Share>())
            })
        });
        let after = with_picks.as_ref().unwrap_or(before);

        let capacity = cluster.has(row);
        mix.loss(
            capacity,
            Vacancy { room: capacity.minus(cluster.used(row)), devices: before },
            Vacancy { room: capacity.minus(used), devices: after },
        )
    }
}
