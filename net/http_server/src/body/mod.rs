//! Request bodies: receiving them, decoding their JSON, and the memory that both take.
//!
//! Limits: a body that is forwarded is streamed, and counts on the agent that reads it.

mod decode;
mod footprint;
mod memory;
mod receive;
mod typed;

pub use decode::json;
pub use memory::WORKING_MEMORY;
pub use receive::collect_at_most;
pub use typed::typed;

pub(crate) use decode::MeasuredJson;
pub(crate) use memory::{BodyMemory, Lease, Sender};
pub(crate) use receive::{MAX_BODY, MAX_RESTRICTED_BODY, discard, receive};
