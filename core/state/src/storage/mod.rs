//! Ownership of data: which instance may use a volume or a sticky disk, and how long either has to be kept.
//!
//! Data belongs to an *instance*, a number within a group, and passes from each of its allocations to the next. Placement, drains
//! and garbage collection ask here, and clients get the answers with their pushes. Everything is derived from allocations and
//! volume claims, so ownership has no stored form.

mod absence;
mod csi_queue;
mod disks;
mod earlier;
mod lineage;
mod own_stop;
mod retention;
mod volumes;

pub use absence::{DiskOutlook, longest_wait_for_disk};
pub use csi_queue::CsiQueue;
pub(crate) use disks::may_be_unclaimed;
pub use disks::{may_pass_data_on, took_over_at, unclaimed_disks};
pub use earlier::EarlierDisk;
pub use lineage::{MAX_CHAIN, states_before_stop};
pub use own_stop::OwnStopWait;
pub use retention::Retention;
pub use volumes::VolumeOwners;
