//! The `config` block of `plugin "nvidia"` and `plugin "amd"`.

use std::time::Duration;

use driver::ConfigMap;
use driver::config::{ConfigError, ConfigErrors, Field, Kind, decode};

const FIELDS: &[Field] = &[
    Field::optional("enabled", Kind::Bool),
    Field::optional("ignored_gpu_ids", Kind::TextList),
    Field::optional("fingerprint_period", Kind::Duration),
];

/// The operator's settings for the GPUs of one vendor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GpuSettings {
    /// Whether they are looked for.
    pub enabled: bool,
    /// Beginnings of the ids of those that tasks do not get.
    pub ignored: Vec<String>,
    /// The interval between scans for GPUs.
    pub every: Duration,
}

impl Default for GpuSettings {
    fn default() -> Self {
        Self { enabled: true, ignored: Vec::new(), every: Duration::from_secs(60) }
    }
}

impl GpuSettings {
    /// Reads the block.
    ///
    /// # Errors
    /// Every mistake, each with its place.
    pub fn decode(config: &ConfigMap) -> Result<Self, ConfigErrors> {
        let decoded = decode(FIELDS, config)?;
        let ignored = decoded.text_list("ignored_gpu_ids").unwrap_or_default();
        let every = decoded.duration("fingerprint_period").unwrap_or(Self::default().every);
        let mut errors = Vec::new();
        let mut wrong =
            |key: &str, message: &str| errors.push(ConfigError::new(format!("config.{key}"), message));
        if ignored.iter().any(|id| id.trim().is_empty()) {
            wrong("ignored_gpu_ids", "an empty id would stand for every GPU; use enabled = false");
        }
        if every < Duration::from_secs(1) {
            wrong("fingerprint_period", "must be at least 1s");
        }
        match ConfigErrors::collect(errors) {
            Some(errors) => Err(errors),
            None => Ok(Self { enabled: decoded.bool("enabled").unwrap_or(true), ignored, every }),
        }
    }

    /// Whether tasks may get the GPU of this id.
    pub(super) fn offers(&self, id: &str) -> bool {
        !self.ignored.iter().any(|ignored| id.starts_with(ignored.as_str()))
    }
}
