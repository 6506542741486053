//! Status codes of failed calls.

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use http::HeaderMap;
use percent_encoding::percent_decode;

/// The kind of a failure, numbered as on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// The call was cancelled.
    Cancelled = 1,
    /// No other code fits.
    Unknown = 2,
    /// The request is wrong, whatever state the server is in.
    InvalidArgument = 3,
    /// No answer came in time; the call may still have taken effect.
    DeadlineExceeded = 4,
    /// Something that the request names does not exist.
    NotFound = 5,
    /// The entity to be created already exists.
    AlreadyExists = 6,
    /// The caller may not do this.
    PermissionDenied = 7,
    /// A limit was reached.
    ResourceExhausted = 8,
    /// The server's state does not allow the call.
    FailedPrecondition = 9,
    /// The call conflicts with another one.
    Aborted = 10,
    /// A value is outside of the valid range.
    OutOfRange = 11,
    /// The server does not have the method.
    Unimplemented = 12,
    /// The server or the protocol is broken.
    Internal = 13,
    /// The server cannot be reached; the call may still have taken effect.
    Unavailable = 14,
    /// Data was lost or corrupted.
    DataLoss = 15,
    /// Credentials are missing or wrong.
    Unauthenticated = 16,
}

impl Code {
    const ALL: [Code; 16] = [
        Code::Cancelled,
        Code::Unknown,
        Code::InvalidArgument,
        Code::DeadlineExceeded,
        Code::NotFound,
        Code::AlreadyExists,
        Code::PermissionDenied,
        Code::ResourceExhausted,
        Code::FailedPrecondition,
        Code::Aborted,
        Code::OutOfRange,
        Code::Unimplemented,
        Code::Internal,
        Code::Unavailable,
        Code::DataLoss,
        Code::Unauthenticated,
    ];
}

/// A failed call.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{code:?}: {message}")]
pub struct Status {
    /// The kind of failure.
    pub code: Code,
    /// The explanation, from the server or from this client.
    pub message: String,
    /// An encoded `google.rpc.Status` with details; empty if the server sent none.
    pub details: Vec<u8>,
}

impl Status {
    /// Creates a status.
    pub fn new(code: Code, message: impl Into<String>) -> Status {
        Status { code, message: message.into(), details: Vec::new() }
    }

    /// Reads the outcome of a call from its headers or trailers, if they have one.
    pub(crate) fn from_headers(headers: &HeaderMap) -> Option<Result<(), Status>> {
        let number = headers.get("grpc-status")?.to_str().ok().and_then(|text| text.parse::<u8>().ok());
        if number == Some(0) {
            return Some(Ok(()));
        }
        let code = Code::ALL.into_iter().find(|code| Some(*code as u8) == number).unwrap_or(Code::Unknown);
        let message = headers.get("grpc-message").map(|value| value.as_bytes()).unwrap_or_default();
        let details = headers.get("grpc-status-details-bin").and_then(|value| value.to_str().ok());
        let details =
            STANDARD_NO_PAD.decode(details.unwrap_or_default().trim_end_matches('=')).unwrap_or_default();
        Some(Err(Status { details, ..Status::new(code, percent_decode(message).decode_utf8_lossy()) }))
    }
}

impl From<h2::Error> for Status {
    fn from(error: h2::Error) -> Status {
        let cancelled = error.reason() == Some(h2::Reason::CANCEL);
        Status::new(if cancelled { Code::Cancelled } else { Code::Unavailable }, error.to_string())
    }
}
