//! Disk and volumes of a group.

use std::borrow::Cow;

use crate::AccessMode;
use crate::document;
use crate::document::{Choice, key, label};
use crate::word::words;

document! {
    /// Disk that the tasks of an allocation share.
    EphemeralDisk / EphemeralDiskDraft {
        /// Prefers the same node for a replacement, which then keeps `alloc/data` and the tasks' `local` directories.
        sticky: bool = "Sticky" ptr show => key("sticky").default("false"),
        /// Also copies that data when the replacement is on another node; implies `sticky`.
        migrate: bool = "Migrate" ptr show => key("migrate").default("false"),
        /// Space to reserve in MB: at least 10, and more than a task's logs, which take 100 by default.
        size_mb: i64 = "SizeMB" ptr show => key("size").default("300"),
    }
}

document! {
    /// A volume that a group asks for.
    VolumeRequest / VolumeRequestDraft {
        /// Name by which `volume_mount` refers to the volume.
        name: String = "Name" val show => label(),
        /// Kind of volume; a block without a valid type is dropped.
        volume_type: Choice<VolumeType> = "Type" val show => key("type"),
        /// Name of the host volume, or ID of the CSI volume; required.
        source: String = "Source" val show => key("source"),
        /// Makes every mount of the volume read-only.
        read_only: bool = "ReadOnly" val show => key("read_only"),
        /// Ties each instance of the group to the host volume that it first used; not with `per_alloc`.
        sticky: bool = "Sticky" val show => key("sticky"),
        /// Allowed sharing, of which `multi-node` modes are for CSI only; required for CSI.
        access_mode: Choice<AccessMode> = "AccessMode" val show => key("access_mode"),
        /// Form in which tasks get the volume; required for CSI.
        attachment_mode: Choice<AttachmentMode> = "AttachmentMode" val show => key("attachment_mode"),
        /// Options for mounting the file system of a CSI volume.
        mount_options: Option<MountOptions> = "MountOptions" ptr show => key("mount_options"),
        /// Gives each allocation its own volume by appending its index to `source`, as in `data[0]`; not with canaries
        /// or in system jobs.
        per_alloc: bool = "PerAlloc" val show => key("per_alloc"),
    }
}

words! {
    /// The kind of a volume.
    VolumeType {
        /// A directory of the node.
        Host = "host",
        /// Storage of a CSI plugin.
        Csi = "csi",
    }
}

words! {
    /// The form in which tasks get a volume.
    AttachmentMode {
        /// A mounted directory.
        FileSystem = "file-system",
        /// A device file.
        BlockDevice = "block-device",
    }
}

impl VolumeRequest {
    /// Whether it is a volume of the host that no other allocation may use meanwhile.
    #[must_use]
    pub fn is_exclusive(&self) -> bool {
        self.volume_type == VolumeType::Host && self.access_mode == AccessMode::SingleNodeSingleWriter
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
        /// Type of the file system, such as `ext4`.
        fs_type: String = "FSType" val show => key("fs_type"),
        /// Mount flags, such as `noatime`.
        mount_flags: Vec<String> = "MountFlags" val show => key("mount_flags"),
    }
}

document! {
    /// A task's mount of a volume of its group.
    VolumeMount / VolumeMountDraft {
        /// Label of one of the group's `volume` blocks; required.
        volume: String = "Volume" ptr show => key("volume"),
        /// Path at which the task sees the volume; required.
        destination: String = "Destination" ptr show => key("destination"),
        /// Mounts the volume read-only.
        read_only: bool = "ReadOnly" ptr show => key("read_only").default("false"),
        /// Direction in which later mounts inside the volume become visible between host and task.
        propagation_mode: Choice<PropagationMode> = "PropagationMode" ptr show
            => key("propagation_mode").default("private"),
        /// Relabels the volume for SELinux, as shared between containers (`z`) or private (`Z`).
        selinux_label: Choice<SelinuxLabel> = "SELinuxLabel" ptr show => key("selinux_label").default(""),
    }
}

words! {
    /// The visibility of later mounts inside a volume.
    PropagationMode {
        /// Neither side sees the other's.
        Private = "private",
        /// The task sees the host's.
        HostToTask = "host-to-task",
        /// Each sees the other's.
        Bidirectional = "bidirectional",
    }
}

words! {
    /// The label that a mounted volume gets.
    SelinuxLabel {
        /// Any container may use it.
        Shared = "z",
        /// Only this one may.
        Private = "Z",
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

    /// Whether it has a sticky disk that it would lose on another node.
    #[must_use]
    pub fn has_fixed_disk(&self) -> bool {
        self.sticky_disk().is_some_and(|disk| !disk.migrate)
    }

    /// The host volumes to which its instances return.
    pub fn sticky_volumes(&self) -> impl Iterator<Item = &crate::VolumeRequest> {
        self.volumes.values().filter(|volume| volume.sticky && volume.volume_type != VolumeType::Csi)
    }

    /// Whether the volumes of an instance depend on its number.
    #[must_use]
    pub fn has_volumes_by_instance(&self) -> bool {
        self.volumes.values().any(|volume| volume.per_alloc || volume.sticky)
    }

    /// Whether an instance would leave data behind if it went to another node.
    #[must_use]
    pub fn has_local_data(&self) -> bool {
        self.has_fixed_disk() || self.has_local_volume()
    }

    /// Whether it has a host volume that is sticky, or that it may write to.
    #[must_use]
    pub fn has_local_volume(&self) -> bool {
        self.volumes
            .values()
            .any(|volume| volume.volume_type != VolumeType::Csi && (!volume.read_only || volume.sticky))
    }

    /// Whether an instance may have a node to return to.
    #[must_use]
    pub fn may_have_home(&self) -> bool {
        self.is_stateful() || self.has_local_data()
    }

    /// Whether each instance has data of its own, so that one cannot stand in for another.
    #[must_use]
    pub fn is_stateful(&self) -> bool {
        self.sticky_disk().is_some() || self.has_volumes_by_instance()
    }
}
