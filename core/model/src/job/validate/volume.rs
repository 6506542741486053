//! Volumes of a group, and where its tasks mount them.

use super::Problems;
use crate::{AttachmentMode, JobKind, Sharing, Task, TaskGroup, VolumeRequest, VolumeType, Writers};

/// Checks the volumes that a group asks for.
pub(super) fn check_group(group: &TaskGroup, kind: JobKind, problems: &mut Problems) {
    for (name, volume) in &group.volumes {
        let mut inner = Problems::default();
        check_one(volume, group, kind, &mut inner);
        problems.nest(&format!("Task group volume {name}"), &inner);
    }
}

fn check_one(volume: &VolumeRequest, group: &TaskGroup, kind: JobKind, problems: &mut Problems) {
    problems.add_if(volume.source.is_empty(), || "volume has an empty source".to_owned());
    let mode = &volume.access_mode;
    let sharing = Sharing::of(mode);
    match volume.volume_type.known() {
        Some(VolumeType::Host) => {
            problems.add_if(!mode.is_empty() && !sharing.is_some_and(|sharing| sharing.one_node), || {
                format!("host volumes cannot have access mode {mode:?}")
            });
            problems.add_if(volume.mount_options.is_some(), || {
                "host volumes cannot have mount options".to_owned()
            });
        }
        Some(VolumeType::Csi) => check_csi(volume, group, problems),
        None => problems.add(format!("volume has unrecognized type {:?}", volume.volume_type)),
    }
    let only_read = sharing.is_some_and(|sharing| sharing.writers == Writers::None);
    problems.add_if(only_read && !volume.read_only, || {
        format!("volumes with access mode {mode:?} must be read-only")
    });
    let canaries = group.update.as_ref().is_some_and(|update| update.canary > 0);
    problems.add_if(volume.per_alloc && canaries, || {
        "volume cannot be per_alloc when canaries are in use".to_owned()
    });
    problems.add_if(volume.per_alloc && kind.is_system(), || {
        "volume cannot be per_alloc for system or sysbatch jobs".to_owned()
    });
    problems.add_if(volume.per_alloc && volume.sticky, || "volume cannot be per_alloc and sticky".to_owned());
}

fn check_csi(volume: &VolumeRequest, group: &TaskGroup, problems: &mut Problems) {
    let (mode, attachment) = (&volume.access_mode, &volume.attachment_mode);
    problems.add_if(attachment.is_empty(), || "CSI volumes must have an attachment mode".to_owned());
    problems.add_if(attachment.is_misspelt(), || {
        format!("CSI volume has unrecognized attachment mode {attachment:?}")
    });
    problems.add_if(mode.is_empty(), || "CSI volumes must have an access mode".to_owned());
    let sharing = Sharing::of(mode);
    let single = sharing.is_some_and(|sharing| match sharing.writers {
        Writers::None => sharing.one_node,
        Writers::One => sharing.one_node || !volume.read_only,
        Writers::Many => false,
    });
    problems.add_if(single && group.count > 1 && !volume.per_alloc, || {
        format!(
            "volume with access mode {mode:?} cannot be shared by {} allocations without per_alloc",
            group.count
        )
    });
    problems.add_if(*attachment == AttachmentMode::BlockDevice && volume.mount_options.is_some(), || {
        "block devices cannot have mount options".to_owned()
    });
}

/// Checks where a task mounts volumes.
pub(super) fn check_mounts(task: &Task, group: &TaskGroup, problems: &mut Problems) {
    for (at, mount) in task.volume_mounts.iter().enumerate() {
        if mount.volume.is_empty() {
            problems.add(format!("Volume Mount ({at}) references an empty volume"));
        } else if !group.volumes.contains_key(&mount.volume) {
            problems.add(format!("Volume Mount ({at}) references undefined volume {}", mount.volume));
        } else {
            problems
                .add_if(mount.destination.is_empty(), || format!("Volume Mount ({at}) has no destination"));
        }
        problems.add_if(mount.propagation_mode.is_misspelt(), || {
            format!("Volume Mount ({at}) has an invalid propagation mode: {:?}", mount.propagation_mode)
        });
        problems.add_if(mount.selinux_label.is_misspelt(), || {
            format!("Volume Mount ({at}) has an invalid selinux label: {:?}", mount.selinux_label)
        });
    }
}
