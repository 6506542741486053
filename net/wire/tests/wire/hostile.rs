//! Peers with a good certificate and bad manners: garbage, frames that claim to be huge, streams and handshakes that are begun
//! and left. Legitimate calls go on beside them.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Router;
use axum::routing::get;
use quinn::crypto::rustls::QuicClientConfig;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use wire::frame::{self, Refusal};
use wire::{Accepted, Alpn, Connection, Expect, Protocol, Raft, Role, http};

use crate::cluster::{Cluster, region};

const CAP: usize = 64 << 10;
/// Streams that a hostile peer opens for each protocol.
const STREAMS: usize = 200;

/// Sends everything back.
async fn echo<P: Protocol>(connection: Connection<P>) {
    frame::serve_bytes(connection, CAP, |body| async { Ok::<_, Refusal>(body) }).await;
}

/// A raw QUIC connection of a server of the cluster.
async fn raw(cluster: &Cluster, endpoint: &quinn::Endpoint, to: SocketAddr, alpn: Alpn) -> quinn::Connection {
    let pair = cluster.pair(Role::Server);
    let mut roots = rustls::RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(cluster.ca.cert_pem().as_bytes()).unwrap()).unwrap();
    let chain = vec![CertificateDer::from_pem_slice(pair.cert_pem.as_bytes()).unwrap()];
    let key = PrivateKeyDer::from_pem_slice(pair.key_pem.as_bytes()).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let mut tls = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, key)
        .unwrap();
    tls.alpn_protocols = vec![alpn.name().as_bytes().to_vec()];
    let config = quinn::ClientConfig::new(Arc::new(QuicClientConfig::try_from(tls).unwrap()));
    endpoint.connect_with(config, to, "server.global.nomad").unwrap().await.unwrap()
}

/// Returns a hostile peer's bytes for stream `number`: nothing, noise, a frame that claims 4 GiB, half a frame, a wrong version.
fn nonsense(number: usize) -> Vec<u8> {
    match number % 5 {
        0 => Vec::new(),
        1 => (0..500).map(|at| u8::try_from((at * 31 + number * 17) % 256).unwrap()).collect(),
        2 => [&[1, 0xff, 0xff, 0xff, 0xff][..], &[0; 2_000]].concat(),
        3 => vec![1, 0, 0, 1, 0, 7, 7],
        _ => vec![99, 0, 0, 0, 1, 0],
    }
}

#[tokio::test]
async fn nonsense_on_every_protocol_holds_up_nobody_else() {
    let cluster = Cluster::new();
    let mut server = cluster.agent(Role::Server, "global");
    let addr = server.addr;
    tokio::spawn(async move {
        let router = Router::new().route("/", get(|| async { "well" }));
        while let Some(accepted) = server.listener.next().await {
            match accepted {
                Accepted::Raft(connection) => drop(tokio::spawn(echo(connection))),
                Accepted::Peer(connection) => drop(tokio::spawn(echo(connection))),
                Accepted::Client(connection) => drop(tokio::spawn(echo(connection))),
                Accepted::Gossip(connection) => drop(tokio::spawn(echo(connection))),
                Accepted::Http(connection) => {
                    drop(tokio::spawn(http::accept_loop(connection, router.clone())))
                }
                Accepted::Newcomer(newcomer) => panic!("{newcomer:?} was let in"),
            }
        }
    });
    let other = cluster.agent(Role::Server, "global");
    let line = other.endpoint.dial::<Raft>(addr, &Expect::server(region("global"))).await.unwrap();

    let hostile = quinn::Endpoint::client("127.0.0.1:0".parse().unwrap()).unwrap();
    let mut held = Vec::new();
    for alpn in Alpn::ALL {
        let connection = raw(&cluster, &hostile, addr, alpn).await;
        for number in 0..STREAMS {
            // The peer may open a few streams at first, and more as it uses them.
            let Ok(Ok((mut send, recv))) =
                tokio::time::timeout(Duration::from_millis(200), connection.open_bi()).await
            else {
                break;
            };
            let _ = send.write_all(&nonsense(number)).await;
            held.push((send, recv));
        }
        for _ in 0..100 {
            // Too many are lost, which is all that may happen.
            let _ = connection.send_datagram(vec![0xff; 900].into());
        }
        let asked = Instant::now();
        let answer = frame::call_bytes(&line, b"still there?", CAP).await.unwrap();
        assert_eq!(answer, b"still there?");
        assert!(asked.elapsed() < Duration::from_secs(5), "{alpn}: {:?}", asked.elapsed());
    }
    assert!(held.len() > 100, "{}", held.len());
}
