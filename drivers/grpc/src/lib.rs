//! A gRPC client: unary and streaming calls with `prost` messages, over a Unix socket, TCP or any other stream.
//!
//! It never retries or reconnects: only the caller knows whether a call may be repeated.
//!
//! Limits: no compression and no custom metadata; a received message has at most [`MAX_MESSAGE`] bytes.

#![forbid(unsafe_code)]

mod channel;
pub mod health;
mod status;
mod stream;
#[cfg(test)]
mod tests;

pub use channel::Channel;
pub use status::{Code, Status};
pub use stream::{MAX_MESSAGE, Receiver, Sender};
