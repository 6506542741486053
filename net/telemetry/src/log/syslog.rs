//! The system's log, over its socket (RFC 3164 as `/dev/log` reads it).

use std::io;
use std::os::unix::net::UnixDatagram;
use std::str::FromStr;

use super::{Level, Line};

/// The socket of the system's syslog daemon.
const SOCKET: &str = "/dev/log";

/// A syslog facility: the number for the kind of program that logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Facility(u8);

impl FromStr for Facility {
    type Err = String;

    /// Reads `LOCAL0` to `LOCAL7`, `DAEMON` or `USER`, in any case.
    fn from_str(text: &str) -> Result<Self, String> {
        let name = text.to_uppercase();
        let local = name.strip_prefix("LOCAL").and_then(|number| number.parse::<u8>().ok());
        match (name.as_str(), local) {
            (_, Some(number)) if number < 8 => Ok(Self(16 + number)),
            ("DAEMON", _) => Ok(Self(3)),
            ("USER", _) => Ok(Self(1)),
            _ => Err(format!("unknown syslog facility {text:?}: LOCAL0 to LOCAL7, DAEMON and USER exist")),
        }
    }
}

/// A connection to the system's log.
#[derive(Debug)]
pub(super) struct Syslog {
    socket: UnixDatagram,
    facility: Facility,
}

impl Syslog {
    pub(super) fn connect(facility: Facility) -> io::Result<Self> {
        let socket = UnixDatagram::unbound()?;
        socket.connect(SOCKET)?;
        socket.set_nonblocking(true)?;
        Ok(Self { socket, facility })
    }

    pub(super) fn write(&self, line: &Line, text: &str) -> io::Result<()> {
        let severity = match line.level {
            Level::Off | Level::Error => 3,
            Level::Warn => 4,
            Level::Info => 6,
            Level::Debug | Level::Trace => 7,
        };
        let priority = self.facility.0 * 8 + severity;
        let text = format!("<{priority}>nomadctl[{}]: {text}", std::process::id());
        self.socket.send(text.as_bytes()).map(|_| ())
    }
}
