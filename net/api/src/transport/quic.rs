//! The QUIC way to an agent.
//!
//! Purpose: one endpoint and one connection that all requests share, each on its own stream.
//! Limits: needs a CA, a certificate and its key; a broken connection is made anew once, by the next request.

use std::net::SocketAddr;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use wire::{Connection, Expect, Http, Role};

use super::TlsFiles;
use super::quic_thread::QuicThread;
use crate::ConnectFailure;
use crate::transport::TlsSetupError;

/// The shared connection. Dropping it closes the connection with all its streams.
pub(super) struct Quic {
    credentials: Arc<wire::Credentials>,
    server_name: Option<String>,
    connection: tokio::sync::Mutex<Option<Connection<Http>>>,
    thread: Arc<Mutex<Option<QuicThread>>>,
}

/// A handle that closes a client's QUIC connection from any thread, without keeping it open.
#[derive(Debug)]
pub struct QuicCloser(Weak<Mutex<Option<QuicThread>>>);

impl QuicCloser {
    /// Closes the connection and calls `exit`. Dropping the client blocks meanwhile, so a command does not get to report
    /// the broken connection.
    pub fn close_then(&self, exit: impl FnOnce()) {
        let Some(thread) = self.0.upgrade() else { return exit() };

        let mut thread = thread.lock();
        *thread = None;
        exit();
    }
}

impl Drop for Quic {
    fn drop(&mut self) {
        *self.thread.lock() = None;
    }
}

impl Quic {
    pub(super) fn new(files: &TlsFiles) -> Result<Quic, TlsSetupError> {
        Ok(Quic {
            credentials: Arc::new(files.quic()?),
            server_name: files.server_name.clone(),
            connection: tokio::sync::Mutex::default(),
            thread: Arc::default(),
        })
    }

    /// Returns the connection, dialling when there is none that lives.
    pub(super) async fn connection(&self, host: &str, port: u16) -> Result<Connection<Http>, ConnectFailure> {
        let mut current = self.connection.lock().await;
        if let Some(connection) = current.as_ref().filter(|connection| !connection.is_closed()) {
            return Ok(connection.clone());
        }

        let addr = resolve(host, port).await?;
        let dialling = {
            let mut running = self.thread.lock();
            let (thread, dialling) = QuicThread::spawn(addr, self.credentials.clone(), self.expect())?;
            *running = Some(thread);
            dialling
        };
        Ok(current.insert(dialling.await?).clone())
    }

    pub(super) fn closer(&self) -> QuicCloser {
        QuicCloser(Arc::downgrade(&self.thread))
    }

    /// Expects a server of the region that `-tls-server-name` names, or of the region of our own certificate.
    fn expect(&self) -> Expect {
        let named = self.server_name.as_deref().and_then(Role::from_dns_name);
        let region = named.map_or_else(|| self.credentials.identity().region.clone(), |(_, region)| region);
        Expect::server(region)
    }
}

async fn resolve(host: &str, port: u16) -> Result<SocketAddr, ConnectFailure> {
    let mut found = tokio::net::lookup_host((host, port))
        .await
        .map_err(|error| ConnectFailure::Lookup(error.to_string()))?;
    found.next().ok_or_else(|| ConnectFailure::Lookup(format!("{host} has no address")))
}
