//! Standard streams of a command that somebody else reads and writes: pipes, or a terminal.

use std::io::{self, IsTerminal as _};
use std::os::fd::OwnedFd;

use rustix::fs::{FileType, Mode, OFlags, fstat, open};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{Winsize, tcsetwinsize};

/// Both sides of a command's standard streams.
#[derive(Debug)]
pub struct Streams {
    /// Input, output and errors, as the command gets them.
    pub of_command: [OwnedFd; 3],
    /// The command's input.
    pub input: OwnedFd,
    /// Its output; with a terminal, a copy of `input`.
    pub output: OwnedFd,
    /// Its errors; with a terminal they are in `output`.
    pub errors: Option<OwnedFd>,
}

impl Streams {
    /// Makes three pipes.
    ///
    /// # Errors
    /// When the system has no descriptors left.
    pub fn pipes() -> io::Result<Self> {
        let (stdin, input) = io::pipe()?;
        let (output, stdout) = io::pipe()?;
        let (errors, stderr) = io::pipe()?;
        Ok(Self {
            of_command: [stdin.into(), stdout.into(), stderr.into()],
            input: input.into(),
            output: output.into(),
            errors: Some(errors.into()),
        })
    }

    /// Makes a terminal of that size, in characters.
    ///
    /// # Errors
    /// When the system has no terminals left.
    pub fn terminal(rows: u16, columns: u16) -> io::Result<Self> {
        let own = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC)?;
        grantpt(&own)?;
        unlockpt(&own)?;
        let name = ptsname(&own, Vec::new())?;
        let other = open(name.as_c_str(), OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC, Mode::empty())?;
        tcsetwinsize(&own, Winsize { ws_row: rows, ws_col: columns, ws_xpixel: 0, ws_ypixel: 0 })?;
        Ok(Self {
            of_command: [other.try_clone()?, other.try_clone()?, other],
            input: own.try_clone()?,
            output: own,
            errors: None,
        })
    }
}

/// Gives pipes and terminals to the user of their process, who cannot otherwise open `/dev/stdout` and its like.
pub(crate) fn set_owner(streams: &[Option<OwnedFd>; 3], uid: u32) {
    for stream in streams.iter().flatten() {
        let is_pipe = fstat(stream).is_ok_and(|stat| FileType::from_raw_mode(stat.st_mode) == FileType::Fifo);
        if is_pipe || stream.is_terminal() {
            // Where it is refused, the inherited descriptors work all the same.
            let _ = std::os::unix::fs::fchown(stream, Some(uid), None);
        }
    }
}
