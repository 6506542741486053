//! No Landlock: as on a kernel without it, only its user confines a process.

use std::io;
use std::path::Path;

/// Returns none.
#[must_use]
pub const fn abi_version() -> Option<u32> {
    None
}

/// Does nothing.
pub const fn restrict_to_working_dir(_readable: &[&Path]) -> io::Result<()> {
    Ok(())
}

/// Does nothing.
pub const fn forbid_new_rights() -> io::Result<()> {
    Ok(())
}
