//! The holds that are in force, with what the queue asks about them for every line.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Eval, Hold, JobKey, NodeId, Precedence};
use scheduler::{DispatchLimit, usable_holds};
use state::State;

/// The most jobs that have holds on nodes for which they compete.
const MAX_HEADS: usize = 8;
/// A job gets no hold once those ahead of it hold one in so many of its nodes. More would leave too much idle; fewer would
/// have large jobs wait for one node after another.
const HELD_FRACTION: usize = 10;

/// A job for which room is held.
#[derive(Debug)]
pub(super) struct Holder {
    job: JobKey,
    precedence: Precedence,
    pub(super) hold: Arc<Hold>,
    /// The computed classes of its nodes.
    classes: BTreeSet<u64>,
    is_queued: bool,
}

/// All holders of one state.
#[derive(Debug, Default)]
pub(super) struct Holders {
    pub(super) all: Vec<Holder>,
    sticky: bool,
}

impl Holders {
    pub(super) fn of(state: &State) -> Self {
        let all = usable_holds(state).map(|held| {
            let nodes = held.hold.nodes.iter().filter_map(|room| state.columns().node(room.node));
            let classes = nodes.map(|node| node.class).collect();
            Holder {
                job: held.job.key(),
                precedence: held.precedence,
                hold: Arc::clone(held.hold),
                classes,
                is_queued: held.is_queued(),
            }
        });
        Self { all: all.collect(), sticky: state.config.queue().fair_share }
    }

    /// Whether a state has exactly these holds.
    pub(super) fn are_of(&self, state: &State) -> bool {
        let known = self.all.iter().map(|holder| (Arc::as_ptr(&holder.hold), holder.precedence));
        self.sticky == state.config.queue().fair_share
            && known.eq(usable_holds(state).map(|held| (Arc::as_ptr(held.hold), held.precedence)))
    }

    /// Whether room is held for a dispatched job that lacks a slot of its parent.
    pub(super) fn some_lack_slots(&self, state: &State) -> bool {
        self.all.iter().any(|holder| holder.is_queued && lacks_slot(state, &holder.job))
    }

    /// Returns the nodes on which others may get more under `next`.
    pub(super) fn released_by(&self, next: &Self) -> Vec<NodeId> {
        let mut released = Vec::new();
        for Holder { job, hold, precedence, .. } in &self.all {
            // A job can have several holds, as while a superseded evaluation awaits its cancellation.
            let successors: Vec<_> = next
                .all
                .iter()
                .filter(|holder| holder.job == *job && holder.hold.latest_start <= hold.latest_start)
                .filter(|holder| holder.precedence <= *precedence)
                .collect();
            let rooms = hold
                .nodes
                .iter()
                .filter(|room| successors.iter().all(|next| next.hold.on(room.node) != Some(room)));
            released.extend(rooms.map(|room| room.node));
        }
        released
    }

    /// Whether a hold keeps the job of a blocked evaluation out, unless that can backfill.
    pub(super) fn binds(&self, holder: &Holder, eval: &Eval, precedence: Precedence) -> bool {
        holder.precedence.binds(&precedence, self.sticky && !has_hold(eval)) && holder.job != eval.job
    }

    /// Whether a job that is ahead holds room on nodes that an evaluation could use.
    pub(super) fn is_behind(&self, eval: &Eval, precedence: Precedence) -> bool {
        self.ahead_of(eval, precedence).next().is_some()
    }

    /// Returns the nodes on which those jobs hold it.
    pub(super) fn nodes_ahead<'a>(
        &'a self,
        eval: &'a Eval,
        precedence: Precedence,
    ) -> impl Iterator<Item = NodeId> {
        self.ahead_of(eval, precedence).flat_map(|holder| &holder.hold.nodes).map(|room| room.node)
    }

    /// Whether the jobs ahead of an evaluation hold so little of what it could use that it may have a hold too.
    pub(super) fn leave_room_for(&self, eval: &Eval, precedence: Precedence) -> bool {
        let usable =
            eval.failed.values().map(|metric| metric.pass.nodes_exhausted).max().unwrap_or(0) as usize;
        let (mut holds, mut nodes) = (0, 0);
        self.ahead_of(eval, precedence).filter(|holder| holder.is_queued).all(|holder| {
            (holds, nodes) = (holds + 1, nodes + holder.hold.nodes.len());
            holds < MAX_HEADS && nodes < usable / HELD_FRACTION
        })
    }

    fn ahead_of<'a>(&'a self, eval: &'a Eval, precedence: Precedence) -> impl Iterator<Item = &'a Holder> {
        let competes = |holder: &Holder| {
            holder.classes.iter().any(|class| eval.class_eligibility.get(class) == Some(&true))
        };
        self.all.iter().filter(move |holder| self.binds(holder, eval, precedence) && competes(holder))
    }
}

/// Whether room is held for a blocked evaluation.
pub(super) fn has_hold(eval: &Eval) -> bool {
    eval.hold.as_ref().is_some_and(|hold| !hold.nodes.is_empty())
}

/// Whether a dispatched job cannot start, because its siblings have all slots of their parent.
pub(super) fn lacks_slot(state: &State, job: &JobKey) -> bool {
    DispatchLimit::awaited_by(state, job).is_some_and(|limit| limit.is_reached())
}

#[cfg(test)]
mod tests {
    use model::HeldRoom;

    use super::*;

    fn holding(nodes: &[u128]) -> Holders {
        let job = testkit::batch_job("train");
        let holder = |node: &u128| Holder {
            job: job.key(),
            precedence: Precedence::of(&job, 50),
            hold: Arc::new(Hold { nodes: vec![HeldRoom::empty(NodeId(*node))], ..Hold::default() }),
            classes: BTreeSet::new(),
            is_queued: true,
        };
        Holders { all: nodes.iter().map(holder).collect(), sticky: false }
    }

    #[test]
    fn a_node_is_released_only_when_no_hold_of_its_job_keeps_it() {
        assert_eq!(holding(&[1, 2]).released_by(&holding(&[1, 2])), []);
        assert_eq!(holding(&[1, 2]).released_by(&holding(&[2])), [NodeId(1)]);
    }
}
