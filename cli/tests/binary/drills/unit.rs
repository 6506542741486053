//! An agent as a service manager runs it: told of each state, upgraded under its own feet, and protected from a lack of memory
//! that its tasks are not protected from.

use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::time::Duration;

use super::Herd;
use crate::chance::Chance;
use crate::cluster::{SETTLE, free_port, get};
use crate::process::{Running, binary, eventually, nomadctl};
use crate::work_dir::WorkDir;

/// The unit's script: it sets an OOM score that agents have and tasks must not have.
const SCRIPT: &str = "echo 500 > /proc/self/oom_score_adj; exec \"$0\" agent -config \"$1\"";
const PAUSE: Duration = Duration::from_secs(1);

/// READY, RELOADING and STOPPING are told; a package that replaces the program changes nothing until the agent is restarted,
/// and then every task goes on.
pub(crate) fn service_manager() {
    let (dir, mut chance) = (WorkDir::new("unit"), Chance::new());
    let manager = UnixDatagram::bind(dir.path().join("notify")).unwrap();
    manager.set_read_timeout(Some(SETTLE)).unwrap();
    let program = dir.path().join("nomadctl");
    std::fs::copy(binary(), &program).unwrap();
    let (http, rpc) = (free_port(), free_port());
    let config = format!(
        "data_dir = \"{}/data\"\nbind_addr = \"127.0.0.1\"\nports {{ http = {http} rpc = {rpc} }}\n\
         server {{ enabled = true bootstrap_expect = 1 }}\nclient {{ enabled = true network_interface = \"lo\" }}\n\
         plugin \"raw_exec\" {{ config {{ enabled = true }} }}\n",
        dir.path().display()
    );
    let config = dir.write("agent.hcl", &config);
    let start = || {
        let socket = format!("NOTIFY_SOCKET={}", dir.path().join("notify").display());
        let words = [&socket, "sh", "-c", SCRIPT, program.to_str().unwrap(), config.to_str().unwrap()];
        Running::start_program(Path::new("env"), dir.path(), &words)
    };
    let address = format!("http://127.0.0.1:{http}");
    let herd = Herd::new(2);
    let file = dir.write("herd.nomad.hcl", &herd.text);
    let run_job = || nomadctl(&address, &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);

    let mut agent = start();
    await_state(&manager, "READY=1");
    chance.pause(PAUSE);
    agent.signal("HUP");
    await_state(&manager, "RELOADING=1");
    await_state(&manager, "READY=1");

    // As a package does: the old file is gone, and the agent still runs it.
    let next = dir.path().join("next");
    std::fs::copy(binary(), &next).unwrap();
    std::fs::rename(&next, &program).unwrap();
    chance.pause(PAUSE);
    eventually(SETTLE, || (get(&address, "/v1/nodes")[0]["Status"] == "ready").then_some(()));
    run_job();
    let before = herd.await_all();
    for pid in before.keys() {
        let score = std::fs::read_to_string(format!("/proc/{pid}/oom_score_adj")).unwrap();
        assert_eq!(score.trim(), "0", "a task may be killed before the agent");
        let environment = std::fs::read_to_string(format!("/proc/{pid}/environ")).unwrap();
        assert!(!environment.contains("NOTIFY_SOCKET"), "a task would speak for the agent");
    }

    chance.pause(PAUSE);
    agent.signal("TERM");
    await_state(&manager, "STOPPING=1");
    agent.await_line("this agent stops", SETTLE);
    agent.wait(SETTLE);
    chance.pause(PAUSE);
    let mut agent = start();
    await_state(&manager, "READY=1");
    eventually(SETTLE, || (get(&address, "/v1/nodes")[0]["Status"] == "ready").then_some(()));
    assert_eq!(herd.processes(), before, "the tasks go on");
    nomadctl(&address, &["job", "stop", "-purge", "-detach", &herd.id]).expect(0);
    eventually(SETTLE, || herd.processes().is_empty().then_some(()));
    agent.signal("TERM");
    agent.wait(SETTLE);
}

/// Waits until the service manager is told of a state.
fn await_state(manager: &UnixDatagram, state: &str) {
    let mut told = [0; 1_024];
    eventually(SETTLE, || {
        let length = manager.recv(&mut told).unwrap();
        String::from_utf8_lossy(&told[..length]).lines().any(|line| line == state).then_some(())
    });
}
