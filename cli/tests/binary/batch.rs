//! Batch work: how jobs end, and simulated nodes that take it.

use serde_json::Value;

use crate::cluster::{DevCluster, SETTLE};
use crate::process::{eventually, nomadctl};

/// A job that is dispatched with the command to run.
fn dispatched(name: &str, cpu: u32) -> String {
    format!(
        r#"job "{name}" {{
  type = "batch"
  parameterized {{
    meta_required = ["command"]
  }}
  group "g" {{
    restart {{
      attempts = 0
      mode     = "fail"
    }}
    reschedule {{
      attempts  = 0
      unlimited = false
    }}
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/sh"
        args    = ["-c", "eval \"$NOMAD_META_command\""]
      }}
      resources {{
        cpu    = {cpu}
        memory = 10
      }}
    }}
  }}
}}
"#
    )
}

const GPU: &str = r#"job "gpu" {
  type = "batch"
  group "g" {
    task "t" {
      driver = "mock_driver"
      config {
        run_for = "100ms"
      }
      resources {
        device "gpu" {}
      }
    }
  }
}
"#;

fn submit(cluster: &DevCluster, name: &str, job: &str) {
    let file = cluster.dir.write(&format!("{name}.nomad.hcl"), job);
    cluster.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
}

fn child(cluster: &DevCluster, parent: &str) -> Option<String> {
    let jobs = cluster.get(&format!("/v1/jobs?prefix={parent}/"));
    jobs[0]["ID"].as_str().map(ToOwned::to_owned)
}

/// Whoever waits for a dispatched job learns whether all of it succeeded; a killed task never looks like a success.
pub(crate) fn ends_are_told() {
    let mut cluster = DevCluster::start("batch", &["-servers", "1", "-clients", "1", "-sim-nodes", "1"]);
    submit(&cluster, "work", &dispatched("work", 10));
    submit(&cluster, "large", &dispatched("large", 1_000_000));
    submit(&cluster, "gpu", GPU);
    let address = cluster.address.clone();
    let dispatch = |job: &str, command: &str| {
        nomadctl(&address, &["job", "dispatch", "-wait", "-meta", &format!("command={command}"), job])
    };
    dispatch("work", "true").expect(0);
    let killed = dispatch("work", "kill -9 $$");
    assert!(killed.stderr.contains("did not succeed: 1 failed of 1 wanted"), "{killed:?}");
    killed.expect(2);
    let events = |alloc: &Value| alloc["TaskStates"]["t"]["Events"].as_array().cloned().unwrap_or_default();
    let allocs = cluster.get("/v1/allocations");
    let events: Vec<Value> = allocs.as_array().into_iter().flatten().flat_map(events).collect();
    let exit = events.iter().find(|event| event["Signal"] == 9).unwrap();
    assert_eq!((&exit["ExitCode"], &exit["Details"]["exit_code"]), (&137.into(), &"137".into()));

    std::thread::scope(|scope| {
        let waiting = scope.spawn(|| dispatch("large", "true"));
        let child = eventually(SETTLE, || child(&cluster, "large"));
        cluster.nomadctl(&["job", "stop", "-detach", "-yes", &child]).expect(0);
        let stopped = waiting.join().unwrap();
        assert!(stopped.stderr.contains("was stopped: 1 never placed of 1 wanted"), "{stopped:?}");
        stopped.expect(1);
    });

    // What a simulated node offers it can hand out; it has no files, and says so at once.
    let alloc = eventually(SETTLE, || {
        let alloc = cluster.get("/v1/job/gpu/allocations")[0].clone();
        assert_ne!(alloc["ClientStatus"], "failed", "{alloc}");
        (alloc["ClientStatus"] == "complete").then_some(alloc)
    });
    let logs = cluster.nomadctl(&["alloc", "logs", alloc["ID"].as_str().unwrap()]);
    assert!(logs.stderr.contains("simulated node"), "{logs:?}");
    cluster.interrupt();
}

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}

/// A job of two instances that run a script.
fn plain(script: &str) -> String {
    dispatched("plain", 10)
        .replace("parameterized {", "meta {")
        .replace(r#"meta_required = ["command"]"#, &format!("command = {script:?}"))
        .replace("    restart {", "    count = 2\n    restart {")
}

/// Scripts get exit codes, logs and ids without a loop over the API.
pub(crate) fn scripts_get_results() {
    let mut cluster = DevCluster::start("results", &["-servers", "1", "-clients", "1"]);
    let run = |job: &str, flags: &[&str]| {
        let file = cluster.dir.write("job.nomad.hcl", job);
        cluster.nomadctl(&[&["job", "run"], flags, &[file.to_str().unwrap()]].concat())
    };
    let refused = run(&dispatched("work", 10), &["-wait"]);
    assert!(refused.code == 1 && refused.stderr.contains("neither periodic nor"), "{refused:?}");
    assert_eq!(cluster.nomadctl(&["job", "status", "-json"]).expect(0), "[]\n");

    let failed =
        run(&plain("echo out$NOMAD_ALLOC_INDEX; printf oops >&2; exit 42"), &["-exit-code", "-logs"]);
    assert!(failed.stdout.ends_with("out0\nout1\n") && failed.stderr.contains("oops\nJob "), "{failed:?}");
    failed.expect(42);
    let all = cluster.nomadctl(&["alloc", "logs", "-f", "-job", "-all", "plain"]).expect(0);
    assert!(all.contains(" t | out0\n") && all.contains(" t | out1\n"), "{all}");
    assert_eq!(json(&run(&plain("true"), &["-wait", "-json-output"]).expect(0))["JobID"], "plain");

    submit(&cluster, "work", &dispatched("work", 10));
    let dispatch =
        ["job", "dispatch", "-json", "-exit-code", "-idempotency-token=once", "-meta=command=exit 7", "work"];
    for _ in 0..2 {
        let answer = json(&cluster.nomadctl(&dispatch).expect(7));
        assert_eq!(answer["DispatchedJobID"], child(&cluster, "work").unwrap());
    }
    let listed = cluster.nomadctl(&["job", "status", "-json"]).expect(0);
    assert_eq!(json(&listed).as_array().unwrap().len(), 3);
    assert_eq!(listed.trim_end(), frontend::format::canonical_json(&json(&listed)));
    cluster.interrupt();
}

/// Copies beyond `max_concurrent` wait in a queue that can be read, and stopped as a whole.
pub(crate) fn queue_is_shown_and_stopped() {
    let mut cluster = DevCluster::start("queue", &["-servers", "1", "-clients", "1"]);
    submit(
        &cluster,
        "work",
        &dispatched("work", 10).replace("meta_required", "max_concurrent = 1\nmeta_required"),
    );
    let ok = |args: &[&str]| cluster.nomadctl(args).expect(0);
    let dispatch = |priority: &str| {
        let answer =
            ok(&["job", "dispatch", "-json", "-priority", priority, "-meta=command=exec sleep 900", "work"]);
        json(&answer)["DispatchedJobID"].as_str().unwrap().to_owned()
    };
    let first = dispatch("50");
    cluster.await_running(&first, 1);
    let [low, high, last] = ["20", "80", "20"].map(dispatch);
    eventually(SETTLE, || {
        let queue = json(&ok(&["job", "queue", "-json"]));
        queue.as_array()?.iter().map(|job| &job["JobID"]).eq([&high, &low, &last]).then_some(())
    });
    for text in [ok(&["job", "status", &low]), ok(&["explain", "job", &low])] {
        assert!(text.contains("Number 2 of 3 in the queue for max_concurrent of default/work"), "{text}");
        assert!(!text.contains("Nodes that take it"), "{text}");
    }
    ok(&["job", "stop", "-detach", &first]);
    cluster.await_running(&high, 1);

    assert!(ok(&["job", "stop", "work/*"]).contains("Cancelling job stop"));
    cluster.nomadctl(&["job", "stop", "-yes", "-filter", "", "work/*"]).expect(1);
    let stop = |flag: &str| json(&ok(&["job", "stop", "-yes", "-json", flag, "work/*"]));
    assert_eq!(stop("-filter=Priority == 20").as_array().unwrap().len(), 2);
    assert_eq!(cluster.running(&high).len(), 1);
    stop("-detach");
    cluster.await_running(&high, 0);
    assert_eq!(cluster.get("/v1/job/work")["Stop"], false);
    cluster.interrupt();
}
