//! Publications of CSI volumes to nodes, and the servers' answer to a client that wants to mount one.

use serde::{Deserialize, Serialize};

use crate::document::{Choice, GoMap};
use crate::lookup::Items;
use crate::{AccessMode, AttachmentMode, CsiVolume, MountOptions, VolumeRequest};

/// One way of using a volume: the `VolumeCapability` of the CSI specification, and the read-only flag.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct CsiAccess {
    /// The mode in which the volume is shared.
    pub access_mode: Choice<AccessMode>,
    /// `file-system` or `block-device`.
    pub attachment_mode: Choice<AttachmentMode>,
    /// The mount options of its file system.
    pub mount_options: MountOptions,
    /// Whether nothing may be written.
    pub read_only: bool,
}

impl CsiVolume {
    /// Returns the access with which a job uses the volume. Each mount option of the job replaces that of the volume.
    #[must_use]
    pub fn access_for(&self, ask: &VolumeRequest) -> CsiAccess {
        let mut mount_options = ask.mount_options.clone().unwrap_or_default();
        let defaults = self.mount_options.clone().unwrap_or_default();
        if mount_options.fs_type.is_empty() {
            mount_options.fs_type = defaults.fs_type;
        }
        if mount_options.mount_flags.is_empty() {
            mount_options.mount_flags = defaults.mount_flags;
        }
        let (access_mode, attachment_mode) = (ask.access_mode.clone(), ask.attachment_mode.clone());
        CsiAccess { access_mode, attachment_mode, mount_options, read_only: ask.read_only }
    }
}

/// The record that a node may have a volume. It is written before the controller is asked to publish the volume, and
/// removed after the controller has unpublished it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CsiPublication {
    /// Its progress.
    pub phase: PublicationPhase,
    /// The plugin's name for the node at the time of publication; a restarted plugin may report another.
    pub external_node: String,
    /// The access with which the volume is published.
    pub access: CsiAccess,
    /// Whether the controller takes part.
    pub attached: bool,
    /// The context that the controller passes on to the node plugin.
    pub context: GoMap,
    /// The error of the last attempt; empty if it did not fail.
    pub error: String,
}

/// The progress of a publication.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum PublicationPhase {
    /// The controller may or may not have published the volume.
    Publishing,
    /// The node may mount the volume.
    Published,
    /// The controller refused for good.
    Failed,
    /// The node may no longer mount the volume.
    Unpublishing,
}

/// The answer to a client that wants to mount a volume for an allocation.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum CsiClaim {
    /// It may.
    Granted(Box<CsiGrant>),
    /// Not yet, for this reason.
    Waiting(String),
    /// Never, for this reason.
    Denied(String),
}

/// Everything that a node plugin needs to mount a volume.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CsiGrant {
    /// The volume.
    pub volume: CsiVolume,
    /// Its secrets.
    pub secrets: Items,
    /// The context that the controller passes on.
    pub publish_context: GoMap,
    /// Whether the volume has grown, so that its file system may have to.
    pub expand: bool,
}
