//! Having executors forked from a [template](crate::template) when tasks start in quick succession.
//!
//! Limits: one template at a time, used for [`FRESH`]. It is ended when the next start finds it too old, or when the agent
//! holds none of the executors that came from it. Whatever fails here, the caller executes the program instead: an executor
//! gets its launch spec only once its pid is known, so no task starts twice.

use std::io::{self, IoSlice, Read};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::process::{Child, Stdio};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rustix::net::{
    AddressFamily, SendAncillaryBuffer, SendAncillaryMessage, SendFlags, SocketFlags, SocketType, sendmsg,
    socketpair,
};
use rustix::process::Pid;

use super::Program;
use super::process::{Output, Process};
use crate::template::{MAX_PATH, MODE};

/// The time for which a template is used, and within which two starts are worth one. Short, because executors inherit from
/// it what may be changed in a running agent (limits, cgroup, priority), and share its random addresses.
const FRESH: Duration = Duration::from_secs(1);

/// The last start of this process, and the place of its template.
static LAST: Mutex<(Option<Instant>, Weak<Place>)> = Mutex::new((None, Weak::new()));

/// The place of the template, which lives no longer than somebody holds this.
#[derive(Debug, Default)]
pub(super) struct Place(Mutex<Option<Template>>);

/// Forks an executor; `None` for a start that comes alone, and when the template cannot do it.
pub(super) fn fork(program: &Program, state_dir: &Path) -> Option<(Process, Arc<Place>)> {
    let state_dir = state_dir.as_os_str().as_bytes();
    let place = place_if_busy().filter(|_| state_dir.len() <= MAX_PATH)?;
    let process = place.fork(program, state_dir).ok()?;
    Some((process, place))
}

/// Notes a start; returns the place of the template if another came shortly before.
fn place_if_busy() -> Option<Arc<Place>> {
    let (started, known) = &mut *LAST.lock();
    let busy = started.replace(Instant::now()).is_some_and(|at| at.elapsed() < FRESH);
    let place = known.upgrade().unwrap_or_default();
    *known = Arc::downgrade(&place);
    if !busy {
        *place.0.lock() = None;
    }
    busy.then_some(place)
}

impl Place {
    fn fork(&self, program: &Program, state_dir: &[u8]) -> io::Result<Process> {
        let ((stdin, input), (output, stdout)) = (io::pipe()?, io::pipe()?);
        self.request(program, state_dir, &[stdin.as_fd(), stdout.as_fd()])?;
        // Without our copies the output ends when the request is lost.
        drop((stdin, stdout));
        let (mut output, mut pid) = (Output::new(output), [0; size_of::<i32>()]);
        output.read_exact(&mut pid).inspect_err(|error| {
            if error.kind() == io::ErrorKind::TimedOut {
                // It must not fork later what nobody would collect.
                *self.0.lock() = None;
            }
        })?;
        let pid = Pid::from_raw(i32::from_ne_bytes(pid).max(0)).ok_or(io::ErrorKind::InvalidData)?;
        Ok(Process { pid, input, output })
    }

    /// Sends a request, to a new template if the present one does not take it.
    fn request(&self, program: &Program, state_dir: &[u8], streams: &[BorrowedFd<'_>; 2]) -> io::Result<()> {
        let mut held = self.0.lock();
        let usable = held.as_ref().filter(|held| held.program == *program && held.started.elapsed() < FRESH);
        if usable.is_some_and(|template| template.send(state_dir, streams).is_ok()) {
            return Ok(());
        }
        held.insert(Template::start(program)?).send(state_dir, streams)
    }
}

/// A running template; killed and collected when it is dropped.
#[derive(Debug)]
struct Template {
    program: Program,
    started: Instant,
    child: Child,
    requests: OwnedFd,
}

impl Template {
    fn start(program: &Program) -> io::Result<Self> {
        let (requests, stdin) =
            socketpair(AddressFamily::UNIX, SocketType::SEQPACKET, SocketFlags::CLOEXEC, None)?;
        let room = " ".repeat(MAX_PATH);
        let child = program.command().arg(MODE).arg(room).stdin(stdin).stdout(Stdio::null()).spawn()?;
        Ok(Self { program: program.clone(), started: Instant::now(), child, requests })
    }

    /// Never blocks: the socket's buffer bounds the requests that wait.
    fn send(&self, state_dir: &[u8], streams: &[BorrowedFd<'_>; 2]) -> io::Result<()> {
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(2))];
        let mut control = SendAncillaryBuffer::new(&mut space);
        control.push(SendAncillaryMessage::ScmRights(streams));
        let flags = SendFlags::DONTWAIT | SendFlags::NOSIGNAL;
        sendmsg(&self.requests, &[IoSlice::new(state_dir)], &mut control, flags)?;
        Ok(())
    }
}

impl Drop for Template {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
