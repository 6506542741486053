//! The record of a CSI volume that is or may be mounted.

use std::path::PathBuf;
use std::sync::Arc;

use model::{AllocId, CsiAccess, CsiError, CsiGrant, Name};
use serde::{Deserialize, Serialize};

/// One volume of one allocation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct MountRecord {
    pub(crate) alloc: AllocId,
    /// Namespace and id of the volume.
    pub(crate) volume: (Name, Name),
    pub(crate) plugin: String,
    /// The plugin's id for the volume.
    pub(crate) remote_id: String,
    /// The plugin's base directory on the host.
    pub(crate) base: PathBuf,
    /// Relative to `base`; none if the plugin does not stage.
    pub(crate) staging: Option<String>,
    /// Relative to `base`. It is the key of the record.
    pub(crate) target: String,
    pub(crate) read_only: bool,
    pub(crate) progress: MountProgress,
    /// Whether the allocation has ended, so that the volume is to be unmounted.
    pub(crate) ended: bool,
    /// Whether the agent has unmounted it itself. The record then stays only until the plugin has been told.
    pub(crate) forced: bool,
    /// The arguments that the volume was mounted with. They contain secrets, so they are not written to disk.
    #[serde(skip)]
    pub(crate) arguments: Option<Arc<MountArguments>>,
    /// The error from the last attempt to unmount it.
    #[serde(skip)]
    pub(crate) error: Option<CsiError>,
}

/// The furthest stage that a mount may have reached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum MountProgress {
    /// It may be staged, and is not published.
    #[default]
    Staging,
    /// It may be published.
    Publishing,
    /// It is published, and the target is a mount point.
    Mounted,
    /// It is published without a mount, for example as a link or a device file.
    Linked,
}

/// The arguments of the calls that mount a volume.
#[derive(Debug)]
pub(crate) struct MountArguments {
    pub(crate) grant: CsiGrant,
    pub(crate) access: CsiAccess,
}

impl MountRecord {
    pub(crate) fn host_path(&self) -> PathBuf {
        self.base.join(&self.target)
    }

    pub(crate) fn is_published(&self) -> bool {
        matches!(self.progress, MountProgress::Mounted | MountProgress::Linked)
    }
}
