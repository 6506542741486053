//! The two directions of a call: length-prefixed messages on an HTTP/2 stream.
//!
//! Dropping both halves cancels the call.

use std::future::poll_fn;
use std::marker::PhantomData;
use std::sync::Arc;

use bytes::{Buf, Bytes, BytesMut};
use h2::client::ResponseFuture;
use h2::{RecvStream, SendStream};
use prost::Message;

use crate::channel::Connection;
use crate::{Code, Status};

/// Largest message that is accepted, as in other gRPC libraries.
pub const MAX_MESSAGE: usize = 4 << 20;
/// A flag for compression and four bytes of length precede each message.
const PREFIX: usize = 5;

/// The requests of a call. Dropping it tells the server that no more follow.
#[derive(Debug)]
pub struct Sender<M> {
    body: SendStream<Bytes>,
    _connection: Arc<Connection>,
    message: PhantomData<fn(M)>,
}

impl<M: Message> Sender<M> {
    pub(crate) fn new(body: SendStream<Bytes>, connection: Arc<Connection>) -> Self {
        Sender { body, _connection: connection, message: PhantomData }
    }

    /// Sends a message, and waits while the server does not read. Not cancel safe.
    ///
    /// # Errors
    /// The call has ended; [`Receiver::next`] says why.
    pub async fn send(&mut self, message: &M) -> Result<(), Status> {
        write(&mut self.body, &message.encode_to_vec()).await
    }

    /// Sends the only request of a call, which is encoded already.
    pub(crate) async fn send_only(mut self, message: &[u8]) {
        // A server may refuse a call before it has read the request. The receiver then has the better error.
        let _ = write(&mut self.body, message).await;
    }
}

impl<M> Drop for Sender<M> {
    fn drop(&mut self) {
        // Fails only if the call has already ended.
        let _ = self.body.send_data(Bytes::new(), true);
    }
}

async fn write(body: &mut SendStream<Bytes>, message: &[u8]) -> Result<(), Status> {
    let length = u32::try_from(message.len()).map_err(|_| too_large(message.len()))?;
    let mut frame = Bytes::from([&[0][..], &length.to_be_bytes(), message].concat());
    while !frame.is_empty() {
        body.reserve_capacity(frame.len());
        while body.capacity() == 0 {
            let granted = poll_fn(|context| body.poll_capacity(context)).await;
            granted.ok_or_else(|| Status::new(Code::Unavailable, "the call has ended"))??;
        }
        body.send_data(frame.split_to(body.capacity().min(frame.len())), false)?;
    }
    Ok(())
}

/// The responses of a call.
#[derive(Debug)]
pub struct Receiver<M> {
    frames: Frames,
    _connection: Arc<Connection>,
    message: PhantomData<fn() -> M>,
}

impl<M: Message + Default> Receiver<M> {
    pub(crate) fn new(response: ResponseFuture, connection: Arc<Connection>) -> Self {
        let frames = Frames { phase: Phase::Headers(response), buffer: BytesMut::new() };
        Receiver { frames, _connection: connection, message: PhantomData }
    }

    /// Returns the next message, or `None` once the call has ended successfully. Cancel safe.
    ///
    /// # Errors
    /// The server's status, or one for a broken connection or a malformed message.
    pub async fn next(&mut self) -> Result<Option<M>, Status> {
        self.frames.next().await?.map(decode).transpose()
    }

    /// Returns the next message as it was sent.
    pub(crate) async fn next_encoded(&mut self) -> Result<Option<Bytes>, Status> {
        self.frames.next().await
    }
}

pub(crate) fn decode<M: Message + Default>(message: Bytes) -> Result<M, Status> {
    M::decode(message).map_err(|error| Status::new(Code::Internal, error.to_string()))
}

/// The messages of a response before they are decoded.
#[derive(Debug)]
struct Frames {
    phase: Phase,
    buffer: BytesMut,
}

#[derive(Debug)]
enum Phase {
    Headers(ResponseFuture),
    Body(RecvStream),
    Ended(Result<(), Status>),
}

impl Frames {
    async fn next(&mut self) -> Result<Option<Bytes>, Status> {
        loop {
            if let Some(frame) = self.buffered()? {
                return Ok(Some(frame));
            }
            if let Phase::Ended(outcome) = &self.phase {
                outcome.clone()?;
                if !self.buffer.is_empty() {
                    return Err(Status::new(Code::Internal, "the response ends inside a message"));
                }
                return Ok(None);
            }
            if let Err(status) = self.read().await {
                self.phase = Phase::Ended(Err(status));
            }
        }
    }

    fn buffered(&mut self) -> Result<Option<Bytes>, Status> {
        let Some(&[compressed, ref length @ ..]) = self.buffer.first_chunk::<PREFIX>() else {
            return Ok(None);
        };
        let length = u32::from_be_bytes(*length) as usize;
        if compressed != 0 {
            return Err(Status::new(Code::Internal, "the response is compressed or is not gRPC"));
        }
        if length > MAX_MESSAGE {
            return Err(too_large(length));
        }
        if self.buffer.len() < PREFIX + length {
            return Ok(None);
        }
        self.buffer.advance(PREFIX);
        Ok(Some(self.buffer.split_to(length).freeze()))
    }

    async fn read(&mut self) -> Result<(), Status> {
        match &mut self.phase {
            Phase::Headers(response) => {
                let (head, body) = response.await?.into_parts();
                self.phase = match Status::from_headers(&head.headers) {
                    Some(outcome) => Phase::Ended(outcome),
                    None if head.status.is_success() => Phase::Body(body),
                    None => return Err(Status::new(Code::Unknown, format!("HTTP status {}", head.status))),
                };
            }
            Phase::Body(body) => match body.data().await.transpose()? {
                Some(piece) => {
                    self.buffer.extend_from_slice(&piece);
                    body.flow_control().release_capacity(piece.len())?;
                }
                None => {
                    let outcome = body.trailers().await?.as_ref().and_then(Status::from_headers);
                    let missing = || Status::new(Code::Internal, "the response has no status");
                    self.phase = Phase::Ended(outcome.ok_or_else(missing)?);
                }
            },
            Phase::Ended(_) => {}
        }
        Ok(())
    }
}

fn too_large(length: usize) -> Status {
    Status::new(Code::ResourceExhausted, format!("a message of {length} bytes is too large"))
}
