//! Requests of people and clients, turned into commands: pure functions of a snapshot, the time and the request.
//!
//! They check what can be answered without the log, so that a mistake costs nothing; what must hold when the
//! command is carried out is checked by `apply` again. One noun a file.

pub mod acl;
mod admission;
mod adopt;
mod alloc;
mod deployment;
mod error;
mod job;
mod job_version;
mod launch;
mod node;
mod own_stops;
mod plan;
mod restart;
mod scale;
mod scale_in;
mod suspend;
mod volume;

pub use admission::{AdmittedJob, Operation, Submitter, admit, apply_namespace_defaults, unconfined_jobs};
pub use adopt::{AdoptError, ForeignJob};
pub use alloc::{StopAlloc, stop_alloc, update_allocs};
pub use deployment::{fail_deployment, pause_deployment, promote_deployment, set_alloc_health};
pub use error::RequestError;
pub use job::{DeregisterJob, EvaluateJob, RegisterJob, deregister_job, evaluate_job, register_job};
pub use job_version::{RevertJob, revert_job, set_stability, start_job};
pub use launch::{Dispatch, DispatchJob, LaunchError, MAX_PAYLOAD, dispatch_job, force_launch};
pub use node::{
    DrainNode, drain_node, evaluate_node, is_registered, missed_epoch, purge_node, register_node,
    set_eligibility, set_status,
};
pub(crate) use node::{has_left, leave};
pub use own_stops::OwnStopError;
pub use plan::{PlanReport, plan_job, planned_state};
pub use restart::{RestartError, RestartJob, restart_job};
pub use scale::{ScaleError, ScaleJob, scale_job};
pub use suspend::{interrupt_batch_work, redeploy_failed, redeploy_services};
pub use volume::{PlaceVolumeError, find_orphan, place_volume};

pub(crate) use alloc::{may_move, merge_updates};
pub(crate) use deployment::{broken_canary, fail, follow_up};
pub(crate) use job::{eval_of, priority_of};
pub(crate) use node::{may_come_back, wants_new_nodes};
