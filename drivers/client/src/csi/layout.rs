//! Paths of plugins and volumes below the client's state directory.
//!
//! ```text
//!  csi/plugins/<alloc>/csi.sock
//!  csi/<type>/<plugin>/staging/<namespace>/<volume>/<usage>
//!  csi/<type>/<plugin>/per-alloc/<alloc>/<volume>/<usage>
//! ```

use std::path::{Path, PathBuf};

use model::{AllocId, CsiPlugin, VolumeRequest};
use sha2::{Digest, Sha256};

use crate::shared::context::AllocContext;
use crate::shared::csi_mounts::Mounts;
use crate::state_db::MountRecord;

/// The socket that a plugin creates in its directory.
pub(super) const SOCKET: &str = "csi.sock";
/// Longest name that is used as a directory; a longer one is replaced by its hash.
const MAX_NAME: usize = 128;

pub(super) fn root(state_dir: &Path) -> PathBuf {
    state_dir.join("csi")
}

/// The directory of a plugin task's socket. Further plugins of the same allocation get a number.
pub(super) fn socket_dir(state_dir: &Path, alloc: &AllocContext, task: &str) -> PathBuf {
    let tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
    let name = match tasks.filter(|other| other.csi_plugin.is_some() && *other.name < *task).count() {
        0 => alloc.id.to_string(),
        number => format!("{}-{number}", alloc.id),
    };
    root(state_dir).join("plugins").join(name)
}

/// The directory in which a plugin mounts volumes.
pub(super) fn base_dir(state_dir: &Path, plugin: &CsiPlugin) -> PathBuf {
    root(state_dir).join(escape(plugin.plugin_type.as_str())).join(escape(&plugin.id))
}

/// Returns the staging path of a volume, relative to the base directory.
pub(super) fn staging(namespace: &str, volume: &str, ask: &VolumeRequest) -> String {
    format!("staging/{}/{}/{}", escape(namespace), escape(volume), usage(ask))
}

/// Returns the path at which a volume is published for an allocation, relative to the base directory.
pub(super) fn target(alloc: AllocId, volume: &str, ask: &VolumeRequest) -> String {
    format!("per-alloc/{alloc}/{}/{}", escape(volume), usage(ask))
}

impl Mounts {
    /// Returns the host path of an allocation's volume, once it is published.
    pub(crate) fn path_of(&self, alloc: &AllocContext, ask: &VolumeRequest) -> Option<PathBuf> {
        let record = self.get(&target(alloc.id, &ask.source_of(alloc.index), ask));
        record.filter(MountRecord::is_published).map(|record| record.host_path())
    }
}

fn usage(ask: &VolumeRequest) -> String {
    escape(&format!(
        "{}-{}-{}",
        if ask.read_only { "ro" } else { "rw" },
        ask.attachment_mode,
        ask.access_mode
    ))
}

/// Makes one path component of any name.
fn escape(name: &str) -> String {
    match text::percent_encode(name) {
        long if long.len() > MAX_NAME => format!("@{}", hex::encode(Sha256::digest(name))),
        dots if dots.starts_with('.') => dots.replacen('.', "%2E", 1),
        plain => plain,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_is_one_component() {
        assert_eq!(["db.1", "..", "nfs:/a b"].map(escape), ["db.1", "%2E.", "nfs%3A%2Fa%20b"]);
        assert_eq!(escape(&"/".repeat(200)).len(), 65);
    }
}
