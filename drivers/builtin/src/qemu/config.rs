//! The `config` block of a `qemu` task.

use std::collections::BTreeMap;

use driver::ConfigMap;
pub(crate) use driver::config::tasks::qemu::FIELDS;
use driver::config::{ConfigError, ConfigErrors, decode};

/// The interfaces through which a disk can be attached to a machine.
const INTERFACES: [&str; 8] = ["ide", "scsi", "sd", "mtd", "floppy", "pflash", "virtio", "none"];

/// A checked block.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Config {
    pub(super) image_path: String,
    /// The architecture: the rest of the program's name after `qemu-system-`.
    pub(super) emulator: String,
    pub(super) machine_type: String,
    pub(super) accelerator: String,
    pub(super) drive_interface: String,
    pub(super) graceful_shutdown: bool,
    pub(super) guest_agent: bool,
    pub(super) args: Vec<String>,
    /// Ports inside by the label of the port outside.
    pub(super) port_map: BTreeMap<String, u16>,
}

impl Config {
    /// Checks a block.
    ///
    /// # Errors
    /// Every mistake, each with its place.
    pub(super) fn decode(config: &ConfigMap) -> Result<Self, ConfigErrors> {
        let decoded = decode(FIELDS, config)?;
        let mut errors = Vec::new();
        let mut wrong =
            |key: &str, message: String| errors.push(ConfigError::new(format!("config.{key}"), message));
        let or = |key: &str, default: &str| {
            decoded.text(key).filter(|text| !text.is_empty()).unwrap_or_else(|| default.to_owned())
        };
        let image_path = or("image_path", "");
        if image_path.is_empty() {
            wrong("image_path", "must not be empty".to_owned());
        }
        let (accelerator, drive_interface) = (or("accelerator", "tcg"), or("drive_interface", "ide"));
        if !INTERFACES.contains(&drive_interface.as_str()) {
            wrong(
                "drive_interface",
                format!("expected one of {}, found {drive_interface:?}", INTERFACES.join(", ")),
            );
        }
        let (emulator, machine_type) = (or("emulator", "x86_64"), or("machine_type", "pc"));
        let emulator = emulator.trim_start_matches("qemu-system-").to_owned();
        if !emulator.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'-' | b'.')) {
            wrong("emulator", format!("{emulator:?} is not a valid name"));
        }
        let mut port_map = BTreeMap::new();
        for (label, text) in decoded.text_map("port_map").unwrap_or_default() {
            match text.parse() {
                Ok(port) => drop(port_map.insert(label, port)),
                Err(_) => wrong(&format!("port_map.{label}"), format!("expected a port, found {text:?}")),
            }
        }
        match ConfigErrors::collect(errors) {
            Some(errors) => Err(errors),
            None => Ok(Self {
                image_path,
                emulator,
                machine_type,
                accelerator,
                drive_interface,
                graceful_shutdown: decoded.bool("graceful_shutdown").unwrap_or(false),
                guest_agent: decoded.bool("guest_agent").unwrap_or(false),
                args: decoded.text_list("args").unwrap_or_default(),
                port_map,
            }),
        }
    }

    /// Returns the name of the program.
    pub(super) fn program(&self) -> String {
        format!("qemu-system-{}", self.emulator)
    }
}
