//! One question over the executor's socket.

use std::io;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

use os::net::SocketPath;

use crate::protocol::{self, MAX_FRAME, ProtocolError, Request, Response};
use crate::socket;

/// The timeout for an executor's response; it may be busy killing a stubborn group.
const ANSWER: Duration = Duration::from_secs(10);

/// Asks the executor in `state_dir`.
///
/// # Errors
/// When it cannot be reached or does not answer in 10 s.
pub(super) fn ask(state_dir: &Path, request: &Request) -> Result<Response, ProtocolError> {
    let mut stream = connect(state_dir)?;
    protocol::send(&mut stream, request, MAX_FRAME)?;
    protocol::receive(&mut stream, MAX_FRAME)
}

pub(super) fn connect(state_dir: &Path) -> io::Result<UnixStream> {
    let stream = UnixStream::connect(SocketPath::new(&state_dir.join(socket::FILE))?)?;
    stream.set_read_timeout(Some(ANSWER))?;
    stream.set_write_timeout(Some(ANSWER))?;
    Ok(stream)
}
