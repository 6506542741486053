//! Volumes that people make, or register, on one node while it runs, and who holds on to them.
//!
//! Limits: directories that operators name in an agent's configuration are only in its node's record
//! ([`crate::HostVolume`]).

use crate::document::{Choice, GoMap};
use crate::{AccessMode, AttachmentMode, Constraint, JobKey, NodeId, Sharing, document};

document! {
    /// A volume on one node that was made by a plugin there, or registered.
    DynamicVolume / DynamicVolumeDraft {
        /// Its id; given by the server unless the caller has one.
        id: String = "ID" val show,
        /// Name by which jobs ask for it; unique on its node.
        name: String = "Name" val show,
        /// Its namespace.
        namespace: String = "Namespace" val show,
        /// Plugin that makes and deletes it; empty for a registered one.
        plugin_id: String = "PluginID" val show,
        /// Pool of its node.
        node_pool: String = "NodePool" val show,
        /// Its node.
        node_id: String = "NodeID" val show,
        /// The constraints on its node.
        constraints: Vec<Constraint> = "Constraints" val omit,
        /// The least size that was asked for, in bytes.
        min_bytes: i64 = "RequestedCapacityMinBytes" val show,
        /// The largest size that was asked for, in bytes.
        max_bytes: i64 = "RequestedCapacityMaxBytes" val show,
        /// Its size in bytes; 0 where the plugin does not say.
        capacity_bytes: i64 = "CapacityBytes" val show,
        /// The modes in which it may be used.
        capabilities: Vec<VolumeCapability> = "RequestedCapabilities" val show,
        /// The parameters for the plugin.
        parameters: GoMap = "Parameters" val omit,
        /// Path on its node.
        host_path: String = "HostPath" val show,
        /// `pending`, `ready` or `unavailable`.
        state: String = "State" val show,
        /// The creation time, in ns since the epoch.
        create_time: i64 = "CreateTime" val show,
        /// The time of the last change, in ns since the epoch.
        modify_time: i64 = "ModifyTime" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// One way in which a volume may be used.
    VolumeCapability / VolumeCapabilityDraft {
        /// `file-system` or `block-device`.
        attachment_mode: Choice<AttachmentMode> = "AttachmentMode" val show,
        /// The access mode, which limits its readers and writers.
        access_mode: Choice<AccessMode> = "AccessMode" val show,
    }
}

document! {
    /// A group's hold on a volume: its next allocation goes where the volume is.
    VolumeClaim / VolumeClaimDraft {
        /// Its id.
        id: String = "ID" val show,
        /// Namespace of the job.
        namespace: String = "Namespace" val show,
        /// The job.
        job_id: String = "JobID" val show,
        /// The group.
        task_group: String = "TaskGroupName" val show,
        /// The allocation that used the volume last.
        alloc_id: String = "AllocID" val show,
        /// The volume.
        volume_id: String = "VolumeID" val show,
        /// Its name.
        volume_name: String = "VolumeName" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

impl VolumeClaim {
    /// Whether a group of a job holds it.
    #[must_use]
    pub fn is_of(&self, job: &JobKey, group: &str) -> bool {
        self.job_id == *job.id && self.task_group == group && self.namespace == *job.namespace
    }
}

/// Bytes of a volume's name at most.
const MAX_NAME: usize = 128;
/// Capabilities, constraints or parameters of a volume at most.
const MAX_PARTS: usize = 64;

/// A problem with a request to create a volume.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum VolumeProblem {
    /// It has no name.
    #[error("missing name")]
    NoName,
    /// Its name cannot be used.
    #[error("invalid name {0:?}: at most {MAX_NAME} characters without \"/\" and blanks")]
    Name(String),
    /// The access mode is unknown, or not possible on one node.
    #[error("invalid access mode: {0:?}")]
    AccessMode(String),
    /// The attachment mode is unknown.
    #[error("invalid attachment mode: {0:?}")]
    AttachmentMode(String),
    /// The bounds of its size are impossible.
    #[error("capacity_max ({max}) must be larger than capacity_min ({min})")]
    Capacity {
        /// The least size in bytes.
        min: i64,
        /// The largest size in bytes.
        max: i64,
    },
    /// It has more of something than anybody needs.
    #[error("more than {MAX_PARTS} capabilities, constraints or parameters")]
    TooMuch,
    /// A volume of a plugin has no id.
    #[error("missing volume ID")]
    NoId,
    /// A volume of a plugin does not say which.
    #[error("missing plugin ID")]
    NoPlugin,
    /// A volume of a plugin does not say how it may be used.
    #[error("must include at least one capability")]
    NoCapability,
    /// It is to be copied from both a volume and a snapshot.
    #[error("only one of clone_id and snapshot_id is allowed")]
    TwoSources,
}

/// Checks that there is not more of anything than anybody needs.
pub(crate) fn check_parts(counts: &[usize]) -> Result<(), VolumeProblem> {
    if counts.iter().any(|count| *count > MAX_PARTS) { Err(VolumeProblem::TooMuch) } else { Ok(()) }
}

/// Checks the ways in which a volume may be used, `allowed` among all that there are.
pub(crate) fn check_capabilities(
    capabilities: &[VolumeCapability],
    allowed: impl Fn(Sharing) -> bool,
) -> Result<(), VolumeProblem> {
    for capability in capabilities {
        if capability.attachment_mode.known().is_none() {
            return Err(VolumeProblem::AttachmentMode(capability.attachment_mode.to_string()));
        }
        if !Sharing::of(&capability.access_mode).is_some_and(&allowed) {
            return Err(VolumeProblem::AccessMode(capability.access_mode.to_string()));
        }
    }
    Ok(())
}

/// Checks the bounds of a size in bytes; no largest one is 0.
pub(crate) const fn check_sizes(min: i64, max: i64) -> Result<(), VolumeProblem> {
    if min < 0 || max < 0 || (max > 0 && max < min) {
        return Err(VolumeProblem::Capacity { min, max });
    }
    Ok(())
}

impl DynamicVolume {
    /// It was made, and its node has not said yet that it has it.
    pub const PENDING: &'static str = "pending";
    /// Jobs can use it.
    pub const READY: &'static str = "ready";
    /// Its node is away, or does not have it any more.
    pub const UNAVAILABLE: &'static str = "unavailable";

    /// Checks what a caller wants.
    ///
    /// # Errors
    /// The first thing that is wrong.
    pub fn check(&self) -> Result<(), VolumeProblem> {
        if self.name.is_empty() {
            return Err(VolumeProblem::NoName);
        }
        let plain = |c: char| !c.is_whitespace() && !c.is_control() && c != '/';
        if self.name.len() > MAX_NAME || !self.name.chars().all(plain) || matches!(&*self.name, "." | "..") {
            return Err(VolumeProblem::Name(self.name.clone()));
        }
        check_parts(&[self.capabilities.len(), self.constraints.len(), self.parameters.len()])?;
        check_capabilities(&self.capabilities, |sharing| sharing.one_node)?;
        check_sizes(self.min_bytes, self.max_bytes)
    }

    /// Its size in bytes; the largest that was asked for while its node does not say.
    #[must_use]
    pub fn size(&self) -> u64 {
        let size =
            if self.capacity_bytes > 0 { self.capacity_bytes } else { self.min_bytes.max(self.max_bytes) };
        u64::try_from(size).unwrap_or(0)
    }

    /// The node that has it; [`NodeId::NONE`] while it has none.
    #[must_use]
    pub fn node(&self) -> NodeId {
        self.node_id.parse().unwrap_or(NodeId::NONE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_mistake_of_a_volume_is_named() {
        let check = |change: fn(&mut DynamicVolume)| {
            let mut volume = DynamicVolume { name: "data".to_owned(), ..DynamicVolume::default() };
            change(&mut volume);
            volume.check().map_err(|problem| problem.to_string())
        };
        let mode = |access: &str| VolumeCapability {
            attachment_mode: "file-system".into(),
            access_mode: access.into(),
        };
        assert_eq!(check(|_| {}), Ok(()));
        assert_eq!(check(|volume| volume.name.clear()), Err("missing name".to_owned()));
        assert!(check(|volume| volume.name = "../up".to_owned()).is_err());
        assert!(check(|volume| (volume.min_bytes, volume.max_bytes) = (2, 1)).is_err());
        let mut volume = DynamicVolume { name: "data".to_owned(), ..DynamicVolume::default() };
        volume.capabilities = vec![mode("single-node-writer"), mode("multi-node-multi-writer")];
        let problem = volume.check().expect_err("a mistake").to_string();
        assert_eq!(problem, "invalid access mode: \"multi-node-multi-writer\"");
    }
}
