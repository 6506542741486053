//! Requests reach Consul and Vault in the ways that their settings describe.

use std::time::Duration;

use connector::fixture::{Certificates, Mock, Security, is_rerun, rerun, response};
use primitives::Secret;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, UnixListener};

use super::{
    Budget, ConsulSettings, KeptConnection, LimitError, RemoteError, VaultServer, VaultSettings,
    consul_attributes, vault,
};

/// Answers one request without a body with its own head, as a JSON string that begins with `name`.
async fn echo(name: &str, stream: impl AsyncRead + AsyncWrite + Unpin) {
    let (mut stream, mut head) = (BufReader::new(stream), format!("{name}: "));
    while stream.read_line(&mut head).await.unwrap() > "\r\n".len() {}
    let body = Value::from(head).to_string();
    let response = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(response.as_bytes()).await.unwrap();
    stream.flush().await.unwrap();
}

fn consul_at(address: &str) -> ConsulSettings {
    ConsulSettings {
        address: address.to_owned(),
        timeout: Some(Duration::from_mins(1)),
        ..ConsulSettings::default()
    }
}

async fn listen() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    (listener, address)
}

#[tokio::test]
async fn consul_is_reached_by_a_unix_socket_and_with_a_password() {
    let dir = tempfile::tempdir().unwrap();
    let socket = dir.path().join("consul.sock");
    let listener = UnixListener::bind(&socket).unwrap();
    tokio::spawn(async move { echo("socket", listener.accept().await.unwrap().0).await });
    let (address, auth) = (socket.display().to_string(), Secret::new("user:word".to_owned()));
    let consul = ConsulSettings { address, auth, ..ConsulSettings::default() };
    let head = consul.get("/v1/agent/self").await.unwrap().to_string();
    for part in ["socket: GET /v1/agent/self ", "host: localhost", "authorization: Basic dXNlcjp3b3Jk"] {
        assert!(head.contains(part), "{head}");
    }
}

#[tokio::test]
async fn vault_is_reached_by_a_unix_socket() {
    let dir = tempfile::tempdir().unwrap();
    let socket = dir.path().join("vault.sock");
    let listener = UnixListener::bind(&socket).unwrap();
    tokio::spawn(async move { echo("socket", listener.accept().await.unwrap().0).await });

    let address = format!("unix://{}", socket.display());
    let vault = VaultServer::new(VaultSettings { address, ..VaultSettings::default() });
    let head = vault.status().await.unwrap().to_string();
    assert!(head.contains("socket: GET /v1/sys/seal-status "), "{head}");
}

#[tokio::test]
async fn a_consul_that_verifies_its_callers_is_shown_the_certificate() {
    let certificates = Certificates::generate();
    let server = Mock::server(Security::MutualTls(&certificates), |_| response(200, "7"));
    let ca_file = Some(certificates.path("ca.pem").into());

    let unknown = ConsulSettings { tls: true, verify: true, ca_file, ..consul_at(&server.address) };
    assert!(unknown.get("/v1/agent/self").await.is_err());
    let known = ConsulSettings { identity: Some(certificates.identity()), ..unknown };
    assert_eq!(known.get("/v1/agent/self").await.unwrap(), 7);
}

#[tokio::test]
async fn both_are_reached_with_the_proxies_and_cas_of_the_process() {
    if is_rerun() {
        let address = "https://remote.invalid:8200".to_owned();
        let vault = VaultServer::new(VaultSettings { address, ..VaultSettings::default() });
        assert_eq!(
            vault.session("", Secret::default()).request("GET", "kv/a", &Value::Null).await.unwrap(),
            7
        );
        assert_eq!(consul_at("remote.invalid:8500").get("/v1/kv/a").await.unwrap(), 8);
        return;
    }
    let certificates = Certificates::generate();
    let vault = Mock::server(Security::Tls(&certificates), |_| response(200, "7"));
    let https_proxy = Mock::proxy(Security::Plain, &vault);
    let http_proxy = Mock::server(Security::Plain, |_| response(200, "8"));

    let variables = [
        ("HTTP_PROXY", http_proxy.address.as_str()),
        ("HTTPS_PROXY", &https_proxy.address),
        ("SSL_CERT_FILE", &certificates.path("ca.pem")),
    ];
    rerun("both_are_reached_with_the_proxies", &variables);
    assert_eq!(https_proxy.request_lines(), ["CONNECT remote.invalid:8200"]);
    assert_eq!(http_proxy.request_lines(), ["GET http://remote.invalid:8500/v1/kv/a"]);
}

#[tokio::test]
async fn a_body_counts_against_the_limits_while_it_arrives() {
    let server = Mock::server(Security::Plain, |_| response(200, &" ".repeat(17 << 20)));
    let (consul, budget) = (consul_at(&server.address), Budget::default());
    let failure = async || consul.query("/v1/kv/a", Duration::ZERO, &budget).await.err();
    assert_eq!(failure().await, Some(LimitError::Response.into()));

    let _other_responses = budget.reserve(127 << 20).unwrap();
    assert_eq!(failure().await, Some(LimitError::Task.into()));
}

#[tokio::test]
async fn a_response_that_breaks_off_after_its_head_is_an_outage() {
    let server = Mock::server(Security::Plain, |_| "HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n".to_owned());
    let outcome = consul_at(&server.address).get("/v1/kv/a").await;
    assert!(matches!(outcome, Err(RemoteError::Unavailable(_))), "{outcome:?}");
}

#[tokio::test]
async fn a_session_with_vault_follows_new_settings_and_keeps_its_token() {
    let server = VaultServer::new(VaultSettings { address: String::new(), ..VaultSettings::default() });
    let session = server.session("", Secret::new("kept".to_owned()));
    for name in ["old", "new"] {
        let (listener, address) = listen().await;
        tokio::spawn(async move { echo(name, listener.accept().await.unwrap().0).await });
        server.configure(VaultSettings { address: format!("http://{address}"), ..VaultSettings::default() });
        let head = session.request("GET", "secret/a", &Value::Null).await.unwrap().to_string();
        assert!(head.contains(&format!("{name}: GET /v1/secret/a ")), "{head}");
        assert!(head.contains("x-vault-token: kept"), "{head}");
    }
}

#[test]
fn what_consul_says_of_itself_becomes_attributes() {
    let own = json!({ "Config": { "Version": "1.22.0", "Revision": "abc", "Server": false },
        "DebugConfig": { "ConnectEnabled": true, "GRPCPort": -1, "GRPCTLSPort": 8503 } });
    let found: Vec<String> =
        consul_attributes(&own, || None).iter().map(|(key, value)| format!("{key}={value}")).collect();
    assert_eq!(
        found.join(" "),
        "consul.version=1.22.0 consul.sku=oss consul.revision=abc consul.server=false \
         consul.ft.namespaces=false consul.connect=true consul.grpc=8503"
    );
}

#[test]
fn the_dns_address_of_consul_is_never_loopback() {
    for (listener, expected) in [("127.0.0.1", "53"), ("10.0.0.2", "53 10.0.0.2"), ("[::]", "53 10.0.0.1")] {
        let own = json!({ "DebugConfig": { "DNSPort": 53, "DNSAddrs": [format!("udp://{listener}:53")] } });
        let found = consul_attributes(&own, || Some("10.0.0.1".to_owned()));
        assert_eq!(found.iter().map(|(_, value)| &**value).collect::<Vec<_>>().join(" "), expected);
    }
}

#[tokio::test]
async fn a_kept_connection_works_while_consul_takes_no_more() {
    let (listener, address) = listen().await;
    tokio::spawn(async move {
        let (mut kept, _) = listener.accept().await.unwrap();
        echo("kept", &mut kept).await;
        drop(listener.accept().await.unwrap());
        echo("kept", kept).await;
        echo("reopened", listener.accept().await.unwrap().0).await;
    });
    let consul = consul_at(&address).with_connection(KeptConnection::default());
    consul.get("/").await.unwrap();

    let error = consul_at(&address).get("/").await.unwrap_err().to_string();
    assert!(error.contains("http_max_conns_per_client"), "{error}");
    for connection in ["kept", "reopened"] {
        assert!(consul.get("/").await.unwrap().as_str().unwrap().starts_with(connection));
    }
}

#[test]
fn a_vault_that_answers_is_accessible() {
    let found = vault::attributes(&json!({ "version": "1.20.0", "sealed": false }));
    let found: Vec<String> = found.iter().map(|(key, value)| format!("{key}={value}")).collect();
    assert_eq!(found, ["vault.version=1.20.0", "vault.accessible=true"]);
}

async fn read_secret(server: &Mock, path: &str) -> Result<Value, RemoteError> {
    let address = format!("http://{}", server.address);
    let vault = VaultServer::new(VaultSettings { address, ..VaultSettings::default() });
    vault.session("", Secret::default()).request("GET", path, &Value::Null).await
}

#[tokio::test]
async fn the_refusal_of_a_proxy_is_an_outage() {
    for (status, body, is_outage) in [
        (404, "404 page not found", true),
        (404, r#"{"message":"no route"}"#, true),
        (403, "", true),
        (200, "", true),
        (404, r#"{"errors":[]}"#, false),
        (404, r#"{"request_id":"1","data":{"data":null}}"#, false),
    ] {
        let server = Mock::server(Security::Plain, move |_| response(status, body));
        let error = read_secret(&server, "kv/a").await.unwrap_err();
        assert_eq!(matches!(error, RemoteError::Unavailable(_)), is_outage, "{error}");
    }

    let proxy = Mock::server(Security::Plain, |_| response(404, "404 page not found"));
    let outcome = consul_at(&proxy.address).query("/v1/kv/a", Duration::ZERO, &Budget::default()).await;
    assert!(matches!(outcome, Err(RemoteError::Unavailable(_))));
}

#[tokio::test]
async fn vault_is_asked_for_canonical_paths() {
    let server = Mock::server(Security::Plain, |_| response(200, "{}"));
    read_secret(&server, "../kv//a/./b/../c?from=x//y").await.unwrap();
    assert_eq!(server.request_lines(), ["GET /v1/kv/a/c?from=x//y"]);
}
