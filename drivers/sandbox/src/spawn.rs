//! Starting a task's process: in its cgroup, its own session, as its user, with default signals.
//!
//! The child borrows the caller's memory until it execs, as after `vfork`: copying the page tables only to drop them is a
//! twentieth of a task's start. So it only makes system calls, and changes nothing but its own stack. Meant for the
//! executor, which has one thread, its three standard streams open, and no handlers of signals.

use std::collections::BTreeMap;
use std::ffi::{CString, OsString, c_int, c_void};
use std::fs::File;
use std::io::{self, Read};
use std::mem::MaybeUninit;
use std::ops::Range;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::{CommandExt as _, ExitStatusExt};
use std::path::Path;
use std::process::{Command, ExitStatus};

use rustix::process::{Pid, WaitOptions, waitpid};

use crate::streams;
use crate::texts::{Texts, text};

/// Bytes of the child's stack, besides a word for each argument: the C library copies their list for a script.
const STACK: usize = 64 << 10;
/// The numbers of the standard signals.
const SIGNALS: Range<c_int> = 1..32;
/// The default OOM score adjustment of a process.
const USUAL_OOM_SCORE: &[u8] = b"0";

/// The user and groups that a task runs as.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Identity {
    /// User id.
    pub uid: u32,
    /// Primary group id.
    pub gid: u32,
    /// Supplementary groups.
    pub groups: Vec<u32>,
}

/// A program to start, with its arguments and surroundings.
#[derive(Debug)]
pub struct Spawn<'a> {
    /// Absolute path of the program.
    pub program: &'a Path,
    /// Arguments after the program's name.
    pub args: &'a [OsString],
    /// The whole environment; nothing is inherited.
    pub env: &'a [(String, String)],
    /// Working directory.
    pub cwd: &'a Path,
    /// Standard input, output and errors; `None` is `/dev/null`.
    pub streams: [Option<OwnedFd>; 3],
    /// Whether standard input is a terminal, to be the one of the new session.
    pub terminal: bool,
    /// Files of the groups to join, which take a `0`.
    pub join: Vec<File>,
    /// The user to switch to; `None` keeps the user of this process.
    pub identity: Option<Identity>,
    /// Value for `oom_score_adj`, -1000 to 1000. Even 0 is set: that of the agent may keep the kernel from ever
    /// killing what it starts.
    pub oom_score_adj: i32,
}

/// The explanation for a file that exists although the kernel answers "no such file" when it is executed.
pub const NO_INTERPRETER: &str = "the file exists, but its interpreter does not: \
    check the #! line of a script (it must not end in a Windows line break) or the C library of a program";

/// A started process, for its parent to collect.
#[derive(Debug)]
pub struct Spawned(Pid);

impl Spawned {
    /// Returns its pid.
    #[must_use]
    pub fn pid(&self) -> i32 {
        self.0.as_raw_nonzero().get()
    }

    /// Waits for its end and collects it.
    ///
    /// # Errors
    /// `ECHILD` when it has been collected already.
    pub fn wait(self) -> io::Result<ExitStatus> {
        let ended = rustix::io::retry_on_intr(|| waitpid(Some(self.0), WaitOptions::empty()))?;
        let (_, status) = ended.ok_or(io::ErrorKind::WouldBlock)?;
        Ok(ExitStatus::from_raw(status.as_raw()))
    }
}

/// Starts the process. Its session and process group have its own pid. Of variables with one name the last counts.
///
/// # Errors
/// The failure of fork, of a step in the child, or of exec (`NotFound`, `PermissionDenied`).
pub fn spawn(spawn: Spawn<'_>) -> io::Result<Spawned> {
    let words = STACK / size_of::<usize>() + spawn.args.len();
    // A process of another user must never have our memory.
    let memory = if spawn.identity.is_none() { libc::CLONE_VM } else { 0 };
    let (mut notes, report) = io::pipe()?;
    let child = Child::new(spawn, report.into())?;
    // Allocated last and never initialised, so that only the pages which the child uses become resident.
    let mut stack: Vec<usize> = Vec::with_capacity(words);
    let top = stack.as_mut_ptr().wrapping_add(words).map_addr(|address| address & !15);
    let flags = memory | libc::CLONE_VFORK | libc::SIGCHLD;
    // SAFETY: this thread stands still until the child has execed or ended, so `child` and the stack outlive their use.
    // `enter` allocates nothing, takes no lock and writes only to that stack, whose top is aligned, and to `errno`.
    let pid = unsafe { libc::clone(enter, top.cast(), flags, (&raw const child).cast_mut().cast()) };
    check(pid.into())?;
    // With it goes our end for writing: the pipe ends without a note once the program runs.
    drop(child);
    let spawned = Spawned(Pid::from_raw(pid).ok_or(io::ErrorKind::InvalidData)?);
    let mut errno = [0; size_of::<i32>()];
    if notes.read_exact(&mut errno).is_err() {
        return Ok(spawned);
    }
    // It ends right after its note.
    let _ = spawned.wait();
    Err(io::Error::from_raw_os_error(i32::from_ne_bytes(errno)))
}

/// All that the child needs.
struct Child {
    program: CString,
    args: Texts,
    env: Texts,
    cwd: CString,
    streams: [OwnedFd; 3],
    terminal: bool,
    join: Vec<File>,
    identity: Option<Identity>,
    oom_score: Vec<u8>,
    /// Gets the errno of a failure.
    report: OwnedFd,
}

impl Child {
    fn new(spawn: Spawn<'_>, report: OwnedFd) -> io::Result<Self> {
        let program = spawn.program.as_os_str().as_bytes();
        let args = std::iter::once(program).chain(spawn.args.iter().map(|arg| arg.as_bytes()));
        let mut env = BTreeMap::new();
        for (key, value) in spawn.env {
            env.insert(key.as_bytes(), value.as_bytes());
        }
        if let Some(identity) = &spawn.identity {
            streams::set_owner(&spawn.streams, identity.uid);
        }
        let [stdin, stdout, stderr] = spawn.streams;
        Ok(Self {
            program: text(program)?,
            args: Texts::arguments(args)?,
            env: Texts::variables(env.iter().map(|(key, value)| (*key, *value)))?,
            cwd: text(spawn.cwd.as_os_str().as_bytes())?,
            streams: [or_null(stdin)?, or_null(stdout)?, or_null(stderr)?],
            terminal: spawn.terminal,
            join: spawn.join,
            identity: spawn.identity,
            oom_score: oom_score(spawn.oom_score_adj),
            report,
        })
    }

    /// Becomes the program; returns only with the reason why not.
    fn run(&self) -> io::Result<()> {
        let [stdin, stdout, stderr] = &self.streams;
        rustix::stdio::dup2_stdin(stdin)?;
        rustix::stdio::dup2_stdout(stdout)?;
        rustix::stdio::dup2_stderr(stderr)?;
        rustix::process::chdir(self.cwd.as_c_str())?;
        for file in &self.join {
            join_group(file.as_raw_fd())?;
        }
        write_oom_score(&self.oom_score)?;
        default_signals();
        new_session()?;
        if self.terminal {
            take_terminal()?;
        }
        if let Some(identity) = &self.identity {
            become_user(identity)?;
        }
        // SAFETY: both lists end in a null pointer and lead to texts that are alive. Unlike `execve` it gives a script
        // without `#!` to the shell.
        check(unsafe { libc::execvpe(self.program.as_ptr(), self.args.as_ptr(), self.env.as_ptr()) }.into())
    }
}

/// The child's first function; the C library ends the child with its result, and runs nothing of the parent's.
extern "C" fn enter(child: *mut c_void) -> c_int {
    // SAFETY: `spawn` passes its `Child`, which it neither changes nor drops while this runs.
    let child = unsafe { &*child.cast::<Child>() };
    let errno = child.run().err().and_then(|error| error.raw_os_error()).unwrap_or(libc::EINVAL);
    // Without the note the parent sees a task that ended with this code.
    let _ = rustix::io::write(&child.report, &errno.to_ne_bytes());
    127
}

fn or_null(stream: Option<OwnedFd>) -> io::Result<OwnedFd> {
    match stream {
        Some(stream) => Ok(stream),
        None => Ok(File::options().read(true).write(true).open("/dev/null")?.into()),
    }
}

fn check(result: libc::c_long) -> io::Result<()> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

pub(crate) fn join_group(fd: RawFd) -> io::Result<()> {
    // SAFETY: writes one byte of a static buffer to a descriptor that is open in the child.
    check(unsafe { libc::write(fd, c"0".as_ptr().cast(), 1) } as libc::c_long)
}

/// Writes the score. The usual one is no reason to fail: an agent without rights may not lower what it was started with.
pub(crate) fn write_oom_score(score: &[u8]) -> io::Result<()> {
    let written = try_oom_score(score);
    if score == USUAL_OOM_SCORE { Ok(()) } else { written }
}

fn try_oom_score(score: &[u8]) -> io::Result<()> {
    // SAFETY: the path is a static C string; open is async-signal-safe.
    let fd = unsafe { libc::open(c"/proc/self/oom_score_adj".as_ptr(), libc::O_WRONLY | libc::O_CLOEXEC) };
    check(fd.into())?;
    // SAFETY: the buffer is alive for its length, and `fd` was just opened.
    let written = unsafe { libc::write(fd, score.as_ptr().cast(), score.len()) };
    // SAFETY: `fd` is ours and not used again.
    unsafe { libc::close(fd) };
    check(written as libc::c_long)
}

/// Gives every signal its default action and blocks none: an agent under `nohup` would otherwise hand on what it ignores,
/// and the executor its blocked SIGCHLD.
pub(crate) fn default_signals() {
    for number in SIGNALS {
        if number != libc::SIGKILL && number != libc::SIGSTOP {
            // SAFETY: sets the default action of a valid signal number; async-signal-safe.
            unsafe { libc::signal(number, libc::SIG_DFL) };
        }
    }
    let mut none = MaybeUninit::<libc::sigset_t>::zeroed();
    // SAFETY: `sigemptyset` initialises the set before it is read; both calls are async-signal-safe.
    unsafe {
        libc::sigemptyset(none.as_mut_ptr());
        libc::sigprocmask(libc::SIG_SETMASK, none.as_ptr(), std::ptr::null_mut());
    }
}

/// Has a command start with the default action for every signal, whatever this process ignores.
pub fn default_signals_in(command: &mut Command) {
    let reset = || {
        default_signals();
        Ok(())
    };
    // SAFETY: between fork and exec the closure makes only async-signal-safe calls.
    unsafe { command.pre_exec(reset) };
}

pub(crate) fn new_session() -> io::Result<()> {
    // SAFETY: no arguments; a freshly forked child leads no group, so this cannot fail for that reason.
    check(unsafe { libc::setsid() }.into())
}

/// Makes standard input the terminal of the session.
pub(crate) fn take_terminal() -> io::Result<()> {
    // SAFETY: takes numbers only; 0 means not to take it from another session.
    check(unsafe { libc::ioctl(0, libc::TIOCSCTTY, 0) }.into())
}

/// Drops to the user: groups first, because afterwards it is no longer allowed. Raw calls change this thread, and
/// a forked child has only one.
pub(crate) fn become_user(identity: &Identity) -> io::Result<()> {
    // SAFETY: the list is alive for its length.
    check(unsafe { libc::syscall(libc::SYS_setgroups, identity.groups.len(), identity.groups.as_ptr()) })?;
    // SAFETY: plain numbers.
    check(unsafe { libc::syscall(libc::SYS_setresgid, identity.gid, identity.gid, identity.gid) })?;
    // SAFETY: plain numbers.
    check(unsafe { libc::syscall(libc::SYS_setresuid, identity.uid, identity.uid, identity.uid) })
}

/// Returns a value for `oom_score_adj` as text.
pub(crate) fn oom_score(value: i32) -> Vec<u8> {
    value.clamp(-1000, 1000).to_string().into_bytes()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn base<'a>(args: &'a [OsString], cwd: &'a Path) -> Spawn<'a> {
        Spawn {
            program: Path::new("/bin/sh"),
            args,
            env: &[],
            cwd,
            streams: [None, None, None],
            terminal: false,
            join: Vec::new(),
            identity: None,
            oom_score_adj: 0,
        }
    }

    fn output(script: &str, change: impl FnOnce(&mut Spawn<'_>)) -> String {
        let dir = tempfile::tempdir().expect("directory");
        fs::set_permissions(dir.path(), std::os::unix::fs::PermissionsExt::from_mode(0o755)).expect("mode");
        let args = [OsString::from("-c"), OsString::from(script)];
        let (mut read, write) = std::io::pipe().expect("pipe");
        let mut request = base(&args, dir.path());
        request.streams[1] = Some(write.into());
        change(&mut request);
        let child = spawn(request).expect("spawn");
        let mut text = String::new();
        read.read_to_string(&mut text).expect("output");
        assert!(child.wait().expect("wait").success(), "{text}");
        text
    }

    #[test]
    fn a_task_leads_its_own_session_and_inherits_no_environment() {
        let text = output("set -- $(cat /proc/$$/stat); echo $$ $5 $6; /usr/bin/env", |_| {});
        let mut lines = text.lines();
        let ids: Vec<&str> = lines.next().expect("ids").split(' ').collect();
        assert_eq!(ids[0], ids[1]);
        assert_eq!(ids[0], ids[2]);
        let foreign: Vec<&str> =
            lines.filter(|l| !["PWD=", "_=", "SHLVL="].iter().any(|p| l.starts_with(p))).collect();
        assert!(foreign.is_empty(), "{foreign:?}");
    }

    #[test]
    fn user_groups_and_oom_score_are_set() {
        if !rustix::process::getuid().is_root() {
            return;
        }
        let text = output("id -u; id -g; id -G; cat /proc/$$/oom_score_adj", |spawn| {
            spawn.identity = Some(Identity { uid: 65_534, gid: 65_534, groups: vec![65_534, 12_345] });
            spawn.oom_score_adj = 321;
        });
        assert_eq!(text, "65534\n65534\n65534 12345\n321\n");
    }

    #[test]
    fn the_oom_score_of_the_agent_is_not_inherited() {
        let own = "/proc/thread-self/oom_score_adj";
        let before = fs::read_to_string(own).expect("score");
        // Everybody may raise it; it is that of the whole process, whose other tests do not look at it.
        fs::write(own, "700").expect("raised");
        let text = output("cat /proc/$$/oom_score_adj", |_| {});
        fs::write(own, before.trim()).expect("as before");
        assert_eq!(text, "0\n");
    }

    #[test]
    fn of_two_variables_with_one_name_the_last_counts() {
        let env = [("A", "1"), ("A", "2")].map(|(key, value)| (key.to_owned(), value.to_owned()));
        let (mut read, write) = io::pipe().expect("pipe");
        let mut request = base(&[], Path::new("/"));
        (request.program, request.env) = (Path::new("/usr/bin/env"), env.as_slice());
        request.streams[1] = Some(write.into());
        assert!(spawn(request).expect("spawn").wait().expect("wait").success());
        let mut text = String::new();
        read.read_to_string(&mut text).expect("output");
        assert_eq!(text, "A=2\n");
    }

    #[test]
    fn an_empty_argument_is_passed_on_and_one_with_a_zero_byte_is_refused() {
        let args = ["-c", "exit $#", "sh", "", "b", ""].map(OsString::from);
        let ended = spawn(base(&args, Path::new("/"))).expect("spawn").wait().expect("wait");
        assert_eq!(ended.code(), Some(3));
        let args = [OsString::from("a\0b")];
        let refused = spawn(base(&args, Path::new("/"))).expect_err("error");
        assert_eq!(refused.kind(), io::ErrorKind::InvalidInput);
    }

    #[test]
    fn a_missing_program_is_reported_by_exec() {
        let dir = tempfile::tempdir().expect("directory");
        let mut request = base(&[], dir.path());
        request.program = Path::new("/no/such/program");
        assert_eq!(spawn(request).expect_err("error").kind(), io::ErrorKind::NotFound);
    }
}
