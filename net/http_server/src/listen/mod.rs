//! The three listeners, and those of tasks.
//!
//! Purpose: serve the one API over TCP (with or without TLS), a unix socket and QUIC connections. Each puts a
//! [`ListenerKind`](wire::http::ListenerKind) on its requests.
//! Limits: connections are capped in total and per address; a request's head has 64 KiB and 120 s, which is also
//! how long an idle connection is kept. A listener ends, with all its connections, when its future is dropped.

mod connection;
#[cfg(unix)]
mod task;
mod tcp;
mod tls;
#[cfg(unix)]
mod unix;
mod write_timeout;

#[cfg(unix)]
pub use task::serve_task;
pub use tcp::{TcpConfig, serve_tcp};
pub use tls::{TlsError, TlsFiles, tls_config};
#[cfg(unix)]
pub use unix::{UnixError, bind_unix, serve_unix};
pub use wire::http::accept_loop as serve_quic;
pub use wire::limit::Limits;
