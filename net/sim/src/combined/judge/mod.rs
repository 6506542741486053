//! The promises of the manual as invariants, one subject a file. Each exception is one that the manual makes.

mod collection;
mod contention;
mod cut_off;
mod data;
mod drains;
mod limits;
mod moves;
mod plain_search;
mod progress;
mod rebalancing;
mod reconnects;
mod recoveries;
mod returns;
mod scale_in;
mod shortcuts;
mod system_versions;
pub(super) mod timers;
mod writers;

use model::{NodeId, NodeStatus, Timestamp};
use state::{Snapshot, State};

use super::host::Host;
use super::servers::{Commit, Decision};
use super::storage::Storage;

/// The error says which promise was broken, and how.
pub(super) type Verdict = Result<(), String>;

/// The world at one moment.
pub(super) struct Scene<'a> {
    pub(super) now: Timestamp,
    pub(super) state: &'a Snapshot,
    pub(super) hosts: &'a [Host],
}

#[derive(Default)]
pub(super) struct Judge {
    data: data::Ledger,
    writers: writers::Writers,
    losses: cut_off::Losses,
    limits: limits::Limits,
    finished: progress::FinishedWork,
}

impl Judge {
    pub(super) fn decision(&mut self, decision: &Decision) -> Verdict {
        self.data.note_moves(decision);
        self.finished.check(decision)?;
        contention::check_victims(decision)?;
        reconnects::check(decision)?;
        moves::check(decision)?;
        cut_off::check(decision)?;
        returns::check(decision)?;
        system_versions::check(decision)?;
        shortcuts::check(decision)
    }

    pub(super) fn commit(&mut self, commit: &Commit, hosts: &[Host]) -> Verdict {
        self.data.follow(commit);
        self.writers.follow(commit);
        self.finished.follow(commit)?;
        self.limits.check(commit)?;
        contention::check_quota_order(commit)?;
        contention::check_room_of_failed(commit)?;
        contention::check_quota_of_failed(commit)?;
        rebalancing::check(commit)?;
        scale_in::check(commit)?;
        collection::check(commit)?;
        drains::check(commit, hosts)
    }

    /// Also has every main task write to its storage.
    pub(super) fn each_second(&mut self, scene: &Scene<'_>, storage: &mut Storage) -> Verdict {
        self.limits.observe(scene);
        self.writers.check(scene)?;
        self.losses.check(scene)?;
        cut_off::check_poststops(scene)?;
        contention::check_room_of_victims(scene)?;
        self.data.write(scene, storage)
    }

    /// Checks what has to hold some time after the last fault.
    pub(super) fn at_rest(scene: &Scene<'_>) -> Verdict {
        scene.state.check().0.into_iter().try_for_each(Err)?;
        rebalancing::check_ended(scene.state)?;
        progress::check(scene)
    }
}

/// Whether the servers have given a node up.
fn is_lost(state: &State, node: NodeId) -> bool {
    state.node(node).is_none_or(|node| node.status != NodeStatus::Ready && !node.awaited)
}
