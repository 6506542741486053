//! Pipelines of groups with `depends_on`, as commands and pages show them.

use serde_json::Value;

use crate::cluster::DevCluster;

const ONE_GPU: &str = r#"[{"Count": 1, "CPU": 8000, "MemoryMB": 8192, "GPUs": 1}]"#;

/// Returns the manual's pipeline under another ID, with mock tasks of which `train` exits with `code`.
fn pipeline(id: &str, code: u8, extra: &str) -> String {
    let mut blocks = include_str!("../../docs/dependencies.md").split("```");
    let example = blocks.find_map(|block| block.strip_prefix("hcl\njob \"model\" {")).unwrap();
    let body = example
        .replace("docker", "mock_driver")
        .replace(r#"image = "example/model:1""#, r#"run_for = "100ms""#)
        .replace("args  = [group.key]", &format!(r#"exit_code = group.key == "train" ? {code} : 0"#));
    let no_retries = "restart { attempts = 0 }\nreschedule { attempts = 0 }\ntask ";
    format!("job {id:?} {{\n{extra}{}", body.replace("task ", no_retries))
}

/// Lists the groups that a job has run, in order, each with its result.
fn steps(cluster: &DevCluster, id: &str) -> Vec<String> {
    let mut allocs = cluster.get(&format!("/v1/job/{id}/allocations")).as_array().unwrap().clone();
    allocs.sort_by_key(|alloc| alloc["CreateIndex"].as_u64());
    let step =
        |alloc: &Value| ["TaskGroup", "ClientStatus"].map(|key| alloc[key].as_str().unwrap()).join(" ");
    allocs.iter().map(step).collect()
}

pub(crate) fn steps_share_one_gpu() {
    let fleet = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&fleet, ONE_GPU).unwrap();
    let flags = ["-servers", "1", "-clients", "0", "-sim-fleet", fleet.path().to_str().unwrap()];
    let mut cluster = DevCluster::start("pipeline", &flags);
    let write = |id: &str, code: u8, extra: &str| {
        cluster.dir.write(&format!("{id}.hcl"), &pipeline(id, code, extra)).to_str().unwrap().to_owned()
    };
    let succeed = |args: &[&str]| cluster.nomadctl(args).expect(0);

    succeed(&["job", "run", &write("model", 0, "parameterized {}")]);
    let dispatched: Value =
        serde_json::from_str(&succeed(&["job", "dispatch", "-wait", "-json", "model"])).unwrap();
    let child = dispatched["DispatchedJobID"].as_str().unwrap();
    assert_eq!(steps(&cluster, child), ["prepare complete", "train complete", "evaluate complete"]);

    let later = write("later", 0, r#"depends_on { job = "broken" }"#);
    let reports = [
        cluster.nomadctl(&["job", "plan", &later]).expect(1),
        succeed(&["job", "run", &later]),
        succeed(&["job", "status", "later"]),
        succeed(&["job", "status", "-json", "later"]),
        succeed(&["job", "queue"]),
        succeed(&["explain", "job", "later"]),
        cluster.get("/v1/ui/job/later").to_string(),
    ];
    for report in reports {
        assert!(report.contains("to run (no such job is registered)"), "{report}");
    }

    for file in [write("broken", 3, ""), later] {
        let failed = cluster.nomadctl(&["job", "run", "-wait", &file]);
        assert!(failed.stderr.contains(r#"Group "evaluate" failed: its dependency"#), "{}", failed.stderr);
        failed.expect(2);
    }
    assert_eq!(steps(&cluster, "broken"), ["prepare complete", "train failed"]);
    assert!(steps(&cluster, "later").is_empty());
    cluster.interrupt();
}
