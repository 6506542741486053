//! Starting a task's process: in its cgroup, its own session, as its user, with default signals.
//!
//! The steps between fork and exec only make system calls: they allocate nothing and take no lock.

use std::ffi::{OsString, c_int};
use std::fs::File;
use std::io;
use std::mem::MaybeUninit;
use std::ops::Range;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};

#[cfg(posix)]
use crate::user::switch_to as become_user;
use crate::{own_limits, streams};

/// The numbers of the standard signals.
const SIGNALS: Range<c_int> = 1..32;
/// The default OOM score adjustment of a process.
const USUAL_OOM_SCORE: i32 = 0;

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

/// Starts the process. Its session and process group have its own pid. Of variables with one name the last counts.
/// A script without `#!` is run by the shell.
///
/// # Errors
/// The failure of fork, of a step in the child, or of exec (`NotFound`, `PermissionDenied`).
pub fn spawn(spawn: Spawn<'_>) -> io::Result<Child> {
    let Spawn { program, args, env, cwd, streams, terminal, join, identity, oom_score_adj } = spawn;
    if let Some(identity) = &identity {
        streams::set_owner(&streams, identity.uid);
    }

    let [stdin, stdout, stderr] = streams.map(|stream| stream.map_or_else(Stdio::null, Stdio::from));
    let mut command = Command::new(program);
    command.args(args).env_clear().envs(env.iter().cloned()).current_dir(cwd);
    command.stdin(stdin).stdout(stdout).stderr(stderr);

    let set_up = move || {
        for file in &join {
            join_group(file.as_raw_fd())?;
        }
        write_oom_score(oom_score_adj)?;
        default_signals();
        new_session()?;
        if terminal {
            take_terminal()?;
        }
        identity.as_ref().map_or(Ok(()), become_user)
    };
    // SAFETY: between fork and exec the closure makes only async-signal-safe calls.
    unsafe { command.pre_exec(set_up) };
    command.spawn()
}

fn check(result: libc::c_long) -> io::Result<()> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

pub(crate) fn join_group(fd: RawFd) -> io::Result<()> {
    // SAFETY: writes one byte of a static buffer to a descriptor that is open in the child.
    check(unsafe { libc::write(fd, c"0".as_ptr().cast(), 1) } as libc::c_long)
}

/// Writes the score. The usual one is no reason to fail: an agent without rights may not lower what it was started with.
pub(crate) fn write_oom_score(score: i32) -> io::Result<()> {
    let written = own_limits::set_oom_score(score);
    if score == USUAL_OOM_SCORE { Ok(()) } else { written }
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
    check(unsafe { libc::ioctl(0, libc::TIOCSCTTY as _, 0) }.into())
}

/// Drops to the user: groups first, because afterwards it is no longer allowed. Raw calls change this thread, and
/// a forked child has only one.
#[cfg(not(posix))]
pub(crate) fn become_user(identity: &Identity) -> io::Result<()> {
    // SAFETY: the list is alive for its length.
    check(unsafe { libc::syscall(libc::SYS_setgroups, identity.groups.len(), identity.groups.as_ptr()) })?;
    // SAFETY: plain numbers.
    check(unsafe { libc::syscall(libc::SYS_setresgid, identity.gid, identity.gid, identity.gid) })?;
    // SAFETY: plain numbers.
    check(unsafe { libc::syscall(libc::SYS_setresuid, identity.uid, identity.uid, identity.uid) })
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::Read as _;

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
        let mut child = spawn(request).expect("spawn");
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
    #[ignore = "needs root"]
    fn user_groups_and_oom_score_are_set() {
        let text = output("id -u; id -g; id -G; cat /proc/$$/oom_score_adj", |spawn| {
            spawn.identity = Some(Identity { uid: 65_534, gid: 65_534, groups: vec![65_534, 12_345] });
            spawn.oom_score_adj = 321;
        });
        assert_eq!(text, "65534\n65534\n65534 12345\n321\n");
    }

    #[test]
    #[ignore = "needs root"]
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
    fn a_script_without_an_interpreter_line_is_run_by_the_shell() {
        let dir = tempfile::tempdir().expect("directory");
        // Written by a child: a descriptor of ours could leak into another test's fork and keep the file busy.
        let write = ["-c", "echo 'exit $1' >script && chmod +x script"].map(OsString::from);
        assert!(spawn(base(&write, dir.path())).expect("spawn").wait().expect("wait").success());

        let (script, args) = (dir.path().join("script"), [OsString::from("7")]);
        let request = Spawn { program: &script, ..base(&args, dir.path()) };
        assert_eq!(spawn(request).expect("spawn").wait().expect("wait").code(), Some(7));
    }

    #[test]
    fn a_missing_program_is_reported_by_exec() {
        let dir = tempfile::tempdir().expect("directory");
        let mut request = base(&[], dir.path());
        request.program = Path::new("/no/such/program");
        assert_eq!(spawn(request).expect_err("error").kind(), io::ErrorKind::NotFound);
    }
}
