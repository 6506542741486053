//! Commands in tasks: descriptors of the client become the streams of a session.

use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use client::{ExecRequest, ExecSession, TerminalSize};
use http_api::{CommandInput, CommandOutput, TaskCommand};
use rustix::io::Errno;
use rustix::termios::{Winsize, tcsetwinsize};
use tokio::io::unix::AsyncFd;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Size of a terminal until the client tells its own.
const SIZE: TerminalSize = TerminalSize { rows: 24, columns: 80 };

/// Builds the request that asks a client to run a command.
pub(crate) fn request(command: Vec<String>, terminal: bool) -> ExecRequest {
    ExecRequest { command, terminal: terminal.then_some(SIZE) }
}

/// Makes the streams of a session; for callers on the runtime.
pub(crate) fn of_session(session: ExecSession) -> io::Result<TaskCommand> {
    let ExecSession { input, output, errors, exit } = session;
    let window = output.try_clone()?;
    let input: CommandInput = Box::pin(Stream::new(input)?);
    let output: CommandOutput = Box::pin(Stream::new(output)?);
    let errors = errors.map(Stream::new).transpose()?.map(|errors| Box::pin(errors) as CommandOutput);
    let resize = move |rows, columns| {
        let size = Winsize { ws_row: rows, ws_col: columns, ws_xpixel: 0, ws_ypixel: 0 };
        // A command without a terminal has no size to set.
        let _ = tcsetwinsize(&window, size);
    };
    let exit =
        Box::pin(async move { exit.await.map(|exit| exit.exit_code).map_err(|error| error.to_string()) });
    Ok(TaskCommand { input, output, errors, resize: Box::new(resize), exit })
}

/// A pipe, or our side of a terminal.
struct Stream(AsyncFd<OwnedFd>);

impl Stream {
    #[expect(
        deprecated,
        reason = "it is unsound for types that let their descriptor go, and `OwnedFd` is none"
    )]
    fn new(fd: OwnedFd) -> io::Result<Self> {
        rustix::io::ioctl_fionbio(&fd, true)?;
        Ok(Self(AsyncFd::new(fd)?))
    }
}

impl AsyncRead for Stream {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        loop {
            let mut guard = ready!(self.0.poll_read_ready(cx))?;
            let read = guard.try_io(|fd| {
                match rustix::io::read(fd.get_ref().as_fd(), buf.initialize_unfilled()) {
                    // Nobody has the other side of the terminal open any more.
                    Err(Errno::IO) => Ok(0),
                    read => Ok(read?),
                }
            });
            if let Ok(read) = read {
                buf.advance(read?);
                return Poll::Ready(Ok(()));
            }
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        loop {
            let mut guard = ready!(self.0.poll_write_ready(cx))?;
            let written = guard.try_io(|fd| Ok(rustix::io::write(fd.get_ref().as_fd(), bytes)?));
            if let Ok(written) = written {
                return Poll::Ready(written);
            }
        }
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}
