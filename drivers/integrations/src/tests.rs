//! Requests reach Consul and Vault in the ways that their settings describe.

use std::sync::Arc;

use primitives::Secret;
use rustls::pki_types::PrivateKeyDer;
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, UnixListener};
use tokio_rustls::TlsAcceptor;

use super::{ConsulSettings, VaultServer, VaultSettings, consul_attributes, vault};

/// Answers one request without a body with its own head, as a JSON string that begins with `name`.
async fn echo(name: &str, stream: impl AsyncRead + AsyncWrite + Unpin) {
    let (mut stream, mut head) = (BufReader::new(stream), format!("{name}: "));
    while stream.read_line(&mut head).await.unwrap() > "\r\n".len() {}
    let body = Value::from(head).to_string();
    let response = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(response.as_bytes()).await.unwrap();
    stream.flush().await.unwrap();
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
async fn a_consul_that_verifies_its_callers_is_shown_the_certificate() {
    let [server, client] = ["127.0.0.1", "client"]
        .map(|name| rcgen::generate_simple_self_signed(vec![name.to_owned()]).unwrap());
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let mut callers = RootCertStore::empty();
    callers.add(client.cert.der().clone()).unwrap();
    let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(callers), Arc::clone(&provider))
        .build()
        .unwrap();
    let key = PrivateKeyDer::Pkcs8(server.signing_key.serialize_der().into());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(verifier)
        .with_single_cert(vec![server.cert.der().clone()], key)
        .unwrap();
    let acceptor = TlsAcceptor::from(Arc::new(config));
    let (listener, address) = listen().await;
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            if let Ok(stream) = acceptor.accept(stream).await {
                echo("verified", stream).await;
            }
        }
    });
    let dir = tempfile::tempdir().unwrap();
    let file = |name: &str, pem: String| {
        let path = dir.path().join(name);
        std::fs::write(&path, pem).unwrap();
        path
    };
    let ca_file = Some(file("ca.pem", server.cert.pem()));
    let unknown = ConsulSettings { address, tls: true, verify: true, ca_file, ..ConsulSettings::default() };
    assert!(unknown.get("/v1/agent/self").await.is_err());
    let identity = (file("cert.pem", client.cert.pem()), file("key.pem", client.signing_key.serialize_pem()));
    let known = ConsulSettings { identity: Some(identity), ..unknown };
    let head = known.get("/v1/agent/self").await.unwrap().to_string();
    assert!(head.contains("verified: GET /v1/agent/self "), "{head}");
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
        consul_attributes(&own).iter().map(|(key, value)| format!("{key}={value}")).collect();
    assert_eq!(
        found.join(" "),
        "consul.version=1.22.0 consul.sku=oss consul.revision=abc consul.server=false \
         consul.ft.namespaces=false consul.connect=true consul.grpc=8503"
    );
}

#[test]
fn a_vault_that_answers_is_accessible() {
    let found = vault::attributes(&json!({ "version": "1.20.0", "sealed": false }));
    let found: Vec<String> = found.iter().map(|(key, value)| format!("{key}={value}")).collect();
    assert_eq!(found, ["vault.version=1.20.0", "vault.accessible=true"]);
}
