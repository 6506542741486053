//! Real processes in real cgroups: limits, kills, sweeps.

use std::ffi::OsString;
use std::fs::File;
use std::path::Path;
use std::process::Child;
use std::time::Duration;

use harness::Need::{Cgroups, Host, Program};
use harness::{Suite, tests, wait_for};
use sandbox::cgroup::{DeviceRule, Group, GroupName, Hierarchies, Limits, sweep, v2};
use sandbox::descendants;
use sandbox::network::{self, IpVersion};
use sandbox::pidfd::{Exit, PidFd};
use sandbox::proc_stat;
use sandbox::spawn::{Spawn, spawn};

const DEADLINE: Duration = Duration::from_secs(10);

fn main() {
    let suite = Suite::new(&[
        (&[], tests![the_session_of_an_orphaned_task_can_be_killed, descendants_are_found_below_a_process]),
        (
            &[Cgroups],
            tests![
                a_kill_reaches_descendants_that_left_the_session,
                too_much_memory_is_an_oom_kill_and_is_counted,
                pinned_cores_bind_the_task,
                only_the_devices_of_the_list_can_be_opened,
                a_sweep_removes_only_what_nobody_keeps
            ],
        ),
        (
            &[Cgroups, Host("cgroup v1", || mounted("cgroup").is_some())],
            tests![without_a_unified_hierarchy_the_list_is_killed_until_it_is_empty],
        ),
        (
            &[Cgroups, Host("cgroup v2", || mounted("cgroup2").is_some())],
            tests![the_unified_hierarchy_has_a_program_that_looks_at_devices],
        ),
        (
            &[Program("iptables-legacy"), Host("network namespaces", || network::missing().is_none())],
            tests![the_idle_nat_rule_is_that_of_iptables_and_replaces_no_other],
        ),
    ]);
    suite.run().exit();
}

fn own_name(test: &str) -> GroupName {
    GroupName::new(&format!("nomad-test-{}-{test}", std::process::id())).expect("name")
}

fn group(name: &GroupName, limits: &Limits) -> (Hierarchies, Group) {
    let hierarchies = Hierarchies::detect().expect("hierarchies");
    let group = Group::create(&hierarchies, name, limits).expect("group");
    (hierarchies, group)
}

/// Returns the host's hierarchies of one file system type: `cgroup` or `cgroup2`.
fn mounted(file_system: &str) -> Option<Hierarchies> {
    let mounts = std::fs::read_to_string("/proc/self/mountinfo").expect("mountinfo");
    let marker = format!(" - {file_system} ");
    let matching: String = mounts.split_inclusive('\n').filter(|line| line.contains(&marker)).collect();
    Hierarchies::from_mountinfo(&matching)
}

fn shell(script: &str, group: Option<&Group>) -> Child {
    shell_in(script, group.map(|group| group.join_files().expect("join files")).unwrap_or_default())
}

fn shell_in(script: &str, join: Vec<File>) -> Child {
    let args = [OsString::from("-c"), OsString::from(script)];
    spawn(Spawn {
        program: Path::new("/bin/sh"),
        args: &args,
        env: &[("PATH".to_owned(), "/usr/bin:/bin".to_owned())],
        cwd: Path::new("/"),
        streams: [None, None, None],
        terminal: false,
        join,
        identity: None,
        oom_score_adj: 0,
    })
    .expect("spawn")
}

fn no_directory_is_left(hierarchies: &Hierarchies, name: &GroupName) {
    for root in hierarchies.roots() {
        assert!(!root.join(name.as_str()).exists(), "{} is left", root.join(name.as_str()).display());
    }
}

fn a_kill_reaches_descendants_that_left_the_session() {
    let name = own_name("kill");
    let (hierarchies, group) = group(&name, &Limits::default());
    let mut child =
        shell("for i in 1 2 3; do setsid sh -c 'while :; do sleep 1; done' & done; wait", Some(&group));
    wait_for("four shells and their sleeps", || group.pids().len() >= 7);
    group.destroy(DEADLINE).expect("destroy");
    assert!(group.pids().is_empty());
    assert_eq!(child.wait().expect("wait").code(), None);
    no_directory_is_left(&hierarchies, &name);
}

fn without_a_unified_hierarchy_the_list_is_killed_until_it_is_empty() {
    let hierarchies = mounted("cgroup").expect("hierarchies");
    let name = own_name("v1");
    let group = Group::create(&hierarchies, &name, &Limits::default()).expect("group");
    let mut child = shell("while :; do setsid sleep 60 & sleep 0.01; done", Some(&group));
    wait_for("some sleeps", || group.pids().len() >= 5);
    group.destroy(DEADLINE).expect("destroy");
    assert_eq!(child.wait().expect("wait").code(), None);
    no_directory_is_left(&hierarchies, &name);
}

fn too_much_memory_is_an_oom_kill_and_is_counted() {
    let name = own_name("oom");
    let limits =
        Limits { memory: Some(32 << 20), cpu_shares: Some(500), pids: Some(50), ..Limits::default() };
    let (hierarchies, group) = group(&name, &limits);
    let mut child = shell("exec head -c 200000000 /dev/zero | tail", Some(&group));
    child.wait().expect("wait");
    assert!(group.events().oom_kills >= 1, "{:?}", group.events());
    let stats = group.stats();
    assert!(stats.cpu_ns > 0, "{stats:?}");
    assert!(stats.memory_max_usage > 16 << 20, "{stats:?}");
    group.destroy(DEADLINE).expect("destroy");
    no_directory_is_left(&hierarchies, &name);
}

fn pinned_cores_bind_the_task() {
    let name = own_name("cpuset");
    let limits = Limits { cpuset: Some("0".to_owned()), ..Limits::default() };
    let (hierarchies, group) = group(&name, &limits);
    let mut child = shell("exec sleep 60", Some(&group));
    let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).expect("status");
    assert!(status.lines().any(|line| line == "Cpus_allowed_list:\t0"), "{status}");
    group.destroy(DEADLINE).expect("destroy");
    child.wait().expect("wait");
    no_directory_is_left(&hierarchies, &name);
}

/// Opens one of the usual devices, and one that no list has.
const OPEN: &str = "head -c 1 /dev/zero >/dev/null || exit 2; if (: >/dev/kmsg) 2>/dev/null; then exit 3; fi";

fn only_the_devices_of_the_list_can_be_opened() {
    let name = own_name("devices");
    let limits = Limits { devices: Some(DeviceRule::usual()), ..Limits::default() };
    let (hierarchies, group) = group(&name, &limits);
    let mut child = shell(OPEN, Some(&group));
    assert_eq!(child.wait().expect("wait").code(), Some(0));
    group.destroy(DEADLINE).expect("destroy");
    no_directory_is_left(&hierarchies, &name);
}

fn the_unified_hierarchy_has_a_program_that_looks_at_devices() {
    let name = own_name("program");
    let hierarchies = Hierarchies::detect().expect("hierarchies");
    let kmsg = DeviceRule::of_file(Path::new("/dev/kmsg")).expect("device");
    for (devices, code) in [
        (vec![], 0),
        (vec![kmsg], 3),
        (vec![DeviceRule { minor: None, ..kmsg }], 3),
        (vec![DeviceRule { block: true, ..kmsg }], 0),
    ] {
        let devices = Some(DeviceRule::usual().into_iter().chain(devices).collect());
        let limits = Limits { devices, ..Limits::default() };
        let group = v2::Group::create(&hierarchies, &name, &limits).expect("group");
        let mut child = shell_in(OPEN, group.join_files().expect("join files"));
        assert_eq!(child.wait().expect("wait").code(), Some(code));
        group.kill(DEADLINE).expect("kill");
        group.remove().expect("removed");
    }
    no_directory_is_left(&hierarchies, &name);
}

fn a_sweep_removes_only_what_nobody_keeps() {
    let owner = own_name("sweep");
    let keep = owner.child("keep").expect("name");
    let stale = owner.child("stale").expect("name");
    let (hierarchies, kept) = group(&keep, &Limits::default());
    let (_, old) = group(&stale, &Limits::default());
    let mut child = shell("sleep 60 & wait", Some(&old));
    let report = sweep(&hierarchies, &owner, |name| name == "keep", DEADLINE);
    assert_eq!(report.removed, ["stale"]);
    assert!(report.failed.is_empty(), "{:?}", report.failed);
    child.wait().expect("wait");
    no_directory_is_left(&hierarchies, &stale);
    assert!(hierarchies.roots().iter().any(|root| root.join(keep.as_str()).exists()));
    kept.destroy(DEADLINE).expect("destroy");
    sweep(&hierarchies, &owner, |_| false, DEADLINE);
    no_directory_is_left(&hierarchies, &owner);
}

fn the_session_of_an_orphaned_task_can_be_killed() {
    let mut child = shell("sleep 60 & sleep 60 & wait", None);
    let pid = child.id().cast_signed();
    let start = proc_stat::read(pid).expect("stat").start_ticks;
    let members = || proc_stat::read_all().iter().filter(|s| s.session == pid && !s.is_zombie()).count();
    wait_for("a shell and two sleeps", || members() == 3);
    assert_eq!(descendants::kill_session(pid, start + 1, Duration::ZERO), 0, "another start time: not ours");
    assert_eq!(members(), 3);
    assert_eq!(descendants::kill_session(pid, start, DEADLINE), 0);
    assert_eq!(members(), 0);
    child.wait().expect("wait");
}

fn descendants_are_found_below_a_process() {
    let mut child = shell("sh -c 'sleep 60 & wait' & wait", None);
    let pid = child.id().cast_signed();
    wait_for("a shell and a sleep", || descendants::of(pid).len() == 2);
    assert_eq!(descendants::kill_all(pid, DEADLINE, || {}), 0);
    let pidfd = PidFd::open(pid).expect("pidfd");
    assert!(pidfd.wait_ended(DEADLINE).expect("poll"));
    assert!(matches!(pidfd.reap(), Some(Exit::Code(_))));
    assert!(child.wait().is_err(), "it has been collected");
}

fn the_idle_nat_rule_is_that_of_iptables_and_replaces_no_other() {
    let in_own_network = std::thread::spawn(|| {
        network::enter_new().expect("namespace");
        for (program, version) in [("iptables-legacy", IpVersion::V4), ("ip6tables-legacy", IpVersion::V6)] {
            let has_rule = || {
                let check = "-w -t nat -C INPUT -m conntrack --ctstate DNAT -m comment --comment first";
                std::process::Command::new(program)
                    .args(check.split(' '))
                    .output()
                    .expect("iptables")
                    .status
                    .success()
            };
            network::add_idle_nat_rule(version, "first").expect("addition");
            network::add_idle_nat_rule(version, "second").expect("no change");
            network::remove_idle_nat_rule(version, "second").expect("no change");
            assert!(has_rule(), "{program}");

            network::remove_idle_nat_rule(version, "first").expect("removal");
            assert!(!has_rule(), "{program}");
        }
    });
    in_own_network.join().expect("thread");
}
