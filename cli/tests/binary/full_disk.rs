//! The disk of a node is full, and has room again.

use std::fs::File;
use std::io::Write as _;
use std::process::Command;
use std::time::Duration;

use crate::chance::Chance;
use crate::cluster::{SETTLE, free_port, get, running, task_pids};
use crate::process::{Running, eventually, nomadctl, run, signal};
use crate::work_dir::WorkDir;

fn job(name: &str) -> String {
    format!(
        r#"job "{name}" {{
  group "g" {{
    ephemeral_disk {{
      size = 10
    }}
    restart {{
      attempts = 100
      interval = "1h"
      delay    = "1s"
    }}
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/sleep"
        args    = ["900"]
      }}
      logs {{
        max_files     = 1
        max_file_size = 1
      }}
      resources {{
        cpu    = 20
        memory = 16
      }}
    }}
  }}
}}
"#
    )
}

/// Checks that running tasks continue, failed ones restart once there is room, and new work waits and says why.
pub(crate) fn a_node_goes_on_once_there_is_room() {
    let dir = WorkDir::new("full-disk");
    let data = dir.path().join("data");
    std::fs::create_dir(&data).unwrap();
    // Removed with the directory.
    run(Command::new("mount").args(["-t", "tmpfs", "-o", "size=160m", "small"]).arg(&data)).expect(0);
    let (http, rpc) = (free_port(), free_port());
    let config = format!(
        r#"data_dir = "{}"
bind_addr = "127.0.0.1"
ports {{ http = {http} rpc = {rpc} }}
server {{ enabled = true bootstrap_expect = 1 }}
client {{ enabled = true network_interface = "lo" }}
plugin "raw_exec" {{ config {{ enabled = true }} }}
"#,
        data.display()
    );
    let config = dir.write("agent.hcl", &config).to_string_lossy().into_owned();
    let mut agent = Running::start(dir.path(), &["agent", "-config", &config]);
    let address = format!("http://127.0.0.1:{http}");
    eventually(SETTLE, || (get(&address, "/v1/nodes")[0]["Status"] == "ready").then_some(()));
    let start = |name: &str| {
        let file = dir.write(&format!("{name}.nomad.hcl"), &job(name)).to_string_lossy().into_owned();
        nomadctl(&address, &["job", "run", "-detach", &file]).expect(0)
    };
    let pids = |name: &str| {
        let allocs = running(&address, name);
        allocs.iter().flat_map(|alloc| task_pids(alloc["ID"].as_str().unwrap())).collect::<Vec<u32>>()
    };
    let one = |name: &str| eventually(SETTLE, || pids(name).first().copied());
    start("stays");
    start("falls");
    let (stays, falls) = (one("stays"), one("falls"));
    let mut chance = Chance::new();
    chance.pause(Duration::from_secs(1));

    let mut filler = File::create(data.join("filler")).unwrap();
    while filler.write_all(&[1; 4_096]).is_ok() {}
    agent.await_line("takes no new allocations", SETTLE);
    let node = || get(&address, "/v1/nodes")[0].clone();
    let driver = eventually(SETTLE, || {
        Some(node()["Drivers"]["raw_exec"].clone()).filter(|driver| driver["Healthy"] == false)
    });
    assert!(driver["HealthDescription"].as_str().unwrap().ends_with("is full"), "{driver}");
    assert_eq!(node()["SchedulingEligibility"], "eligible", "an operator's word stays");
    signal(falls, "KILL");
    start("waits");
    let why = nomadctl(&address, &["explain", "job", "waits"]);
    assert!(why.stdout.contains("unhealthy driver raw_exec: the disk of"), "{}{}", why.stdout, why.stderr);
    let id = node()["ID"].as_str().unwrap().to_owned();
    let page = nomadctl(&address, &["node", "status", &id]).expect(0);
    assert!(page.contains("No new allocations until there is disk space: the disk of"), "{page}");

    chance.pause(Duration::from_secs(2));
    std::fs::remove_file(data.join("filler")).unwrap();
    drop(filler);
    one("waits");
    assert_ne!(one("falls"), falls);
    assert_eq!(pids("stays"), [stays], "it was never touched");
    for name in ["stays", "falls", "waits"] {
        nomadctl(&address, &["job", "stop", "-purge", "-detach", name]).expect(0);
        eventually(SETTLE, || pids(name).is_empty().then_some(()));
    }
    agent.signal("TERM");
    agent.wait(SETTLE);
}
