//! Services are registered by the reports of their allocation, and their checks are made.

use std::sync::Arc;

use client::CheckStatus;
use model::{Assigned, AssignedPort, Check, ClientStatus, Nanos, NetworkAsk, PortAsk, Service};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use crate::fixture::{Host, alive, block_on, eventually, id, set_config, shell};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("services_are_registered_while_their_tasks_run", registered),
    ("checks_are_made_and_restart_what_fails", checked),
    ("a_service_and_its_check_use_the_port_of_their_tasks_own_network", on_own_port),
    ("services_are_registered_in_the_network_that_a_mock_reports", mocked),
    ("a_script_checks_its_task_from_within", scripted),
    ("a_groups_script_check_may_be_written_in_capitals", scripted_in_capitals),
    ("checks_speak_tls_with_those_whom_they_may_trust", trusting),
];

pub(crate) fn port(value: u16) -> Assigned {
    let port = AssignedPort {
        label: "http".into(),
        value,
        to: 0,
        host_ip: "127.0.0.1".into(),
        host_network: "default".into(),
        reserved: false,
    };
    Assigned { ports: Box::new([port]), ..Assigned::default() }
}

pub(crate) fn service(name: &str) -> Service {
    Service {
        name: name.to_owned(),
        port_label: "http".to_owned(),
        provider: "nomad".into(),
        tags: vec!["v-${NOMAD_ALLOC_INDEX}".to_owned()],
        ..Service::default()
    }
}

fn registered() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        let alloc = id();
        let mut job = shell("service", 0, "exec sleep 60");
        job.task_groups[0].shutdown_delay = Some(Nanos::from_millis(300));
        job.task_groups[0].services =
            vec![service("${NOMAD_JOB_ID}-front"), service("bad name"), Service::default()];
        let odd = Check { name: "inner".to_owned(), check_type: "udp".into(), ..Check::default() };
        job.task_groups[0].tasks[0].services = vec![Service { checks: vec![odd], ..service("own") }];
        let group = job.task_groups[0].name.clone();
        host.servers.assign_with(&Arc::new(job.clone()), &[alloc], &port(8_080));
        let offered = || {
            let update = host.servers.update_of(alloc);
            update.into_iter().flat_map(|update| update.services).collect::<Vec<_>>()
        };
        let names = || offered().iter().map(|service| service.name.to_string()).collect::<Vec<_>>();
        let front = format!("{}-front", job.id);
        eventually(|| names() == [front.as_str(), "own"], || format!("{:?}", offered())).await;
        let first = &offered()[0];
        assert_eq!(&*first.id, format!("_nomad-task-{alloc}-group-{group}-{front}-http").as_str());
        assert_eq!((&*first.address, first.port, &*first.tags[0]), ("127.0.0.1", 8_080, "v-0"));
        assert!(
            ["service \\\"bad name\\\" is not registered", "checks of type \\\"udp\\\" are not supported"]
                .iter()
                .all(|said| host.events(alloc).contains(said)),
            "{}",
            host.events(alloc)
        );
        let pid = {
            host.reach(alloc, ClientStatus::Running).await;
            host.servers.stop(alloc);
            eventually(|| names().is_empty(), || format!("{:?}", offered())).await;
            host.servers.update_of(alloc).map(|update| update.status)
        };
        // Withdrawn first, and stopped when the delay is over.
        assert_eq!(pid, Some(ClientStatus::Running));
        host.reach(alloc, ClientStatus::Complete).await;
    });
}

fn mocked() {
    block_on(async {
        let host = Host::new();
        let mut config = host.config();
        config.drivers.set("mock_driver", builtin::MockOptions::default());
        let _client = host.client_with(config).await;
        for (advertise, auto) in [(false, "auto 127.0.0.1:8080"), (true, "auto 127.0.0.9:80")] {
            let alloc = id();
            let mut job = shell("service", 0, "");
            let config = serde_json::json!({
                "run_for": "1h", "driver_ip": "127.0.0.9", "driver_port_map": "http:80", "driver_advertise": advertise,
            });
            set_config(&mut job, config);
            job.id = format!("advertise-{advertise}");
            let task = &mut job.task_groups[0].tasks[0];
            "mock_driver".clone_into(&mut task.driver);
            let by = |mode: &str| Service { address_mode: mode.into(), ..service(mode) };
            task.services = vec![by("auto"), by("driver"), by("host")];
            host.servers.assign_with(&Arc::new(job), &[alloc], &port(8_080));
            let offered = || {
                let services = host.servers.update_of(alloc).into_iter().flat_map(|update| update.services);
                let mut all: Vec<String> =
                    services.map(|one| format!("{} {}:{}", one.name, one.address, one.port)).collect();
                all.sort();
                all
            };
            let wanted = [auto, "driver 127.0.0.9:80", "host 127.0.0.1:8080"];
            eventually(|| offered() == wanted, || format!("{:?}", offered())).await;
            assert!(!host.events(alloc).contains("is not registered"), "{}", host.events(alloc));
        }
    });
}

fn checked() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("listener");
        let listening = listener.local_addr().expect("address").port();
        let server = tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                // A check that has gone away does not matter.
                let _ = stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await;
            }
        });
        let mut job = shell("service", 5, "echo $$; exec sleep 60");
        let check = |kind: &str, path: &str| Check {
            name: kind.to_owned(),
            check_type: kind.into(),
            path: path.to_owned(),
            interval: Nanos::from_secs(1),
            timeout: Nanos::from_secs(1),
            ..Check::default()
        };
        let mut tcp = check("tcp", "");
        tcp.check_restart =
            Some(model::CheckRestart { limit: 1, grace: Nanos::ZERO, ignore_warnings: false });
        job.task_groups[0].tasks[0].services =
            vec![Service { checks: vec![check("http", "/"), tcp], ..service("web") }];
        host.servers.assign_with(&Arc::new(job), &[alloc], &port(listening));
        let passing = || {
            let results = client.checks(alloc);
            results.len() == 2 && results.iter().all(|result| result.status == CheckStatus::Success)
        };
        eventually(passing, || format!("{:?}", client.checks(alloc))).await;
        let http = client.checks(alloc).into_iter().find(|result| &*result.check == "http").expect("check");
        assert_eq!((http.status_code, http.output.as_str(), &*http.service), (200, "nomad: http ok", "web"));
        let pid = host.pid(alloc).await;
        server.abort();
        // Nobody listens any more.
        eventually(|| !alive(pid), || format!("{:?}", client.checks(alloc))).await;
        let said = || host.events(alloc).contains("healthcheck: check");
        eventually(said, || host.events(alloc)).await;
    });
}

fn on_own_port() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("listener");
        let listening = listener.local_addr().expect("address").port();
        let mut job = shell("service", 0, "exec sleep 60");
        let task = &mut job.task_groups[0].tasks[0];
        let dynamic_ports = vec![PortAsk { label: "http".to_owned(), ..PortAsk::default() }];
        task.resources.get_or_insert_default().networks =
            vec![NetworkAsk { dynamic_ports, ..NetworkAsk::default() }];
        let check = Check {
            name: "open".to_owned(),
            check_type: "tcp".into(),
            port_label: "http".to_owned(),
            interval: Nanos::from_secs(1),
            timeout: Nanos::from_secs(1),
            ..Check::default()
        };
        task.services = vec![Service { checks: vec![check], ..service("web") }];
        let mut assigned = port(listening);
        assigned.ports[0].label = AssignedPort::label_of_task(&task.name, "http");
        host.servers.assign_with(&Arc::new(job), &[alloc], &assigned);
        let ports = || -> Vec<u16> {
            let services = host.servers.update_of(alloc).into_iter().flat_map(|update| update.services);
            services.map(|service| service.port).collect()
        };
        eventually(|| ports() == [listening], || format!("{:?}", ports())).await;
        let passing = || client.checks(alloc).iter().any(|result| result.status == CheckStatus::Success);
        eventually(passing, || format!("{:?}", client.checks(alloc))).await;
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
    });
}

fn scripted() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        let mut job = shell("service", 5, "echo $$; exec sleep 60");
        let script = "echo looked by $NOMAD_TASK_NAME; test ! -e $NOMAD_TASK_DIR/broken || exit 2";
        let check = Check {
            name: "inner".to_owned(),
            check_type: "script".into(),
            command: "/bin/sh".to_owned(),
            args: vec!["-c".to_owned(), script.to_owned()],
            interval: Nanos::from_secs(1),
            timeout: Nanos::from_secs(5),
            check_restart: Some(model::CheckRestart { limit: 1, grace: Nanos::ZERO, ignore_warnings: false }),
            ..Check::default()
        };
        job.task_groups[0].tasks[0].services = vec![Service { checks: vec![check], ..service("web") }];
        host.servers.assign_with(&Arc::new(job), &[alloc], &port(8_080));
        let found = || client.checks(alloc).into_iter().next().map(|one| (one.status, one.output));
        let passed = Some((CheckStatus::Success, "looked by web\n".to_owned()));
        eventually(|| found() == passed, || format!("{:?}", client.checks(alloc))).await;
        let pid = host.pid(alloc).await;
        std::fs::write(host.path(alloc, "web/local/broken"), "").expect("file");
        eventually(|| !alive(pid), || format!("{:?}", client.checks(alloc))).await;
    });
}

fn scripted_in_capitals() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        let mut job = shell("service", 5, "exec sleep 60");
        let check = Check {
            check_type: "SCRIPT".into(),
            task_name: "web".to_owned(),
            command: "/bin/echo".to_owned(),
            args: vec!["${NOMAD_TASK_NAME}".to_owned()],
            interval: Nanos::from_secs(1),
            timeout: Nanos::from_secs(5),
            ..Check::default()
        };
        job.task_groups[0].services = vec![Service { checks: vec![check], ..service("web") }];
        host.servers.assign_with(&Arc::new(job), &[alloc], &port(8_080));
        let is_interpolated = || client.checks(alloc).iter().any(|check| check.output == "web\n");
        eventually(is_interpolated, || format!("{:?}", client.checks(alloc))).await;
    });
}

/// A server that answers every request over TLS, with a certificate that nobody knows.
async fn secret_server() -> u16 {
    let own = rcgen::generate_simple_self_signed(vec!["127.0.0.1".to_owned()]).expect("certificate");
    let key = rustls::pki_types::PrivateKeyDer::Pkcs8(own.signing_key.serialize_der().into());
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config = rustls::ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_no_client_auth()
        .with_single_cert(vec![own.cert.der().clone()], key)
        .expect("certificate");
    let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(config));
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("listener");
    let port = listener.local_addr().expect("address").port();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            // Who does not trust the certificate hangs up.
            if let Ok(mut stream) = acceptor.accept(stream).await {
                // An answer before the question would be an error.
                let _ = stream.read(&mut [0; 4_096]).await;
                let _ = stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await;
                let _ = stream.shutdown().await;
            }
        }
    });
    port
}

fn trusting() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        let mut job = shell("service", 0, "exec sleep 60");
        let check = |name: &str, tls_skip_verify| Check {
            name: name.to_owned(),
            check_type: "http".into(),
            protocol: "https".to_owned(),
            path: "/".to_owned(),
            interval: Nanos::from_secs(1),
            timeout: Nanos::from_secs(5),
            tls_skip_verify,
            ..Check::default()
        };
        let checks = vec![check("strict", false), check("trusting", true)];
        job.task_groups[0].tasks[0].services = vec![Service { checks, ..service("web") }];
        host.servers.assign_with(&Arc::new(job), &[alloc], &port(secret_server().await));
        let found = || {
            let mut found: Vec<(String, CheckStatus)> =
                client.checks(alloc).into_iter().map(|one| (one.check.to_string(), one.status)).collect();
            found.sort_by(|a, b| a.0.cmp(&b.0));
            found
        };
        let wanted = [("strict", CheckStatus::Failure), ("trusting", CheckStatus::Success)];
        let wanted = wanted.map(|(name, status)| (name.to_owned(), status));
        eventually(|| found() == wanted, || format!("{:?}", client.checks(alloc))).await;
        let strict = client.checks(alloc).into_iter().find(|one| &*one.check == "strict").expect("check");
        assert!(strict.output.contains("certificate"), "{strict:?}");
    });
}
