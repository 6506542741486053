//! A world with one client, whose `data_dir` an operator copies and brings back, amid power cuts, lost messages, wrong dates and restores.
//!
//! Its invariants are the promises of "A client's directories have moved" in the manual:
//!
//! - A state that has joined, or that an operator has accepted after its refusal, is not refused.
//! - A copy is refused once an agent has started after it was made, and has registered.
//! - Once a refused copy has joined, the original is refused.
//! - A refusal that the client has recorded lasts until a consent, whatever the servers forget.
//! - A restore changes none of this if the servers know the node both before and after it.
//!
//! Limits: the client always holds data, has no allocations, and gets a consent only while it runs and has been refused.

use std::collections::BTreeSet;

use control::{EvalIds, request};
use lifecycle::epoch;
use model::{EpochClaim, Nanos, Timestamp};
use state::{Command, Entry, State};

use crate::Random;
use crate::combined::Clock;

const BEGIN: Timestamp = Timestamp(1_800_000_000_000_000_000);
const STEPS: u32 = 200;

/// Runs one seed, and returns the promises that it has checked.
///
/// # Errors
/// The first promise that was broken.
pub fn run(seed: u64) -> Result<BTreeSet<Promise>, String> {
    let mut world = World::new(seed);
    world.restart();
    for step in 0..STEPS {
        world.step().map_err(|violation| format!("in step {step}: {violation}"))?;
    }
    Ok(world.checked)
}

/// The answer that the manual promises to a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Promise {
    /// It has joined.
    Accepted,
    /// An operator has accepted it since its refusal.
    Consented,
    /// For as long as the servers remember the start that it has missed.
    Refused,
    /// It has recorded a refusal.
    StillRefused,
    /// The manual promises nothing.
    Either,
}

#[derive(Clone, Copy, Debug)]
struct DataDir {
    claim: EpochClaim,
    promise: Promise,
}

/// The client's session, as `drivers/client` runs it.
struct Agent {
    /// Ahead of the disk's until it is synced.
    claim: EpochClaim,
    /// Whether it has inherited an unanswered epoch, and has yet to begin its own.
    owes_epoch: bool,
    /// Whether it has heard a refusal, and got no consent since.
    was_refused: bool,
    /// Whether that refusal is from the servers as they are now.
    is_refusal_current: bool,
    /// The number of copies that are older than its start.
    older_copies: usize,
}

struct World {
    now: Timestamp,
    clock: Clock,
    random: Random,
    ids: EvalIds,
    servers: State,
    /// The servers' last snapshot, and whether the client has changed its `data_dir` since.
    backup: Option<(State, bool)>,
    disk: DataDir,
    agent: Agent,
    /// The copies that `disk` descends from, oldest first.
    copies: Vec<DataDir>,
    /// The state that had joined before a refused copy took its place.
    original: Option<DataDir>,
    /// Whether the servers' record is from a registration of `disk`.
    has_joined: bool,
    checked: BTreeSet<Promise>,
}

impl World {
    fn new(seed: u64) -> Self {
        let claim = epoch::accepted(None, BEGIN);
        Self {
            now: BEGIN,
            clock: Clock::default(),
            random: Random::new(seed),
            ids: EvalIds::new(seed.into()),
            servers: State::new(),
            backup: None,
            disk: DataDir { claim, promise: Promise::Accepted },
            agent: Agent {
                claim,
                owes_epoch: false,
                was_refused: false,
                is_refusal_current: false,
                older_copies: 0,
            },
            copies: Vec::new(),
            original: None,
            has_joined: false,
            checked: BTreeSet::new(),
        }
    }

    fn step(&mut self) -> Result<(), String> {
        self.now = self.now + Nanos::from_secs(10);
        match self.random.pick(0..24) {
            0..3 => self.restart(),
            3..6 => self.copies.push(DataDir { promise: Promise::Either, ..self.disk }),
            6 => self.return_to_copy(),
            7 => self.return_to_original(),
            8..10 => self.consent(),
            10 => self.clock = Clock::draw(&mut self.random),
            11 => self.backup = Some((self.servers.clone(), false)),
            12 => self.make_servers_forget(),
            13..16 => self.sync(),
            _ => return self.join(),
        }
        Ok(())
    }

    fn date(&self) -> Timestamp {
        self.clock.read(self.now).date
    }

    fn sync(&mut self) {
        self.disk.claim = self.agent.claim;
        if self.agent.was_refused {
            self.disk.promise = Promise::StillRefused;
        }
    }

    /// Cuts the power, and starts an agent.
    fn restart(&mut self) {
        let (claim, older_copies) = (self.disk.claim, self.copies.len());
        self.agent = Agent {
            claim,
            owes_epoch: epoch::is_unanswered(claim),
            was_refused: false,
            is_refusal_current: false,
            older_copies,
        };
        self.begin_epoch();
    }

    fn begin_epoch(&mut self) {
        if let Some(begun) = epoch::begin(self.agent.claim, self.date(), self.random.number() as u32) {
            self.agent.claim = begun;
            self.sync();
        }
    }

    fn consent(&mut self) {
        if std::mem::take(&mut self.agent.was_refused) || self.disk.promise == Promise::StillRefused {
            self.agent.claim = epoch::consented(self.agent.claim, self.date());
            self.begin_epoch();
            self.sync();
            // With a clock that is behind, it covers only the start that the last refusal has named.
            self.disk.promise =
                if self.agent.is_refusal_current { Promise::Consented } else { Promise::Either };
        }
    }

    fn return_to_copy(&mut self) {
        let Some(index) = self.random.choose(0..self.copies.len()) else { return };
        let copy = self.copies[index];
        let is_replaced = self.has_joined && copy.promise == Promise::Refused;
        self.original = is_replaced.then_some(DataDir { promise: Promise::Either, ..self.disk });
        self.copies.truncate(index);
        self.mount(copy);
    }

    fn return_to_original(&mut self) {
        let Some(original) = self.original.take() else { return };
        self.copies.clear();
        self.mount(original);
    }

    fn mount(&mut self, dir: DataDir) {
        (self.disk, self.has_joined) = (dir, false);
        self.backup.iter_mut().for_each(|(_, is_foreign)| *is_foreign = true);
        self.restart();
    }

    /// Restores a snapshot or purges the node.
    fn make_servers_forget(&mut self) {
        let mut is_foreign = false;
        if let Some((mut saved, is_of_other_dir)) = self.backup.take() {
            let stays_known = [&saved, &self.servers].iter().all(|state| state.nodes().next().is_some());
            saved.inherit(&self.servers, |_| true, |_| None);
            (self.servers, is_foreign) = (saved, is_of_other_dir);
            if stays_known {
                return;
            }
        } else if let Ok(purge) =
            request::purge_node(&self.servers, self.now, &mut self.ids, testkit::node(0).id)
        {
            self.commit(purge);
        }

        (self.original, self.has_joined, self.agent.is_refusal_current) = (None, false, false);
        self.copies.iter_mut().for_each(|copy| copy.promise = Promise::Either);
        // The snapshot may be from a start that this state has missed.
        if self.disk.promise == Promise::Refused || (is_foreign && self.disk.promise != Promise::StillRefused)
        {
            self.disk.promise = Promise::Either;
        }
    }

    /// Registers, and once more if the agent has inherited its epoch.
    fn join(&mut self) -> Result<(), String> {
        if !self.register()? {
            return Ok(());
        }
        if std::mem::take(&mut self.agent.owes_epoch) {
            self.begin_epoch();
        }
        if epoch::is_unanswered(self.agent.claim) && !self.register()? {
            return Ok(());
        }

        self.has_joined = true;
        let left_behind = self.copies[..self.agent.older_copies].iter_mut().chain(&mut self.original);
        left_behind.for_each(|dir| dir.promise = Promise::Refused);
        Ok(())
    }

    /// Returns whether the agent has heard that it is accepted. The request or its answer may be lost.
    fn register(&mut self) -> Result<bool, String> {
        if self.random.chance(1, 5) {
            return Ok(false);
        }
        let mut node = testkit::node(0);
        node.claim_epoch(self.agent.claim);
        let missed = request::missed_epoch(&self.servers, &node);
        let registration = request::register_node(&self.servers, self.now, &mut self.ids, node);
        self.judge(registration.is_ok())?;
        if let Ok(command) = registration {
            self.commit(command);
            self.disk.promise = Promise::Accepted;
        }

        if self.random.chance(1, 5) {
            return Ok(false);
        }
        let claim = Some(self.agent.claim);
        self.agent.claim = missed
            .map_or_else(|| epoch::accepted(claim, self.date()), |missed| epoch::refused(claim, missed));
        (self.agent.was_refused, self.agent.is_refusal_current) = (missed.is_some(), missed.is_some());
        Ok(missed.is_none())
    }

    fn judge(&mut self, is_accepted: bool) -> Result<(), String> {
        let promise = self.disk.promise;
        let is_kept = match promise {
            Promise::Accepted | Promise::Consented => is_accepted,
            Promise::Refused | Promise::StillRefused => !is_accepted,
            Promise::Either => return Ok(()),
        };
        self.checked.insert(promise);
        if is_kept { Ok(()) } else { Err(format!("{:?} is not {promise:?}", self.agent.claim)) }
    }

    fn commit(&mut self, command: Command) {
        let index = self.servers.index + 1;
        self.servers.apply(index, &Entry::new(self.now, command));
    }
}
