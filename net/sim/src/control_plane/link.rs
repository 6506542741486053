//! A client's connection to one server: what that server has told it, and what it reports.
//!
//! Limits: the client asks for what a server of production pushes; pings go to the leader one by one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use control::LeaderCall;
use control::alloc_watch::AllocWatch;
use model::link::{AllocPush, Assignment, MAX_UPDATES};
use model::{AllocId, AllocUpdate, ClientStatus, Node, NodeId};
use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;
use raft::Barrier;
use state::{State, Table};

use super::call::{Ask, LeaderAnswer, LeaderClient};
use super::machine::ControlPlane;
use crate::Plant;
use crate::subject::Site;

/// Time within which a read barrier ends, one way or the other.
const BARRIER: Duration = Duration::from_secs(60);

/// A connection, from the registration until it breaks.
pub(super) struct Link {
    leader: LeaderClient,
    node: NodeId,
    watch: AllocWatch,
    /// Whether the server has ever had the node in its state.
    known: bool,
}

impl Link {
    /// Connects to any server and registers there.
    pub(super) async fn open(site: &Arc<Site<ControlPlane>>, node: &Node) -> Option<Self> {
        let server = site.stage.random(|random| random.pick(0..site.hosts.len() as u64));
        let leader = LeaderClient::to(site, server as usize)?;
        match leader.ask(Ask::RegisterNode(Box::new(node.clone()))).await {
            LeaderAnswer::Committed { .. } => {}
            LeaderAnswer::Refused(reason) => {
                site.stage.oracle().violation(format!("node {} is refused: {reason}", node.id));
                return None;
            }
            LeaderAnswer::NotLeader
            | LeaderAnswer::CountRefused
            | LeaderAnswer::Unknown
            | LeaderAnswer::Done
            | LeaderAnswer::Delivery(_)
            | LeaderAnswer::Plan(_) => return None,
        }
        // The client ends what it is not told of first: a server that is behind must not tell it anything yet.
        if site.plant != Plant::EarlyPushes && !catch_up(&leader).await {
            return None;
        }
        site.hosts[leader.server].machine()?.subject().clients.connect(node.id);
        Some(Self { leader, node: node.id, watch: AllocWatch::default(), known: false })
    }

    /// Says that the client lives; whether the connection is still good.
    pub(super) async fn ping(&self) -> bool {
        self.leader.is_open() && matches!(self.leader.ask(Ask::Ping(self.node)).await, LeaderAnswer::Done)
    }

    /// Returns the server's next push, if any; an error when it hangs up because it has forgotten the node.
    pub(super) fn watch(&mut self) -> Result<Option<AllocPush>, Forgotten> {
        let Some(machine) = self.leader.site.hosts[self.leader.server].machine() else { return Ok(None) };
        // In this order: the snapshot holds what was noted.
        let dirty = machine.subject().clients.take(self.node);
        let state = machine.subject().snapshot();
        // A follower that has yet to apply the registration has forgotten nothing.
        let there = state.node(self.node).is_some();
        if self.known && !there {
            return Err(Forgotten);
        }
        self.known |= there;
        let mut push = self.watch.next(&state, self.node, &dirty);
        if self.leader.site.plant == Plant::LostIsEnded {
            push.iter_mut().for_each(|push| leave_out_lost(&state, push));
        }
        Ok(push)
    }

    /// Hands reports over; those stay that the servers may not have.
    pub(super) async fn report(&self, reports: &mut BTreeMap<AllocId, AllocUpdate>) {
        let updates: Vec<AllocUpdate> = reports.values().take(MAX_UPDATES).cloned().collect();
        let machine = self.leader.site.hosts[self.leader.server].machine();
        let Some(machine) = machine.filter(|_| !updates.is_empty()) else { return };
        let seen = machine.subject().snapshot().indexes.of(Table::Allocs);
        let number = updates.len() as u64;
        let call = LeaderCall::UpdateAllocs { node: self.node, seen, updates };
        let told = self.leader.ask(Ask::Call(call)).await;
        let stored = matches!(told, LeaderAnswer::Done);
        if stored {
            reports.clear();
        }
        self.leader.site.stage.trace("report", &[self.node.0 as u64, number, u64::from(stored)]);
    }
}

/// Waits until a server knows everything that was committed; says whether it does.
async fn catch_up(leader: &LeaderClient) -> bool {
    let Some((_, consensus)) = leader.site.stage.running(leader.server) else { return false };
    match SimRuntime::timeout(BARRIER, consensus.barrier(Barrier::Lease)).await {
        Ok(read) => read.is_ok() && leader.is_open(),
        Err(_) => {
            // Of a server that was switched off nobody expects an answer.
            if leader.is_open() {
                let text = format!("server {} does not end a read barrier", leader.server);
                leader.site.stage.oracle().violation(text);
            }
            false
        }
    }
}

/// The planted bug: what was given up is listed as ended, as if the client had said so.
fn leave_out_lost(state: &State, push: &mut AllocPush) {
    let is_lost = |one: &Assignment| state.alloc(one.id).is_some_and(|one| one.client == ClientStatus::Lost);
    push.ended.extend(push.allocs.extract_if(.., |one| is_lost(one)).map(|one| one.id));
}

/// The server has forgotten the node, which has to register anew.
pub(super) struct Forgotten;
