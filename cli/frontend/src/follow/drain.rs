//! Progress messages for a node that is being drained.
//!
//! ```text
//!   drain set ──> allocations marked ──> draining ──> over ──> none left: all have stopped, and what was lost
//!       └──────── no drain any more: complete ──────────────────────┘
//! ```
//! Limits: an event is said once, in the order of the answers; ends when the drain is over and nothing runs that
//! had to go.

use std::collections::{BTreeMap, BTreeSet};

use api::view::{AllocView, NodeView};
use serde_json::{Value, json};

use super::lost_work::{DrainedWork, lost_lines};

/// The progress of a drain that has been printed so far.
#[derive(Clone, Debug, Default)]
pub struct DrainMonitor {
    complete: bool,
    /// Whether the allocations that the token can read have ended.
    seems_over: bool,
    stopped: bool,
    allocs: BTreeMap<String, AllocProgress>,
    waits: BTreeSet<String>,
}

/// The last known state of an allocation.
#[derive(Clone, Debug)]
struct AllocProgress {
    marked: bool,
    draining: bool,
    client_status: String,
}

impl DrainMonitor {
    /// Returns what is new, one line each.
    pub fn observe(&mut self, node: &NodeView, allocs: &[AllocView]) -> Vec<String> {
        let mut lines = Vec::new();
        if !node.drain && !self.complete {
            self.complete = true;
            lines.push(format!("Drain complete for node {}", node.id));
        }
        for alloc in allocs {
            self.alloc(alloc, &mut lines);
        }
        let last = node.events.last().filter(|event| event.details.contains_key("drain_waits"));
        lines.extend(last.map(|event| event.message.clone()).filter(|wait| self.waits.insert(wait.clone())));
        let over = |alloc: &&AllocView| is_over(alloc) || !leaves(alloc);
        let seems_over = self.complete && !self.stopped && allocs.iter().all(|alloc| over(&alloc));
        let seemed_over = std::mem::replace(&mut self.seems_over, seems_over);
        if seems_over && node.stopping_allocs > 0 {
            // The node is read first, so at the first look its count may include some that have ended since.
            let wait = "Waiting for allocations that this token cannot read".to_owned();
            lines.extend((seemed_over && self.waits.insert(wait.clone())).then_some(wait));
        } else if seems_over {
            self.stopped = true;
            lines.push(format!("All allocations on node {:?} have stopped", node.id));
            lines.extend(
                (node.status == "down").then(|| "The node is down, so their tasks may still run".to_owned()),
            );
            lines.extend(lost_lines(allocs.iter().filter(|alloc| self.allocs.contains_key(&alloc.id))));
        }
        lines
    }

    /// Returns an object for each allocation that left the node while it was watched.
    #[must_use]
    pub fn drained(&self, allocs: &[AllocView]) -> Vec<Value> {
        let describe = |alloc: &AllocView| {
            json!({
                "ID": alloc.id, "JobID": alloc.job_id, "ClientStatus": alloc.client_status,
                "WorkLost": DrainedWork::from(alloc).is_lost(),
            })
        };
        allocs
            .iter()
            .filter(|alloc| self.allocs.contains_key(&alloc.id) && is_over(alloc))
            .map(describe)
            .collect()
    }

    /// Tells whether nothing more will happen.
    #[must_use]
    pub fn is_done(&self) -> bool {
        self.stopped
    }

    /// Tells whether an allocation that a drain has moved is yet to end. The drain itself may be over by then.
    #[must_use]
    pub fn awaits(alloc: &AllocView) -> bool {
        alloc.desired_transition.migrate == Some(true) && !is_over(alloc)
    }

    fn alloc(&mut self, alloc: &AllocView, lines: &mut Vec<String>) {
        let id = &alloc.id;
        let marked = alloc.desired_transition.migrate == Some(true);
        let draining = marked && alloc.desired_status != "run";
        let Some(seen) = self.allocs.get_mut(id) else {
            if is_over(alloc) {
                return;
            }
            lines.extend(marked.then(|| format!("Alloc {id:?} marked for migration")));
            lines.extend(draining.then(|| format!("Alloc {id:?} draining")));
            let seen = AllocProgress { marked, draining, client_status: alloc.client_status.clone() };
            self.allocs.insert(id.clone(), seen);
            return;
        };
        lines.extend((marked && !seen.marked).then(|| format!("Alloc {id:?} marked for migration")));
        lines.extend((draining && !seen.draining).then(|| format!("Alloc {id:?} draining")));
        if alloc.client_status != seen.client_status {
            lines.push(format!("Alloc {id:?} status {} -> {}", seen.client_status, alloc.client_status));
        }
        *seen = AllocProgress { marked, draining, client_status: alloc.client_status.clone() };
    }
}

fn is_over(alloc: &AllocView) -> bool {
    matches!(alloc.client_status.as_str(), "complete" | "failed" | "lost")
}

/// Whether the drain moves it: system jobs may be left alone.
fn leaves(alloc: &AllocView) -> bool {
    alloc.desired_transition.migrate == Some(true) || alloc.desired_status != "run"
}
