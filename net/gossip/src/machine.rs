//! One pool: who is in it and who answers.
//!
//! ```text
//!            probe unanswered        suspicion not refuted
//!   alive ──────────────────▶ suspect ──────────────────▶ failed ── a day ──▶ forgotten
//!     ▲  ╲                       │                          │  ╲
//!     │   ╲ it leaves            │ it refutes               │   ╲ an operator says so
//!     │    ╲                     ▼                          │    ▼
//!     │     ╲──────────────▶ left                           │   left
//!     └── it comes back: a new generation of the same id ◀──┘
//! ```
//!
//! Limits: does no I/O and reads no clock; chance comes from the seed. Datagrams that make no sense change nothing.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use foca::{Foca, PostcardCodec, State};
use primitives::{Nanos, Timestamp};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use rand::seq::IndexedRandom as _;

use crate::profile::{MAX_PROFILE, Profiles};
use crate::timers::{FocaRuntime, Timers};
use crate::{Identity, Profile, Timing, View};

/// The time for which reports that a forgotten server is gone are ignored: other servers forget it a little later.
const STAYS_FORGOTTEN: Nanos = Nanos::from_secs(3_600);

/// An input to a pool's machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Time has passed.
    Tick,
    /// A datagram came.
    Datagram(Bytes),
    /// Another server told all that it knows.
    Told(Box<View>),
    /// This server leaves for good.
    Leave,
    /// An operator says that a server will not come back.
    ForceLeave(u64),
    /// An operator wants a server that is gone out of the list.
    Forget(u64),
}

/// An action that a pool asks its shell to carry out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Send a datagram; it may get lost.
    Send {
        /// The receiver.
        to: Identity,
        /// The payload.
        datagram: Bytes,
    },
    /// Swap whole views with a server.
    Swap(Identity),
    /// Call again at this time, at the latest.
    WakeAt(Timestamp),
    /// Nothing was done about a datagram or view: it made no sense.
    Ignored(String),
}

/// Whether a server is there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// It answers.
    Alive,
    /// It went without a word.
    Failed,
    /// It has left.
    Left,
}

impl Status {
    /// The word for it.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Alive => "alive",
            Self::Failed => "failed",
            Self::Left => "left",
        }
    }
}

/// A server of a pool.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// The profile that it advertises.
    pub profile: Profile,
    /// Whether it is there.
    pub status: Status,
}

type Pool = Foca<Identity, PostcardCodec, SmallRng, Profiles>;

/// Decides who is in a pool and who answers.
pub struct Machine {
    foca: Pool,
    profiles: Profiles,
    timers: Timers,
    random: SmallRng,
    timing: Timing,
    swap_at: Timestamp,
    leaving: bool,
    /// The times at which long-gone servers were forgotten.
    forgotten: BTreeMap<u64, Timestamp>,
}

impl Machine {
    /// A pool that has only this server.
    #[must_use]
    pub fn new(this: Identity, profile: &Profile, timing: Timing, seed: u64, now: Timestamp) -> Self {
        let profiles = Profiles::new(this.id);
        let random = SmallRng::seed_from_u64(seed);
        let foca = Foca::with_custom_broadcast(
            this,
            timing.config(),
            SmallRng::seed_from_u64(seed ^ u64::MAX),
            PostcardCodec,
            profiles.clone(),
        );
        let swap_at = now + timing.swap_every;
        let timers = Timers::default();
        let forgotten = BTreeMap::new();
        let mut machine = Self { foca, profiles, timers, random, timing, swap_at, leaving: false, forgotten };
        // It fits: the service has checked it.
        let _ = machine.publish(profile);
        machine
    }

    /// Takes an event in and returns what is to be done.
    pub fn handle(&mut self, now: Timestamp, event: Event) -> Vec<Action> {
        let mut actions = Vec::new();
        let mut changed = false;
        if let Err(error) = self.take(now, event, &mut actions, &mut changed) {
            actions.push(Action::Ignored(error.to_string()));
        }
        while let Some(timer) = self.timers.next_due(now) {
            let gone = if let foca::Timer::RemoveDown(gone) = &timer { Some(gone.id) } else { None };
            let notes =
                FocaRuntime { now, timers: &mut self.timers, actions: &mut actions, changed: &mut changed };
            if let Err(error) = self.foca.handle_timer(timer, notes) {
                actions.push(Action::Ignored(error.to_string()));
            }
            if let Some(gone) = gone.filter(|gone| !knows(&self.foca, *gone)) {
                self.forgotten.insert(gone, now);
            }
        }
        changed |= self.defend();
        if changed {
            let notes =
                FocaRuntime { now, timers: &mut self.timers, actions: &mut actions, changed: &mut changed };
            // News that does not fit into a datagram travels with the next view.
            let _ = self.foca.gossip(notes);
        }
        if now >= self.swap_at && !self.leaving {
            self.swap_at = now + self.timing.swap_every;
            self.forgotten.retain(|_, since| now.since(*since) < STAYS_FORGOTTEN);
            self.look_around(&mut actions);
        }
        let next = self.timers.next().map_or(self.swap_at, |timer| timer.min(self.swap_at));
        actions.push(Action::WakeAt(next));
        actions
    }

    fn take(
        &mut self,
        now: Timestamp,
        event: Event,
        actions: &mut Vec<Action>,
        changed: &mut bool,
    ) -> Result<(), foca::Error> {
        let notes = FocaRuntime { now, timers: &mut self.timers, actions, changed };
        match event {
            Event::Tick => Ok(()),
            Event::Datagram(bytes) => self.foca.handle_data(&bytes, notes),
            Event::Told(view) => {
                for profile in view.profiles.iter().filter(|one| self.profiles.is_of_others(one)) {
                    *notes.changed |= publish(&mut self.foca, profile)?;
                }
                let this = foca::Member::alive(view.this);
                let mut members = view.members;
                members.retain(|one| {
                    one.state() != State::Down
                        || !self.forgotten.contains_key(&one.id().id)
                        || knows(&self.foca, one.id().id)
                });
                self.foca.apply_many(members.into_iter().chain([this]), true, notes)
            }
            Event::Leave => {
                self.leaving = true;
                if let Some(own) = self.profiles.get(self.foca.identity().id) {
                    publish(&mut self.foca, &own.gone())?;
                }
                self.foca.leave_cluster(notes)
            }
            Event::ForceLeave(id) => {
                if let Some(gone) = self.profiles.get(id).filter(|gone| !gone.left) {
                    *notes.changed |= publish(&mut self.foca, &gone.gone())?;
                }
                Ok(())
            }
            Event::Forget(id) => {
                if let Some(gone) = self.profiles.get(id).filter(|gone| !gone.is_forgotten()) {
                    *notes.changed |= publish(&mut self.foca, &gone.forgotten())?;
                }
                Ok(())
            }
        }
    }

    /// Says again what this server is, when others believe something else. Tells whether it had to.
    fn defend(&mut self) -> bool {
        let Some(version) = self.profiles.take_contested().filter(|_| !self.leaving) else { return false };
        let Some(own) = self.profiles.get(self.foca.identity().id) else { return false };
        self.publish(&Profile { version: version + 1, ..own }).unwrap_or(false)
    }

    fn publish(&mut self, profile: &Profile) -> Result<bool, foca::Error> {
        publish(&mut self.foca, profile)
    }

    /// Picks a server that answers and one that has failed: the one spreads what datagrams lost, the other ends a
    /// partition.
    fn look_around(&mut self, actions: &mut Vec<Action>) {
        let own = self.foca.identity().id;
        let known: Vec<&foca::Member<Identity>> =
            self.foca.iter_membership_state().filter(|one| one.id().id != own).collect();
        let (down, up): (Vec<_>, Vec<_>) = known.into_iter().partition(|one| one.state() == State::Down);
        let has_left = |id: u64| self.profiles.get(id).is_some_and(|profile| profile.left);
        let failed: Vec<_> = down.into_iter().filter(|one| !has_left(one.id().id)).collect();
        for group in [up, failed] {
            actions.extend(group.choose(&mut self.random).map(|one| Action::Swap(one.id().clone())));
        }
        let members: BTreeSet<u64> = self.foca.iter_membership_state().map(|one| one.id().id).collect();
        self.profiles.keep(|id| members.contains(&id));
    }

    /// All that this server knows.
    #[must_use]
    pub fn view(&self) -> View {
        View {
            this: self.foca.identity().clone(),
            members: self.foca.iter_membership_state().cloned().collect(),
            profiles: self.profiles.all(),
        }
    }

    /// The servers of the pool, this one included, by id.
    #[must_use]
    pub fn members(&self) -> Vec<Member> {
        let own = self.foca.identity().id;
        let states: BTreeMap<u64, State> =
            self.foca.iter_membership_state().map(|one| (one.id().id, one.state())).collect();
        let member = |profile: Profile| {
            let status = match states.get(&profile.id) {
                _ if profile.id == own => {
                    if self.leaving {
                        Status::Left
                    } else {
                        Status::Alive
                    }
                }
                // Whoever is said to have left and is there says so at once.
                Some(_) if profile.left => Status::Left,
                Some(State::Alive | State::Suspect) => Status::Alive,
                Some(State::Down) => Status::Failed,
                // Its profile was faster than the news that it is there.
                None => return None,
            };
            Some(Member { profile, status })
        };
        let shown = self.profiles.all().into_iter().filter(|profile| !profile.is_forgotten());
        shown.filter_map(member).collect()
    }
}

fn knows(foca: &Pool, id: u64) -> bool {
    foca.iter_membership_state().any(|one| one.id().id == id)
}

fn publish(foca: &mut Pool, profile: &Profile) -> Result<bool, foca::Error> {
    let encoded = postcard::to_stdvec(profile).unwrap_or_default();
    if encoded.len() > MAX_PROFILE {
        return Err(foca::Error::DataTooBig);
    }
    foca.add_broadcast(&encoded)
}
