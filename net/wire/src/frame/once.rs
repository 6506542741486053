//! One question and one answer, for connections that carry nothing else.
//!
//! Limits: the caller bounds how long it takes.

use quinn::{RecvStream, SendStream};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{CallError, FrameError, codec, serve};

/// Asks, and waits for the answer; neither has more than `cap` bytes.
pub(crate) async fn ask<Q, A>(quic: &quinn::Connection, question: &Q, cap: usize) -> Result<A, CallError>
where
    Q: Serialize,
    A: DeserializeOwned,
{
    let body = msgpack::to_vec(question).map_err(FrameError::Encode)?;
    let (mut send, mut recv) = quic.open_bi().await?;
    codec::write_request(&mut send, &body, cap).await?;
    // Fails only when the peer has stopped the stream, which the answer tells better.
    let _ = send.finish();
    let answer = codec::read_answer(&mut recv, cap).await?.ok_or(CallError::NoAnswer)??;
    Ok(msgpack::from_slice(&answer).map_err(FrameError::Decode)?)
}

/// Waits for the question.
pub(crate) async fn hear<Q: DeserializeOwned>(
    quic: &quinn::Connection,
    cap: usize,
) -> Result<(Q, SendStream), CallError> {
    let (send, mut recv): (SendStream, RecvStream) = quic.accept_bi().await?;
    let body = serve::request(&mut recv, cap).await?;
    Ok((msgpack::from_slice(&body).map_err(FrameError::Decode)?, send))
}

/// Answers it, and returns once the other side has the answer or is gone.
pub(crate) async fn answer<A: Serialize>(
    mut send: SendStream,
    answer: &A,
    cap: usize,
) -> Result<(), FrameError> {
    let body = msgpack::to_vec(answer)?;
    codec::write_answer(&mut send, &body, cap).await?;
    // Both fail only when the peer is gone.
    let _ = send.finish();
    let _ = send.stopped().await;
    Ok(())
}
