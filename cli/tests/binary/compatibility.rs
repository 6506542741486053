//! Details of Nomad that public job files, scripts and dashboards rely on.

use std::process::Command;

use serde_json::{Value, json};

use crate::cluster::{DevCluster, SETTLE, get, sleep_job};
use crate::process::{Finished, Running, eventually, run};

/// The sleeping job with more lines in its job, group and task blocks.
fn job([in_job, in_group, in_task]: [&str; 3]) -> String {
    sleep_job(1)
        .replace("  group ", &format!("{in_job}\n  group "))
        .replace("    task ", &format!("{in_group}\n    task "))
        .replace("      config ", &format!("{in_task}\n      config "))
}

fn with_file(cluster: &DevCluster, command: &[&str], text: &str) -> Finished {
    let file = cluster.dir.write("input.hcl", text);
    cluster.nomadctl(&[command, &[file.to_str().unwrap()]].concat())
}

fn curl(cluster: &DevCluster, path: &str) -> String {
    run(Command::new("curl").args(["-s", "--max-time", "2"]).arg(format!("{}{path}", cluster.address))).stdout
}

pub(crate) fn details_are_as_in_nomad() {
    let mut cluster = DevCluster::start("compatibility", &["-servers", "1", "-clients", "2"]);
    files_get_the_same_verdicts(&cluster);
    a_missing_placement_is_explained_first(&cluster);
    let mut monitor = follow_the_log(&cluster);
    let alloc = a_task_finds_its_ports(&cluster);
    monitor.await_line("evaluation scheduled", SETTLE);
    monitor.await_line("task t of sleep.g[0] started", SETTLE);
    monitor.kill();
    fields_are_filled(&cluster, &alloc);
    dashboards_find_their_metrics(&cluster, &alloc);
    cluster.interrupt();
}

/// Starts `monitor`, and waits until it shows its own request.
fn follow_the_log(cluster: &DevCluster) -> Running {
    let address = format!("-address={}", cluster.address);
    let mut monitor = Running::start(cluster.dir.path(), &["monitor", &address, "-log-level=debug"]);
    monitor.await_line("/v1/agent/monitor", SETTLE);
    monitor
}

fn files_get_the_same_verdicts(cluster: &DevCluster) {
    let service = "service {\nname = \"a\"\nport = \"8080\"\ncheck {\ntype = \"tcp\"\nport = \"8080\"\n\
                   interval = \"10s\"\ntimeout = \"2s\"\n}\n}";
    for (lines, said) in [
        (["node_pool = \"x\"", "", ""], "nonexistent node pool"),
        (["namespace = \"x\"", "", ""], "nonexistent namespace"),
        (["constraint {\nattribute = \"$attr.a\"\nvalue = 1\n}", "", ""], "with braces"),
        (["type = \"system\"", "reschedule { attempts = 1 }", ""], "should not have a reschedule policy"),
        (["type = \"batch\"\nparameterized { max_concurrent = -1 }", "", ""], "must not be negative"),
        (["", "", "action \"a\" {}"], "\"command\" is required"),
        (["", "", service], "check invalid"),
        (["", service, ""], "validation successful"),
        (["", "network { hostname = \"h\" }", "scaling \"cpu\" {\npolicy {}\n}"], "validation successful"),
    ] {
        let ran = with_file(cluster, &["job", "validate"], &job(lines));
        assert!(ran.stdout.contains(said) || ran.stderr.contains(said), "{lines:?}: {ran:?}");
    }
    let config =
        "data_dir = \"/x\"\nclient { enabled = true }\nbind_addr = \"{{ GetInterfaceIP \\\"none9\\\" }}\"\n";
    let elsewhere = with_file(cluster, &["config", "validate"], config);
    assert!(elsewhere.code == 0 && elsewhere.stderr.contains("would not start here"), "{elsewhere:?}");
    with_file(cluster, &["config", "validate"], &format!("{config}addresses {{ rpc = \"none\" }}")).expect(1);
}

fn a_missing_placement_is_explained_first(cluster: &DevCluster) {
    let rule = "constraint {\nattribute = \"${attr.kernel.name}\"\nvalue = \"windows\"\n}";
    let text = job(["id = \"windows\"\ntype = \"batch\"", rule, ""]);
    // The second plan finds the job unchanged.
    for (command, code) in [("plan", 1), ("run", 2), ("plan", 0)] {
        let said = with_file(cluster, &["job", command], &text).expect(code);
        let (_, rest) =
            said.split_once("= windows rules out all 2 nodes").unwrap_or_else(|| panic!("{said}"));
        assert!(rest.contains("= windows\": 2 nodes excluded") && !rest.contains("computed class"), "{said}");
    }
}

fn a_task_finds_its_ports(cluster: &DevCluster) -> Value {
    let template = r#"template {
      data        = "{{ env `NOMAD_ALLOC_PORT_a-b` }} {{ env `NOMAD_META_x` }} {{ env `A` }}"
      destination = "local/x"
    }
    env { A = "${NOMAD_ADDR_a-b}" }"#;
    let text =
        job(["meta { x = \"${NOMAD_JOB_NAME}\" }", "network {\nport \"a-b\" { to = 8080 }\n}", template]);
    with_file(cluster, &["job", "run", "-detach"], &text).expect(0);
    let id = cluster.await_running("sleep", 1)[0]["ID"].as_str().unwrap().to_owned();
    let alloc = cluster.get(&format!("/v1/allocation/{id}"));
    let port = &alloc["AllocatedResources"]["Shared"]["Ports"][0]["Value"];
    for limit in [-1, 0] {
        let path = format!("/v1/client/fs/readat/{id}?path=t/local/x&offset=2&limit={limit}");
        let read = eventually(SETTLE, || Some(curl(cluster, &path)).filter(|text| !text.is_empty()));
        assert_eq!(read, format!("80 sleep 127.0.0.1:{port}"));
    }
    alloc
}

fn fields_are_filled(cluster: &DevCluster, alloc: &Value) {
    let node = alloc["NodeID"].as_str().unwrap();
    assert!(alloc["Metrics"]["AllocationTime"].as_u64() > Some(0));
    let config = cluster.get("/v1/operator/scheduler/configuration");
    assert_eq!(config["SchedulerConfig"]["NodeLimitForFeasibilityChecks"], 0);
    let agent = cluster.get("/v1/agent/self");
    assert_eq!(
        [&agent["config"]["Version"]["Version"], &agent["member"]["Tags"]["build"]],
        [&json!("2.0.5"); 2]
    );
    assert!(agent["stats"]["serf"].is_object());
    eventually(SETTLE, || {
        let stats = cluster.get(&format!("/v1/client/stats?node_id={node}"));
        (stats["CPUTicksConsumed"].as_f64()? > 0.0).then_some(())
    });
    eventually(SETTLE, || {
        let text = curl(cluster, &format!("/v1/client/allocation/{}/stats", alloc["ID"].as_str()?));
        let stats: Value = serde_json::from_str(&text).ok()?;
        stats["Tasks"]["t"]["Pids"].as_object().map(|_| ())
    });
    let checks = curl(cluster, &format!("/v1/allocation/{}/checks", alloc["ID"].as_str().unwrap()));
    assert_eq!(checks.trim(), "null");
    let host = cluster.get(&format!("/v1/node/{node}"));
    assert_eq!(host["Meta"]["connect.log_level"], "info");
    let client = get(&format!("http://{}", host["HTTPAddr"].as_str().unwrap()), "/v1/agent/self");
    for key in ["heartbeat_ttl", "last_heartbeat"] {
        assert!(client["stats"]["client"][key].is_string(), "{key}: {}", client["stats"]);
    }
    cluster.nomadctl(&["node", "eligibility", "-disable", node]).expect(0);
    eventually(SETTLE, || {
        let events = curl(cluster, &format!("/v1/event/stream?topic=Node:{node}"));
        let frames = events.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let mut indexes =
            frames.filter_map(|frame| frame["Events"][0]["Payload"]["Node"]["LastAllocUpdateIndex"].as_u64());
        indexes.find(|index| *index > 0)
    });
    cluster.nomadctl(&["service", "delete", "none", "x"]).expect(1);
    cluster.nomadctl(&["acl", "token", "self"]).expect(1);
}

/// Metrics of a client that the usual dashboards show, after `nomad.client.`.
const OF_CLIENT: &str = "allocated.cpu allocated.memory allocated.disk unallocated.cpu unallocated.memory \
    unallocated.disk allocations.running allocations.pending allocations.terminal allocations.blocked \
    allocations.migrating tasks.running tasks.pending tasks.dead uptime host.cpu.total host.cpu.idle host.memory.total \
    host.memory.available host.disk.used_percent allocs.running allocs.restart allocs.oom_killed allocs.failed \
    allocs.complete allocs.cpu.allocated allocs.cpu.total_percent allocs.memory.allocated allocs.memory.max_allocated \
    allocs.memory.rss allocs.memory.usage allocs.memory.kernel_usage";

/// The same of a leader, after `nomad.`.
const OF_SERVER: &str = "runtime.alloc_bytes runtime.num_goroutines state.snapshotIndex raft.lastIndex raft.apply \
    raft.commitTime raft.fsm.apply nomad.broker.total_ready nomad.broker.total_unacked nomad.broker.wait_time \
    nomad.blocked_evals.total_blocked nomad.blocked_evals.total_escaped nomad.blocked_evals.total_quota_limit \
    nomad.blocked_evals.cpu nomad.heartbeat.active nomad.job_status.running nomad.job_summary.running \
    nomad.plan.queue_depth nomad.plan.evaluate nomad.plan.submit nomad.plan.apply nomad.worker.dequeue_eval \
    nomad.worker.invoke_scheduler.service nomad.fsm.register_job nomad.client.register nomad.client.update_alloc \
    nomad.rpc.request nomad.rpc.query nomad.job.register";

fn dashboards_find_their_metrics(cluster: &DevCluster, alloc: &Value) {
    let node = cluster.get(&format!("/v1/node/{}", alloc["NodeID"].as_str().unwrap()));
    let client = format!("http://{}", node["HTTPAddr"].as_str().unwrap());
    let scrape = |address: &str, prefix: &str, names: &str| {
        let url = format!("{address}/v1/metrics?format=prometheus");
        eventually(SETTLE, || {
            let text = run(Command::new("curl").args(["-s", "--max-time", "10", &url])).stdout;
            let has = |name: &str| text.contains(&format!("# TYPE {prefix}{} ", name.replace('.', "_")));
            let complete = names.split_whitespace().all(has);
            complete.then_some(text)
        })
    };
    let scraped =
        scrape(&client, "nomad_client_", OF_CLIENT) + &scrape(&cluster.address, "nomad_", OF_SERVER);
    for label in ["node_status=", "node_scheduling_eligibility=", "disk=", "quantile="] {
        assert!(scraped.contains(label), "{label}");
    }
    let (_, table) = include_str!("../../docs/production.md").split_once("| missing | why |").unwrap();
    let cells = table.lines().skip(2).map_while(|row| row.split('|').nth(1));
    for name in cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)) {
        let start = format!("# TYPE nomad_{} ", name.replace('.', "_")).replace("* ", "");
        assert!(!scraped.contains(&start), "the manual says that {name} is missing");
    }
}
