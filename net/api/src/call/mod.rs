//! Requests and streams of the client.
//!
//! Limits: encoding and decoding only; nothing is sent from here.

mod exec;
mod frames;
mod query;

pub(crate) use exec::session;
pub use exec::{ExecError, ExecInput, ExecOutput, ExecReceiver, ExecSender};
pub use frames::{FrameReader, FrameText, LogStream, StreamFrame};
pub use query::{JobQuery, LogOrigin, LogPosition, LogQuery, Query};
pub use text::percent_encode as segment;
