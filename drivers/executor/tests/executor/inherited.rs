//! Settings of the agent that tasks must not inherit. They apply to a whole process, so each test runs in its own.

use std::fs;
use std::process::Command;

use executor::link::{Attached, attach, raise_file_limit};
use rustix::process::{Resource, getrlimit};
use sandbox::open_files;

use super::{DEADLINE, Host, Test, ended};

/// First argument of this binary as the process of one case, whose name follows.
pub(crate) const MODE: &str = "inherited";

pub(crate) const TESTS: &[Test] = &[
    ("tasks_get_the_limit_of_open_files_that_the_agent_was_started_with", || alone("limit")),
    ("a_task_is_restored_stopped_and_read_with_all_descriptors_taken", || alone("exhausted")),
];

/// In a desktop session, an ordinary user may not lower the OOM score to 0.
pub(crate) const AS_ROOT: &[Test] =
    &[("tasks_inherit_neither_ignored_signals_nor_the_oom_score", || alone("inherit"))];

/// Runs a case in a process that ignores SIGHUP, as under `nohup`.
fn alone(name: &str) {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", r#"trap '' HUP; exec "$@""#, "sh"]).arg(std::env::current_exe().expect("own binary"));
    assert!(shell.args([MODE, name]).status().expect("a process").success());
}

/// Runs a case in this process.
pub(crate) fn run(name: &str) {
    match name {
        "limit" => limit(),
        "exhausted" => exhausted(),
        "inherit" => inherit(),
        _ => panic!("unknown case {name}"),
    }
}

fn limit() {
    open_files::set(200).expect("lowered");
    raise_file_limit();
    let raised = getrlimit(Resource::Nofile);
    assert_eq!(raised.current, raised.maximum);

    let host = Host::new();
    let task = host.launch(&host.shell("exec sleep 60")).task().expect("task").pid;
    let limits = fs::read_to_string(format!("/proc/{task}/limits")).expect("limits");
    let line = limits.lines().find_map(|line| line.strip_prefix("Max open files")).expect("line");
    let found: Vec<_> = line.split_whitespace().take(2).map(|word| word.parse::<u64>().ok()).collect();
    assert_eq!(found, [Some(200), raised.maximum]);

    let mut plugin = Command::new("/bin/sh");
    open_files::restore_in(plugin.args(["-c", "ulimit -n"]));
    assert_eq!(plugin.output().expect("a process").stdout, b"200\n");
}

fn exhausted() {
    raise_file_limit();
    let host = Host::new();
    let _launched = host.launch(&host.shell("exec sleep 600"));
    open_files::set(128).expect("lowered");
    let _taken: Vec<_> = std::iter::from_fn(|| fs::File::open("/dev/null").ok()).collect();

    let Attached::Running(executor) = attach(&host.state_dir()).expect("attach") else { panic!("given up") };
    assert!(!executor.wait_ended(std::time::Duration::ZERO).expect("wait"));
    executor.stop(15, DEADLINE).expect("stop");
    assert_eq!(ended(&executor).signal, 15);
}

fn inherit() {
    const HUP_AND_PIPE: u64 = 0x1001;
    let seen = |pid: i32| {
        let read = |file: &str| fs::read_to_string(format!("/proc/{pid}/{file}")).expect("file");
        let status = read("status");
        let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:")).expect("line");
        let ignored = u64::from_str_radix(ignored.trim(), 16).expect("mask");
        (ignored & HUP_AND_PIPE, read("oom_score_adj"))
    };

    let mut plugin = Command::new("/bin/sh");
    sandbox::spawn::default_signals_in(plugin.args(["-c", "trap 'echo heard' HUP; kill -HUP $$"]));
    assert_eq!(plugin.output().expect("a process").stdout, b"heard\n");

    fs::write("/proc/self/oom_score_adj", "700").expect("raised");
    let host = Host::new();
    let executor = host.launch(&host.shell("exec sleep 60"));
    assert_eq!(seen(executor.pid().expect("pid")), (HUP_AND_PIPE, "700\n".to_owned()));
    assert_eq!(seen(executor.task().expect("task").pid), (0, "0\n".to_owned()));
}
