//! The `config` block of `plugin "qemu"`.

use driver::ConfigMap;
use driver::config::{ConfigErrors, Field, Kind, decode};

pub(crate) const FIELDS: &[Field] = &[
    Field::optional("image_paths", Kind::TextList),
    Field::optional("args_allowlist", Kind::TextList),
    Field::optional("emulators_allowlist", Kind::TextList),
];

/// The operator's settings for the driver.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QemuSettings {
    /// Directories of the host whose images may be used, besides the allocation's own.
    pub image_paths: Vec<String>,
    /// Options that jobs may give to QEMU; empty allows all.
    pub args_allowlist: Vec<String>,
    /// Emulators that jobs may use, such as `x86_64`; empty allows all.
    pub emulators_allowlist: Vec<String>,
}

impl QemuSettings {
    /// Reads the block.
    ///
    /// # Errors
    /// Every mistake, each with its place.
    pub fn decode(config: &ConfigMap) -> Result<Self, ConfigErrors> {
        let decoded = decode(FIELDS, config)?;
        let list = |key: &str| decoded.text_list(key).unwrap_or_default();
        Ok(Self {
            image_paths: list("image_paths"),
            args_allowlist: list("args_allowlist"),
            emulators_allowlist: list("emulators_allowlist"),
        })
    }
}
