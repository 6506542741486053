//! DNS and templates in a cluster without Consul.

use std::fs;
use std::path::Path;
use std::time::Instant;

use super::hosts::{Alloc, Hosts, SERVER, until};
use super::jobs::{group, health_check, idle_task, job, on, task, web_task};
use crate::process::Running;

/// Says 192.0.2.1 to every question.
const FORWARDER: &str = r#"
import socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 5353))
while True:
    query, asker = server.recvfrom(999)
    question = query[12:query.index(0, 12) + 5]
    server.sendto(query[:2] + bytes.fromhex("81800001000100000000") + question + bytes.fromhex("c00c00010001000000000004c0000201"), asker)
"#;

const TEMPLATE: &str = r#"template {
  destination = "local/found"
  change_mode = "noop"
  wait { 
    min = "1ms"
    max = "10ms"
  }
  data = <<EOT
{{ range services }}{{ .Name }}: {{ end }}{{ range service "blue.web" }}{{ .Address }} {{ end }}/ {{ len (nomadService "web") }}
EOT
}"#;

fn dig(asker: &Alloc, question: &str) -> String {
    let answer = asker.sh(&format!("dig +short +time=2 +tries=1 {question} | sort"));
    answer.stdout.trim().replace('\n', " ")
}

/// Starts `web` on both clients, and an asker in each of two namespaces on the first.
fn start_services(hosts: &Hosts) -> (Vec<Alloc>, Alloc, Alloc) {
    let service =
        format!("service {{\nname = \"web\"\nport = \"http\"\ntags = [\"blue\"]\n{}\n}}\n", health_check(""));
    let web = |host: &str| {
        group(
            host,
            "port \"http\" {\nstatic = 8080\nto = 80\n}",
            &(on(host) + &service + &web_task(host, "80")),
        )
    };
    let webs = hosts.run("default", "web", &job("default", "web", &[web("client1"), web("client2")]), 2);
    until(|| hosts.health("web") == ["passing", "passing"]);

    hosts.cli("namespace apply blog").expect(0);
    let [own, other] = ["default", "blog"].map(|namespace| {
        let asker = group("asker", "", &(on("client1") + &task("exec sleep 600", TEMPLATE)));
        hosts.run(namespace, "asker", &job(namespace, "asker", &[asker]), 1).remove(0)
    });
    (webs, own, other)
}

pub(crate) fn follow_health_and_outlast_agents() {
    let mut hosts = Hosts::start("no_consul = true", 2);
    let (webs, own, other) = start_services(&hosts);
    let host = format!("--net={}", hosts.wires.namespace("client1"));
    let _forwarder =
        Running::start_program(Path::new("nsenter"), hosts.dir.path(), &[&host, "python3", "-c", FORWARDER]);
    answers_every_resolver(&hosts, &own, &other);

    let found = || fs::read_to_string(own.file("app/local/found")).unwrap();
    assert!(
        ["web: 10.77.0.1 10.77.0.2 / 2\n", "web: 10.77.0.2 10.77.0.1 / 2\n"].contains(&&*found()),
        "{}",
        found()
    );
    assert_eq!(fs::read_to_string(other.file("app/local/found")).unwrap(), "/ 0\n");

    let listed = hosts.get("/v1/service/web");
    fs::write(webs[1].file("alloc/down"), "").unwrap();
    until(|| hosts.health("web") == ["critical", "passing"]);
    let critical = Instant::now();
    until(|| dig(&own, "web.service.nomad") == "10.77.0.1");
    eprint!("(out of DNS after {} ms) ", critical.elapsed().as_millis());
    until(|| found() == "web: 10.77.0.1 / 2\n");
    assert_eq!(hosts.get("/v1/service/web"), listed);
    is_shown_as_failing(&hosts);

    hosts.kill_agent(SERVER);
    hosts.kill_agent("client1");
    assert_eq!(dig(&own, "web.service.nomad example.test"), "10.77.0.1 192.0.2.1");
    hosts.start_agent("client1");
    for _ in 0..30 {
        assert_eq!(dig(&own, "blue.web.service.consul"), "10.77.0.1");
    }

    // The agent replaces a server that has died.
    let pid = fs::read_to_string(hosts.data_dir("client1").join("client/dns/lock")).unwrap();
    crate::process::signal(pid.trim().parse().unwrap(), "KILL");
    fs::remove_file(webs[1].file("alloc/down")).unwrap();
    hosts.start_agent(SERVER);
    until(|| dig(&own, "web.service.nomad") == "10.77.0.1 10.77.0.2");
}

fn answers_every_resolver(hosts: &Hosts, own: &Alloc, other: &Alloc) {
    until(|| dig(own, "example.test") == "192.0.2.1");
    assert_eq!(dig(own, "web.service.nomad"), "10.77.0.1 10.77.0.2");
    assert_eq!(
        dig(own, "+tcp blue.web.service.consul SRV"),
        "1 1 8080 0a4d0001.addr.consul. 1 1 8080 0a4d0002.addr.consul."
    );
    assert!(own.sh("getent ahosts web.service.nomad").expect(0).contains("10.77.0.2"));
    assert!(own.sh("busybox nslookup web.service.consul").expect(0).contains("10.77.0.2"));
    assert!(own.curl("http://web.service.nomad:8080").is_some_and(|says| says.starts_with("client")));
    let in_task = hosts.cli(&format!("alloc exec {} getent hosts web.service.nomad", own.id)).expect(0);
    assert!(in_task.contains("10.77.0."), "{in_task}");

    assert!(other.sh("dig web.service.nomad").stdout.contains("NXDOMAIN"));
    let stranger = hosts.sh(
        SERVER,
        "ip route add 172.26.79.254 via 10.77.0.1; dig +time=1 +tries=1 @172.26.79.254 example.test",
    );
    assert!(stranger.stdout.contains("timed out"), "{}", stranger.stdout);
}

fn is_shown_as_failing(hosts: &Hosts) {
    assert!(hosts.cli("service info web").expect(0).contains("critical (alive)"));
    let status = hosts.cli("job status web").expect(0);
    assert!(status.lines().any(|line| line.split_whitespace().eq(["web", "1", "1", "alive"])), "{status}");

    let metrics = hosts.get("/v1/metrics");
    let mut gauges = metrics["Gauges"].as_array().unwrap().iter();
    let critical = gauges.find(|gauge| {
        gauge["Name"] == "nomad.nomad.service.instances" && gauge["Labels"]["health"] == "critical"
    });
    assert_eq!(critical.unwrap()["Value"], 1.0);
    for (page, word) in [("services", "degraded"), ("job/web", "check failing")] {
        assert!(hosts.get(&format!("/v1/ui/{page}")).to_string().contains(word), "{page}");
    }
}

pub(crate) fn upgraded_client_needs_the_setting() {
    let mut hosts = Hosts::start("", 1);
    let uses_resolver = |hosts: &Hosts, id: &str| {
        let alloc =
            hosts.run("default", id, &job("default", id, &[group("g", "", &idle_task())]), 1).remove(0);
        alloc.sh("grep -q 172.26.79.254 /etc/resolv.conf").code == 0
    };

    // Earlier releases leave a state directory without this file.
    hosts.kill_agent("client1");
    fs::remove_file(hosts.data_dir("client1").join("client/service-dns")).unwrap();
    hosts.start_agent("client1");
    assert!(!uses_resolver(&hosts, "before"));

    hosts.kill_agent("client1");
    let config = fs::read_to_string(hosts.dir.path().join("client1.hcl")).unwrap();
    hosts.dir.write("client1.hcl", &config.replace("client {", "client {\n service_dns = true"));
    hosts.start_agent("client1");
    assert!(uses_resolver(&hosts, "after"));

    // Nobody has said that the cluster has no Consul.
    hosts.submit(&job("default", "asker", &[group("g", "", &task("true", TEMPLATE))])).expect(0);
    until(|| hosts.get("/v1/job/asker/allocations").to_string().contains("set no_consul = true"));
    let connect =
        job("default", "api", &[group("g", "", &(super::jobs::meshed("api", "80", &[], "") + &idle_task()))]);
    let refusal = hosts.submit(&connect);
    assert!(
        refusal.code == 1 && refusal.stderr.contains("mesh_for_consul_services = true"),
        "{}",
        refusal.stderr
    );
    hosts.run("default", "api", &connect.replace("connect {", "provider = \"nomad\"\nconnect {"), 1);
}
