//! The `audit` block: the requests that are recorded, and the file.

use std::path::Path;

use http_server::audit::{AuditFilter, AuditSettings, Stage};
use primitives::Nanos;
use telemetry::log::FileSettings;

use super::ConfigError;
use super::section::{COUNT, Section};

/// The settings of the audit log of requests.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AuditSection {
    /// Whether anything is.
    pub enabled: bool,
    /// The destination; the default one unless a sink is given.
    pub sink: AuditSink,
    /// Filters for events to omit.
    pub filters: Vec<AuditFilter>,
}

/// A file that requests are recorded in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditSink {
    /// Its name; empty for the default one.
    pub name: String,
    /// `enforced` or `best-effort`.
    pub delivery_guarantee: String,
    /// The file; `<data_dir>/audit/audit.log` when empty.
    pub path: String,
    /// The file's permissions, in octal.
    pub mode: String,
    /// A new file begins after so many bytes; 0 for no limit.
    pub rotate_bytes: u64,
    /// A new file begins after so long.
    pub rotate_duration: Nanos,
    /// Older files that are kept; 0 for all.
    pub rotate_max_files: usize,
}

impl Default for AuditSink {
    fn default() -> Self {
        Self {
            name: String::new(),
            delivery_guarantee: "enforced".to_owned(),
            path: String::new(),
            mode: "0600".to_owned(),
            rotate_bytes: 0,
            rotate_duration: Nanos::from_mins(24 * 60),
            rotate_max_files: 0,
        }
    }
}

/// Reads the block.
pub(crate) fn read(block: &mut Section<'_>, audit: &mut AuditSection) -> Result<(), ConfigError> {
    block.flag("enabled", &mut audit.enabled)?;
    block.named("sink", |name, block| {
        if !audit.sink.name.is_empty() && audit.sink.name != name {
            let both = format!("audit: there is one sink only, not both {:?} and {name:?}", audit.sink.name);
            return Err(ConfigError::Invalid(both));
        }
        sink(name, block, &mut audit.sink)
    })?;
    block.named("filter", |name, block| {
        audit.filters.push(filter(name, block)?);
        Ok(())
    })
}

fn sink(name: &str, block: &mut Section<'_>, sink: &mut AuditSink) -> Result<(), ConfigError> {
    name.clone_into(&mut sink.name);
    only(block, name, "type", "file")?;
    only(block, name, "format", "json")?;
    block.text("delivery_guarantee", &mut sink.delivery_guarantee)?;
    block.text("path", &mut sink.path)?;
    block.text("mode", &mut sink.mode)?;
    block.number("rotate_bytes", COUNT, &mut sink.rotate_bytes)?;
    block.duration("rotate_duration", &mut sink.rotate_duration)?;
    block.number("rotate_max_files", COUNT, &mut sink.rotate_max_files)
}

fn filter(name: &str, block: &mut Section<'_>) -> Result<AuditFilter, ConfigError> {
    only(block, name, "type", "HTTPEvent")?;
    let mut texts = |key| block.texts(key).map(Option::unwrap_or_default);
    let filter = AuditFilter {
        endpoints: texts("endpoints")?,
        stages: texts("stages")?,
        operations: texts("operations")?,
    };
    let stages = Stage::ALL.map(Stage::as_str);
    let is_known = |stage: &String| stages.iter().any(|known| text::matches_wildcard(stage, known));
    match filter.stages.iter().find(|stage| !is_known(stage)) {
        Some(stage) => Err(ConfigError::Invalid(format!(
            "audit filter {name:?}: there is no stage {stage:?}, only {}",
            stages.join(" and ")
        ))),
        None => Ok(filter),
    }
}

/// Reads a key that has one possible value.
fn only(block: &mut Section<'_>, of: &str, key: &'static str, value: &str) -> Result<(), ConfigError> {
    let mut given = value.to_owned();
    block.text(key, &mut given)?;
    if given == value {
        return Ok(());
    }
    Err(ConfigError::Invalid(format!("audit {of:?}: {key} must be {value:?}, not {given:?}")))
}

impl AuditSection {
    /// Returns the filters and destination of the audit log; none if auditing is off.
    ///
    /// # Errors
    /// The guarantee or the mode does not exist.
    pub fn settings(&self, data_dir: &Path) -> Result<Option<AuditSettings>, ConfigError> {
        let sink = &self.sink;
        let invalid = |key: &str, value: &str, wanted: &str| {
            ConfigError::Invalid(format!("audit.sink.{key} must be {wanted}, not {value:?}"))
        };
        let enforced = match sink.delivery_guarantee.as_str() {
            "enforced" => true,
            "best-effort" => false,
            other => {
                return Err(invalid("delivery_guarantee", other, "\"enforced\" or \"best-effort\""));
            }
        };
        let mode = u32::from_str_radix(&sink.mode, 8).ok().filter(|mode| *mode <= 0o777);
        let mode = mode.ok_or_else(|| invalid("mode", &sink.mode, "octal, such as \"0600\""))?;
        let path = match sink.path.as_str() {
            "" => data_dir.join("audit/audit.log"),
            path => path.into(),
        };
        let file = FileSettings {
            path,
            max_bytes: sink.rotate_bytes,
            max_age: sink.rotate_duration.to_duration(),
            max_files: sink.rotate_max_files,
            mode,
        };
        Ok(self.enabled.then(|| AuditSettings { file, enforced, filters: self.filters.clone() }))
    }
}
