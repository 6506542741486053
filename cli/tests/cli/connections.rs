//! Proxies and CAs from the environment, for commands and for the process that fetches artifacts; the end of a QUIC connection.

use std::os::unix::process::ExitStatusExt as _;
use std::process::Command;
use std::time::{Duration, SystemTime};

use artifact::{Artifact, Getter, Limits, Target};
use connector::CaLocations;
use connector::fixture::{Certificates, Mock, Security, response};
use frontend::Environment;
use rustix::process::{Pid, Signal, kill_process};
use wire::ca::{CaRequest, ClusterCa, LeafRequest};
use wire::{Accepted, Credentials, Endpoint, EndpointConfig, Region, Role};

use crate::agent::Agent;
use crate::run_with;

#[test]
fn an_agent_is_reached_through_https_proxy_and_verified_with_ssl_cert_file() {
    let certificates = Certificates::generate();
    let agent = Mock::server(Security::Tls(&certificates), |_| response(200, "[]"));
    let proxy = Mock::proxy(Security::Plain, &agent);
    let env = [("HTTPS_PROXY", proxy.address.clone()), ("SSL_CERT_FILE", certificates.path("ca.pem"))];

    for address in ["https://remote.invalid:4646", &format!("https://{}", agent.address)] {
        let ran = run_with(&["job", "status", "-address", address], Environment::of(env.clone()), "");
        assert_eq!(ran.code, 0, "{}", ran.err);
    }
    assert_eq!(proxy.request_lines(), ["CONNECT remote.invalid:4646"]);
}

#[test]
fn every_command_that_connects_uses_the_proxy() {
    let own_agent = Agent::start(&[]);
    for command in [
        "job status -address http://remote.invalid:1",
        "import -from http://remote.invalid:1",
        "setup consul -y",
        "setup vault -y",
    ] {
        let proxy = Mock::server(Security::Plain, |_| response(407, ""));
        let env = [
            ("http_proxy", proxy.address.as_str()),
            ("NOMAD_ADDR", &own_agent.address),
            ("CONSUL_HTTP_ADDR", "remote.invalid:1"),
            ("VAULT_ADDR", "http://remote.invalid:1"),
        ];

        let ran = run_with(&command.split(' ').collect::<Vec<_>>(), Environment::of(env), "");
        assert!(
            ran.err.contains(&format!("the proxy {} responded with 407", proxy.address)),
            "{command}: {}",
            ran.err
        );
        assert!(proxy.request_lines()[0].contains(" http://remote.invalid:1/v1/"), "{command}");
    }
}

#[tokio::test]
async fn an_artifact_is_verified_with_a_ca_outside_of_its_sandbox() {
    let certificates = Certificates::generate();
    let server = Mock::server(Security::Tls(&certificates), |_| response(200, "content"));
    let dir = tempfile::tempdir().unwrap();
    let root = dir.path().join("alloc");
    std::fs::create_dir(&root).unwrap();

    let fetch = async |ca_locations| {
        let getter = Getter {
            group: None,
            program: env!("CARGO_BIN_EXE_nomadctl").into(),
            identity: None,
            limits: Limits::default(),
            unconfined: false,
            extra_paths: Vec::new(),
            environment: Vec::new(),
            ca_locations,
        };
        let artifact = Artifact { source: format!("https://{}/file", server.address), ..Artifact::default() };
        let target = Target {
            root: root.clone(),
            staging: dir.path().join("staging/web"),
            destination: "local".into(),
            only: None,
        };
        artifact::fetch(&getter, artifact, target, None, |_| ()).await
    };

    let error = fetch(CaLocations::default()).await.unwrap_err().to_string();
    assert!(error.contains("UnknownIssuer"), "{error}");

    fetch(CaLocations { file: Some(certificates.path("ca.pem").into()), dirs: Vec::new() }).await.unwrap();
    assert_eq!(std::fs::read_to_string(root.join("local/file")).unwrap(), "content");
}

#[tokio::test]
async fn a_command_that_is_terminated_closes_its_quic_connection() {
    let (now, region) = (SystemTime::now(), Region::new("global").unwrap());
    let ca = ClusterCa::create(&CaRequest::default(), now).unwrap();
    let server = Credentials::issue(&ca, &LeafRequest::new(Role::Server, region.clone()), now).unwrap();
    let (endpoint, mut listener) =
        Endpoint::bind(EndpointConfig::new(([127, 0, 0, 1], 0).into()), &server).unwrap();

    let dir = tempfile::tempdir().unwrap();
    let cli = ca.issue(&LeafRequest::new(Role::Cli, region), now).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_nomadctl"));
    command
        .arg("monitor")
        .env_clear()
        .env("NOMAD_ADDR", format!("quic://{}", endpoint.local_addr().unwrap()));
    for (name, pem) in [
        ("NOMAD_CACERT", ca.cert_pem()),
        ("NOMAD_CLIENT_CERT", &cli.cert_pem[..]),
        ("NOMAD_CLIENT_KEY", &cli.key_pem[..]),
    ] {
        std::fs::write(dir.path().join(name), pem).unwrap();
        command.env(name, dir.path().join(name));
    }

    let mut child = command.spawn().unwrap();
    let accepted = tokio::time::timeout(Duration::from_secs(60), listener.next()).await;
    kill_process(Pid::from_child(&child), Signal::TERM).unwrap();
    assert_eq!(child.wait().unwrap().signal(), Some(Signal::TERM.as_raw()));

    let Ok(Some(Accepted::Http(connection))) = accepted else { panic!("{accepted:?}") };
    let reason = connection.closed().await;
    assert!(reason.contains("by peer"), "{reason}");
}
