//! The usage that clients keep: who may read it, and what counts towards it.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::cluster::{DevCluster, SETTLE, free_port};
use crate::http::Request;
use crate::process::{Running, eventually, run};
use crate::shell_job::{Lines, shell_job};
use crate::work_dir::WorkDir;

/// An agent with ACLs.
struct Agent {
    address: String,
    _process: Running,
}

impl Agent {
    fn start(dir: &WorkDir, name: &str, rpc: u16, part: &str) -> Self {
        let http = free_port();
        let config = format!(
            "data_dir = \"{}/{name}\"\nbind_addr = \"127.0.0.1\"\nports {{ http = {http} rpc = {rpc} }}\n\
             tls {{ insecure = true }}\nacl {{ enabled = true }}\n{part}\n",
            dir.path().display(),
        );
        let config = dir.write(&format!("{name}.hcl"), &config);
        let process = Running::start(dir.path(), &["agent", "-config", config.to_str().unwrap()]);
        Self { address: format!("http://127.0.0.1:{http}"), _process: process }
    }

    fn request(&self, token: &str, method: &str, path: &str) -> Request {
        Request::new(method, &format!("{}{path}", self.address)).token(token)
    }
}

pub(crate) fn is_not_inherited_with_a_namespace() {
    let (dir, rpc) = (WorkDir::new("usage"), free_port());
    let server = Agent::start(&dir, "server", rpc, "server { enabled = true bootstrap_expect = 1 }");
    let part =
        format!("client {{ enabled = true servers = [\"127.0.0.1:{rpc}\"] }}\nplugin \"mock_driver\" {{}}");
    let client = Agent::start(&dir, "client", free_port(), &part);

    let secret = |token: Value| token["SecretID"].as_str().map(str::to_owned);
    let root = eventually(SETTLE, || secret(server.request("", "PUT", "/v1/acl/bootstrap").json()));
    let put = |path, body: Value| server.request(&root, "PUT", path).body(&body.to_string()).json();
    put("/v1/acl/policy/lab", json!({ "Name": "lab", "Rules": r#"namespace "lab" { policy = "read" }"# }));
    let team = secret(put("/v1/acl/token", json!({ "Type": "client", "Policies": ["lab"] }))).unwrap();
    let node = eventually(SETTLE, || {
        server.request(&root, "GET", "/v1/nodes").json()[0]["ID"].as_str().map(str::to_owned)
    });

    // Only servers may set `min_job_index`.
    let series = format!("/v1/client/usage/tasks?namespace=lab&job=web&node_id={node}&min_job_index=0");
    let count =
        |agent: &Agent, token: &str| agent.request(token, "GET", &series).json().as_array().map(Vec::len);
    let move_in = || {
        let task = json!({ "Name": "server", "Driver": "mock_driver", "Config": { "run_for": "1h" } });
        let groups = json!([{ "Name": "app", "Tasks": [task] }]);
        put("/v1/namespace", json!({ "Name": "lab" }));
        put("/v1/jobs", json!({ "Job": { "ID": "web", "Namespace": "lab", "TaskGroups": groups } }));
    };

    move_in();
    eventually(SETTLE, || (count(&client, &team) == Some(1)).then_some(()));
    for path in ["/v1/job/web?namespace=lab&purge=true", "/v1/namespace/lab"] {
        eventually(SETTLE, || server.request(&root, "DELETE", path).succeeds().then_some(()));
    }
    move_in();
    eventually(SETTLE, || (count(&server, &root) == Some(2)).then_some(()));

    assert_eq!([count(&server, &team), count(&client, &team)], [Some(1); 2]);
    let summary = server.request(&team, "GET", "/v1/jobs/usage?namespace=lab&job=web").json();
    assert_eq!(summary["Tasks"][0]["Used"]["Allocations"], 1, "{summary}");
}

/// Builds the stand-in for NVIDIA's library, and returns its directory.
pub(crate) fn fake_nvml() -> WorkDir {
    let libraries = WorkDir::new("nvml");
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../testdata/nvml/fake.c");
    let library = libraries.path().join("libnvidia-ml.so.1");
    run(Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(library).arg(source)).expect(0);
    libraries
}

/// Of the two H200 in `testdata/nvml`, one is busy and the other has nothing to do.
pub(crate) fn tells_busy_gpus_from_idle_ones() {
    let libraries = fake_nvml();
    let search_path = format!("LD_LIBRARY_PATH={}", libraries.path().display());
    let mut cluster =
        DevCluster::start_under_env("gpu-usage", &search_path, &["-servers", "1", "-clients", "1"]);

    let jobs = ["train", "serve"];
    for id in jobs {
        let task = "resources {\n device \"nvidia/gpu/NVIDIA H200\" {}\n}\n\
                    template {\n data = \"NVIDIA_VISIBLE_DEVICES=all\"\n destination = \"local/env\"\n env = true\n}";
        // A template cannot widen the task's cards.
        let script = "test $NVIDIA_VISIBLE_DEVICES != all && exec sleep 900";
        let file = cluster.dir.write("job.hcl", &shell_job(id, script, Lines { task, ..Lines::default() }));
        cluster.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    }

    let mut means = jobs.map(|id| {
        let seconds =
            || cluster.get(&format!("/v1/jobs/usage?job={id}"))["Tasks"][0]["Used"]["Seconds"].as_u64();
        eventually(SETTLE, || seconds().filter(|seconds| *seconds > 0));
        let table = cluster.nomadctl(&["job", "usage", id]).expect(0);
        table.split_whitespace().find(|cell| cell.ends_with('%')).unwrap_or_default().to_owned()
    });
    means.sort();
    assert_eq!(means, ["0%", "97%"]);
    cluster.interrupt();
}

/// The kernel counts it as page cache, but cannot drop it: a database would be killed at a limit that leaves it out.
pub(crate) fn includes_shared_memory() {
    let mut cluster = DevCluster::start("shared-usage", &["-servers", "1", "-clients", "1"]);
    let program = "import mmap, time; m = mmap.mmap(-1, 80 << 20); m[::4096] = bytes(20480); time.sleep(900)";
    let lines = Lines { task: "resources {\n memory = 256\n}", ..Lines::default() };
    let file = cluster
        .dir
        .write("job.hcl", &shell_job("db", &format!("exec /usr/bin/python3 -c '{program}'"), lines));
    cluster.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);

    let suggested = || cluster.get("/v1/jobs/usage?job=db")["Tasks"][0]["Suggested"]["MemoryMB"].as_u64();
    let megabytes = eventually(SETTLE, || suggested().filter(|megabytes| *megabytes >= 100));
    assert!(megabytes < 200, "it is counted twice in {megabytes} MiB");
    cluster.interrupt();
}
