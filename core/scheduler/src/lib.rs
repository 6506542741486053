//! The scheduler: a snapshot and an evaluation in, a plan out.
//!
//! [`schedule`] is a function of its arguments: same snapshot, evaluation and options, same plan, for any number
//! of threads. Every feasible node is scored for every placement. [`fits`] is the one rule of what fits on a
//! node; the plan applier asks it again through [`verify`].
//!
//! Steps, each in its own folder: `reconcile` (what is wanted), `feasible` (which nodes may take it), `rank` (how
//! good they are), `place` (choosing them one after the other), `kind` (what differs between job types).
//!
//! Modules import only from earlier lines of this list, and from their left:
//!
//! 1. `parallel`, `usage`, `fits`, `reason`, `in_flight`, `options`, `dispatch_limit`, `backfill`, `quota`, `triggers`, `plain`,
//!    `evicted_gangs`, `endings`
//! 2. `reconcile`, `dependency`, `feasible`, `rank`, `assign_task`, `assign`
//! 3. `shared_ports`, `candidate_set`, `sparse`, `lazy_use`, `held_room`, `kept_quota`, `newcomers`, `cluster`, `device_survey`
//! 4. `place`, `gang`, `hold_plan`, `plan_builder`, `kind`
//! 5. `schedule`, `explain`, `relocate`, `verify`
//!
//! Must never do: I/O, read a clock, draw random numbers, block; rayon runs loops over nodes, and nothing else.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

mod assign;
mod assign_task;
mod backfill;
mod candidate_set;
mod cluster;
mod dependency;
mod device_survey;
mod dispatch_limit;
mod endings;
mod evicted_gangs;
mod explain;
mod feasible;
mod fits;
mod gang;
mod growth;
mod held_room;
mod hold_plan;
mod in_flight;
mod joint_room;
mod kept_free;
mod kept_quota;
mod kind;
mod lazy_use;
mod newcomers;
mod options;
mod parallel;
mod place;
mod plain;
mod plan_builder;
mod quota;
mod rank;
mod reason;
mod recent;
mod reconcile;
mod relocate;
mod schedule;
mod shared_ports;
mod sparse;
mod triggers;
mod usage;
mod verify;
mod victims;
mod way_back;

pub use backfill::{longest_stay, would_outlast_hold};
pub use dependency::{DependencyChecker, UnmetDependency};
pub use device_survey::{DeviceSurvey, DeviceUse};
pub use dispatch_limit::DispatchLimit;
pub use explain::{
    Change, Explanation, Fill, GroupExplained, NodeExplained, Question, Resource, explain, explain_group,
};
pub use feasible::{INELIGIBLE, unmet};
pub use fits::{Misfit, fits};
pub use held_room::{FURTHER_HOLDS, fits_without_holds, usable_holds};
pub use in_flight::{InFlightPlans, PlanHandle};
pub use joint_room::{JointHold, join_holds};
pub use kept_quota::kept_quota;
pub use options::Options;
pub use place::{Distance, NodeVerdict, RUNNERS_UP};
pub use plain::is_plain;
pub use quota::KeptQuota;
pub use rank::vector_level;
pub use reason::Reason;
pub use reconcile::{excused_instances, healthy_instances, last_wait_for_client};
pub use relocate::{Clearing, Destination, Gain, Opening, SpreadCount, relocate, spread_counts};
pub use schedule::{ScheduleError, schedule};
pub use usage::{Amounts, Claim, NodeUse};
pub use verify::{Verified, verify};
pub use victims::may_evict;
