//! The template: a process that has loaded the program once and forks executors from itself (a zygote).
//!
//! Purpose: loading the program is nearly half of what an executor costs. The template never sees a launch spec, so no
//! executor has anything of another task in its memory.
//! Limits: it ends when the agent closes its standard input. A request is one packet: the state directory, of at most
//! [`MAX_PATH`] bytes, with the executor's standard input and output. The executor's first output is its pid; a request
//! that fails is dropped, which the agent sees as the end of that output.

use std::ffi::OsStr;
use std::io::{self, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use rustix::io::retry_on_intr;
use rustix::net::{RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, recvmsg};
use rustix::stdio::{dup2_stdin, dup2_stdout, stdin};
use sandbox::sibling::{Original, Side};
use sandbox::spawn::Inherited;
use sandbox::{pidfd, session};

use crate::{NAME, SUBCOMMAND};

/// The argument after the subcommand that asks for a template. One more follows, as room for a state directory.
pub(crate) const MODE: &str = "--template";
/// The longest path of a state directory, in bytes.
pub(crate) const MAX_PATH: usize = 512;

/// Forks an executor for each request. Returns in each of them, with its state directory and what it has inherited; in
/// the template only with the error that ends it.
pub(crate) fn serve() -> io::Result<(PathBuf, Inherited)> {
    session::close_inherited();
    let mut process = Original::this_process()?;
    // Whoever counts executors must not count this one.
    process.show_as(&[NAME.as_bytes(), b"executor-template"]);
    // Read once for all executors.
    pidfd::boot_id()?;
    let inherited = Inherited::of_this_process();
    let mut buffer = [0; MAX_PATH];
    loop {
        let (state_dir, [input, output]) = receive(&mut buffer)?;
        if process.fork()? == Side::Sibling {
            process.show_as(&[NAME.as_bytes(), SUBCOMMAND.as_bytes(), state_dir]);
            rustix::io::write(&output, &std::process::id().to_ne_bytes())?;
            dup2_stdin(input)?;
            dup2_stdout(output)?;
            return Ok((OsStr::from_bytes(state_dir).into(), inherited));
        }
    }
}

/// Waits for the next request.
fn receive(buffer: &mut [u8]) -> io::Result<(&[u8], [OwnedFd; 2])> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(2))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let flags = RecvFlags::CMSG_CLOEXEC;
    let received = retry_on_intr(|| recvmsg(stdin(), &mut [IoSliceMut::new(buffer)], &mut control, flags))?;
    if let Some(RecvAncillaryMessage::ScmRights(mut streams)) = control.drain().next()
        && let (Some(input), Some(output)) = (streams.next(), streams.next())
    {
        return Ok((&buffer[..received.bytes], [input, output]));
    }
    Err(io::ErrorKind::UnexpectedEof.into())
}
