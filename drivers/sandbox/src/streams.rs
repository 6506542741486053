//! Standard streams of a command that somebody else reads and writes: pipes, or a terminal.

use std::ffi::CString;
use std::io::{self, IsTerminal as _};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;

use rustix::fs::{FileType, Mode, OFlags, fstat, open};
use rustix::pty::{grantpt, ptsname, unlockpt};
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
        let own = open("/dev/ptmx", OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC, Mode::empty())?;
        grantpt(&own)?;
        unlockpt(&own)?;
        let name = ptsname(&own, Vec::new())?;
        let other = open(name.as_c_str(), OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC, Mode::empty())?;
        Self::of_terminal(own, other, rows, columns)
    }

    /// As [`Streams::terminal`], but in the `/dev/pts` of a process, so that it has a name there.
    ///
    /// # Errors
    /// When the process has ended, or has no `/dev/pts` that we may use.
    #[cfg(not(posix))]
    pub fn terminal_beside(pid: i32, rows: u16, columns: u16) -> io::Result<Self> {
        use rustix::fs::{FsWord, fstatfs, openat};
        use rustix::pty::{OpenptFlags, ioctl_tiocgptpeer};

        use crate::beneath::{Links, Root};

        const DEVPTS: FsWord = 0x1cd1;
        let dev = Root::open(Path::new(&format!("/proc/{pid}/root/dev")))?;
        let terminals = dev.open_dir(Path::new("pts"), Links::Refused)?;
        // A task may have changed its root to a directory of its own making.
        if fstatfs(&terminals)?.f_type != DEVPTS {
            return Err(io::ErrorKind::NotFound.into());
        }
        let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let own = openat(&terminals, "ptmx", flags, Mode::empty())?;
        unlockpt(&own)?;
        let other = ioctl_tiocgptpeer(&own, OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC)?;
        Self::of_terminal(own, other, rows, columns)
    }

    /// Makes a terminal of the host, which all processes share.
    ///
    /// # Errors
    /// As [`Streams::terminal`].
    #[cfg(posix)]
    pub fn terminal_beside(_pid: i32, rows: u16, columns: u16) -> io::Result<Self> {
        Self::terminal(rows, columns)
    }

    fn of_terminal(own: OwnedFd, other: OwnedFd, rows: u16, columns: u16) -> io::Result<Self> {
        tcsetwinsize(&own, Winsize { ws_row: rows, ws_col: columns, ws_xpixel: 0, ws_ypixel: 0 })?;
        Ok(Self {
            of_command: [other.try_clone()?, other.try_clone()?, other],
            input: own.try_clone()?,
            output: own,
            errors: None,
        })
    }
}

/// Makes a pipe, and returns its read end and its write end.
///
/// # Errors
/// When the system has no descriptors left.
pub fn pipe() -> io::Result<(OwnedFd, OwnedFd)> {
    io::pipe().map(|(reader, writer)| (reader.into(), writer.into()))
}

/// Makes a named pipe for its owner alone, unless something has that name.
///
/// # Errors
/// As `mkfifo`.
pub fn ensure_fifo(path: &Path) -> io::Result<()> {
    let path = CString::new(path.as_os_str().as_bytes())?;
    // SAFETY: the path is a C string that outlives the call.
    if unsafe { libc::mkfifo(path.as_ptr(), 0o600) } == 0 {
        return Ok(());
    }
    let error = io::Error::last_os_error();
    if error.kind() == io::ErrorKind::AlreadyExists { Ok(()) } else { Err(error) }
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
