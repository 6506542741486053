//! HTTP listeners: exposed paths and ingress by host name. Each request is routed on its own, so a connection that was
//! let through for one path or host gets nothing else with it.

mod body;
mod departure;
mod last_words;
mod message;
mod routing;
mod serve;
mod target;

pub(crate) use serve::{Gateway, serve};

/// The largest head of a message, which is also the size of a connection's buffers.
const MAX_HEAD_BYTES: u32 = 64 << 10;
/// The bytes of one HTTP/2 stream that may wait here.
const STREAM_WINDOW: u32 = 256 << 10;
