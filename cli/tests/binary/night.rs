//! A staged night, and the questions of the morning after: the history and rolling restarts on a cluster of processes.

use serde_json::Value;

use crate::cluster::{SETTLE, free_port, get, running};
use crate::process::{eventually, nomadctl};
use crate::separate::Hosts;
use crate::shell_job::{Lines, NO_RETRIES, shell_job};

const SLEEPING: &str = "exec sleep 900";
const SECRET: &str = "hunter2";

fn job(id: &str, head: &str, group: &str, script: &str) -> String {
    shell_job(id, script, Lines { job: head, group, ..Lines::default() })
}

fn cli(hosts: &Hosts, args: &str) -> String {
    nomadctl(&hosts.http(hosts.await_leader()), &Vec::from_iter(args.split(' '))).expect(0)
}

fn run(hosts: &Hosts, job: &str) {
    let file = hosts.dir().join("job.hcl");
    std::fs::write(&file, job).unwrap();
    cli(hosts, &format!("job run -detach {}", file.display()));
}

fn await_value(hosts: &Hosts, path: &str, pointer: &str, value: impl Into<Value>) -> Value {
    let (address, value) = (hosts.http(hosts.await_leader()), value.into());
    eventually(SETTLE, || Some(get(&address, path)).filter(|answer| answer.pointer(pointer) == Some(&value)))
}

/// Asserts that a text has lines with these words, in this order.
#[track_caller]
fn assert_tells(text: &str, story: &[&str]) {
    let mut lines = text.lines();
    for words in story {
        assert!(lines.any(|line| line.contains(words)), "{words:?} is missing or out of order in\n{text}");
    }
}

/// Returns the allocation that has replaced the one on the lost node, and the name of that node.
fn stage_the_night(hosts: &mut Hosts) -> (String, String) {
    let update = "update {\n min_healthy_time = \"1s\"\n auto_revert = true\n}";
    run(hosts, &job("web", update, NO_RETRIES, SLEEPING));
    await_value(hosts, "/v1/job/web/deployment", "/Status", "successful");
    run(hosts, &job("web", update, NO_RETRIES, &format!("PASSWORD={SECRET}; exit 3")));
    await_value(hosts, "/v1/job/web/deployment", "/JobVersion", 2);

    run(hosts, &job("hog", "type = \"batch\"", NO_RETRIES, "x=$(head -c 200000000 /dev/zero | tr '\\0' a)"));
    await_value(hosts, "/v1/job/hog/allocations", "/0/ClientStatus", "failed");
    run(
        hosts,
        &job("backup", "type = \"batch\"\nperiodic {\n crons = [\"@yearly\"]\n}", NO_RETRIES, "exit 7"),
    );
    cli(hosts, "job periodic force -detach backup");
    await_value(hosts, "/v1/job/backup/summary", "/Children/Dead", 1);
    cli(hosts, &format!("var put app/db password={SECRET}"));

    run(hosts, &job("old", "", "", SLEEPING));
    let alloc = await_value(hosts, "/v1/job/old/allocations", "/0/ClientStatus", "running")[0].clone();
    let node = alloc["NodeName"].as_str().unwrap().to_owned();
    hosts.kill_client(&node);
    let address = hosts.http(hosts.await_leader());
    let replacement =
        eventually(SETTLE, || running(&address, "old").into_iter().find(|new| new["ID"] != alloc["ID"]));
    hosts.start_client(&node);
    await_value(hosts, &format!("/v1/node/{}", alloc["NodeID"].as_str().unwrap()), "/Status", "ready");
    cli(hosts, "job stop -purge -detach old");
    (replacement["ID"].as_str().unwrap().to_owned(), node)
}

/// A job takes the port of a lesser one on a node, which is then drained.
fn preempt_and_drain(hosts: &Hosts, node: &str) {
    cli(hosts, "operator scheduler set-config -preempt-service-scheduler=true");
    let port = format!("network {{\n port \"p\" {{\n static = {}\n }}\n}}", free_port());
    let group =
        format!("{port}\nconstraint {{\n attribute = \"${{node.unique.name}}\"\n value = {node:?}\n}}");
    run(hosts, &job("lesser", "priority = 10", &group, SLEEPING));
    await_value(hosts, "/v1/job/lesser/allocations", "/0/ClientStatus", "running");
    run(hosts, &job("urgent", "priority = 90", &group, SLEEPING));
    let alloc = await_value(hosts, "/v1/job/urgent/allocations", "/0/ClientStatus", "running");

    cli(
        hosts,
        &format!("node drain -enable -force -detach -yes -m kernel {}", alloc[0]["NodeID"].as_str().unwrap()),
    );
    await_value(hosts, "/v1/job/urgent/allocations", "/0/ClientStatus", "complete");
}

pub(crate) fn is_told_in_the_morning() {
    let mut hosts = Hosts::new("night", 3, 2);
    let (replacement, node) = stage_the_night(&mut hosts);
    preempt_and_drain(&hosts, &node);
    let leader = hosts.await_leader();
    eventually(SETTLE, || {
        cli(&hosts, "system gc");
        get(&hosts.http(leader), &format!("/v1/allocation/{replacement}")).is_null().then_some(())
    });
    // The new server then gets a snapshot, and finds the night in no log.
    for number in 0..crate::separate::SNAPSHOT_ENTRIES + 50 {
        assert!(crate::separate::register(&hosts.http(leader), &format!("filler-{number}")));
    }
    hosts.kill_server(leader);
    hosts.wipe(leader);
    hosts.await_leader();

    assert_tells(
        &cli(&hosts, "history job web -since 12h"),
        &[
            "created",
            "updated to version 1: server config",
            "exited with code 3",
            "deployment of version 1 failed",
            "reverted by auto_revert",
        ],
    );
    assert_tells(
        &cli(&hosts, &format!("history node {node}")),
        &["joined", "is down", "lost with its node", "is back", "drain started by force: kernel"],
    );
    assert_tells(&cli(&hosts, "history job lesser"), &["preempted by job \"urgent\""]);
    assert_tells(&cli(&hosts, "history job hog"), &["ran out of memory"]);
    assert_tells(
        &cli(&hosts, "history job backup -problems"),
        &["failed: task \"server\" exited with code 7"],
    );
    assert_tells(&cli(&hosts, "history -requests -limit 1000"), &["variable app/db", "purged"]);
    let chain = cli(&hosts, &format!("history alloc {}", &replacement[..8]));
    assert_tells(&chain, &["created", "is down", "lost with its node", "placed as a replacement", "purged"]);
    let reverted = eventually(SETTLE, || running(&hosts.http(hosts.await_leader()), "web").pop());
    let chain = cli(&hosts, &format!("history alloc {}", reverted["ID"].as_str().unwrap()));
    assert_tells(&chain, &["reverted by auto_revert", "version 2): placed"]);
    let everything =
        |address: &str| get(address, "/v1/history?namespace=*&per_page=1000&stale=true&problems=true");
    assert!(!cli(&hosts, "history -limit 1000 -json").contains(SECRET));

    let survivor = hosts.http(hosts.await_leader());
    assert!(everything(&survivor).to_string().contains("ran out of memory"));
    hosts.start_server(leader);
    eventually(SETTLE, || (everything(&hosts.http(leader)) == everything(&survivor)).then_some(()));
    cli(&hosts, "job stop -purge -detach web");
    eventually(SETTLE, || running(&hosts.http(hosts.await_leader()), "web").is_empty().then_some(()));
}

/// The leader and a client agent die in the middle of a restart, whose instances each need a while to pass their check.
pub(crate) fn rolling_restart_outlives_agents() {
    const CHECKED: &str = r#"count = 3
        shutdown_delay = "3s"
        update {
          max_parallel      = 3
          min_healthy_time  = "200ms"
          healthy_deadline  = "20s"
        }
        network {
          port "http" {}
        }
        service {
          provider = "nomad"
          port     = "http"
          check {
            type     = "tcp"
            interval = "1s"
            timeout  = "1s"
          }
        }"#;
    let mut hosts = Hosts::new("rolling-restart", 3, 1);
    let broken = hosts.dir().join("broken");
    let script = format!(
        "[ -e {} ] && exec sleep 900; sleep 2; exec /usr/bin/python3 -m http.server $NOMAD_PORT_http",
        broken.display()
    );
    run(&hosts, &job("web", "", CHECKED, &script));
    await_value(&hosts, "/v1/job/web/deployment", "/Status", "successful");
    let services = get(&hosts.http(hosts.await_leader()), "/v1/service/web-app");
    let addresses =
        services.as_array().unwrap().iter().map(|service| format!("127.0.0.1:{}", service["Port"]));
    let addresses: Vec<String> = addresses.collect();
    let listening =
        || addresses.iter().filter(|address| std::net::TcpStream::connect(address).is_ok()).count();

    let series =
        format!("/v1/client/usage/tasks?job=web&node_id={}", services[0]["NodeID"].as_str().unwrap());
    let first_reading = |address: &str| {
        get(address, &series)
            .as_array()?
            .iter()
            .filter_map(|series| series["Points"][0]["Time"].as_i64())
            .min()
    };
    let measured = eventually(SETTLE, || first_reading(&hosts.http(hosts.await_leader())));

    cli(&hosts, "job restart -rolling -detach web");
    await_value(&hosts, "/v1/jobs/restart?job=web", "/Restarted", 1);
    // The second instance is now within its shutdown delay. Its client records that during the election.
    await_value(&hosts, "/v1/history?job=web&search=was+restarted", "/0/Count", 2);
    hosts.kill_server(hosts.await_leader());
    hosts.await_leader();
    hosts.kill_client("client-0");
    hosts.start_client("client-0");
    let address = hosts.http(hosts.await_leader());
    eventually(SETTLE, || {
        assert!(listening() >= 2, "more than one instance is down");
        (get(&address, "/v1/jobs/restart?job=web")["Status"] == "successful").then_some(())
    });
    let mut restarts = Vec::from_iter(
        running(&address, "web").iter().map(|alloc| alloc["TaskStates"]["server"]["Restarts"].as_u64()),
    );
    restarts.sort_unstable();
    assert!(matches!(restarts[..], [Some(1), Some(1), Some(1..)]), "{restarts:?}");
    assert_eq!(listening(), 3);

    std::fs::write(&broken, "").unwrap();
    let failed = nomadctl(&address, &["job", "restart", "-rolling", "web"]);
    assert!(failed.code == 1 && failed.stderr.contains("was not healthy again"), "{failed:?}");
    assert_eq!(listening(), 2);

    assert_eq!(first_reading(&address), Some(measured), "usage outlasts the agent");
    let usage: Value = serde_json::from_str(&cli(&hosts, "job usage -json web")).unwrap();
    assert_eq!(usage["Tasks"][0]["Used"]["Allocations"], 3, "{usage}");
    assert_tells(&cli(&hosts, "job usage web"), &["app", "resources {"]);
    cli(&hosts, "job stop -purge -detach web");
    eventually(SETTLE, || (listening() == 0).then_some(()));
}
