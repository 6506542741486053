//! Defaults of a task and of what it needs.
//!
//! Limits: see the parent module.

use super::fill::fill;
use crate::{
    ArtifactDraft, ArtifactMode, ChangeMode, CsiPluginDraft, Nanos, ResourcesDraft, RestartDraft, TaskDraft,
    TemplateDraft,
};

impl TaskDraft {
    /// Fills the task; `base` starts the names of its services, `restart` is its group's policy.
    pub(super) fn canonicalise(&mut self, base: &str, restart: &RestartDraft) {
        self.log_config.get_or_insert_default();
        self.resources.get_or_insert_default().canonicalise();
        self.restart.get_or_insert_default().inherit(restart);
        self.artifacts.iter_mut().flatten().for_each(ArtifactDraft::canonicalise);
        self.templates.iter_mut().flatten().for_each(TemplateDraft::canonicalise);
        self.csi_plugin.iter_mut().for_each(CsiPluginDraft::canonicalise);
        let base = format!("{base}-{}", self.name.as_deref().unwrap_or_default());
        for service in self.services.iter_mut().flatten() {
            service.canonicalise(&base);
        }
    }
}

impl ResourcesDraft {
    pub(super) fn canonicalise(&mut self) {
        let cores = self.cores.unwrap_or(0);
        fill(&mut self.cpu, if cores > 0 { 0 } else { 100 });
    }
}

impl ArtifactDraft {
    fn canonicalise(&mut self) {
        // A block without entries says as little as none.
        for map in [&mut self.options, &mut self.headers] {
            map.take_if(|map| map.is_empty());
        }
        // A checksum that was read with `file()` ends in a line break.
        if let Some(checksum) = self.options.as_mut().and_then(|options| options.get_mut("checksum")) {
            *checksum = checksum.trim().to_owned();
        }
        if self.destination.is_none() {
            let file = self.mode == Some(ArtifactMode::File.into());
            let name = self.source.as_deref().and_then(|source| source.rsplit('/').next()).filter(|_| file);
            self.destination = Some(format!("local/{}", name.unwrap_or_default()));
        }
    }
}

impl TemplateDraft {
    fn canonicalise(&mut self) {
        match &mut self.change_signal {
            Some(signal) => *signal = signal.to_uppercase(),
            None if self.change_mode == Some(ChangeMode::Signal.into()) => {
                self.change_signal = Some("SIGHUP".to_owned())
            }
            None => self.change_signal = Some(String::new()),
        }
    }
}

impl CsiPluginDraft {
    fn canonicalise(&mut self) {
        // Programs that fill in JSON write 0 for what they were not told.
        self.health_timeout = self.health_timeout.filter(|timeout| *timeout != Nanos::ZERO);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_storage_plugin_has_thirty_seconds_to_become_healthy_unless_it_says_otherwise() {
        for (given, seconds) in [(None, 30), (Some(Nanos::ZERO), 30), (Some(Nanos::from_secs(5)), 5)] {
            let mut plugin = CsiPluginDraft { health_timeout: given, ..CsiPluginDraft::default() };
            plugin.canonicalise();
            crate::document::fill_defaults(&mut plugin);
            assert_eq!(plugin.health_timeout, Some(Nanos::from_secs(seconds)), "{given:?}");
        }
    }
}
