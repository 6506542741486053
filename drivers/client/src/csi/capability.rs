//! The use of a volume, as the capability that plugins are asked for.

use model::{CsiAccess, MountOptions};

use super::proto::{MountVolume, VolumeCapability};

/// Access modes in the order of their numbers, from 1.
const ACCESS_MODES: [&str; 7] = [
    "single-node-writer",
    "single-node-reader-only",
    "multi-node-reader-only",
    "multi-node-single-writer",
    "multi-node-multi-writer",
    "single-node-single-writer",
    "single-node-multi-writer",
];

pub(super) fn capability(access: &CsiAccess) -> VolumeCapability {
    let MountOptions { fs_type, mount_flags } = access.mount_options.clone();
    let is_block = access.attachment_mode == "block-device";
    VolumeCapability {
        block: is_block.then_some(()),
        mount: (!is_block).then_some(MountVolume { fs_type, mount_flags }),
        access_mode: (1..)
            .zip(ACCESS_MODES)
            .find(|(_, mode)| *mode == access.access_mode)
            .map(|(number, _)| number),
    }
}
