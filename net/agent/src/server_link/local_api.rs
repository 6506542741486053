//! The HTTP API of the client's own agent, as far as its link needs it.

use axum::extract::Request;
use axum::response::Response;
use futures::future::BoxFuture;
use http_server::{Api, Backend, listen};
use tokio::net::UnixListener;
use wire::{Client, Connection};

/// An [`Api`] without the type of its backend.
pub trait LocalApi: Send + Sync {
    /// Answers a server's requests until the connection ends.
    fn serve_server(&self, connection: Connection<Client>) -> BoxFuture<'static, ()>;

    /// Answers the requests on a task's socket.
    fn serve_task(&self, listener: UnixListener) -> BoxFuture<'static, ()>;

    /// Answers a request of the client itself.
    fn ask(&self, request: Request) -> BoxFuture<'_, Response>;
}

impl<B: Backend> LocalApi for Api<B> {
    fn serve_server(&self, connection: Connection<Client>) -> BoxFuture<'static, ()> {
        Box::pin(listen::serve_quic(connection, self.clone()))
    }

    fn serve_task(&self, listener: UnixListener) -> BoxFuture<'static, ()> {
        Box::pin(listen::serve_task(listener, self.clone()))
    }

    fn ask(&self, request: Request) -> BoxFuture<'_, Response> {
        Box::pin(Api::ask(self, request))
    }
}
