//! Responses that are sent without hyper.
//!
//! Purpose: the response to a parked request goes straight to its stream, so that thousands which are answered at once need
//! no buffers of their own.
//! Limits: successes with a known length, to a GET of HTTP/1.1 on a connection that stays open; the bytes are hyper's.

use std::io::{self, Write as _};
use std::time::SystemTime;

use axum::response::Response;
use http::StatusCode;
use http::header::{CONNECTION, CONTENT_LENGTH, DATE, TRAILER, TRANSFER_ENCODING};
use httpdate::HttpDate;
use hyper::body::Body as _;
use tokio::io::{AsyncWrite, AsyncWriteExt};

/// Room for a usual head, in bytes.
const HEAD: usize = 512;
/// Bytes of a body that are copied behind the head, to be sent with it.
const WITH_HEAD: usize = 16 << 10;

/// Tells whether a response is whole and has no header that hyper would act on. One that was passed on has some.
pub(super) fn is_plain(response: &Response) -> bool {
    let of_hyper = [CONNECTION, CONTENT_LENGTH, DATE, TRAILER, TRANSFER_ENCODING];
    response.status() == StatusCode::OK
        && response.body().size_hint().exact().is_some()
        && !response.headers().keys().any(|name| of_hyper.contains(name))
}

/// Sends a response that [`is_plain`].
pub(super) async fn send(stream: &mut (dyn AsyncWrite + Unpin + Send), response: Response) -> io::Result<()> {
    let (head, body) = response.into_parts();
    let body = axum::body::to_bytes(body, usize::MAX).await.map_err(io::Error::other)?;
    let (start, rest) = body.split_at(body.len().min(WITH_HEAD));
    let mut bytes = Vec::with_capacity(HEAD + start.len());
    bytes.extend_from_slice(b"HTTP/1.1 200 OK\r\n");
    for (name, value) in &head.headers {
        let line: [&[u8]; 4] = [name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"];
        for part in line {
            bytes.extend_from_slice(part);
        }
    }
    let (length, date) = (body.len(), HttpDate::from(SystemTime::now()));
    write!(bytes, "content-length: {length}\r\ndate: {date}\r\n\r\n")?;
    bytes.extend_from_slice(start);
    stream.write_all(&bytes).await?;
    stream.write_all(rest).await?;
    stream.flush().await
}
