//! Disk and volumes of a group.

use std::borrow::Cow;

use crate::document;

document! {
    /// Disk that the tasks of an allocation share.
    EphemeralDisk / EphemeralDiskDraft {
        /// Tries to stay on the node that has the data.
        sticky: bool = "Sticky" ptr show,
        /// Copies data to the next node.
        migrate: bool = "Migrate" ptr show,
        /// Size in MB.
        size_mb: i64 = "SizeMB" ptr show,
    }
}

document! {
    /// A volume that a group asks for.
    VolumeRequest / VolumeRequestDraft {
        /// Name in the group.
        name: String = "Name" val show,
        /// `host` or `csi`.
        volume_type: String = "Type" val show,
        /// Name of the volume on the node or in the cluster.
        source: String = "Source" val show,
        /// Mounted read-only.
        read_only: bool = "ReadOnly" val show,
        /// Pins allocations to the volume they first used.
        sticky: bool = "Sticky" val show,
        /// The mode in which it is shared between nodes.
        access_mode: String = "AccessMode" val show,
        /// `file-system` or `block-device`.
        attachment_mode: String = "AttachmentMode" val show,
        /// Its mount options.
        mount_options: Option<MountOptions> = "MountOptions" ptr show,
        /// Appends the allocation's index to the source.
        per_alloc: bool = "PerAlloc" val show,
    }
}

impl VolumeRequest {
    /// Whether it is a volume of the host that no other allocation may use meanwhile.
    #[must_use]
    pub fn is_exclusive(&self) -> bool {
        self.volume_type == "host" && self.access_mode == "single-node-single-writer"
    }

    /// Name of the volume that the allocation of this number gets.
    #[must_use]
    pub fn source_of(&self, index: u32) -> Cow<'_, str> {
        if self.per_alloc {
            Cow::Owned(format!("{}[{index}]", self.source))
        } else {
            Cow::Borrowed(&self.source)
        }
    }
}

document! {
    /// The mount options of a CSI volume.
    MountOptions / MountOptionsDraft {
        /// File system.
        fs_type: String = "FSType" val show,
        /// Flags of mount(8).
        mount_flags: Vec<String> = "MountFlags" val show,
    }
}

document! {
    /// A task's mount of a volume of its group.
    VolumeMount / VolumeMountDraft {
        /// Name of the volume in the group.
        volume: String = "Volume" ptr show,
        /// Path in the task.
        destination: String = "Destination" ptr show,
        /// Mounted read-only.
        read_only: bool = "ReadOnly" ptr show,
        /// `private`, `host-to-task` or `bidirectional`.
        propagation_mode: String = "PropagationMode" ptr show,
        /// `z` or `Z`.
        selinux_label: String = "SELinuxLabel" ptr show,
    }
}

impl EphemeralDisk {
    /// Whether the disk passes to the allocation's replacement. `migrate` implies `sticky`.
    #[must_use]
    pub const fn is_sticky(&self) -> bool {
        self.sticky || self.migrate
    }
}

impl crate::TaskGroup {
    /// Its ephemeral disk, if that passes from an allocation to its replacement.
    #[must_use]
    pub fn sticky_disk(&self) -> Option<&EphemeralDisk> {
        self.ephemeral_disk.as_ref().filter(|disk| disk.is_sticky())
    }

    /// The host volumes to which its instances return.
    pub fn sticky_volumes(&self) -> impl Iterator<Item = &crate::VolumeRequest> {
        self.volumes.values().filter(|volume| volume.sticky && volume.volume_type != "csi")
    }

    /// Whether the volumes of an instance depend on its number.
    #[must_use]
    pub fn has_volumes_by_instance(&self) -> bool {
        self.volumes.values().any(|volume| volume.per_alloc || volume.sticky)
    }

    /// Whether each instance has data of its own, so that one cannot stand in for another.
    #[must_use]
    pub fn is_stateful(&self) -> bool {
        self.sticky_disk().is_some() || self.has_volumes_by_instance()
    }
}
