//! Mock servers and proxies on loopback, for tests of everything that connects.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use parking_lot::Mutex;
use rustls::pki_types::PrivateKeyDer;
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio_rustls::TlsAcceptor;

use crate::Stream;

/// A host name that only a mock proxy can reach.
pub const REMOTE_HOST: &str = "remote.invalid";
const RERUN_VARIABLE: &str = "NOMADCTL_TEST_RERUN";

/// A self-signed certificate for `127.0.0.1` and [`REMOTE_HOST`], in `ca.pem`, `cert.pem` and `key.pem`.
pub struct Certificates {
    dir: tempfile::TempDir,
    pair: rcgen::CertifiedKey<rcgen::KeyPair>,
}

impl Certificates {
    pub fn generate() -> Self {
        let names = ["127.0.0.1", REMOTE_HOST].map(str::to_owned);
        let pair = rcgen::generate_simple_self_signed(names).expect("a certificate");
        let dir = tempfile::tempdir().expect("a directory");

        let (cert, key) = (pair.cert.pem(), pair.signing_key.serialize_pem());
        for (name, pem) in [("ca.pem", &cert), ("cert.pem", &cert), ("key.pem", &key)] {
            std::fs::write(dir.path().join(name), pem).expect("a writable directory");
        }
        Self { dir, pair }
    }

    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    pub fn path(&self, name: &str) -> String {
        self.dir().join(name).display().to_string()
    }

    /// Returns the files of a client certificate and its key.
    pub fn identity(&self) -> (PathBuf, PathBuf) {
        (self.path("cert.pem").into(), self.path("key.pem").into())
    }
}

/// The way in which a mock accepts connections.
#[derive(Clone, Copy)]
pub enum Security<'a> {
    Plain,
    Tls(&'a Certificates),
    MutualTls(&'a Certificates),
}

impl Security<'_> {
    fn acceptor(self) -> Option<TlsAcceptor> {
        let (Self::Tls(Certificates { pair, .. }) | Self::MutualTls(Certificates { pair, .. })) = self else {
            return None;
        };
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());

        let verifier = if matches!(self, Self::MutualTls(_)) {
            let mut roots = RootCertStore::empty();
            roots.add(pair.cert.der().clone()).expect("a valid certificate");
            let builder = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider));
            builder.build().expect("a verifier")
        } else {
            WebPkiClientVerifier::no_client_auth()
        };

        let key = PrivateKeyDer::Pkcs8(pair.signing_key.serialize_der().into());
        let config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .expect("supported versions")
            .with_client_cert_verifier(verifier)
            .with_single_cert(vec![pair.cert.der().clone()], key)
            .expect("a matching key");
        Some(TlsAcceptor::from(Arc::new(config)))
    }
}

/// An HTTP server or proxy that takes one request on each connection, until it is dropped.
pub struct Mock {
    /// `127.0.0.1:port`.
    pub address: String,
    service: Arc<Service>,
    runtime: Option<Runtime>,
}

struct Service {
    acceptor: Option<TlsAcceptor>,
    role: Role,
    requests: Mutex<Vec<String>>,
}

enum Role {
    Server(Box<dyn Fn(&str) -> String + Send + Sync>),
    Proxy { upstream: String },
}

impl Mock {
    /// Starts a server. `respond` turns the text of a request into that of its response.
    pub fn server(security: Security<'_>, respond: impl Fn(&str) -> String + Send + Sync + 'static) -> Self {
        Self::start(security, Role::Server(Box::new(respond)))
    }

    /// Starts a proxy that passes everything to `upstream`, whichever host is requested.
    pub fn proxy(security: Security<'_>, upstream: &Self) -> Self {
        Self::start(security, Role::Proxy { upstream: upstream.address.clone() })
    }

    /// Returns the full text of every request so far.
    pub fn requests(&self) -> Vec<String> {
        self.service.requests.lock().clone()
    }

    /// Returns the method and target of every request so far.
    pub fn request_lines(&self) -> Vec<String> {
        let line = |request: &String| Some(request.split_once(" HTTP/1.1")?.0.to_owned());
        self.requests().iter().filter_map(line).collect()
    }

    fn start(security: Security<'_>, role: Role) -> Self {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
        listener.set_nonblocking(true).expect("a socket");
        let address = listener.local_addr().expect("a bound socket").to_string();
        let service = Arc::new(Service { acceptor: security.acceptor(), role, requests: Mutex::default() });

        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_io().build();
        let (runtime, shared) = (runtime.expect("a runtime"), Arc::clone(&service));
        runtime.spawn(async move {
            let listener = TcpListener::from_std(listener).expect("a listener");
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(Arc::clone(&shared).serve(stream));
            }
        });
        Self { address, service, runtime: Some(runtime) }
    }
}

impl Drop for Mock {
    fn drop(&mut self) {
        // Simply dropping a runtime panics in an async test.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

impl Service {
    async fn serve(self: Arc<Self>, stream: TcpStream) -> io::Result<()> {
        let stream: Box<dyn Stream> = match &self.acceptor {
            Some(acceptor) => Box::new(acceptor.accept(stream).await?),
            None => Box::new(stream),
        };
        let (mut client, mut request) = (BufReader::new(stream), String::new());
        while client.read_line(&mut request).await? > "\r\n".len() {}
        let length = request.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        (&mut client).take(length.unwrap_or(0)).read_to_string(&mut request).await?;
        self.requests.lock().push(request.clone());

        match &self.role {
            Role::Server(respond) => client.write_all(respond(&request).as_bytes()).await?,
            Role::Proxy { upstream } => {
                let mut upstream = TcpStream::connect(upstream).await?;
                if request.starts_with("CONNECT ") {
                    client.write_all(b"HTTP/1.1 200 Connection established\r\n\r\n").await?;
                } else {
                    upstream.write_all(request.as_bytes()).await?;
                }
                tokio::io::copy_bidirectional(&mut client, &mut upstream).await?;
            }
        }
        client.shutdown().await
    }
}

/// Returns the text of a response.
pub fn response(status: u16, body: &str) -> String {
    format!("HTTP/1.1 {status} Mock\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

/// Runs a test of this program in a child process with just these variables, and asserts that it passes.
///
/// This is the only safe way to give [`crate::Connector::global`] an environment. `test` is a unique part of the name.
pub fn rerun(test: &str, variables: &[(&str, &str)]) {
    let mut command = Command::new(std::env::current_exe().expect("the path of this program"));
    command.arg(test).env_clear().env(RERUN_VARIABLE, "1").envs(variables.iter().copied());

    let output = command.output().expect("a child process");
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(report.contains("ok. 1 passed"), "{report}");
}

/// Whether this process was started by [`rerun`].
pub fn is_rerun() -> bool {
    std::env::var_os(RERUN_VARIABLE).is_some()
}
