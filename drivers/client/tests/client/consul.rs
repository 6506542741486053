//! Services in a double of the Consul agent, and the health that depends on them.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{AllocId, Check, CheckRestart, ClientStatus, Job, Nanos, Service, Update};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use crate::fixture::{Host, block_on, eventually, id, shell};
use crate::services::{port, service};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("an_agent_of_consul_hears_of_the_services_that_are_its_own", consul),
    ("edited_and_removed_checks_leave_consul", edited_checks),
    ("an_allocation_is_healthy_only_once_consul_has_its_service", refused_service),
    ("an_allocation_is_not_healthy_while_consul_is_down", outage),
    ("health_and_restarts_follow_the_checks_that_consul_runs", checks_run_by_consul),
    ("a_restart_of_consul_restarts_no_task", restarted_consul),
    ("a_consul_that_has_lost_its_services_soon_gets_them_again", emptied_consul),
    ("only_an_old_consul_goes_without_the_newer_fields_of_checks", newer_fields),
];

/// An agent of Consul: it keeps services, and writes down what it is told.
#[derive(Default)]
struct Agent {
    /// A name that the token may not write, while it may not.
    forbidden: Option<&'static str>,
    down: bool,
    /// Whether it is older than 1.11.
    old: bool,
    /// The number of requests for its checks.
    polls: usize,
    checks: BTreeMap<String, serde_json::Value>,
    services: BTreeMap<String, serde_json::Value>,
    told: Vec<String>,
}

impl Agent {
    /// The status, and the answer.
    fn answer(&mut self, method: &str, path: &str, body: &[u8]) -> (u16, String) {
        let body: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
        let last_segment = path.rsplit('/').next().expect("a segment");
        match (method, path) {
            _ if self.down => return (503, "Unavailable".to_owned()),
            ("GET", path) if path.starts_with("/v1/agent/checks") => {
                self.polls += 1;
                return (200, serde_json::to_string(&self.checks).expect("JSON"));
            }
            ("PUT", path) if path.starts_with("/v1/agent/check/deregister/") => {
                self.checks.remove(last_segment).expect("a check that is there");
            }
            ("GET", "/v1/agent/self") => {
                return (
                    200,
                    r#"{"Config":{"Version":"1.20.1","Datacenter":"dc7","NodeName":"n"}}"#.to_owned(),
                );
            }
            ("GET", "/v1/agent/services") => {
                return (200, serde_json::to_string(&self.services).expect("JSON"));
            }
            ("PUT", "/v1/agent/service/register") if body["Name"].as_str() == self.forbidden => {
                return (403, "Permission denied".to_owned());
            }
            ("PUT", _) if self.old && body["Checks"][0].get("FailuresBeforeWarning").is_some() => {
                return (400, "Request decode failed".to_owned());
            }
            ("PUT", "/v1/agent/service/register") => {
                let text = |key: &str| body[key].as_str().expect(key).to_owned();
                self.told.push(format!("register {} {}:{}", text("Name"), text("Address"), body["Port"]));
                for mut check in body["Checks"].as_array().expect("checks").iter().cloned() {
                    check["ServiceID"] = body["ID"].clone();
                    self.checks.insert(check["CheckID"].as_str().expect("id").to_owned(), check);
                }
                self.services.insert(text("ID"), body);
            }
            ("PUT", path) if path.starts_with("/v1/agent/service/deregister/") => {
                let known = self.services.remove(last_segment).expect("a service that is there");
                self.told.push(format!("deregister {}", known["Name"].as_str().expect("name")));
            }
            ("PUT", path) if path.starts_with("/v1/agent/check/update/") => {
                self.checks.get_mut(last_segment).expect("a check that is there")["Status"] =
                    body["Status"].clone();
                self.told.push(format!("check {}", body["Status"].as_str().expect("status")));
            }
            other => panic!("{other:?}"),
        }
        (200, String::new())
    }
}

async fn serve(agent: Arc<parking_lot::Mutex<Agent>>) -> String {
    use tokio::io::{AsyncBufReadExt, BufReader};
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("listener");
    let address = listener.local_addr().expect("address").to_string();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let mut stream = BufReader::new(stream);
            let (mut first, mut length) = (String::new(), 0);
            stream.read_line(&mut first).await.expect("a request");
            loop {
                let mut line = String::new();
                stream.read_line(&mut line).await.expect("a header");
                if line.trim().is_empty() {
                    break;
                }
                if let Some(number) = line.to_lowercase().strip_prefix("content-length:") {
                    length = number.trim().parse().expect("a length");
                }
            }
            let mut body = vec![0; length];
            stream.read_exact(&mut body).await.expect("a body");
            let mut words = first.split(' ');
            let (method, path) = (words.next().expect("method"), words.next().expect("path"));
            let (status, answer) = agent.lock().answer(method, path, &body);
            let answer =
                format!("HTTP/1.1 {status} Status\r\ncontent-length: {}\r\n\r\n{answer}", answer.len());
            // Who has heard enough may be gone.
            let _ = stream.write_all(answer.as_bytes()).await;
        }
    });
    address
}

fn consul() {
    block_on(async {
        let host = Host::new();
        let agent = Arc::<parking_lot::Mutex<Agent>>::default();
        let client = client_of(&host, &agent).await;
        let node = client.node_id().to_string();
        let stale = serde_json::json!({ "Name": "stale", "Meta": { "nomadctl-node": &node } });
        let foreign = serde_json::json!({ "Name": "foreign", "Meta": { "nomadctl-node": "another" } });
        let stale = [("_nomad-task-gone".to_owned(), stale), ("_nomad-task-x".to_owned(), foreign)];
        agent.lock().services.extend(stale);
        let alloc = id();
        let mut job = shell("service", 0, "exec sleep 60");
        let check = Check {
            name: "up".to_owned(),
            check_type: "script".into(),
            command: "/bin/true".to_owned(),
            initial_status: "warning".into(),
            interval: Nanos::from_secs(1),
            timeout: Nanos::from_secs(5),
            ..Check::default()
        };
        let consul = |name| Service { provider: "consul".into(), ..service(name) };
        let mut own = Service { checks: vec![check], enable_tag_override: true, ..consul("web") };
        own.meta.insert("team".to_owned(), "t-${NOMAD_ALLOC_INDEX}".to_owned());
        own.canary_meta.insert("team".to_owned(), "trial".to_owned());
        own.tagged_addresses.insert("lan".to_owned(), "10.0.0.7".to_owned());
        own.weights = Some(model::ServiceWeights { passing: 5, warning: 1 });
        agent.lock().forbidden = Some("alien");
        job.task_groups[0].tasks[0].services = vec![consul("alien"), own, service("native")];
        host.servers.assign_with(&Arc::new(job), &[alloc], &port(8_080));
        let told = || agent.lock().told.join(", ");
        let wanted = "register web 127.0.0.1:8080, check passing";
        eventually(|| told().replace("deregister stale, ", "").starts_with(wanted), told).await;
        let said = || host.events(alloc).contains("service \\\"alien\\\" is not registered");
        eventually(said, || host.events(alloc)).await;
        every_field_arrives(&host, &agent, alloc, &node).await;
        // It is tried again.
        agent.lock().forbidden = None;
        eventually(|| told().contains("register alien"), told).await;
        let update = host.servers.update_of(alloc).expect("update");
        let native: Vec<&str> = update.services.iter().map(|service| &*service.name).collect();
        assert_eq!(native, ["native"]);
        let version = || client.node().attributes.get("consul.version").map(ToString::to_string);
        assert_eq!(version().as_deref(), Some("1.20.1"));
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
        eventually(|| told().contains("deregister web"), told).await;
        client.shutdown(client::ShutdownMode::Leave).await;
        let left: Vec<String> = agent.lock().services.keys().cloned().collect();
        assert!(left.contains(&"_nomad-task-x".to_owned()), "{left:?}");
    });
}

/// Checks what Consul has of the service `web`, also as a canary and after its promotion.
async fn every_field_arrives(host: &Host, agent: &parking_lot::Mutex<Agent>, alloc: AllocId, node: &str) {
    let registered = || {
        let agent = agent.lock();
        agent.services.values().find(|service| service["Name"] == "web").cloned().expect("service")
    };
    let web = registered();
    let node_of = &web["Meta"]["nomadctl-node"];
    assert_eq!((&web["Meta"]["team"], node_of.as_str()), (&"t-0".into(), Some(node)), "{web}");
    assert_eq!(web["TaggedAddresses"]["lan"], serde_json::json!({ "Address": "10.0.0.7", "Port": 8_080 }));
    assert_eq!((&web["Weights"]["Passing"], &web["EnableTagOverride"]), (&5.into(), &true.into()));
    assert_eq!(web["Checks"][0]["Status"], "warning");
    for (canary, team) in [(true, "trial"), (false, "t-0")] {
        host.servers.change(alloc, |assignment, _| assignment.deployment = Some(canary));
        eventually(|| registered()["Meta"]["team"] == team, || registered().to_string()).await;
    }
}

async fn client_of(host: &Host, agent: &Arc<parking_lot::Mutex<Agent>>) -> client::Client {
    let mut config = host.config();
    let address = serve(Arc::clone(agent)).await;
    config.consul = Some(client::ConsulSettings { address, ..client::ConsulSettings::default() });
    host.client_with(config).await
}

/// Starts an allocation with the Consul service `web`.
async fn start_web(host: &Host) -> AllocId {
    let (alloc, mut job) = (id(), shell("service", 0, "exec sleep 600"));
    job.task_groups[0].migrate = None;
    job.task_groups[0].tasks[0].services = vec![Service { provider: "consul".into(), ..service("web") }];
    host.servers.assign_with(&Arc::new(job), &[alloc], &port(8_080));
    host.reach(alloc, ClientStatus::Running).await;
    alloc
}

/// Updates the service in place, in a deployment that gives it so many seconds to become healthy.
fn deploy(host: &Host, alloc: AllocId, deadline_secs: u8, edit: impl FnOnce(&mut Service)) {
    host.servers.change(alloc, |assignment, job| {
        assignment.deployment = Some(false);
        let job: &mut Job = Arc::make_mut(job);
        job.version += 1;
        job.job_modify_index += 1;
        job.task_groups[0].update = Some(Update {
            min_healthy_time: Nanos::ZERO,
            healthy_deadline: Nanos::from_secs(deadline_secs.into()),
            ..Update::default()
        });
        edit(&mut job.task_groups[0].tasks[0].services[0]);
    });
}

async fn await_health(host: &Host, alloc: AllocId, expected: bool) {
    let health = || Some(host.servers.update_of(alloc)?.healthy?.0);
    eventually(|| health() == Some(expected), || format!("{:?} {}", health(), host.events(alloc))).await;
}

fn edited_checks() {
    block_on(async {
        let (host, agent) = (Host::new(), Arc::default());
        let _client = client_of(&host, &agent).await;
        let alloc = start_web(&host).await;
        eventually(|| !agent.lock().services.is_empty(), || host.events(alloc)).await;

        let service_id = agent.lock().services.keys().next().cloned();
        let foreign =
            serde_json::json!({ "Name": "maintenance", "Status": "critical", "ServiceID": service_id });
        agent.lock().checks.insert("~maintenance".to_owned(), foreign);

        let check = |name: &str, script: &str| Check {
            name: name.to_owned(),
            check_type: "script".into(),
            command: "/bin/sh".to_owned(),
            args: vec!["-c".to_owned(), script.to_owned()],
            interval: Nanos::from_secs(1),
            timeout: Nanos::from_secs(30),
            ..Check::default()
        };
        let listed = || -> String {
            let describe = |check: &serde_json::Value| format!("{}={} ", check["Name"], check["Status"]);
            agent.lock().checks.values().map(describe).collect::<String>().replace('"', "")
        };
        for (checks, forbidden, expected) in [
            (vec![check("old", "true")], None, "old=passing "),
            (vec![check("new", "exit 2")], Some("web"), "old=critical "),
            (vec![check("new", "true")], None, "new=passing "),
            (vec![check("new", "exit 2")], None, "new=critical "),
            (vec![], None, ""),
        ] {
            agent.lock().forbidden = forbidden;
            deploy(&host, alloc, 120, |service| service.checks = checks);
            eventually(|| listed() == format!("{expected}maintenance=critical "), listed).await;

            // A result must outlast a slow restart of the agent.
            let ttls: Vec<_> =
                agent.lock().checks.values().filter_map(|check| check.get("TTL").cloned()).collect();
            assert_eq!(ttls, Vec::from_iter((!expected.is_empty()).then_some("693s")));
        }
    });
}

fn refused_service() {
    block_on(async {
        let (host, agent) = (Host::new(), Arc::default());
        let client = client_of(&host, &agent).await;
        let alloc = start_web(&host).await;
        deploy(&host, alloc, 120, |_| {});
        await_health(&host, alloc, true).await;

        // Consul still has the earlier revision, which must not count.
        agent.lock().forbidden = Some("web");
        deploy(&host, alloc, 2, |service| service.enable_tag_override = true);
        await_health(&host, alloc, false).await;
        let conditions = || format!("{:?}", client.conditions().list());
        eventually(|| conditions().contains("Consul refuses"), conditions).await;

        agent.lock().forbidden = None;
        deploy(&host, alloc, 120, |service| service.tags.clear());
        await_health(&host, alloc, true).await;
        eventually(|| !conditions().contains("Consul refuses"), conditions).await;

        // This one never gets as far as Consul.
        deploy(&host, alloc, 2, |service| service.name = "not a label".to_owned());
        await_health(&host, alloc, false).await;
    });
}

fn outage() {
    block_on(async {
        let host = Host::new();
        let agent = Arc::new(parking_lot::Mutex::new(Agent { down: true, ..Agent::default() }));
        let _client = client_of(&host, &agent).await;
        let alloc = start_web(&host).await;
        deploy(&host, alloc, 1, |_| {});
        await_health(&host, alloc, false).await;
        eventually(|| host.events(alloc).contains("is not registered"), || host.events(alloc)).await;

        deploy(&host, alloc, 120, |_| {});
        agent.lock().down = false;
        await_health(&host, alloc, true).await;
    });
}

fn checks_run_by_consul() {
    block_on(async {
        let (host, agent) = (Host::new(), Arc::default());
        let _client = client_of(&host, &agent).await;
        let alloc = start_web(&host).await;
        eventually(|| !agent.lock().services.is_empty(), || host.events(alloc)).await;

        // Version 0.2.0 registered every check like this.
        let service_id = agent.lock().services.keys().next().cloned();
        let ttl_check = serde_json::json!({ "TTL": "30s", "Status": "passing", "ServiceID": service_id });
        agent.lock().checks.insert("0".repeat(64), ttl_check);

        let check = Check {
            name: "up".to_owned(),
            check_type: "http".into(),
            path: "/up".to_owned(),
            interval: Nanos::from_mins(10),
            timeout: Nanos::from_secs(1),
            check_restart: Some(CheckRestart { limit: 1, ..CheckRestart::default() }),
            ..Check::default()
        };
        deploy(&host, alloc, 2, |service| service.checks = vec![check]);
        let listed = || -> String {
            agent
                .lock()
                .checks
                .values()
                .map(|check| format!("{} {}", check["HTTP"], check["Status"]))
                .collect()
        };
        eventually(|| listed() == r#""http://127.0.0.1:8080/up" "passing""#, listed).await;
        // That status is only inherited.
        await_health(&host, alloc, false).await;

        let run_checks = |status: &str| {
            for check in agent.lock().checks.values_mut() {
                check["Status"] = status.into();
                check["Output"] = "it has run".into();
            }
        };
        run_checks("passing");
        deploy(&host, alloc, 120, |_| {});
        await_health(&host, alloc, true).await;

        run_checks("critical");
        eventually(|| host.events(alloc).contains("healthcheck"), || host.events(alloc)).await;
    });
}

fn restarted_consul() {
    block_on(async {
        let (host, agent) = (Host::new(), Arc::default());
        let _client = client_of(&host, &agent).await;
        let alloc = start_web(&host).await;
        let check = Check {
            name: "up".to_owned(),
            check_type: "tcp".into(),
            interval: Nanos::from_secs(3),
            timeout: Nanos::from_secs(1),
            check_restart: Some(CheckRestart { limit: 1, ..CheckRestart::default() }),
            ..Check::default()
        };
        deploy(&host, alloc, 120, |service| service.checks = vec![check]);
        eventually(|| !agent.lock().checks.is_empty(), || host.events(alloc)).await;

        // The first phase outlasts the time that a new check has for its first run.
        for (status, output, polls) in [("passing", "open", 7), ("critical", "", 1), ("passing", "open", 2)] {
            for check in agent.lock().checks.values_mut() {
                check["Status"] = status.into();
                check["Output"] = output.into();
            }
            agent.lock().polls = 0;
            eventually(|| agent.lock().polls >= polls, || host.events(alloc)).await;
        }
        assert!(!host.events(alloc).contains("healthcheck"), "{}", host.events(alloc));
    });
}

fn emptied_consul() {
    block_on(async {
        let (host, agent) = (Host::new(), Arc::default());
        let _client = client_of(&host, &agent).await;
        let alloc = start_web(&host).await;
        eventually(|| !agent.lock().services.is_empty(), || host.events(alloc)).await;

        agent.lock().services.clear();
        let lost = std::time::Instant::now();
        eventually(|| !agent.lock().services.is_empty(), || host.events(alloc)).await;
        assert!(lost.elapsed().as_secs() < 25);
    });
}

fn newer_fields() {
    block_on(async {
        let (host, agent) = (Host::new(), Arc::default());
        let _client = client_of(&host, &agent).await;
        let alloc = start_web(&host).await;
        let listed = || -> String {
            let describe = |check: &serde_json::Value| {
                format!("{} {}", check["TLSServerName"], check["FailuresBeforeWarning"])
            };
            agent.lock().checks.values().map(describe).collect()
        };

        for (old, expected) in [(false, r#""web.test" 2"#), (true, "null null")] {
            let check = Check {
                name: format!("old: {old}"),
                check_type: "grpc".into(),
                grpc_use_tls: true,
                tls_server_name: "web.test".to_owned(),
                failures_before_warning: 2,
                failures_before_critical: 3,
                ..Check::default()
            };
            agent.lock().old = old;
            deploy(&host, alloc, 120, |service| service.checks = vec![check]);
            eventually(|| listed() == expected, listed).await;
        }
    });
}
