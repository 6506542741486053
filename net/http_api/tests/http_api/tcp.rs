//! The TCP listener.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::SystemTime;

use http_api::listen::{Limits, TcpConfig, TlsFiles, serve_tcp, tls_config};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use wire::ca::{CaRequest, ClusterCa, LeafRequest};
use wire::{Region, Role};

use crate::agent::api;

async fn listen(config: TcpConfig) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = listener.local_addr().unwrap();
    tokio::spawn(serve_tcp(listener, config, api(None)));
    addr
}

/// Sends a request on an open connection and returns status line and body.
pub(crate) async fn ask(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    head: &str,
    body: &str,
) -> String {
    let request = format!("{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut answer = Vec::new();
    loop {
        let text = String::from_utf8_lossy(&answer);
        if let Some((head, rest)) = text.split_once("\r\n\r\n") {
            let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")).unwrap_or("0");
            if rest.len() >= length.parse().unwrap() {
                return format!("{} {rest}", head.lines().next().unwrap());
            }
        }
        let mut chunk = [0; 4096];
        let count = stream.read(&mut chunk).await.unwrap();
        assert_ne!(count, 0, "closed after {:?}", String::from_utf8_lossy(&answer));
        answer.extend_from_slice(&chunk[..count]);
    }
}

#[tokio::test]
async fn one_connection_serves_many_requests_and_strips_internal_headers() {
    let addr = listen(TcpConfig::default()).await;
    let mut stream = TcpStream::connect(addr).await.unwrap();
    for body in ["one", "two"] {
        let head =
            "PUT /v1/who HTTP/1.1\r\nhost: localhost\r\nx-nomadctl-hops: 1\r\nx-nomadctl-origin: quic x";
        let answer = ask(&mut stream, head, body).await;
        assert_eq!(answer, format!("HTTP/1.1 200 OK \"tcp internal=0 body={body}\""));
    }
}

#[tokio::test]
async fn a_rebound_name_is_refused() {
    let addr = listen(TcpConfig::default()).await;
    let mut stream = TcpStream::connect(addr).await.unwrap();
    let page = "GET /v1/who HTTP/1.1\r\nhost: evil.example:4646\r\naccept-language: en";
    for token in ["", "\r\nx-nomad-token: any page can make one up"] {
        let answer = ask(&mut stream, &format!("{page}{token}"), "").await;
        assert!(answer.starts_with("HTTP/1.1 403 Forbidden host \"evil.example\" refused"), "{answer}");
    }
    let tool = ask(&mut stream, "GET /v1/who HTTP/1.1\r\nhost: evil.example:4646", "").await;
    assert!(tool.starts_with("HTTP/1.1 200 OK"), "{tool}");
}

#[tokio::test]
async fn a_client_above_its_cap_is_told_so() {
    let limits = Limits { per_address: 1, ..Limits::default() };
    let addr = listen(TcpConfig { limits, tls: None }).await;
    let mut first = TcpStream::connect(addr).await.unwrap();
    ask(&mut first, "GET /v1/who HTTP/1.1\r\nhost: localhost", "").await;
    let mut second = TcpStream::connect(addr).await.unwrap();
    let mut answer = String::new();
    second.read_to_string(&mut answer).await.unwrap();
    assert!(answer.starts_with("HTTP/1.1 429 Too Many Requests\r\n"), "{answer}");
    assert!(answer.contains("\r\nRetry-After: 1\r\n"), "{answer}");
    // The first one goes on.
    ask(&mut first, "GET /v1/who HTTP/1.1\r\nhost: localhost", "").await;
}

/// An HTTPS listener with certificates of a new authority; it may ask clients for theirs.
async fn https(asks_clients: bool) -> (ClusterCa, SocketAddr) {
    let ca = ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap();
    let request = LeafRequest::new(Role::Server, Region::new("global").unwrap());
    let pair = ca.issue(&request, SystemTime::now()).unwrap();
    let client_ca_pem = asks_clients.then(|| ca.cert_pem().to_owned());
    let files =
        TlsFiles { cert_pem: pair.cert_pem, key_pem: pair.key_pem, client_ca_pem, only_newest: false };
    let tls = Some(watch::channel(tls_config(&files).unwrap()).1);
    (ca, listen(TcpConfig { limits: Limits::default(), tls }).await)
}

/// Asks over HTTPS, with a certificate of an authority or with none.
async fn ask_https(ca: &ClusterCa, addr: SocketAddr, own: Option<&ClusterCa>) -> std::io::Result<String> {
    let mut roots = rustls::RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(ca.cert_pem().as_bytes()).unwrap()).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots);
    let client = match own {
        None => builder.with_no_client_auth(),
        Some(own) => {
            let request = LeafRequest::new(Role::Cli, Region::new("global").unwrap());
            let pair = own.issue(&request, SystemTime::now()).unwrap();
            let chain = vec![CertificateDer::from_pem_slice(pair.cert_pem.as_bytes()).unwrap()];
            let key = PrivateKeyDer::from_pem_slice(pair.key_pem.as_bytes()).unwrap();
            builder.with_client_auth_cert(chain, key).unwrap()
        }
    };
    let connector = tokio_rustls::TlsConnector::from(Arc::new(client));
    let stream = TcpStream::connect(addr).await.unwrap();
    let mut stream = connector.connect(ServerName::try_from("localhost").unwrap(), stream).await?;
    // With TLS 1.3 a client learns with its first read that it was refused.
    let request = "GET /v1/who HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n";
    stream.write_all(request.as_bytes()).await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    Ok(answer.lines().next().unwrap_or_default().to_owned())
}

#[tokio::test]
async fn https_is_served_with_the_clusters_own_certificates() {
    let (ca, addr) = https(false).await;
    assert_eq!(ask_https(&ca, addr, None).await.unwrap(), "HTTP/1.1 200 OK");
}

#[tokio::test]
async fn https_that_verifies_clients_answers_only_those_of_the_clusters_authority() {
    let (ca, addr) = https(true).await;
    let stranger = ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap();
    assert!(ask_https(&ca, addr, None).await.is_err(), "no certificate");
    assert!(ask_https(&ca, addr, Some(&stranger)).await.is_err(), "a certificate of somebody else");
    assert_eq!(ask_https(&ca, addr, Some(&ca)).await.unwrap(), "HTTP/1.1 200 OK");
}
