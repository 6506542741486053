//! Constant load through the mesh while instances come, fail and go.

use std::fs;
use std::time::Instant;

use super::hosts::{Alloc, Hosts, until};
use super::jobs::{group, health_check, job, meshed, task, web_task};

/// Writes one line for each request: the answer, or `lost`.
const LOAD: &str = r#"exec /usr/bin/python3 - <<'END'
import http.client, os, time
while not os.path.exists(os.environ["NOMAD_ALLOC_DIR"] + "/go"):
    time.sleep(0.05)
log = open(os.environ["NOMAD_ALLOC_DIR"] + "/requests", "w", buffering=1)
while True:
    try:
        connection = http.client.HTTPConnection(os.environ["NOMAD_UPSTREAM_ADDR_api"], timeout=20)
        connection.request("GET", "/")
        print(connection.getresponse().read().decode() or "lost", file=log)
    except Exception as error:
        print("lost", repr(error), file=log)
    time.sleep(0.01)
END"#;

const EVERYWHERE: &str = "count = 3\nspread {\nattribute = \"${node.unique.name}\"\n}\n";

fn api(version: &str) -> String {
    let update = "update {\ncanary = 3\nmax_parallel = 3\nauto_promote = true\nmin_healthy_time = \"1s\"\n}\nshutdown_delay = \"2s\"\n";
    let service = meshed("api", "9001", &[], &health_check("expose = true"));
    let server = web_task(&format!("{version}-${{NOMAD_ALLOC_ID}}"), "9001");
    job("default", "api", &[group("api", "", &[EVERYWHERE, update, &service, &server].concat())])
}

struct Load(Vec<Alloc>);

impl Load {
    fn lines(&self) -> Vec<Vec<String>> {
        let lines = |alloc: &Alloc| {
            fs::read_to_string(alloc.file("alloc/requests"))
                .unwrap_or_default()
                .lines()
                .map(str::to_owned)
                .collect()
        };
        self.0.iter().map(lines).collect()
    }

    fn lost(&self) -> Vec<String> {
        self.lines().concat().into_iter().filter(|line| line.starts_with("lost")).collect()
    }

    #[track_caller]
    fn assert_none_lost(&self) {
        let logs: Vec<String> = self.0.iter().map(|alloc| alloc.proxy_log("load")).collect();
        assert_eq!(self.lost(), [""; 0], "{}", logs.concat());
    }

    /// Whether the last 20 answers of every caller are like this.
    fn gets_only(&self, matches: impl Fn(&str) -> bool) -> bool {
        self.lines()
            .iter()
            .all(|lines| lines.len() > 20 && lines.iter().rev().take(20).all(|line| matches(line)))
    }
}

pub(crate) fn lose_no_request() {
    let hosts = Hosts::start("no_consul = true", 3);
    let is_deployed = |version: u64| {
        let deployment = hosts.get("/v1/job/api/deployment");
        deployment["JobVersion"] == version && deployment["Status"] == "successful"
    };
    hosts.submit(&api("v1")).expect(0);
    until(|| is_deployed(0));
    let bridges =
        || ["client1", "client2", "client3"].map(|host| hosts.sh(host, "ip -br link show nomad").expect(0));
    let first_bridges = bridges();

    let callers =
        group("load", "", &[EVERYWHERE, &meshed("load", "", &[("api", 8080)], ""), &task(LOAD, "")].concat());
    let load = Load(hosts.run("default", "load", &job("default", "load", &[callers]), 3));
    load.0.iter().for_each(|alloc| fs::write(alloc.file("alloc/go"), "").unwrap());
    until(|| load.gets_only(|line| line.starts_with("v1")));

    hosts.submit(&api("v2")).expect(0);
    until(|| is_deployed(1));
    let has_ended = |stub: &&serde_json::Value| stub["ClientStatus"] == "complete";
    until(|| hosts.get("/v1/job/api/allocations").as_array().unwrap().iter().filter(has_ended).count() == 3);
    until(|| load.gets_only(|line| line.starts_with("v2")));
    load.assert_none_lost();

    assert_eq!(bridges(), first_bridges, "a new MAC address cuts callers off");

    let instances = hosts.running("default", "api");
    assert_eq!(instances.iter().map(|alloc| &alloc.host).collect::<std::collections::BTreeSet<_>>().len(), 3);
    fs::write(instances[0].file("alloc/down"), "").unwrap();
    until(|| hosts.health("api").contains(&"critical".to_owned()));
    let critical = Instant::now();
    until(|| load.0.iter().all(|alloc| alloc.proxy().routes().unwrap().endpoints.len() == 2));
    eprint!("(out of upstreams after {} ms) ", critical.elapsed().as_millis());
    until(|| load.gets_only(|line| !line.contains(&instances[0].id)));
    load.assert_none_lost();

    hosts.cli(&format!("alloc signal -s SIGKILL -task app {}", instances[1].id)).expect(0);
    until(|| load.gets_only(|line| line.contains(&instances[2].id)));
    assert!(load.lost().len() <= load.0.len(), "at most the requests in flight: {:?}", load.lost());
    eprint!("({} requests) ", load.lines().concat().len());
}
