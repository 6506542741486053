//! A state as a stream of bytes, and back.
//!
//! ```text
//! magic, feature level, then frames:   kind u8 │ rows u32 LE │ bytes u32 LE │ rows in MessagePack
//! root, namespaces, node pools, nodes, job versions, submissions, summaries, evaluations, deployments,
//! then passes and allocations in turn (a pass before the allocations that refer to it), services, ACLs,
//! variables, root keys, volumes and claims, pieces of a restore that is on its way, then the end
//! ```
//!
//! Documents have named fields. Allocations are compact rows that refer to their job version and pass by
//! position; a further field there is refused by older servers and needs a feature level. Secondary indexes and node
//! columns are not written: reading makes them anew.
//!
//! Bounds: a frame is cut at [`FRAME_BYTES`] and refused beyond [`MAX_FRAME_BYTES`]; reading holds a few of them.
//! Checksums and files are the caller's. A state that needs a feature level beyond this version's is refused by number.

mod acl_row;
mod alloc_decoder;
mod alloc_row;
mod census;
mod frame;
mod hash;
#[cfg(test)]
mod names;
mod read;
mod read_ahead;
mod write;

pub use census::{Census, census};
pub(crate) use frame::level_of_start;
pub use frame::{FRAME_BYTES, MAX_FRAME_BYTES};
pub use read::ReadError;
pub use write::WriteError;
