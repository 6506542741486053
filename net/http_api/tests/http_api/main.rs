//! The API behind its three listeners, with real sockets on loopback.
#![expect(clippy::unwrap_used, reason = "a failed unwrap is a failed test")]

mod agent;
mod audit;
mod hostile;
mod quic;
mod routes;
mod tcp;
mod unix;
