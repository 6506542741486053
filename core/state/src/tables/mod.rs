//! The tables, one noun a file: how they are read, and how a writer changes them with their indexes.

mod acl;
mod alloc;
mod alloc_loader;
mod by_node;
mod cluster;
mod csi;
mod csi_queue;
mod deployment;
mod eval;
mod group_counts;
mod job;
mod job_record;
mod job_work;
mod links;
mod node;
mod quota;
mod root_key;
mod service;
mod summary;
mod variable;
mod versions;
mod volume;

pub(crate) use self::alloc::fails_in;
pub(crate) use acl::AclTables;
pub use acl::StoredPolicy;
pub(crate) use alloc_loader::AllocLoader;
pub use csi::{CsiDetails, CsiKey, CsiTable, CsiUse};
pub use csi_queue::CsiQueue;
pub use group_counts::GroupCounts;
pub(crate) use job::parent_of;
pub use job_record::{JobRecord, KEPT_SCALING_EVENTS, ScalingEvent};
pub use job_work::JobWork;
pub(crate) use links::JobLinks;
pub(crate) use service::NameKey;
pub use summary::JobSummary;
pub(crate) use versions::Versions;
