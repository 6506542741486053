//! Facts that outlast a restore, since the world outside of the state is not rolled back.
//!
//! The leader amends its copy of a saved state before that enters the log. Limits: only within one cluster, and only
//! what happened before the restore began.

use std::sync::Arc;

use model::{Node, RootKey, RootKeyId, RootKeyState, Sealed, Variable};

use crate::State;

impl State {
    /// Amends a saved state by what has to survive of the `present` one; `is_held` tells the root keys that the servers have.
    /// `seal_empty` seals an empty set of items for a variable, with that variable's root key.
    pub fn inherit(
        &mut self,
        present: &Self,
        is_held: impl Fn(RootKeyId) -> bool,
        seal_empty: impl Fn(&Variable) -> Option<Sealed>,
    ) {
        if self.cluster_id == present.cluster_id {
            self.inherit_root_keys(present);
            self.inherit_variables(present, is_held, seal_empty);
            self.inherit_launches(present);
            self.inherit_epochs(present);
        }
    }

    /// Running tasks hold identities that newer keys have signed. These keys go on verifying, and sign nothing more.
    fn inherit_root_keys(&mut self, present: &Self) {
        for key in present.root_keys().filter(|key| key.state != RootKeyState::Prepublished) {
            if key.create_time >= self.now && self.root_key(key.id).is_none() {
                self.put_root_key(RootKey {
                    state: RootKeyState::Inactive,
                    active_index: 0,
                    ..RootKey::clone(key)
                });
            }
        }
    }

    /// Holders keep their locks, and no readable variable gives way to an unreadable one.
    fn inherit_variables(
        &mut self,
        present: &Self,
        is_held: impl Fn(RootKeyId) -> bool,
        seal_empty: impl Fn(&Variable) -> Option<Sealed>,
    ) {
        for live in present.variables() {
            let is_readable = is_held(live.items.key) && self.root_key(live.items.key).is_some();
            // During the delay of an expired lock, its holder may still be at work.
            let is_locked = live.lock.is_some() || live.free_at > present.now;
            let kept = match self.variable(&live.key) {
                Some(saved) if is_readable && !is_held(saved.items.key) => Variable::clone(live),
                Some(saved) if is_locked => {
                    Variable { lock: live.lock.clone(), free_at: live.free_at, ..Variable::clone(saved) }
                }
                // A lock must not carry items past the restore that is to drop them.
                None if is_readable && is_locked => {
                    let Some(items) = seal_empty(live) else { continue };
                    Variable { items, ..Variable::clone(live) }
                }
                Some(_) | None => continue,
            };
            self.put_variable(Arc::new(kept));
        }
    }

    /// A launch that has ended is not repeated. One that the restore cuts short is.
    fn inherit_launches(&mut self, present: &Self) {
        for key in present.jobs().map(|job| job.key()) {
            let slot = present.last_launch(&key);
            let children = present.job_summary(&key).map(|summary| summary.children);
            let has_ended = children.is_none_or(|children| children.pending + children.running == 0);
            if has_ended && self.job(&key).is_some() && self.last_launch(&key) < slot {
                self.change_record(&key, |record| record.last_launch = slot);
            }
        }
    }

    /// A client's directories are not restored, so a copy of them that was outdated stays so.
    fn inherit_epochs(&mut self, present: &Self) {
        for live in present.nodes() {
            if let Some(saved) = self.node(live.id)
                && saved.secret == live.secret
                && saved.epoch() != live.epoch()
            {
                let mut node = Node::clone(saved);
                node.take_epoch_of(live);
                self.put_node(node);
            }
        }
    }
}
