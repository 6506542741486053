//! Settings for a driver whose `plugin` block is unusable, but which still has containers.
//!
//! They lead to the recorded daemons, and turn garbage collection off, since the block may have done so.

use std::path::Path;

use crate::DockerSettings;
use crate::podman::PodmanSettings;
use crate::record::Records;

impl DockerSettings {
    /// Returns settings for the containers that are recorded in `state_dir`. Blocks.
    #[must_use]
    pub fn recorded(state_dir: &Path) -> Self {
        let record = Records::new(state_dir.to_owned()).all().found.pop();
        let (endpoint, tls) = record.map(|record| (Some(record.endpoint), record.tls)).unwrap_or_default();
        Self { endpoint, tls, ..Self::default() }.without_gc()
    }

    fn without_gc(self) -> Self {
        Self { remove_images: false, remove_containers: false, dangling: None, ..self }
    }
}

impl PodmanSettings {
    /// Returns settings for the containers that are recorded in `state_dir`, which has a directory for each socket. Blocks.
    #[must_use]
    pub fn recorded(state_dir: &Path) -> Self {
        let socket = |entry: std::fs::DirEntry| {
            let record = Records::new(entry.path()).all().found.pop()?;
            Some((entry.file_name().into_string().ok()?, record.endpoint))
        };
        let sockets = Vec::from_iter(state_dir.read_dir().into_iter().flatten().flatten().filter_map(socket));

        let usual = Self::default();
        Self {
            containers: usual.containers.without_gc(),
            sockets: if sockets.is_empty() { usual.sockets } else { sockets },
            ..usual
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn they_lead_to_the_recorded_daemon_and_collect_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let (own, endpoint) = (dir.path().join("own"), "unix:///srv/own.sock");
        Records::new(own.clone()).put(&crate::pause::record(endpoint, "a1")).unwrap();

        let (docker, podman) = (DockerSettings::recorded(&own), PodmanSettings::recorded(dir.path()));
        assert_eq!(docker.endpoint.as_deref(), Some(endpoint));
        assert_eq!(podman.sockets, [("own".to_owned(), endpoint.to_owned())]);
        for settings in [docker, podman.containers] {
            assert!(!settings.remove_images && !settings.remove_containers && settings.dangling.is_none());
        }
    }
}
