//! Primitive types: names, ids, secrets, time, bytes, and the description of hardware.
//!
//! They are apart from `model`, which exports them as well, for the crates that know nothing of jobs, such as `wire` and the drivers.
//!
//! Must never do: I/O, read a clock, draw random numbers, depend on another crate of ours.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

mod blob;
mod cipher;
mod clock;
mod condition;
mod duration;
mod hardware;
mod id;
mod secret;
mod share;
mod time;

pub use blob::Blob;
pub use cipher::{PublicKey, Sealed};
pub use clock::{CLOCK_SKEW, DateTrust, JumpDetector, Now, Uptime};
pub use condition::{AgentCondition, ConditionKind};
pub use duration::DurationError;
pub use hardware::{AssignedDevice, Core, DeviceInstance, NodeDevice, TypedValue};
pub use id::{
    AllocId, DeploymentId, EvalId, LockId, NodeId, ParseIdError, RootKeyId, SecretId, folded, splitmix,
};
pub use secret::Secret;
pub use share::Share;
pub use time::{Nanos, Timestamp};

/// A shared, immutable piece of text: job ids, group names, node names.
pub type Name = std::sync::Arc<str>;

/// The prefix of a node's attributes that name allocations of another cluster; the allocation's id follows. The value is
/// namespace, job and group.
pub const FOREIGN_ALLOC: &str = "unique.foreign.alloc.";
