//! The kernel's view of the other end of a TCP connection.

use std::io;
use std::os::fd::{AsFd, AsRawFd as _};
use std::time::Duration;

pub use crate::endings::Delivery;

/// Looks at a connection.
///
/// # Errors
/// It is no TCP socket.
pub fn delivery(socket: impl AsFd) -> io::Result<Delivery> {
    let descriptor = socket.as_fd().as_raw_fd();
    let (mut queued, mut length): (libc::c_int, _) = (0, size_of::<libc::tcp_info>() as libc::socklen_t);
    // SAFETY: the structure has only numbers. The kernel writes at most `length` bytes to it, and one int to `queued`.
    let info = unsafe {
        let mut info: libc::tcp_info = std::mem::zeroed();
        if libc::getsockopt(
            descriptor,
            libc::IPPROTO_TCP,
            libc::TCP_INFO,
            (&raw mut info).cast(),
            &raw mut length,
        ) != 0
            || libc::ioctl(descriptor, libc::TIOCOUTQ, &raw mut queued) != 0
        {
            return Err(io::Error::last_os_error());
        }
        info
    };

    // A single probe of a closed window may be on its way, minutes after the one before.
    Ok(match queued {
        0 => Delivery::Complete,
        _ if info.tcpi_retransmits > 1 || info.tcpi_probes > 1 => {
            Delivery::Unanswered(Duration::from_millis(info.tcpi_last_ack_recv.into()))
        }
        _ => Delivery::Pending,
    })
}
