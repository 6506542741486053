//! The use of a volume, as the capability that plugins are asked for.

use model::{AccessMode, AttachmentMode, CsiAccess, MountOptions};

use super::proto::{MountVolume, VolumeCapability};

/// Access modes in the order of their numbers, from 1.
const ACCESS_MODES: [AccessMode; 7] = [
    AccessMode::SingleNodeWriter,
    AccessMode::SingleNodeReaderOnly,
    AccessMode::MultiNodeReaderOnly,
    AccessMode::MultiNodeSingleWriter,
    AccessMode::MultiNodeMultiWriter,
    AccessMode::SingleNodeSingleWriter,
    AccessMode::SingleNodeMultiWriter,
];

pub(super) fn capability(access: &CsiAccess) -> VolumeCapability {
    let MountOptions { fs_type, mount_flags } = access.mount_options.clone();
    let is_block = access.attachment_mode == AttachmentMode::BlockDevice;
    VolumeCapability {
        block: is_block.then_some(()),
        mount: (!is_block).then_some(MountVolume { fs_type, mount_flags }),
        access_mode: (1..)
            .zip(ACCESS_MODES)
            .find(|(_, mode)| access.access_mode == *mode)
            .map(|(number, _)| number),
    }
}
