//! Manual interventions in running jobs: restart, signal, replace, evaluate again, clean up.

use serde_json::Value;

use crate::cluster::{DevCluster, SETTLE, task_pids};
use crate::process::eventually;

const JOB: &str = r#"job "work" {
  group "g" {
    count = 2
    reschedule {
      attempts  = 0
      unlimited = false
    }
    restart {
      attempts = 0
      mode     = "fail"
    }
    update {
      min_healthy_time = "100ms"
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "trap 'echo heard' USR1; trap 'exit 3' USR2; echo ready; while :; do sleep 0.1; done"]
      }
      resources {
        cpu    = 20
        memory = 16
      }
    }
  }
}
"#;

fn ids(allocs: &[Value]) -> Vec<String> {
    let mut ids: Vec<String> = allocs.iter().map(|alloc| alloc["ID"].as_str().unwrap().to_owned()).collect();
    ids.sort();
    ids
}

/// Waits until the task has printed exactly `text`. It prints "ready" once it has set its traps.
fn await_output(cluster: &DevCluster, alloc: &str, text: &str) {
    eventually(SETTLE, || (cluster.nomadctl(&["alloc", "logs", alloc]).stdout == text).then_some(()));
}

/// Signals, restarts in place and by replacement, forced rescheduling, garbage collection.
pub(crate) fn people_step_in() {
    let mut cluster = DevCluster::start("step-in", &["-servers", "1", "-clients", "1"]);
    let file = cluster.dir.write("work.nomad.hcl", JOB);
    cluster.nomadctl(&["job", "run", file.to_str().unwrap()]).expect(0);
    let first = ids(&cluster.await_running("work", 2));

    await_output(&cluster, &first[0], "ready\n");
    cluster.nomadctl(&["alloc", "signal", "-s", "SIGUSR1", &first[0]]).expect(0);
    await_output(&cluster, &first[0], "ready\nheard\n");

    let pids = |ids: &[String]| ids.iter().map(|id| task_pids(id)).collect::<Vec<_>>();
    let before = pids(&first);
    let printed = cluster.nomadctl(&["job", "restart", "-yes", "-batch-size", "2", "work"]).expect(0);
    assert!(printed.contains("Restarting 2 allocations"), "{printed}");
    let anew =
        |now: &[Vec<u32>]| now.iter().zip(&before).all(|(now, old)| !now.is_empty() && now[0] != old[0]);
    eventually(SETTLE, || anew(&pids(&first)).then_some(()));
    assert_eq!(ids(&cluster.await_running("work", 2)), first, "restarted in place");

    cluster.nomadctl(&["job", "restart", "-yes", "-reschedule", "-batch-size", "2", "work"]).expect(0);
    let second = ids(&cluster.await_running("work", 2));
    assert!(second.iter().all(|id| !first.contains(id)), "replaced: {first:?} {second:?}");

    // Its policy leaves a failed one alone, until somebody insists.
    await_output(&cluster, &second[0], "ready\n");
    cluster.nomadctl(&["alloc", "signal", "-s", "SIGUSR2", &second[0]]).expect(0);
    let failed = format!("/v1/allocation/{}", second[0]);
    eventually(SETTLE, || (cluster.get(&failed)["ClientStatus"] == "failed").then_some(()));
    cluster.nomadctl(&["job", "eval", "work"]).expect(0);
    cluster.await_running("work", 1);
    cluster.nomadctl(&["job", "eval", "-force-reschedule", "work"]).expect(0);
    cluster.await_running("work", 2);

    cluster.nomadctl(&["system", "reconcile", "summaries"]).expect(0);
    let summary = || cluster.get("/v1/job/work/summary")["Summary"]["g"].clone();
    assert_eq!((&summary()["Running"], &summary()["Failed"]), (&2.into(), &1.into()));
    cluster.nomadctl(&["job", "stop", "work"]).expect(0);
    eventually(SETTLE, || (summary()["Running"] == 0).then_some(()));
    cluster.nomadctl(&["system", "gc"]).expect(0);
    eventually(SETTLE, || cluster.get("/v1/job/work").is_null().then_some(()));
    assert!(cluster.get(&failed).is_null(), "its allocations are forgotten, too");
    cluster.interrupt();
}
