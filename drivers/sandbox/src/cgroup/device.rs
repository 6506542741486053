//! Device rules of a control group.

use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::Path;

use serde::{Deserialize, Serialize};

/// A device that may be opened, by the kernel's numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Encoded", into = "Encoded")]
pub struct DeviceRule {
    /// Number of its driver.
    pub major: u32,
    /// Its number among those of the driver; all of them without one.
    pub minor: Option<u32>,
    /// Whether it is a block device rather than a character device.
    pub block: bool,
}

/// A rule as executors read it. The format has no room for another field, so [`BLOCK`] is a part of the major number.
type Encoded = (u32, Option<u32>);
/// Major numbers have only twelve bits.
const BLOCK: u32 = 1 << 31;

impl From<DeviceRule> for Encoded {
    fn from(rule: DeviceRule) -> Self {
        (if rule.block { rule.major | BLOCK } else { rule.major }, rule.minor)
    }
}

impl From<Encoded> for DeviceRule {
    fn from((major, minor): Encoded) -> Self {
        Self { major: major & !BLOCK, minor, block: major & BLOCK != 0 }
    }
}

impl DeviceRule {
    /// Returns the devices that every task has: `null`, `zero`, `full`, `random`, `urandom`, `tty`, `ptmx`, and terminals.
    #[must_use]
    pub fn usual() -> Vec<Self> {
        let one = |(major, minor)| Self { major, minor: Some(minor), block: false };
        let named = [(1, 3), (1, 5), (1, 7), (1, 8), (1, 9), (5, 0), (5, 2)].map(one);
        named.into_iter().chain([Self { major: 136, minor: None, block: false }]).collect()
    }

    /// Returns the device that a file of the host leads to.
    ///
    /// # Errors
    /// When there is no such file, or it is not a device.
    pub fn of_file(path: &Path) -> io::Result<Self> {
        let found = std::fs::metadata(path)?;
        let block = found.file_type().is_block_device();
        if !block && !found.file_type().is_char_device() {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "not a device"));
        }
        let (major, minor) = (rustix::fs::major(found.rdev() as _), rustix::fs::minor(found.rdev() as _));
        Ok(Self { major, minor: Some(minor), block })
    }
}
