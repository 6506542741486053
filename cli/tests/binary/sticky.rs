//! Ephemeral disks that pass from allocation to allocation.

use crate::cluster::{DevCluster, SETTLE};
use crate::process::eventually;

/// Runs a version of a job on a client, or an instance on each of three. The task adds its version to the disk and copies
/// the result to `seen-<index>`; it does not stop while the file `hold` exists.
fn run(cluster: &DevCluster, disk: &str, version: &str, client: Option<usize>) {
    let dir = cluster.dir.path().display();
    let placement = match client {
        Some(number) => {
            format!("constraint {{\n attribute = \"${{node.unique.name}}\"\n value = \"client-{number}\"\n}}")
        }
        None => "count = 3\n constraint { distinct_hosts = true }".to_owned(),
    };
    let script = format!(
        "trap 'while [ -e {dir}/hold ]; do sleep 0.1; done; printf . >> ../alloc/data/f; exit' INT; \
         printf {version} >> ../alloc/data/f; cp ../alloc/data/f {dir}/seen-$NOMAD_ALLOC_INDEX; sleep 900 & wait"
    );
    let job = format!(
        r#"job "db" {{
  group "g" {{
    {placement}
    ephemeral_disk {{ {disk} = true }}
    task "t" {{
      driver       = "raw_exec"
      kill_timeout = "30s"
      config {{
        command = "/bin/sh"
        args    = ["-c", "{script}"]
      }}
      resources {{
        cpu    = 20
        memory = 16
      }}
    }}
  }}
}}"#
    );
    let file = cluster.dir.write("db.nomad.hcl", &job);
    cluster.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
}

/// Waits for the next start of an instance, and returns what was on its disk.
fn next_start(cluster: &DevCluster, index: usize) -> String {
    let path = cluster.dir.path().join(format!("seen-{index}"));
    let seen = eventually(SETTLE, || std::fs::read_to_string(&path).ok().filter(|text| !text.is_empty()));
    std::fs::remove_file(path).unwrap();
    seen
}

fn await_placement(cluster: &DevCluster) {
    let version = cluster.get("/v1/job/db")["Version"].clone();
    eventually(SETTLE, || {
        let allocs = cluster.get("/v1/job/db/allocations");
        allocs.as_array()?.iter().any(|alloc| alloc["JobVersion"] == version).then_some(())
    });
}

pub(crate) fn survives_quick_updates() {
    let mut cluster = DevCluster::start("sticky", &["-servers", "1", "-clients", "2"]);
    run(&cluster, "migrate", "a", Some(0));
    assert_eq!(next_start(&cluster, 0), "a");

    for (clients, expected) in [([0, 0, 0], "a.z"), ([1, 0, 1], "a.z.z"), ([0, 0, 1], "a.z.z.z")] {
        let hold = cluster.dir.write("hold", "");
        for (version, client) in ["x", "y", "z"].into_iter().zip(clients) {
            run(&cluster, "migrate", version, Some(client));
            await_placement(&cluster);
        }
        cluster.nomadctl(&["system", "gc"]).expect(0);
        std::fs::remove_file(hold).unwrap();
        assert_eq!(next_start(&cluster, 0), expected, "by way of clients {clients:?}");
    }

    run(&cluster, "sticky", "b", Some(0));
    assert_eq!(next_start(&cluster, 0), "a.z.z.z.b", "dev clients share their disks");

    let port = cluster.address.rsplit_once(':').unwrap().1;
    cluster.nomadctl(&["dev", "-http-port", port, "kill", "client-0"]).expect(0);
    run(&cluster, "sticky", "c", Some(1));
    assert_eq!(next_start(&cluster, 0), "c", "without -persist, a killed client is a lost node");
    let events = cluster.await_running("db", 1)[0]["TaskStates"].to_string();
    assert!(events.contains("Starting without the data of allocation"), "{events}");
    cluster.interrupt();
}

pub(crate) fn survives_a_restart_of_a_kept_cluster() {
    let args = ["-persist", "kept", "-servers", "1", "-clients", "3"];
    let mut cluster = DevCluster::start("sticky-kept", &args);
    run(&cluster, "sticky", "a", None);
    assert_eq!([0, 1, 2].map(|index| next_start(&cluster, index)), ["a"; 3]);

    for expected in ["a.a", "a.a.a"] {
        cluster.interrupt();
        cluster.start_again(&args);
        assert_eq!([0, 1, 2].map(|index| next_start(&cluster, index)), [expected; 3]);
    }
    cluster.interrupt();
}
