//! System jobs and nodes that take allocations again.
//!
//! Whoever brings a node back has the system jobs evaluated that it knows. One that was registered meanwhile was planned
//! without the node, and the end of a drain names only the jobs that are still on the node: nobody would look again.
//!
//! Limits: looks at every system job when a node comes back.

use std::sync::Arc;

use model::{Eval, EvalTrigger, NodeId, Timestamp};
use state::Command;

use super::Leader;
use crate::request::{eval_of, wants_new_nodes};
use crate::server::Action;

impl Leader {
    /// Has each system job evaluated that was not since the last of `nodes`, which take allocations, changed.
    pub(super) fn evaluate_system_jobs(
        &mut self,
        now: Timestamp,
        nodes: &[NodeId],
        actions: &mut Vec<Action>,
    ) {
        let snapshot = Arc::clone(&self.snapshot);
        let changes = nodes.iter().filter_map(|id| snapshot.node(*id)).map(|node| node.modify_index);
        let Some(changed) = changes.max() else { return };
        let system = snapshot.system_jobs().filter(|job| wants_new_nodes(job));
        let missed =
            system.filter(|job| snapshot.evals_of_job(&job.key()).all(|eval| eval.create_index < changed));
        let evals: Vec<Eval> =
            missed.map(|job| eval_of(now, self.ids.next_id(), job, EvalTrigger::NodeUpdate)).collect();
        if !evals.is_empty() {
            self.insist(now, Command::UpsertEvals(evals), actions);
        }
    }
}
