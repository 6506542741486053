//! Allocations of one node that must not run at the same time: a new one waits until such a neighbour has stopped.
//!
//! The client decides this, because the servers may have given up or forgotten an allocation whose process is still writing.

use model::{Job, VolumeRequest, VolumeType};

/// The instance of a group that an allocation runs.
#[derive(Debug, Clone, Copy)]
pub struct Instance<'a> {
    /// Its version of the job.
    pub job: &'a Job,
    /// Its group.
    pub group: &'a str,
    /// Its number.
    pub index: u32,
}

impl Instance<'_> {
    /// Whether both are the same instance, or have a host volume that they cannot share.
    #[must_use]
    pub fn excludes(&self, other: &Instance<'_>) -> bool {
        let is_same_group = (&self.job.namespace, &self.job.id, self.group)
            == (&other.job.namespace, &other.job.id, other.group);
        let conflict = |ours: &VolumeRequest, theirs: &VolumeRequest| {
            ours.source_of(self.index) == theirs.source_of(other.index)
                && (ours.is_exclusive() || theirs.is_exclusive() || (ours.sticky && theirs.sticky))
        };
        (is_same_group && self.index == other.index)
            || self.host_volumes().any(|ours| other.host_volumes().any(|theirs| conflict(ours, theirs)))
    }

    fn host_volumes(&self) -> impl Iterator<Item = &VolumeRequest> {
        let all = self.job.group(self.group).into_iter().flat_map(|group| group.volumes.values());
        all.filter(|request| request.volume_type != VolumeType::Csi)
    }
}
