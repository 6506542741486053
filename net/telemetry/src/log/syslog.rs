//! The system's log, over its socket (RFC 3164 as `/dev/log` reads it).

use std::io;
use std::path::Path;
use std::str::FromStr;

use os::net::LocalSender;

use super::Level;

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

/// Returns syslog's number for a level.
pub(super) const fn severity(level: Level) -> u8 {
    match level {
        Level::Off | Level::Error => 3,
        Level::Warn => 4,
        Level::Info => 6,
        Level::Debug | Level::Trace => 7,
    }
}

/// A connection to the system's log.
#[derive(Debug)]
pub(super) struct Syslog {
    socket: LocalSender,
    facility: Facility,
}

impl Syslog {
    pub(super) fn connect(facility: Facility) -> io::Result<Self> {
        Self::connect_to(Path::new(SOCKET), facility)
    }

    fn connect_to(path: &Path, facility: Facility) -> io::Result<Self> {
        Ok(Self { socket: LocalSender::connect(path)?, facility })
    }

    pub(super) fn write(&self, level: Level, text: &str) -> io::Result<()> {
        let priority = self.facility.0 * 8 + severity(level);
        let text = format!("<{priority}>nomadctl[{}]: {text}", std::process::id());
        self.socket.send(text.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixDatagram;

    use super::*;

    #[test]
    fn lines_reach_a_daemon_that_was_restarted() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("log");
        let first = UnixDatagram::bind(&path).unwrap();
        let syslog = Syslog::connect_to(&path, Facility(16)).unwrap();
        drop(first);
        std::fs::remove_file(&path).unwrap();
        let second = UnixDatagram::bind(&path).unwrap();
        syslog.write(Level::Warn, "still here").unwrap();
        let mut buffer = [0; 64];
        let length = second.recv(&mut buffer).unwrap();
        assert_eq!(
            buffer[..length],
            *format!("<132>nomadctl[{}]: still here", std::process::id()).as_bytes()
        );
    }
}
