//! Facts about the host.

use std::io;
use std::sync::OnceLock;

pub use super::backend::survey;

/// The name of the loopback interface.
pub const LOOPBACK: &str = if cfg!(target_os = "macos") { "lo0" } else { "lo" };

/// The facts that Linux has in `/proc`, `/sys` and `/etc`.
#[derive(Clone, Debug)]
pub struct Survey {
    /// The id of the operating system, such as `darwin`.
    pub system: String,
    /// Its version.
    pub version: String,
    /// The model of the processor.
    pub model: String,
    /// Its cores.
    pub cores: Vec<SurveyedCore>,
    /// Bytes of memory.
    pub total_memory: u64,
    /// Those that programs can still get.
    pub available_memory: u64,
    /// Those that hold nothing.
    pub free_memory: u64,
    /// Seconds since the boot.
    pub uptime_s: u64,
}

/// One core of a [`Survey`].
#[derive(Clone, Copy, Debug)]
pub struct SurveyedCore {
    /// Its speed; 0 if that is not known.
    pub mhz: u64,
    /// Its load since the survey before.
    pub busy_percent: f64,
}

/// Returns the id of this boot: pids and start times of another boot mean nothing.
pub fn boot_id() -> io::Result<String> {
    static KNOWN: OnceLock<String> = OnceLock::new();
    if let Some(id) = KNOWN.get() {
        return Ok(id.clone());
    }
    let text = read_boot_id()?;
    Ok(KNOWN.get_or_init(|| text.trim_end_matches(['\n', '\0']).to_owned()).clone())
}

#[cfg(target_os = "linux")]
fn read_boot_id() -> io::Result<String> {
    std::fs::read_to_string("/proc/sys/kernel/random/boot_id")
}

#[cfg(target_os = "macos")]
fn read_boot_id() -> io::Result<String> {
    let mut id = [0_u8; 64];
    let (name, mut length) = (c"kern.bootsessionuuid", id.len());
    // SAFETY: the kernel writes at most `length` bytes to `id`, and is given no new value.
    if unsafe {
        libc::sysctlbyname(name.as_ptr(), id.as_mut_ptr().cast(), &raw mut length, std::ptr::null_mut(), 0)
    } != 0
    {
        return Err(io::Error::last_os_error());
    }
    Ok(String::from_utf8_lossy(&id).into_owned())
}
