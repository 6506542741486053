//! Making one check: a connection, or a request and the status of the last answer that it leads to.
//!
//! Bounds: the timeout of the check for everything together, [`MAX_OUTPUT`] bytes of an answer.

use std::time::Duration;

use connector::{ConnectError, Connector, Tls};
use driver::PortTarget;
use hyper::StatusCode;
use model::{AllocId, Name};
use text::with_causes;

use super::digest::digest;
use super::redirect::Step;
use super::script::{self, Script};
use super::{grpc, http, tcp};
use crate::network::closed_to;
use crate::shared::Shared;

/// Bytes of an answer that are kept.
pub(super) const MAX_OUTPUT: usize = 3 << 10;

/// Redirects that are followed.
const MAX_REDIRECTS: usize = 10;

/// A check, ready to be made.
#[derive(Clone, Debug)]
pub(crate) struct CheckSpec {
    /// Its id.
    pub(crate) id: Name,
    /// Its name.
    pub(crate) name: Name,
    /// Its service.
    pub(crate) service: Name,
    /// The id of the registered service instance.
    pub(crate) instance: Name,
    /// The task of the service; empty for one of the group.
    pub(crate) task: Name,
    /// Name of the allocation.
    pub(crate) group: Name,
    /// Whether the health of the allocation depends on it.
    pub(crate) counts: bool,
    /// Its status in Consul before its first run; empty means failing.
    pub(crate) initial: Name,
    /// Whether Consul performs the probe, and this client only reads the results.
    pub(crate) run_by_consul: bool,
    /// The probe to perform.
    pub(crate) kind: CheckKind,
    /// Time between the end of one and the next.
    pub(crate) interval: Duration,
    /// The timeout of one run.
    pub(crate) timeout: Duration,
    /// Successes in a row after which it counts as passing, and failures after which it counts as failed.
    pub(crate) turns_after: (u32, u32),
    /// Failures in a row after which it warns, while it does not count as failed yet.
    pub(crate) warns_after: Option<u32>,
    /// A description that Consul shows.
    pub(crate) notes: Name,
}

impl CheckSpec {
    /// Identifies it to the allocation's machine. Unlike the id it changes with every setting, so an edited check is restarted.
    pub(crate) fn key(&self) -> Name {
        digest(self)
    }

    /// Whether this client can make it.
    pub(super) fn is_made(&self) -> bool {
        !matches!(self.kind, CheckKind::Unsupported(_))
    }
}

/// The probe that a check performs.
#[derive(Clone, Debug)]
pub(crate) enum CheckKind {
    /// Connects to `host:port`.
    Tcp(String),
    /// Asks `host:port`.
    Http {
        /// The address to connect to.
        address: String,
        /// The HTTP method.
        method: String,
        /// Path with query.
        path: String,
        /// Headers.
        headers: Vec<(String, String)>,
        /// Body.
        body: String,
        /// The TLS settings; none without TLS.
        tls: Option<Tls>,
        /// Whether a warning counts as passing.
        warning_passes: bool,
    },
    /// Asks a gRPC server at `host:port`.
    Grpc {
        /// The address to connect to.
        address: String,
        /// Name of the service; empty means the whole server.
        service: String,
        /// The TLS settings; none without TLS.
        tls: Option<Tls>,
    },
    /// Runs a command in a task.
    Script(Script),
    /// Cannot be made here, and fails with the reason.
    Unsupported(String),
}

/// The result of one run of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Outcome {
    pub(super) passing: bool,
    /// Whether it only warns.
    pub(super) warning: bool,
    /// Status code of an HTTP answer; 0 without one.
    pub(super) status_code: u16,
    pub(super) output: String,
}

impl Outcome {
    pub(super) fn failed(output: String) -> Self {
        Self { passing: false, warning: false, status_code: 0, output }
    }

    pub(super) fn passed(output: &str) -> Self {
        Self { passing: true, warning: false, status_code: 0, output: output.to_owned() }
    }

    /// Whether a TCP or HTTP check reached its task.
    pub(super) const fn is_answer(&self) -> bool {
        self.passing || self.status_code != 0
    }

    /// Returns the outcome of a check on a simulated task.
    pub(super) fn simulated() -> Self {
        Self::passed("nomad: simulated")
    }
}

/// Makes a check of an allocation, within its timeout.
pub(super) async fn make(shared: &Shared, alloc: AllocId, spec: &CheckSpec) -> Outcome {
    let connector = connector().forbidding(closed_to(shared, alloc));
    // A slow daemon must not use up the check's time.
    let target = if let CheckKind::Tcp(address) = &spec.kind {
        tcp::target(shared, alloc, address).await
    } else {
        None
    };
    let made = async {
        match (&spec.kind, target) {
            (CheckKind::Script(script), _) => script::run(shared, alloc, script).await,
            (_, Some(PortTarget::Reachable(inner))) => tcp::probe(&connector, &inner.to_string(), None).await,
            // A healthy service may hang up at once, too: a risk that only a laptop can take.
            (CheckKind::Tcp(address), Some(PortTarget::Hidden)) if shared.config.dev_networks.is_some() => {
                tcp::probe(&connector, address, Some(spec.timeout / 2)).await
            }
            (asking, _) => ask_for(&connector, asking).await,
        }
    };
    let late = |_| Outcome::failed(format!("timeout: no answer within {} ms", spec.timeout.as_millis()));
    tokio::time::timeout(spec.timeout, made).await.unwrap_or_else(late)
}

/// A check never goes through a proxy: it is about the task.
pub(super) fn connector() -> Connector {
    Connector::global().without_proxies()
}

/// Makes a check that is a question to somebody who listens.
async fn ask_for(connector: &Connector, kind: &CheckKind) -> Outcome {
    let passed = |what: &str| Outcome::passed(&format!("nomad: {what} ok"));
    match kind {
        CheckKind::Tcp(address) => tcp::probe(connector, address, None).await,
        CheckKind::Http { address, .. } => match ask(connector, kind, address).await {
            Ok(outcome) => outcome,
            Err(error) => Outcome::failed(format!("http {address}: {}", with_causes(&error))),
        },
        CheckKind::Grpc { address, service, tls } => {
            match grpc::ask(connector, address, service, tls.as_ref()).await {
                Ok(None) => passed("grpc"),
                Ok(Some(reason)) => Outcome::failed(reason),
                Err(error) => Outcome::failed(format!("grpc {address}: {}", error.message)),
            }
        }
        CheckKind::Script(_) => Outcome::failed("not a question".to_owned()),
        CheckKind::Unsupported(reason) => Outcome::failed(reason.clone()),
    }
}

async fn ask(connector: &Connector, kind: &CheckKind, address: &str) -> Result<Outcome, ConnectError> {
    let CheckKind::Http { method, path, headers, body, tls, warning_passes, .. } = kind else {
        return Ok(Outcome::failed("not an HTTP check".to_owned()));
    };
    let mut step = Step {
        address: address.to_owned(),
        tls: tls.clone(),
        method: method.clone(),
        path: path.clone(),
        headers: headers.clone(),
        body: body.clone(),
    };
    // Like the recorded ones, a good answer is not repeated.
    let kept = |status: StatusCode| if status.is_success() { 0 } else { MAX_OUTPUT };
    let mut left = MAX_REDIRECTS;
    let answer = loop {
        let answer = http::ask(connector, &step.address, step.tls.as_ref(), step.request()?, kept).await?;
        match step.after(&answer).filter(|_| left > 0) {
            None => break answer,
            Some(next) => (step, left) = (next, left - 1),
        }
    };
    let warning = answer.status == StatusCode::TOO_MANY_REQUESTS;
    // Such as 304. A redirect that could still be followed is one too many.
    let is_final_3xx = answer.status.is_redirection() && step.after(&answer).is_none();
    let passing = answer.status.is_success() || is_final_3xx || (warning && *warning_passes);
    let output = if answer.status.is_success() {
        "nomad: http ok".to_owned()
    } else {
        String::from_utf8_lossy(&answer.body).into_owned()
    };
    Ok(Outcome { passing, warning, status_code: answer.status.as_u16(), output })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    fn spec(kind: CheckKind, timeout: Duration) -> CheckSpec {
        let name = || Name::from("x");
        CheckSpec {
            id: name(),
            name: name(),
            service: name(),
            instance: name(),
            task: name(),
            group: name(),
            counts: true,
            initial: name(),
            run_by_consul: false,
            kind,
            interval: Duration::from_secs(1),
            timeout,
            turns_after: (1, 1),
            warns_after: None,
            notes: Name::from(""),
        }
    }

    /// Makes a check that needs no client.
    async fn made(spec: CheckSpec) -> Outcome {
        let late = |_| Outcome::failed("late".to_owned());
        tokio::time::timeout(spec.timeout, ask_for(&connector(), &spec.kind)).await.unwrap_or_else(late)
    }

    fn http(address: String) -> CheckKind {
        let headers = vec![("X-Check".to_owned(), "1".to_owned())];
        let (method, path, body) = ("GET".to_owned(), "/up?x=1".to_owned(), String::new());
        CheckKind::Http { address, method, path, headers, body, tls: None, warning_passes: false }
    }

    /// A server that answers one request with a text, and returns what it was asked.
    async fn answering(answer: &'static str) -> (String, tokio::task::JoinHandle<String>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("listener");
        let address = listener.local_addr().expect("address").to_string();
        let asked = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.expect("connection");
            let mut request = vec![0; 4096];
            let length = stream.read(&mut request).await.expect("request");
            stream.write_all(answer.as_bytes()).await.expect("answer");
            String::from_utf8_lossy(&request[..length]).into_owned()
        });
        (address, asked)
    }

    #[tokio::test]
    async fn the_status_of_an_answer_decides() {
        let long = Duration::from_secs(5);
        let (address, asked) = answering("HTTP/1.1 204 No Content\r\n\r\n").await;
        let outcome = made(spec(http(address.clone()), long)).await;
        assert_eq!(outcome, Outcome { status_code: 204, ..Outcome::passed("nomad: http ok") });
        let asked = asked.await.expect("server");
        assert!(asked.starts_with("GET /up?x=1 HTTP/1.1\r\n"), "{asked}");
        let head = asked.to_lowercase();
        assert!(head.contains("x-check: 1") && head.contains(&format!("host: {address}")), "{asked}");

        let (address, _asked) = answering("HTTP/1.1 503 Busy\r\ncontent-length: 4\r\n\r\nlate").await;
        let outcome = made(spec(http(address), long)).await;
        assert_eq!(outcome, Outcome { status_code: 503, ..Outcome::failed("late".to_owned()) });

        let (address, _asked) = answering("HTTP/1.1 429 Slow\r\ncontent-length: 0\r\n\r\n").await;
        let outcome = made(spec(http(address), long)).await;
        assert_eq!((outcome.passing, outcome.warning), (false, true));
    }

    #[tokio::test]
    async fn redirects_lead_to_the_answer_that_counts() {
        let long = Duration::from_secs(5);
        let (login, asked) = answering("HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await;
        let answer =
            format!("HTTP/1.1 302 Found\r\nlocation: http://{login}/login?to=/\r\ncontent-length: 0\r\n\r\n");
        let (address, _asked) = answering(answer.leak()).await;
        let outcome = made(spec(http(address), long)).await;
        assert_eq!((outcome.passing, outcome.status_code), (true, 200), "{outcome:?}");
        assert!(asked.await.expect("server").starts_with("GET /login?to=/ HTTP/1.1\r\n"));

        let listener = TcpListener::bind("127.0.0.1:0").await.expect("listener");
        let address = listener.local_addr().expect("address").to_string();
        let rounds = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&rounds);
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                counted.fetch_add(1, Ordering::Relaxed);
                assert!(stream.read(&mut [0; 4096]).await.expect("request") > 0);
                let answer = b"HTTP/1.1 301 Gone\r\nlocation: /\r\ncontent-length: 0\r\n\r\n";
                stream.write_all(answer).await.expect("answer");
            }
        });
        let outcome = made(spec(http(address), long)).await;
        assert_eq!((outcome.passing, outcome.status_code), (false, 301));
        assert_eq!(rounds.load(Ordering::Relaxed), MAX_REDIRECTS + 1);
    }

    #[tokio::test]
    async fn whoever_does_not_answer_in_time_fails() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("listener");
        let address = listener.local_addr().expect("address").to_string();
        let connected = made(spec(CheckKind::Tcp(address.clone()), Duration::from_secs(5))).await;
        assert!(connected.passing, "{connected:?}");
        let silent = made(spec(http(address.clone()), Duration::from_millis(20))).await;
        assert_eq!(silent, Outcome::failed("late".to_owned()));
        // Closing is not enough: a child that another test has just forked may still hold the socket.
        rustix::net::shutdown(&listener, rustix::net::Shutdown::Read).expect("shutdown");
        let refused = made(spec(CheckKind::Tcp(address), Duration::from_secs(5))).await;
        assert!(!refused.passing && refused.output.contains("refused"), "{refused:?}");
    }
}
