//! Rolling upgrades under load: one agent after another ends as systemd ends it, and the next program takes over.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::chance::Chance;
use crate::cluster::{SETTLE, get, running, sleep_job, task_pids};
use crate::http::Request;
use crate::process::{Over, binary, eventually, nomadctl, released_binary};
use crate::separate::{Hosts, register};

/// Threads that register jobs meanwhile.
const WRITERS: usize = 3;
/// Longest time between two agents.
const PAUSE: Duration = Duration::from_millis(500);

/// The next program is the same one.
pub(crate) fn every_agent_is_replaced() {
    every_agent_runs_each_of(binary(), &[binary()], 1);
}

/// A cluster of the release that `NOMADCTL_RELEASED` names gets the program under test, and the released one again: that
/// is possible while nothing was used that only the new one knows.
pub(crate) fn released_cluster_and_back() {
    let released = released_binary().unwrap();
    every_agent_runs_each_of(released.clone(), &[binary(), released], 2);
}

/// Batch work on a released client kills that agent at its signal, and exits with 0. It has not finished, whichever agent comes next.
pub(crate) fn released_client_dies_at_its_signal() {
    let released = released_binary().unwrap();
    for successor in [released.clone(), binary()] {
        let mut hosts = Hosts::of_program(released.clone(), "signal", 1, 1);
        let (address, agent) = (hosts.http(0), hosts.client_pid("client-0"));
        let submit = |dir: &Path, id: &str, job: String| {
            let file = dir.join(format!("{id}.nomad.hcl"));
            std::fs::write(&file, job).unwrap();
            nomadctl(&address, &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
            eventually(SETTLE, || running(&address, id).pop())
        };
        let signalled = hosts.dir().join("signalled");
        let work = submit(hosts.dir(), "work", work_that_kills(agent, &signalled));

        hosts.install(binary());
        hosts.replace_server(0);
        hosts.await_leader();
        // Once this runs, the client has heard from the new server.
        submit(hosts.dir(), "sleep", sleep_job(1));
        hosts.kill_server(0);
        eventually(SETTLE, || signalled.exists().then_some(()));

        hosts.start_server(0);
        hosts.await_leader();
        hosts.install(successor);
        hosts.start_client("client-0");
        eventually(SETTLE, || {
            let allocs = get(&address, "/v1/job/work/allocations");
            allocs.as_array()?.iter().any(|alloc| alloc["ID"] != work["ID"]).then_some(())
        });
        nomadctl(&address, &["job", "stop", "-purge", "sleep"]).expect(0);
        hosts.stop();
    }
}

/// Returns a job that tolerates a restart of the servers, but not a long outage. Its second run ends at once.
fn work_that_kills(agent: u32, signalled: &Path) -> String {
    let signalled = signalled.display();
    format!(
        r#"job "work" {{
  type = "batch"
  group "g" {{
    disconnect {{ stop_on_client_after = "15s" }}
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/sh"
        args    = ["-c", "[ -e {signalled} ] && exit; trap 'kill -9 {agent}; touch {signalled}; exit 0' INT TERM; sleep 900 & wait"]
      }}
    }}
  }}
}}
"#
    )
}

/// Replaces every agent of a cluster by each program, servers first: no acknowledged write is lost, no task is started
/// anew, and servers of both programs have the same state.
fn every_agent_runs_each_of(first: PathBuf, programs: &[PathBuf], clients: usize) {
    let (mut hosts, mut chance) = (Hosts::of_program(first, "upgrade", 3, clients), Chance::new());
    let file = hosts.dir().join("sleep.nomad.hcl");
    std::fs::write(&file, sleep_job(4)).unwrap();
    nomadctl(&hosts.http(0), &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    let allocs = eventually(SETTLE, || Some(running(&hosts.http(0), "sleep")).filter(|all| all.len() == 4));
    // Until it is written, `NodeLimitForFeasibilityChecks` is 100 in the state of c7db3fa and 0 here. It has no effect.
    let settings = ["operator", "scheduler", "set-config", "-node-limit-for-feasibility-checks=0"];
    nomadctl(&hosts.http(0), &settings).expect(0);
    let pids = || -> BTreeSet<u32> {
        allocs.iter().flat_map(|alloc| task_pids(alloc["ID"].as_str().unwrap())).collect()
    };
    let before = eventually(SETTLE, || Some(pids()).filter(|pids| pids.len() >= 4));

    let (done, paused) = (AtomicBool::new(false), AtomicBool::new(false));
    let addresses: Vec<String> = (0..3).map(|server| hosts.http(server)).collect();
    let write = |writer: usize| {
        let mut acknowledged = Vec::new();
        for number in 0.. {
            while paused.load(Ordering::Relaxed) && !done.load(Ordering::Relaxed) {
                std::thread::sleep(Duration::from_millis(5));
            }
            let id = format!("u-{writer}-{number}");
            if register(&addresses[(writer + number) % 3], &id) {
                acknowledged.push(id);
            }
            if done.load(Ordering::Relaxed) {
                return acknowledged;
            }
        }
        acknowledged
    };
    let write = &write;
    let acknowledged: Vec<String> = std::thread::scope(|scope| {
        let over = Over(&done);
        let writers: Vec<_> = (0..WRITERS).map(|writer| scope.spawn(move || write(writer))).collect();
        for program in programs {
            hosts.install(program.clone());
            for server in chance.shuffled(0..3) {
                chance.pause(PAUSE);
                hosts.replace_server(server);
                hosts.await_health(server);
                paused.store(true, Ordering::Relaxed);
                eventually(SETTLE, || have_one_state(&addresses).then_some(()));
                paused.store(false, Ordering::Relaxed);
            }
            for client in chance.shuffled(0..clients) {
                chance.pause(PAUSE);
                hosts.replace_client(client);
                eventually(SETTLE, || {
                    let nodes = get(&hosts.http(0), "/v1/nodes");
                    nodes.as_array()?.iter().all(|node| node["Status"] == "ready").then_some(())
                });
                assert_eq!(pids(), before, "the tasks go on");
            }
        }
        drop(over);
        writers.into_iter().flat_map(|writer| writer.join().unwrap()).collect()
    });

    assert_eq!(running(&hosts.http(1), "sleep").len(), 4);
    let restarts = get(&hosts.http(1), "/v1/job/sleep/allocations").to_string().matches("Restarting").count();
    assert_eq!(restarts, 0, "no task was restarted");
    let jobs = get(&hosts.http(2), "/v1/jobs?prefix=u-");
    let kept: BTreeSet<&str> = jobs.as_array().unwrap().iter().filter_map(|job| job["ID"].as_str()).collect();
    let lost: Vec<&String> = acknowledged.iter().filter(|id| !kept.contains(id.as_str())).collect();
    assert!(lost.is_empty(), "of {} acknowledged jobs are lost: {lost:?}", acknowledged.len());
    assert!(acknowledged.len() >= 10, "only {} writes were acknowledged", acknowledged.len());
    nomadctl(&hosts.http(0), &["job", "stop", "-purge", "sleep"]).expect(0);
    eventually(SETTLE, || pids().is_empty().then_some(()));
    hosts.stop();
}

/// Whether all servers have the same state, to the byte.
fn have_one_state(addresses: &[String]) -> bool {
    let states: Vec<_> = addresses.iter().map(|address| state_of(address)).collect();
    states.iter().all(|state| state.is_some() && *state == states[0])
}

/// Returns the encoded state in a server's own snapshot.
fn state_of(address: &str) -> Option<Vec<u8>> {
    let snapshot = Request::new("GET", &format!("{address}/v1/operator/snapshot?stale=true")).send().ok()?;
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(snapshot.body.as_slice()));
    let mut entries = archive.entries().ok()?.map_while(Result::ok);
    let mut entry = entries.find(|entry| *entry.path_bytes() == *b"state.bin")?;

    let mut state = Vec::new();
    std::io::copy(&mut entry, &mut state).ok()?;
    Some(state)
}
