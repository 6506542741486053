//! Details of Nomad that public job files, scripts and dashboards rely on.

use std::process::Command;

use serde_json::{Value, json};

use crate::cluster::{DevCluster, SETTLE, get, sleep_job};
use crate::process::{Finished, eventually, run};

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
    let alloc = a_task_finds_its_ports(&cluster);
    fields_are_filled(&cluster, &alloc);
    dashboards_find_their_metrics(&cluster, &alloc);
    cluster.interrupt();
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

fn dashboards_find_their_metrics(cluster: &DevCluster, alloc: &Value) {
    let node = cluster.get(&format!("/v1/node/{}", alloc["NodeID"].as_str().unwrap()));
    let client = format!("http://{}", node["HTTPAddr"].as_str().unwrap());
    let of_client = "allocs.cpu.allocated allocs.memory.allocated host.cpu.total tasks.running allocations.blocked \
                     allocations.migrating node_status node_scheduling_eligibility \"disk\"";
    let of_server = "nomad.broker. blocked_evals.cpu raft.lastIndex runtime.alloc_bytes num_goroutines";
    for (address, names) in [(&client, of_client), (&cluster.address, of_server)] {
        eventually(SETTLE, || {
            let metrics = get(address, "/v1/metrics").to_string();
            names.split_whitespace().all(|name| metrics.contains(name)).then_some(())
        });
    }
}
