//! Nodes: registration, status, eligibility, drain, events, and forgetting them.

use std::collections::BTreeMap;

use model::{
    DrainNote, DrainStatus, DrainStrategy, Eval, LastDrain, Name, Node, NodeEvent, NodeId, NodeStatus,
    Timestamp,
};

use super::ApplyError;
use crate::txn::Txn;

impl Txn<'_> {
    /// Changes the status of a node, and whether it is awaited; what ran on one that is down offers no services.
    pub(super) fn set_status(
        &mut self,
        id: NodeId,
        (status, awaited): (NodeStatus, bool),
        events: &[NodeEvent],
        evals: &[Eval],
    ) -> Result<(), ApplyError> {
        if status == NodeStatus::Down {
            self.forget_services_on(id);
        }
        self.change_node(id, events, evals, |node| {
            node.status = status;
            node.awaited = awaited;
        })
    }

    pub(super) fn set_eligibility(
        &mut self,
        id: NodeId,
        eligible: bool,
        events: &[NodeEvent],
        evals: &[Eval],
    ) -> Result<(), ApplyError> {
        if eligible && self.known_node(id)?.drain.is_some() {
            return Err(ApplyError::NodeDraining(id));
        }
        self.change_node(id, events, evals, |node| {
            node.eligible = eligible;
            node.left_empty = false;
        })
    }

    fn known_node(&self, id: NodeId) -> Result<&Node, ApplyError> {
        self.state.node(id).map(AsRef::as_ref).ok_or(ApplyError::NodeNotFound(id))
    }

    /// Stores a node that registers: it is ready. Of a known one, what the servers decided is kept.
    pub(super) fn register_node(&mut self, node: &Node, evals: &[Eval]) -> Result<(), ApplyError> {
        let now = self.now();
        let mut node = node.clone();
        if let Some(other) = self.state.nodes().next() {
            node.share_texts_with(other);
        }
        if let Some(known) = self.state.node(node.id) {
            if known.secret != node.secret {
                return Err(ApplyError::NodeSecret(node.id));
            }
            node.keep_server_fields(known);
            let by_itself = node.drain.as_ref().is_some_and(|drain| drain.by_itself);
            node.eligible = known.eligible || known.left_empty || by_itself;
            node.left_empty = false;
            if by_itself {
                // The agent is back before everything had left.
                note_drain(&mut node, now, false, Some(&DrainNote::default()));
                node.drain = None;
            }
            if node.status != NodeStatus::Ready {
                self.record(&mut node, "Node re-registered");
            }
        } else {
            node.create_index = self.index();
            node.status = NodeStatus::Init;
            node.status_description = Name::from("");
            node.events.clear();
            if node.drain.is_some() {
                node.eligible = false;
            }
            self.record(&mut node, "Node registered");
        }
        node.modify_index = self.index();
        node.awaited = false;
        if node.status != NodeStatus::Ready {
            node.status = NodeStatus::Ready;
            node.status_updated_at = now;
        }
        self.ensure_node_pool(&node.pool);
        self.store_node(node);
        self.store_evals(evals);
        Ok(())
    }

    /// Adds an event of the servers' own.
    fn record(&self, node: &mut Node, message: &str) {
        node.push_event(NodeEvent {
            time: self.now(),
            subsystem: Name::from("Cluster"),
            message: Name::from(message),
            details: BTreeMap::new(),
            create_index: self.index(),
        });
    }

    /// Changes a known node, records events, and stores evaluations.
    pub(super) fn change_node(
        &mut self,
        id: NodeId,
        events: &[NodeEvent],
        evals: &[Eval],
        change: impl FnOnce(&mut Node),
    ) -> Result<(), ApplyError> {
        let mut node = self.known_node(id)?.clone();
        let status = node.status;
        change(&mut node);
        if node.status != status {
            node.status_updated_at = self.now();
        }
        for event in events {
            let mut event = event.clone();
            event.create_index = self.index();
            node.push_event(event);
        }
        self.store_node(node);
        self.store_evals(evals);
        Ok(())
    }

    /// Forgets nodes; all of them or, if one does not exist, none.
    pub(super) fn purge_nodes(&mut self, ids: &[NodeId], evals: &[Eval]) -> Result<(), ApplyError> {
        for id in ids {
            self.known_node(*id)?;
        }
        for id in ids {
            self.forget_node(*id);
        }
        self.store_evals(evals);
        Ok(())
    }
}

/// Begins, changes or ends the drain of a node.
pub(super) fn drain_change<'a>(
    now: Timestamp,
    drain: Option<&'a DrainStrategy>,
    mark_eligible: bool,
    note: Option<&'a DrainNote>,
) -> impl FnOnce(&mut Node) + 'a {
    move |node| {
        note_drain(node, now, drain.is_some(), note);
        set_drain(node, drain, mark_eligible);
    }
}

/// Keeps who drains a node, why, and what becomes of that. `node` is as it was before the change.
fn note_drain(node: &mut Node, now: Timestamp, drains: bool, note: Option<&DrainNote>) {
    let status = match (drains, note) {
        (true, _) => DrainStatus::Draining,
        // Nothing was to be ended.
        (false, _) if node.drain.is_none() => return,
        (false, Some(_)) => DrainStatus::Canceled,
        (false, None) => DrainStatus::Complete,
    };
    let before = node.last_drain.take().filter(|_| node.drain.is_some());
    let started_at = before.as_ref().map_or(now, |before| before.started_at);
    let said = note.filter(|note| !note.meta.is_empty() || before.is_none()).cloned();
    let note = said.or_else(|| before.map(|before| before.note)).unwrap_or_default();
    node.last_drain = Some(Box::new(LastDrain { started_at, updated_at: now, status, note }));
}

/// A node that drains takes nothing new; after the end it does again only if that is asked for.
pub(super) fn set_drain(node: &mut Node, drain: Option<&DrainStrategy>, mark_eligible: bool) {
    node.left_empty = drain.is_none() && node.drain.as_ref().is_some_and(|drain| drain.by_itself);
    if drain.is_some() {
        node.eligible = false;
    } else if mark_eligible {
        node.eligible = true;
    }
    node.drain = drain.cloned();
}
