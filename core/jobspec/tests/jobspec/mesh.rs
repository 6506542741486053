//! `connect` blocks on a server: proxies, warnings and refusals.

use expect_test::expect;
use model::{Constraint, Integrations, Job, JobDraft};

use super::verdicts::admitted;

const NETWORK: &str = "network {\nmode = \"bridge\"\nport \"admin\" { to = 9100 }\n}\n";

fn mesh_on() -> Integrations {
    Integrations { mesh_for_consul: true, ..Integrations::default() }
}

/// Returns the stored job for a service. Each `;` stands for a line break.
fn stored(provider: &str, service: &str) -> Job {
    let service = service.replace(';', "\n").replace('{', "{\n").replace('}', "\n}\n");
    let group = format!("{NETWORK}service {{\nname = \"api\"\nprovider = \"{provider}\"\n{service}\n}}");
    let mut job = admitted("service", "", &group, "");
    job.integrate(&mesh_on());
    job
}

fn proxy(keys: &str) -> String {
    format!("port = 9001; connect {{ sidecar_service {{ proxy {{ {keys} }} }} }}")
}

fn upstream(keys: &str) -> String {
    proxy(&format!("upstreams {{ destination_name = \"db\"; {keys} }}"))
}

fn gateway(keys: &str) -> String {
    format!("connect {{ gateway {{ {keys} }} }}")
}

fn resubmitted(job: &Job) -> Job {
    let mut again = JobDraft::from_json(&job.to_json()).expect("its own JSON").into_job(&job.region);
    again.integrate(&mesh_on());
    again
}

#[test]
fn a_sidecar_gets_a_task_and_ports_once() {
    let check =
        "check { expose = true; type = \"http\"; path = \"/up\"; interval = \"5s\"; timeout = \"1s\" }";
    let job = stored("nomad", &(proxy("") + ";" + check));
    assert_eq!(job.validate().error_text(), None);

    let group = &job.task_groups[0];
    let task = group.task("connect-proxy-api").unwrap();
    assert_eq!((&*task.kind, task.resources.as_ref().unwrap().memory_mb), ("connect-proxy:api", 128));
    let labels: Vec<&str> = group.networks[0].dynamic_ports.iter().map(|port| &*port.label).collect();
    assert_eq!(labels, ["admin", "connect-proxy-api", "svc_api_ck_1"]);
    let path = group.mesh_proxy_of(task).unwrap().exposed_paths().next().unwrap();
    assert_eq!((&*path.path, path.local_path_port, &*path.listener_port), ("/up", 9001, "svc_api_ck_1"));

    assert_eq!(resubmitted(&job).task_groups, job.task_groups);
}

#[test]
fn a_job_from_nomad_loses_envoy_and_its_constraints() {
    let ours = stored("consul", &proxy(""));
    let mut of_nomad = ours.clone();
    for group in &mut of_nomad.task_groups {
        "docker".clone_into(&mut group.tasks[1].driver);
        let (ltarget, rtarget) = ("${attr.consul.version}".to_owned(), ">= 1.8.0".to_owned());
        group.constraints.push(Constraint { ltarget, rtarget, operand: "semver".into() });
    }
    assert_eq!(resubmitted(&of_nomad).task_groups, ours.task_groups);
}

#[test]
fn the_provider_consul_needs_the_operators_word() {
    let (job, off) = (stored("consul", &proxy("")), Integrations::default());
    assert!(job.review_mesh(Some(&off)).refusals[0].contains("would bypass Consul's intentions"));
    assert!(job.review_mesh(Some(&mesh_on())).warnings[0].contains("its own intentions"));
    assert_eq!(stored("nomad", &proxy("")).review_mesh(Some(&off)), model::MeshReview::default());
}

#[test]
fn each_missing_key_gets_one_sentence() {
    let listener = |keys: &str| {
        gateway(&format!("ingress {{ listener {{ port = 80; service {{ name = \"web\" }} {keys} }} }}"))
    };
    let linked = |keys: &str| gateway(&format!("terminating {{ service {{ name = \"db\"; {keys} }} }}"));
    let services = [
        "connect { native = true }".to_owned(),
        gateway("mesh {}"),
        proxy("transparent_proxy {}"),
        proxy("config { envoy_public_listener_json = \"x\" }"),
        proxy("config { protocol = \"http\"; local_request_timeout_ms = 0 }"),
        proxy("expose { path { path = \"/m\"; listener_port = \"none\" } }"),
        "port = 9100; connect { sidecar_service { tags = [\"a\"] } sidecar_task { driver = \"podman\" } }"
            .to_owned(),
        upstream("local_bind_port = 1; destination_peer = \"west\""),
        upstream("local_bind_port = 1; destination_type = \"prepared_query\""),
        upstream("local_bind_port = 1; mesh_gateway { mode = \"local\" }"),
        upstream("local_bind_port = 1 } upstreams { destination_name = \"cache\"; local_bind_port = 1"),
        upstream("local_bind_socket_path = \"/alloc/../etc/db.sock\""),
        gateway("ingress { tls { enabled = true } listener { port = 80; service { name = \"web\" } } }"),
        listener("service { name = \"shop\" }"),
        linked("ca_file = \"/etc/ssl/certs/ca-certificates.crt\"; sni = \"db.example.test\""),
        linked("ca_file = \"/etc/ssl/certs/own.pem\""),
        linked(
            "ca_file = \"/alloc/ca.pem\"; cert_file = \"/alloc/own.pem\"; key_file = \"/etc/ssl/private/host.key\"",
        ),
        linked("sni = \"db.example.test\""),
        upstream(r#"local_bind_port = 1; destination_partition = "p"; local_bind_socket_mode = "600"; config { limit = 1 }"#),
        r#"connect { sidecar_service { meta { a = 1 } } sidecar_task { user = "u"; env { a = 1 } config { a = 1 } kill_signal = "SIGHUP" } }"#.to_owned(),
        gateway(r#"proxy { envoy_gateway_bind_tagged_addresses = true; envoy_dns_discovery_type = "STRICT_DNS"
            envoy_gateway_bind_addresses "a" { address = "10.0.0.1"; port = 80 } }
            ingress { tls { sds { cluster_name = "a"; cert_resource = "b" } } listener { port = 80
            service { name = "web"; max_connections = 1; max_pending_requests = 1; max_concurrent_requests = 1 } } }"#),
        format!(r#"tags = ["traefik.consulcatalog.connect=true"]; {}"#, proxy("")),
        format!(r#"tags = ["traefik.enable=true"]; {}"#, proxy("")),
    ];

    let mut said = String::new();
    for service in services {
        let review = stored("nomad", &service).review_mesh(Some(&mesh_on()));
        let lines = review
            .refusals
            .iter()
            .map(|line| ("refused", line))
            .chain(review.warnings.iter().map(|line| ("warned", line)));
        said.extend(lines.flat_map(|(kind, line)| {
            [kind, line.strip_prefix("group \"g\" service \"api\"").unwrap(), "\n"]
        }));
    }
    expect![[r#"
        refused: connect.native is not supported, since such a program needs Consul's API; use sidecar_service
        refused: mesh gateways are not supported, since the built-in mesh ends at its region
        refused: transparent_proxy is not supported; name the services to call in upstreams blocks
        refused: proxy.config.envoy_public_listener_json is not supported, since the proxy is not Envoy
        warned: without effect in the built-in mesh: proxy.config.local_request_timeout_ms, proxy.config.protocol (it balances connections, not requests)
        refused: expose: listener_port "none" is not a port of the group's network
        warned: port "admin" is published, so callers can reach the service around the mesh and its intentions
        warned: without effect in the built-in mesh: sidecar_service.tags, sidecar_task.driver
        refused: upstream "db": destination_peer is not supported, since only Consul has it
        refused: upstream "db": destination_type is not supported, since only Consul has it
        warned: without effect in the built-in mesh: upstreams.mesh_gateway
        refused: local_bind_port 1 is used twice in this group
        refused: upstream "db": local_bind_socket_path must be below /alloc
        refused: tls of an ingress gateway is not supported; end TLS in a load balancer before it
        refused: listener 80: hosts, headers and several services need the protocol http
        refused: listener 80: hosts, headers and several services need the protocol http
        refused: linked service "db": ca_file must be below /alloc, or /etc/ssl/certs/ca-certificates.crt
        refused: linked service "db": cert_file and key_file must be below /alloc
        refused: linked service "db": cert_file and sni need a ca_file, which turns TLS on
        refused: upstream "db": destination_partition is not supported, since only Consul has it
        warned: without effect in the built-in mesh: upstreams.config.limit, upstreams.local_bind_socket_mode
        warned: without effect in the built-in mesh: sidecar_service.meta, sidecar_task.config, sidecar_task.env, sidecar_task.kill_signal, sidecar_task.user
        refused: tls of an ingress gateway is not supported; end TLS in a load balancer before it
        refused: envoy_gateway_bind_addresses is not supported: a gateway listens on every address
        warned: without effect in the built-in mesh: gateway.proxy.envoy_dns_discovery_type, gateway.proxy.envoy_gateway_bind_tagged_addresses, listener.service.max_concurrent_requests, listener.service.max_connections, listener.service.max_pending_requests
        warned: the tag traefik.consulcatalog.connect needs Consul's mesh; give Traefik an upstream instead; see 'nomadctl help networking'
        warned: Traefik cannot reach a mesh service at its registered port; give Traefik an upstream; see 'nomadctl help networking'
    "#]].assert_eq(&said);
}

#[test]
fn header_edits_that_cannot_work_draw_a_warning() {
    let service = gateway(
        r#"ingress { listener { port = 80; protocol = "http"; service { name = "web"; hosts = ["web.test"]
        request_headers { set = { "X Bad" = "1"; "X-Ip" = "%REQ(x-ip)%"; "X-Url" = "/%C3%A9%20" } }
        response_headers { add = { "X-Host" = "%HOSTNAME%"; "X-Lines" = "a\nb" } remove = ["Server", "a:"] } } } }"#,
    );
    let review = stored("nomad", &service).review_mesh(Some(&mesh_on()));
    assert!(review.refusals.is_empty(), "{review:?}");
    expect![[r#"
        request_headers: "X Bad" is skipped, since its name is invalid
        request_headers: "X-Ip" is sent literally, since only Envoy replaces a %VARIABLE%
        response_headers: "X-Host" is sent literally, since only Envoy replaces a %VARIABLE%
        response_headers: "X-Lines" is skipped, since its value has a control character
        response_headers: "a:" is skipped, since its name is invalid"#]]
    .assert_eq(&review.warnings.join("\n").replace("group \"g\" service \"api\": listener 80: ", ""));
}

#[test]
fn names_that_need_consul_draw_a_warning_only_without_it() {
    let env = r#"env {
      A = "http://nomad.service.consul:4646"
      B = "db.service.consul"
      C = "--providers.consulcatalog=true"
    }"#;
    let warnings = |group, no_consul| {
        admitted("service", "", group, env)
            .review_mesh(Some(&Integrations { no_consul, ..mesh_on() }))
            .warnings
    };
    assert_eq!([warnings("", false).len(), warnings(NETWORK, true).len()], [0, 2]);
    expect![[r#"
        group "g" task "t": consulcatalog reads Consul's catalog, and this cluster has no Consul; see 'nomadctl help networking'
        group "g" task "t": db.service.consul does not resolve in the host's network; use mode = "bridge"; see 'nomadctl help networking'
        group "g" task "t": only Consul resolves nomad.service.consul, and this cluster has none; see 'nomadctl help networking'"#]].assert_eq(&warnings("", true).join("\n"));
}
