//! Executors that come from a template. Each test has a process of its own, since a process has one template.

use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::process::{Command, Stdio};

use executor::link::{Attached, Executor, attach, launch, raise_file_limit};
use rustix::process::{Resource, getrlimit};
use sandbox::pidfd::PidFd;
use sandbox::{descendants, open_files, proc_stat};

use super::{DEADLINE, Host, Test, ended, eventually, lives};

/// First argument of this binary as the process of one case, whose name follows.
pub(crate) const MODE: &str = "forked";

pub(crate) const TESTS: &[Test] = &[
    ("a_forked_executor_is_like_an_executed_one", || alone("alike")),
    ("executors_outlive_a_killed_template_and_another_takes_its_place", || alone("killed")),
    ("a_path_too_long_for_the_template_still_starts", || alone("long")),
    ("tasks_get_the_limit_of_open_files_that_the_agent_was_started_with", || alone("limit")),
    ("tasks_inherit_neither_ignored_signals_nor_the_oom_score", || alone_without_hangups("inherit")),
    ("the_template_ends_with_its_agent_and_executors_do_not", ends_with_its_agent),
];

fn case(name: &str) -> Command {
    let mut command = Command::new("/proc/self/exe");
    command.args([MODE, name]);
    command
}

fn alone(name: &str) {
    assert!(case(name).status().expect("a process").success());
}

/// As [`alone`], in a process that ignores SIGHUP as under `nohup`.
fn alone_without_hangups(name: &str) {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", r#"trap '' HUP; exec "$@""#, "sh"]).arg(std::env::current_exe().expect("own binary"));
    assert!(shell.args([MODE, name]).status().expect("a process").success());
}

/// Runs a case, and checks that neither a template nor a zombie is left.
pub(crate) fn run(name: &str) {
    match name {
        "alike" => alike(),
        "killed" => killed(),
        "long" => long(),
        "limit" => limit(),
        "inherit" => inherit(),
        _ => dying_agent(),
    }
    assert_eq!(descendants::of(own()), []);
}

fn own() -> i32 {
    i32::try_from(std::process::id()).expect("pid")
}

fn words(pid: i32) -> Vec<Vec<u8>> {
    let line = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    line.split(|byte| *byte == 0).filter(|word| !word.is_empty()).map(<[u8]>::to_vec).collect()
}

fn template() -> Option<i32> {
    descendants::of(own()).into_iter().find(|pid| words(*pid) == [&b"nomadctl"[..], b"executor-template"])
}

/// Starts a task that sleeps.
fn sleeper() -> (Host, Executor) {
    let host = Host::new();
    let executor = host.launch(&host.shell("exec sleep 60"));
    (host, executor)
}

/// Starts tasks until one comes from a template.
fn forked() -> (Host, Executor) {
    let mut last = None;
    eventually("a template", || {
        last = Some(sleeper());
        template().is_some()
    });
    last.expect("a task")
}

fn alike() {
    let executed = sleeper();
    assert_eq!(template(), None, "one start is not worth a template");
    let forked = forked();
    let seen = |(host, executor): &(Host, Executor)| {
        let (pid, state_dir) = (executor.pid().expect("pid"), host.state_dir());
        assert_eq!(words(pid), [b"nomadctl", b"executor", state_dir.as_os_str().as_bytes()]);
        let stat = proc_stat::read(pid).expect("stat");
        assert_eq!((stat.parent, stat.session), (own(), pid));
        assert!(matches!(attach(&state_dir), Ok(Attached::Running(_))));
        // It has let go of the agent's pipes once it answers.
        executor.status().expect("status");
        let status = fs::read_to_string(format!("/proc/{pid}/status")).expect("status");
        let inherited = ["SigBlk", "SigIgn", "Umask", "Cap", "Uid"];
        let lines = status.lines().filter(|line| inherited.iter().any(|name| line.starts_with(name)));
        let stdin = fs::read_link(format!("/proc/{pid}/fd/0")).expect("standard input");
        (lines.collect::<String>(), stdin)
    };
    assert_eq!(seen(&forked), seen(&executed));
}

fn killed() {
    let (_host, executor) = forked();
    let first = PidFd::open(template().expect("template")).expect("pidfd");
    first.signal(9).expect("kill");
    assert!(first.wait_ended(DEADLINE).expect("wait"));
    let _next = forked();
    executor.stop(15, DEADLINE).expect("stop");
    assert_eq!(ended(&executor).signal, 15);
}

fn long() {
    let (host, _executor) = forked();
    let state_dir = host.path(&vec!["x".repeat(200); 3].join("/"));
    let spec = executor::LaunchSpec { cgroup: executor::CgroupPlan::None, ..host.shell("exit 4") };
    assert_eq!(ended(&launch(&host.program, &state_dir, &spec).expect("launch")).code, 4);
}

fn limit() {
    open_files::set(200).expect("lowered");
    raise_file_limit();
    let raised = getrlimit(Resource::Nofile);
    assert_eq!(raised.current, raised.maximum);
    for (_host, executor) in [sleeper(), forked()] {
        let task = executor.task().expect("task").pid;
        let limits = fs::read_to_string(format!("/proc/{task}/limits")).expect("limits");
        let line = limits.lines().find_map(|line| line.strip_prefix("Max open files")).expect("line");
        let found: Vec<_> = line.split_whitespace().take(2).map(|word| word.parse::<u64>().ok()).collect();
        assert_eq!(found, [Some(200), raised.maximum]);
    }
    let mut plugin = Command::new("/bin/sh");
    open_files::restore_in(plugin.args(["-c", "ulimit -n"]));
    assert_eq!(plugin.output().expect("a process").stdout, b"200\n");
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
    for (_host, executor) in [sleeper(), forked()] {
        assert_eq!(seen(executor.pid().expect("pid")), (HUP_AND_PIPE, "700\n".to_owned()));
        assert_eq!(seen(executor.task().expect("task").pid), (0, "0\n".to_owned()));
    }
}

#[expect(clippy::print_stdout, reason = "the test reads it")]
fn dying_agent() {
    let (host, executor) = forked();
    let (template, executor) = (template().expect("template"), executor.pid().expect("pid"));
    println!("{template} {executor} {}", host.dir.path().display());
    PidFd::open(own()).expect("pidfd").signal(9).expect("kill");
}

fn ends_with_its_agent() {
    let output = case("dying").stderr(Stdio::inherit()).output().expect("a process");
    let text = String::from_utf8(output.stdout).expect("text");
    let [template, executor, dir] = text.trim().splitn(3, ' ').collect::<Vec<_>>()[..] else {
        panic!("{text}")
    };
    eventually("the end of the template", || !lives(template.parse().expect("pid")));
    let state_dir = std::path::Path::new(dir).join("state");
    let Ok(Attached::Running(found)) = attach(&state_dir) else { panic!("the executor is gone") };
    assert_eq!(found.pid(), executor.parse().ok());
    found.destroy().expect("destroy");
    fs::remove_dir_all(dir).expect("removed");
}
