//! A connection to a gRPC server.

use std::io;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use h2::client::SendRequest;
use http::Request;
use prost::Message;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::task::JoinHandle;

use crate::stream::decode;
use crate::{Code, Receiver, Sender, Status};

/// Largest block of headers or trailers.
const MAX_HEADERS: u32 = 64 << 10;
/// Unread bytes of all calls together. Each call has 64 KiB, so a few slow readers do not hold up the rest.
const CONNECTION_WINDOW: u32 = 16 << 20;
/// Largest value of the header `grpc-timeout`.
const MAX_TIMEOUT_MILLIS: u128 = 99_999_999;

trait Socket: AsyncRead + AsyncWrite + Unpin + Send {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send> Socket for S {}

type Handshake = Pin<Box<dyn Future<Output = Result<Channel, Status>> + Send>>;

/// One connection that carries any number of calls. It closes when its last clone and its last call are dropped.
///
/// Methods are named by their path, such as `/grpc.health.v1.Health/Check`.
#[derive(Clone, Debug)]
pub struct Channel {
    requests: SendRequest<Bytes>,
    origin: Arc<str>,
    connection: Arc<Connection>,
}

/// The task that reads and writes the socket.
#[derive(Debug)]
pub(crate) struct Connection(JoinHandle<Result<(), h2::Error>>);

impl Drop for Connection {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Channel {
    /// Connects to a Unix socket, however deep its directory is.
    ///
    /// # Errors
    /// [`Code::Unavailable`] if nobody listens.
    pub async fn unix(path: &Path) -> Result<Channel, Status> {
        let stream =
            os::net::connect_local(path).await.map_err(|error| unreachable(path.display(), &error))?;
        Channel::over(stream, "http://localhost").await
    }

    /// Connects to `host:port` without TLS.
    ///
    /// # Errors
    /// [`Code::Unavailable`] if nobody listens.
    pub async fn tcp(address: &str) -> Result<Channel, Status> {
        let stream = TcpStream::connect(address).await.map_err(|error| unreachable(address, &error))?;
        stream.set_nodelay(true).map_err(|error| unreachable(address, &error))?;
        Channel::over(stream, &format!("http://{address}")).await
    }

    /// Uses a stream that is already connected to `origin`, such as `https://db:443`.
    ///
    /// # Errors
    /// [`Code::Unavailable`] if the stream is broken.
    pub async fn over<S>(stream: S, origin: &str) -> Result<Channel, Status>
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        Channel::handshake(Box::new(stream), origin.into()).await
    }

    /// Stream and future are boxed, so that HTTP/2 is compiled once, and in this crate.
    fn handshake(stream: Box<dyn Socket>, origin: Arc<str>) -> Handshake {
        Box::pin(async move {
            let (requests, connection) = h2::client::Builder::new()
                .enable_push(false)
                .max_header_list_size(MAX_HEADERS)
                .initial_connection_window_size(CONNECTION_WINDOW)
                .handshake(stream)
                .await?;
            let connection = Arc::new(Connection(tokio::spawn(connection)));
            Ok(Channel { requests, origin, connection })
        })
    }

    /// Whether the connection has ended, so that every further call fails.
    pub fn is_closed(&self) -> bool {
        self.connection.0.is_finished()
    }

    /// Sends one message and receives one. The server is told the timeout.
    ///
    /// # Errors
    /// The server's status, or one for a broken connection, a malformed response or the timeout.
    pub async fn unary<Q: Message, R: Message + Default>(
        &self,
        method: &str,
        request: &Q,
        timeout: Duration,
    ) -> Result<R, Status> {
        decode(self.exchange(method, &request.encode_to_vec(), timeout).await?)
    }

    /// The part of [`Channel::unary`] that is the same for all types of messages.
    async fn exchange(&self, method: &str, request: &[u8], timeout: Duration) -> Result<Bytes, Status> {
        let call = async {
            let (sender, mut receiver) = self.open::<(), ()>(method, Some(timeout)).await?;
            sender.send_only(request).await;
            match (receiver.next_encoded().await?, receiver.next_encoded().await?) {
                (Some(response), None) => Ok(response),
                _ => Err(Status::new(Code::Internal, "expected exactly one response")),
            }
        };
        let late = |_| Status::new(Code::DeadlineExceeded, format!("no response within {timeout:?}"));
        tokio::time::timeout(timeout, call).await.map_err(late)?
    }

    /// Sends one message and receives a stream, without a deadline.
    ///
    /// # Errors
    /// The connection is broken. The server's status comes from [`Receiver::next`].
    pub async fn server_stream<Q: Message, R: Message + Default>(
        &self,
        method: &str,
        request: &Q,
    ) -> Result<Receiver<R>, Status> {
        let (sender, receiver) = self.open::<(), R>(method, None).await?;
        sender.send_only(&request.encode_to_vec()).await;
        Ok(receiver)
    }

    /// Starts a call that streams in both directions, without a deadline.
    ///
    /// # Errors
    /// The connection is broken. The server's status comes from [`Receiver::next`].
    pub async fn bidi_stream<Q: Message, R: Message + Default>(
        &self,
        method: &str,
    ) -> Result<(Sender<Q>, Receiver<R>), Status> {
        self.open(method, None).await
    }

    async fn open<Q: Message, R: Message + Default>(
        &self,
        method: &str,
        timeout: Option<Duration>,
    ) -> Result<(Sender<Q>, Receiver<R>), Status> {
        let request = self.request(method, timeout)?;
        let (response, body) = self.requests.clone().ready().await?.send_request(request, false)?;
        Ok((
            Sender::new(body, Arc::clone(&self.connection)),
            Receiver::new(response, Arc::clone(&self.connection)),
        ))
    }

    fn request(&self, method: &str, timeout: Option<Duration>) -> Result<Request<()>, Status> {
        let mut request = Request::post(format!("{}{method}", self.origin))
            .header("content-type", "application/grpc")
            .header("te", "trailers");
        if let Some(timeout) = timeout {
            // Rounded up, so that the server does not cancel the call before it times out here.
            let millis = (timeout.as_millis() + 1).min(MAX_TIMEOUT_MILLIS);
            request = request.header("grpc-timeout", format!("{millis}m"));
        }
        request.body(()).map_err(|error| Status::new(Code::InvalidArgument, error.to_string()))
    }
}

fn unreachable(address: impl std::fmt::Display, error: &io::Error) -> Status {
    Status::new(Code::Unavailable, format!("cannot connect to {address}: {error}"))
}
