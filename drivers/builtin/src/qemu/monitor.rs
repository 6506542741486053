//! Talking to a running machine. Blocks shortly.

use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

/// Name of the monitor's socket in the task's directory.
pub(super) const SOCKET: &str = "qm.sock";
const ANSWER: Duration = Duration::from_secs(2);
const PROMPT: &[u8] = b"(qemu) ";
const MAX_ANSWER: usize = 64 << 10;

/// Presses the power button of the machine whose directory this is.
///
/// # Errors
/// When nobody listens: the machine ends, or was started without a monitor.
pub(super) fn press_power_button(dir: &Path) -> io::Result<()> {
    let mut monitor = UnixStream::connect(os::net::SocketPath::new(&dir.join(SOCKET))?)?;
    monitor.set_write_timeout(Some(ANSWER))?;
    monitor.set_read_timeout(Some(ANSWER))?;
    await_prompt(&mut monitor)?;
    monitor.write_all(b"system_powerdown\n")?;
    // Whoever hangs up before is not heard.
    await_prompt(&mut monitor)
}

/// Reads until the monitor waits for a command; it greets first, and repeats what it is told.
fn await_prompt(monitor: &mut UnixStream) -> io::Result<()> {
    let mut text = Vec::new();
    let mut chunk = [0; 1024];
    while !text.ends_with(PROMPT) {
        match monitor.read(&mut chunk)? {
            0 => return Err(io::ErrorKind::UnexpectedEof.into()),
            _ if text.len() > MAX_ANSWER => return Err(io::ErrorKind::InvalidData.into()),
            read => text.extend_from_slice(&chunk[..read]),
        }
    }
    Ok(())
}
