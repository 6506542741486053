//! Decides from pings, or their absence, whether nodes are there.
//!
//! ```text
//!            ping                      silent for notice_after
//!  ready ◀─────────────┐  ready ────────────────────────▶ silent (Disconnected)
//!                      │                                    │ silent for grace, or announced time is over
//!                      └──────────── ping ◀─────────────────▼
//!                                                         given up (GraceOver)
//! ```
//!
//! Pings stay in memory: only a change of status enters the log. A new leader knows nothing of earlier pings
//! and gives every node a long grace, as hosts boot minutes apart after a power cut; so does one that has regained its majority.
//! A client that announces how long it will be away is noticed as silent
//! all the same (nothing new is placed on it), but its grace lasts until it should be back. Pings that were on their way
//! when it said so change nothing about that.
//!
//! After a restart thousands of clients come back one after another, and shake hands anew. As long as some of them do, a new
//! leader waits for those that it has not heard yet, for [`LONGEST_RETURN`] at most, or [`RETURN_OF_ONE`] for each node if that is longer.
//!
//! The grace grows while hundreds are silent at once. Overload or the network is the likely cause then, and they can only
//! come back one after another. Replacing all their work would add to the load and silence the rest. Each that comes back then
//! renews the grace of the others, or the last hundred would be given up; this too has the limit of a new leader's wait. With more than
//! [`QUICK_CLIENTS`] nodes, the grace and a new leader's wait are [`SLOW_TO_NOTICE`] longer: some may ping less often.
//!
//! A tick that comes much too late says nothing about the nodes: this server was paused, or its clock was set forward,
//! and the pings of that time are still to be read. Everybody gets another chance to be heard.
//! Limits: one entry per node of the state.

use std::collections::{BTreeMap, BTreeSet};

use model::link::{QUICK_CLIENTS, SLOW_TO_NOTICE};
use model::{Nanos, NodeId, Timestamp};

/// Silence after which a node is noticed: with a quarter of a second for the batch that brings its last ping, a dead
/// node is noticed within three seconds.
const NOTICE_AFTER: Nanos = Nanos::from_millis(2_700);

/// The least silence after which a new leader notices a node: clients that found no server retry only after some seconds.
const RECONNECT_TIME: Nanos = Nanos::from_secs(10);

/// A tick that is later than this was held up, with whatever else this server should have heard.
const HELD_UP: Nanos = Nanos::from_secs(1);

/// The longest time that a leader waits for nodes because others are coming back, in a small region.
const LONGEST_RETURN: Nanos = Nanos::from_mins(1);

/// Nodes that can be silent at once before the grace grows.
const FEW_SILENT: usize = 100;

/// The grace added for each further silent node: the time that its return takes on a busy server.
const RETURN_OF_ONE: Nanos = Nanos::from_millis(10);

/// Returns the time that so many nodes take to come back.
fn return_of(nodes: usize) -> Nanos {
    Nanos(RETURN_OF_ONE.0.saturating_mul(i64::try_from(nodes).unwrap_or(i64::MAX)))
}

/// The limits on a node's silence.
#[derive(Debug, Clone, Copy)]
pub struct HeartbeatOptions {
    /// Then it is disconnected: nothing new is placed on it.
    pub notice_after: Nanos,
    /// Then its allocations are replaced.
    pub grace: Nanos,
    /// The time that a new leader waits for a node's first ping.
    pub failover: Nanos,
    /// Longest absence that a client can announce.
    pub longest_absence: Nanos,
}

impl Default for HeartbeatOptions {
    fn default() -> Self {
        Self {
            notice_after: NOTICE_AFTER,
            grace: Nanos::from_secs(10),
            failover: Nanos::from_mins(5),
            longest_absence: Nanos::from_mins(10),
        }
    }
}

/// A node's liveness, as judged from its pings or their absence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pulse {
    /// It is there (again).
    Alive(NodeId),
    /// It is silent.
    Silent(NodeId),
    /// It was silent for too long.
    GraceOver(NodeId),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Alive,
    Silent,
    GivenUp,
}

#[derive(Debug, Clone, Copy)]
struct Beat {
    phase: Phase,
    /// Whether it was ever heard here.
    heard: bool,
    /// The time it was last heard from, or the time of its announcement if it announced an absence.
    last: Timestamp,
    /// End of an announced absence, or of the wait for its first ping.
    back_at: Option<Timestamp>,
    deadline: Timestamp,
}

impl Beat {
    fn fell_silent(&self) -> bool {
        self.heard && self.phase == Phase::Silent
    }
}

/// The machine.
#[derive(Debug)]
pub struct Heartbeats {
    options: HeartbeatOptions,
    nodes: BTreeMap<NodeId, Beat>,
    deadlines: BTreeSet<(Timestamp, NodeId)>,
    /// The last time that an awaited node was heard from.
    returned: Timestamp,
    /// Nodes that fell silent under this leader and are not given up yet.
    silent: usize,
    /// The last time that one of them came back while they were many.
    crowd_returned: Timestamp,
    /// The end of the grace that the last outage gave to all.
    outage_grace_end: Timestamp,
}

impl Heartbeats {
    /// Knows no node.
    #[must_use]
    pub const fn new(options: HeartbeatOptions) -> Self {
        Self {
            options,
            nodes: BTreeMap::new(),
            deadlines: BTreeSet::new(),
            returned: Timestamp::NEVER,
            silent: 0,
            crowd_returned: Timestamp::NEVER,
            outage_grace_end: Timestamp::NEVER,
        }
    }

    /// Tracks a node that the state of a new leader holds as `alive` or as silent.
    pub fn take_over(&mut self, now: Timestamp, node: NodeId, alive: bool) {
        self.expect_ping(now, node, alive, self.options.failover);
    }

    /// Tracks a node that the state holds as `alive` or as silent; it gets a full grace from now on.
    /// One that is tracked already, or is down, is left as it is.
    pub fn track(&mut self, now: Timestamp, node: NodeId, alive: bool) {
        let end = self.outage_grace_end.max(now + self.options.grace);
        self.expect_ping(now, node, alive, end.since(now));
    }

    /// Gives every node that is not given up a new leader's grace, or the rest of its announced absence if that is longer.
    pub fn restart_graces(&mut self, now: Timestamp) {
        for (node, beat) in std::mem::replace(self, Self::new(self.options)).nodes {
            if beat.phase == Phase::GivenUp {
                self.set(node, beat);
            } else {
                let announced = beat.back_at.map_or(Nanos::ZERO, |back_at| back_at.since(now));
                self.expect_ping(now, node, beat.phase == Phase::Alive, self.options.failover.max(announced));
            }
        }
        self.outage_grace_end = now + self.options.failover;
    }

    fn expect_ping(&mut self, now: Timestamp, node: NodeId, alive: bool, within: Nanos) {
        if self.nodes.contains_key(&node) {
            return;
        }
        let phase = if alive { Phase::Alive } else { Phase::Silent };
        // Nothing new should be placed on a dead node during a long wait.
        let notice_after = self.options.grace.max(RECONNECT_TIME);
        let deadline = now + if alive { within.min(notice_after) } else { within };
        self.set(node, Beat { phase, heard: false, last: now, back_at: Some(now + within), deadline });
    }

    /// Takes the ping of a node that is alive and has announced nothing, as nearly all are, with one look-up. Returns whether
    /// it is such a node; others need [`Self::ping`].
    pub fn renew(&mut self, now: Timestamp, node: NodeId) -> bool {
        let is_plain = |beat: &&mut Beat| beat.phase == Phase::Alive && beat.heard && beat.back_at.is_none();
        let Some(beat) = self.nodes.get_mut(&node).filter(is_plain) else { return false };
        self.deadlines.remove(&(beat.deadline, node));
        (beat.last, beat.deadline) = (now, now + self.options.notice_after);
        self.deadlines.insert((beat.deadline, node));
        true
    }

    /// A node pinged.
    pub fn ping(&mut self, now: Timestamp, node: NodeId) -> Option<Pulse> {
        let deadline = now + self.options.notice_after;
        let goodbye = |beat: &&Beat| {
            beat.heard && beat.back_at.is_some() && now < beat.last + self.options.notice_after
        };
        match self.nodes.get(&node).filter(goodbye).copied() {
            // Sent before it left, as far as anybody can tell; or it is back already, then more will come.
            Some(beat) if beat.phase == Phase::Alive => {
                self.set(node, Beat { deadline, ..beat });
                None
            }
            Some(beat) if beat.phase == Phase::GivenUp => None,
            // Silence came between: it is back.
            Some(_) | None => self.heard_from(now, node),
        }
    }

    /// A node registered: it is there, whatever it announced before.
    pub fn registered(&mut self, now: Timestamp, node: NodeId) -> Option<Pulse> {
        let pulse = self.heard_from(now, node);
        // The registration may have waited in the log since before the outage, so only a ping ends that grace.
        if now < self.outage_grace_end {
            self.forget(node);
            self.track(now, node, true);
        }
        pulse
    }

    fn heard_from(&mut self, now: Timestamp, node: NodeId) -> Option<Pulse> {
        let known = self.nodes.get(&node).copied();
        if known.is_some_and(|beat| !beat.heard) {
            self.returned = now;
        }
        if known.is_some_and(|beat| beat.fell_silent()) && self.silent > FEW_SILENT {
            self.crowd_returned = now;
        }
        let deadline = now + self.options.notice_after;
        self.set(node, Beat { phase: Phase::Alive, heard: true, last: now, back_at: None, deadline });
        known.is_none_or(|beat| beat.phase != Phase::Alive).then_some(Pulse::Alive(node))
    }

    /// A node says that it will be away for `back_in`; zero means for good.
    pub fn leaving(&mut self, now: Timestamp, node: NodeId, back_in: Nanos) -> Option<Pulse> {
        if back_in <= Nanos::ZERO {
            let deadline = Timestamp::NEVER;
            self.set(
                node,
                Beat { phase: Phase::GivenUp, heard: true, last: now, back_at: Some(deadline), deadline },
            );
            return Some(Pulse::GraceOver(node));
        }
        let back_at = Some(now + back_in.min(self.options.longest_absence));
        let deadline = now + self.options.notice_after;
        self.set(node, Beat { phase: Phase::Alive, heard: true, last: now, back_at, deadline });
        None
    }

    /// Forgets a node.
    pub fn forget(&mut self, node: NodeId) {
        if let Some(beat) = self.nodes.remove(&node) {
            self.deadlines.remove(&(beat.deadline, node));
            self.silent -= usize::from(beat.fell_silent());
        }
    }

    /// Returns what the silence of nodes means by now.
    pub fn tick(&mut self, now: Timestamp) -> Vec<Pulse> {
        let mut pulses = Vec::new();
        if self.next_deadline().is_some_and(|at| at + HELD_UP < now) {
            self.listen_again(now);
            return pulses;
        }
        while let Some(&(at, node)) = self.deadlines.first() {
            if at > now {
                break;
            }
            let mut beat = *self.nodes.get(&node).expect("every deadline belongs to a tracked node");
            let longest = self.longest_grace(&beat);
            match beat.phase {
                Phase::Silent if beat.heard && now < longest => {
                    // Fewer may be silent by then.
                    beat.deadline = longest.min(now + self.options.notice_after);
                }
                _ if self.may_still_return(now, &beat) => beat.deadline = now + self.options.notice_after,
                Phase::Alive => {
                    beat.phase = Phase::Silent;
                    let given = beat.last + self.options.grace + self.slowness();
                    beat.deadline = beat.back_at.unwrap_or(given).max(given).max(now + Nanos(1));
                    pulses.push(Pulse::Silent(node));
                }
                Phase::Silent | Phase::GivenUp => {
                    beat.phase = Phase::GivenUp;
                    beat.deadline = Timestamp::NEVER;
                    pulses.push(Pulse::GraceOver(node));
                }
            }
            self.set(node, beat);
        }
        pulses
    }

    /// Returns the current liveness of a node; none if it is not tracked.
    #[must_use]
    pub fn pulse(&self, node: NodeId) -> Option<Pulse> {
        self.nodes.get(&node).map(|beat| match beat.phase {
            Phase::Alive => Pulse::Alive(node),
            Phase::Silent => Pulse::Silent(node),
            Phase::GivenUp => Pulse::GraceOver(node),
        })
    }

    /// Whether a node has said that it leaves for good, and has not come back.
    #[must_use]
    pub fn has_left(&self, node: NodeId) -> bool {
        self.nodes.get(&node).is_some_and(|beat| beat.back_at == Some(Timestamp::NEVER))
    }

    /// Returns the next time at which [`Self::tick`] has work.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.first().map(|entry| entry.0)
    }

    /// Nodes that ping.
    #[must_use]
    pub fn alive_count(&self) -> usize {
        self.nodes.values().filter(|beat| beat.phase == Phase::Alive).count()
    }

    /// The extra time for clients that ping slowly, if there can be any.
    fn slowness(&self) -> Nanos {
        if self.nodes.len() > QUICK_CLIENTS { SLOW_TO_NOTICE } else { Nanos::ZERO }
    }

    /// Returns the end of a silent node's grace, given how many others are silent or coming back.
    fn longest_grace(&self, beat: &Beat) -> Timestamp {
        let alone = beat.last + self.options.grace + self.slowness();
        let among_the_silent = alone + return_of(self.silent.saturating_sub(FEW_SILENT));
        let among_the_returning =
            (self.crowd_returned + self.options.grace).min(alone + self.longest_return());
        among_the_silent.max(among_the_returning)
    }

    /// The longest wait for a node because others are coming back.
    fn longest_return(&self) -> Nanos {
        LONGEST_RETURN.max(return_of(self.nodes.len()))
    }

    /// Whether a node was never heard, and may not have missed its server yet, or others like it are still coming back.
    fn may_still_return(&self, now: Timestamp, beat: &Beat) -> bool {
        let longest = self.longest_return();
        let others_return = now < self.returned + self.options.notice_after && now < beat.last + longest;
        let slowness = self.slowness();
        let may_be_slow = slowness > Nanos::ZERO && now < beat.last + self.options.failover + slowness;
        !beat.heard && (others_return || may_be_slow)
    }

    /// Gives every node that could have been heard meanwhile as long as after a ping.
    fn listen_again(&mut self, now: Timestamp) {
        let deadline = now + self.options.notice_after;
        let due: Vec<NodeId> = self.deadlines.range(..(deadline, NodeId(0))).map(|entry| entry.1).collect();
        for node in due {
            if let Some(&beat) = self.nodes.get(&node) {
                self.set(node, Beat { last: now, deadline, ..beat });
            }
        }
    }

    fn set(&mut self, node: NodeId, beat: Beat) {
        self.silent += usize::from(beat.fell_silent());
        if let Some(old) = self.nodes.insert(node, beat) {
            self.deadlines.remove(&(old.deadline, node));
            self.silent -= usize::from(old.fell_silent());
        }
        if !beat.deadline.is_never() {
            self.deadlines.insert((beat.deadline, node));
        }
    }
}
