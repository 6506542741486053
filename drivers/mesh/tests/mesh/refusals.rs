//! Connections that must not be made.

use std::io::{ErrorKind, Read as _, Write as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, SystemTime};

use mesh::config::{Credentials, Routes};
use mesh::fixture::{Authority, endpoint, free_port, inbound, upstream};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use crate::rig::{Pair, await_line, connect, deny, echo_server, echoes, server, start};

/// Starts a server that counts its connections.
fn counting_server() -> (u16, Arc<AtomicUsize>) {
    let count = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&count);
    let port = server(move |stream| {
        counted.fetch_add(1, Ordering::SeqCst);
        std::io::copy(&mut &stream, &mut &stream).map(drop)
    });
    (port, count)
}

pub(crate) fn denied() {
    let pair = Pair::to(echo_server());
    let mut open = connect(pair.port);
    assert!(echoes(&open));

    pair.api.directory.write_routes(&deny("other", "api")).unwrap();
    assert!(echoes(&connect(pair.port)) && echoes(&open));

    pair.api.directory.write_routes(&deny("web", "*")).unwrap();
    assert_eq!(open.read(&mut [0]).unwrap_err().kind(), ErrorKind::ConnectionReset);
    await_line(&pair.api, "closed a connection from default/web to default/api");
    assert!(!echoes(&connect(pair.port)));
    await_line(
        &pair.api,
        "denied default/web calling default/api, by the intention default/web => default/*",
    );
    await_line(&pair.web, "default/web cannot call default/api: denied by an intention");

    pair.api.directory.write_routes(&Routes::default()).unwrap();
    assert!(echoes(&connect(pair.port)));
}

pub(crate) fn bad_callers() {
    let (target, connections) = counting_server();
    let pair = Pair::to(target);
    let roots = pair.authority.issue(&["web"]).roots;
    let refused = "refused a caller of default/api at 127.0.0.1";

    let cases = [
        (
            pair.authority.issue(&["blog/web"]),
            "denied blog/web calling default/api, by default between namespaces".to_owned(),
        ),
        (
            pair.authority.issue_until(&["web"], SystemTime::now() - Duration::from_hours(1)),
            format!(
                "{refused}: its certificate names default/web and is not valid (invalid peer certificate: certificate expired"
            ),
        ),
        (
            Credentials { roots: roots.clone(), ..Authority::default().issue(&["web"]) },
            format!("{refused}: its certificate names default/web and is not from the mesh's CA"),
        ),
    ];
    std::thread::scope(|scope| {
        for (credentials, line) in &cases {
            let (api, mesh_port) = (&pair.api, pair.mesh_port);
            scope.spawn(move || {
                let port = free_port();
                let _caller =
                    start("web", vec![upstream(port, "api")], credentials, vec![endpoint("api", mesh_port)]);
                assert!(!echoes(&connect(port)), "{line}");
                await_line(api, line);
            });
        }
    });

    assert!(call_without_certificate(&roots, pair.mesh_port).is_err());
    await_line(&pair.api, &format!("{refused}: peer sent no certificates"));
    assert!(!echoes(&connect(pair.mesh_port)), "plain TCP");
    assert_eq!(connections.load(Ordering::SeqCst), 0);
}

fn call_without_certificate(roots: &str, port: u16) -> std::io::Result<()> {
    let mut store = rustls::RootCertStore::empty();
    store.add(CertificateDer::from_pem_slice(roots.as_bytes()).unwrap()).unwrap();
    let builder =
        rustls::ClientConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into());
    let config = builder
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(store)
        .with_no_client_auth();

    let connection = rustls::ClientConnection::new(config.into(), "localhost".try_into().unwrap()).unwrap();
    let mut stream = rustls::StreamOwned::new(connection, connect(port));
    stream.write_all(b"ping")?;
    stream.read_exact(&mut [0; 4])
}

pub(crate) fn wrong_service() {
    let (received, port) = (Arc::new(AtomicUsize::new(0)), free_port());
    let counted = Arc::clone(&received);
    let target = server(move |mut stream| {
        stream.read(&mut [0; 4]).map(|length| _ = counted.fetch_add(length, Ordering::SeqCst))
    });
    let pair = Pair::to(echo_server());
    let _impostor = start("db", vec![inbound(port, target)], &pair.authority.issue(&["db"]), Vec::new());

    pair.web
        .directory
        .write_routes(&Routes { endpoints: vec![endpoint("api", port)], intentions: Vec::new() })
        .unwrap();
    assert!(!echoes(&connect(pair.port)));
    await_line(&pair.web, "default/web cannot call default/api: the instance is default/db");
    assert_eq!(received.load(Ordering::SeqCst), 0);
}

pub(crate) fn expired_session() {
    let pair = Pair::to(echo_server());
    let brief = pair.authority.issue_until(&["web"], SystemTime::now() + Duration::from_secs(4));
    pair.web.directory.write_credentials(&brief).unwrap();
    assert!(echoes(&connect(pair.port)));

    // Each connection resumes the session of the one before.
    harness::wait_for("a refusal", || !echoes(&connect(pair.port)));
    await_line(&pair.api, "is not valid (invalid peer certificate: Expired)");
}
