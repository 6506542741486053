//! Reconciling what a job wants with what it has: names to place, allocations to stop or update.
//!
//! For service and batch jobs; system jobs are reconciled node by node in [`crate::kind`].

mod canary;
mod cut_off;
mod deployments;
mod disconnect;
mod doubles;
mod excess;
mod followup;
mod gang;
mod gang_run;
mod group;
mod held;
mod kinds;
mod names;
mod outcome;
mod place;
mod reschedule;
mod rollout;
mod scope;
mod sticky;
mod surplus;
mod taint;
mod verdicts;

pub(crate) use cut_off::{accept_late_results, await_own_stops, follow_own_stops, record_shortenings};
pub(crate) use deployments::{
    Deployments, awaits_group, current_revert_target, describe, is_auto_revert, is_joining, join,
    revert_target, settle,
};
pub(crate) use disconnect::{follow_lost_after, follow_new_rules, is_superseded};
pub(crate) use followup::Followups;
pub(crate) use gang::reconcile_gang;
pub(crate) use gang_run::GangRun;
pub(crate) use group::reconcile_group;
pub(crate) use held::{reconcile_held, reconcile_held_gang};
pub(crate) use outcome::{GangStart, GroupOutcome, PendingPlacement, Stop};
pub(crate) use place::{departed, fallback_version, version_to_resume};
pub(crate) use scope::Scope;
pub(crate) use sticky::{UnclaimedDisks, await_silent_nodes, earlier_holders_of_revert};
pub(crate) use taint::{Taint, has_started, is_given_up, present_lost_after, taint};
pub use verdicts::{excused_instances, healthy_instances, last_wait_for_client};
