//! A volume for one writer has one writer (`help storage`).

use std::collections::{BTreeMap, BTreeSet};

use model::{AllocId, VolumeType};
use state::Change;

use super::{Scene, Verdict, is_lost};
use crate::combined::servers::Commit;
use crate::combined::storage::Place;

#[derive(Default)]
pub(super) struct Writers {
    /// Allocations that the servers have given up, or have forgotten through a restore. Only the storage system can fence those.
    unfenced: BTreeSet<AllocId>,
    /// Allocations that began as canaries, on the sticky volume of the instance that they run beside.
    canaries: BTreeSet<AllocId>,
}

impl Writers {
    pub(super) fn follow(&mut self, commit: &Commit) {
        if commit.before.restored != commit.after.restored {
            self.unfenced.extend(commit.before.allocs().chain(commit.after.allocs()).map(|alloc| alloc.id));
        }
        for change in &commit.applied.changes {
            match change {
                Change::Alloc { alloc, .. }
                    if alloc.is_canary() || self.canaries.contains(&alloc.previous) =>
                {
                    self.canaries.insert(alloc.id);
                }
                Change::Node(node) if is_lost(&commit.after, *node) => {
                    self.unfenced.extend(commit.after.allocs_on_node(*node).map(|alloc| alloc.id));
                }
                _ => {}
            }
        }
    }

    pub(super) fn check(&self, scene: &Scene<'_>) -> Verdict {
        let mut writers = BTreeMap::new();
        for host in scene.hosts {
            for (id, process) in host.running(scene.now) {
                for request in process.job.task_groups[0].volumes.values() {
                    let source = request.source_of(process.index).into_owned();
                    let is_csi = request.volume_type == VolumeType::Csi;
                    let place = if is_csi {
                        Place::CsiVolume(source)
                    } else {
                        Place::HostVolume(host.node.id, source)
                    };
                    // A claim keeps the group's own instances apart, not other jobs.
                    let key = (place, request.sticky.then_some(&process.job.id));
                    let Some((other, index)) = writers.insert(key, (id, process.index)) else { continue };

                    let either = |set: &BTreeSet<AllocId>| set.contains(&id) || set.contains(&other);
                    let is_canary = request.sticky && index == process.index && either(&self.canaries);
                    let is_unfenced = is_csi && either(&self.unfenced);
                    if !is_canary && !is_unfenced {
                        let (job, volume) = (&process.job.id, &request.name);
                        return Err(format!(
                            "two writers: {} of {job} and {} have volume {volume}",
                            id.short(),
                            other.short()
                        ));
                    }
                }
            }
        }
        Ok(())
    }
}
