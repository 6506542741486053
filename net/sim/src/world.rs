//! The stage on which everything happens: who is on, who reaches whom, chance, the oracle, the trace.
//!
//! Limits: shared by all tasks of one simulation, which run one at a time; its locks are never held across an await.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use openraft::AsyncRuntime;
use openraft::async_runtime::Instant;
use openraft_rt_sim::{SimInstant, SimRuntime};
use parking_lot::{Mutex, MutexGuard};
use raft::Consensus;

use crate::oracle::Oracle;
use crate::random::Random;
use crate::report::Report;
use crate::trace::Trace;

/// The state shared by all tasks of a simulation.
pub(crate) struct Stage {
    start: SimInstant,
    inner: Mutex<Inner>,
    oracle: Mutex<Oracle>,
}

struct Inner {
    random: Random,
    trace: Trace,
    report: Report,
    servers: Vec<Slot>,
    /// The highest term that was led.
    term: u64,
    /// So many of a thousand messages are lost.
    loss: u64,
    /// So many of a thousand requests arrive twice.
    repeats: u64,
    /// Time that has passed for all clocks and was not simulated.
    skipped: Duration,
    /// The outages of the whole network so far, in order.
    outages: Vec<Range<Duration>>,
}

#[derive(Default)]
struct Slot {
    /// Counts starts; an older boot is a ghost.
    boot: u64,
    on: bool,
    consensus: Option<Consensus>,
    /// Servers that this one cannot reach.
    cut_from: Vec<usize>,
    /// The offset of its clock after jumps, in milliseconds.
    clock_off: i64,
    /// It does nothing until this time.
    paused_until: Duration,
}

/// The usual loss, in thousandths.
const USUAL_LOSS: u64 = 2;
/// The usual repetition, in thousandths.
const USUAL_REPEATS: u64 = 3;

impl Stage {
    pub(crate) fn new(seed: u64, servers: usize) -> Arc<Self> {
        let inner = Inner {
            random: Random::new(seed),
            trace: Trace::default(),
            report: Report { seed, ..Report::default() },
            servers: (0..servers).map(|_| Slot::default()).collect(),
            term: 0,
            loss: USUAL_LOSS,
            repeats: USUAL_REPEATS,
            skipped: Duration::ZERO,
            outages: Vec::new(),
        };
        Arc::new(Self { start: SimInstant::now(), inner: Mutex::new(inner), oracle: Mutex::default() })
    }

    /// Returns the virtual time since the beginning.
    pub(crate) fn now(&self) -> Duration {
        SimInstant::now() - self.start
    }

    /// Lets time pass for all clocks at once, in which nothing is simulated.
    pub(crate) fn skip(&self, span: Duration) {
        self.inner.lock().skipped += span;
    }

    /// Returns what a clock shows that is right, counted from the beginning.
    pub(crate) fn date(&self) -> Duration {
        self.now() + self.inner.lock().skipped
    }

    pub(crate) fn oracle(&self) -> MutexGuard<'_, Oracle> {
        self.oracle.lock()
    }

    pub(crate) fn random<T>(&self, choose: impl FnOnce(&mut Random) -> T) -> T {
        choose(&mut self.inner.lock().random)
    }

    pub(crate) fn trace(&self, what: &str, about: &[u64]) {
        let now = self.now();
        self.inner.lock().trace.add(now, what, about);
    }

    pub(crate) fn count(&self, add: impl FnOnce(&mut Report)) {
        add(&mut self.inner.lock().report);
    }

    /// Notes that somebody leads in `term`.
    pub(crate) fn elected(&self, term: u64) {
        let mut inner = self.inner.lock();
        if term > inner.term {
            inner.term = term;
            inner.report.elections += 1;
        }
    }

    pub(crate) fn restored(&self) {
        self.count(|report| report.restores += 1);
    }

    /// Switches `server` on and returns the number of this boot; nothing if it is on already.
    pub(crate) fn switch_on(&self, server: usize) -> Option<u64> {
        let mut inner = self.inner.lock();
        let slot = &mut inner.servers[server];
        if std::mem::replace(&mut slot.on, true) {
            return None;
        }
        slot.boot += 1;
        slot.paused_until = Duration::ZERO;
        Some(slot.boot)
    }

    /// Makes the running server known to clients and to the network.
    pub(crate) fn announce(&self, server: usize, consensus: Consensus) {
        self.inner.lock().servers[server].consensus = Some(consensus);
    }

    /// Switches `server` off and returns what ran there.
    pub(crate) fn switch_off(&self, server: usize) -> Option<Consensus> {
        let mut inner = self.inner.lock();
        let slot = &mut inner.servers[server];
        slot.on = false;
        slot.consensus.take()
    }

    pub(crate) fn has_power(&self, server: usize) -> bool {
        self.inner.lock().servers[server].on
    }

    /// Returns how often all hosts have lost power.
    pub(crate) fn blackouts(&self) -> u64 {
        self.inner.lock().report.blackouts
    }

    pub(crate) fn is_on(&self, server: usize, boot: u64) -> bool {
        let inner = self.inner.lock();
        inner.servers[server].on && inner.servers[server].boot == boot
    }

    /// Returns what runs on `server`, with the number of its boot.
    pub(crate) fn running(&self, server: usize) -> Option<(u64, Consensus)> {
        let inner = self.inner.lock();
        let slot = &inner.servers[server];
        Some((slot.boot, slot.consensus.clone()?))
    }

    pub(crate) fn is_cut(&self, from: usize, to: usize) -> bool {
        self.outage().is_some() || self.inner.lock().servers[from].cut_from.contains(&to)
    }

    /// Takes the whole network down for a while.
    pub(crate) fn begin_outage(&self, length: Duration) {
        let mut inner = self.inner.lock();
        inner.outages.push(self.now()..self.now() + length);
        inner.report.outages += 1;
    }

    /// Returns the present outage of the whole network, if there is one.
    pub(crate) fn outage(&self) -> Option<Range<Duration>> {
        self.inner.lock().outages.last().filter(|outage| outage.contains(&self.now())).cloned()
    }

    pub(crate) fn outages(&self) -> Vec<Range<Duration>> {
        self.inner.lock().outages.clone()
    }

    /// Lets nothing from `from` reach `to`.
    pub(crate) fn cut(&self, from: usize, to: usize) {
        self.inner.lock().servers[from].cut_from.push(to);
    }

    /// Lets the clock of a server jump to so many milliseconds off.
    pub(crate) fn set_clock(&self, server: usize, off_ms: i64) {
        self.inner.lock().servers[server].clock_off = off_ms;
    }

    /// Returns how far the clock of a server has jumped, in milliseconds.
    pub(crate) fn clock_off(&self, server: usize) -> i64 {
        self.inner.lock().servers[server].clock_off
    }

    /// Makes the network whole again.
    pub(crate) fn heal(&self) {
        let mut inner = self.inner.lock();
        inner.loss = USUAL_LOSS;
        inner.repeats = USUAL_REPEATS;
        inner.servers.iter_mut().for_each(|slot| slot.cut_from.clear());
    }

    /// Stops a server, which goes on at the time `until` as if nothing had been.
    pub(crate) fn pause(&self, server: usize, until: Duration) {
        self.inner.lock().servers[server].paused_until = until;
    }

    /// Waits until a server that was paused goes on.
    pub(crate) async fn awake(&self, server: usize) {
        loop {
            let left = self.inner.lock().servers[server].paused_until.saturating_sub(self.now());
            if left.is_zero() {
                return;
            }
            SimRuntime::sleep(left).await;
        }
    }

    /// Sets all clocks right.
    pub(crate) fn set_clocks(&self) {
        self.inner.lock().servers.iter_mut().for_each(|slot| slot.clock_off = 0);
    }

    pub(crate) fn set_loss(&self, thousandths: u64) {
        self.inner.lock().loss = thousandths;
    }

    pub(crate) fn set_repeats(&self, thousandths: u64) {
        self.inner.lock().repeats = thousandths;
    }

    pub(crate) fn repeats(&self) -> bool {
        let mut inner = self.inner.lock();
        let repeats = inner.repeats;
        inner.random.chance(repeats, 1000)
    }

    pub(crate) fn loses(&self) -> bool {
        let mut inner = self.inner.lock();
        let loss = inner.loss;
        inner.random.chance(loss, 1000)
    }

    /// Ends the simulation.
    pub(crate) fn report(&self, duration: Duration) -> Report {
        let mut oracle = self.oracle();
        let mut inner = self.inner.lock();
        let (hash, events) = (inner.trace.hash(), inner.trace.events());
        let mut report = std::mem::take(&mut inner.report);
        report.duration = duration;
        report.trace = hash;
        report.events = events;
        report.acknowledged = oracle.acknowledgements();
        report.applied = oracle.last_applied();
        report.violations = oracle.verdict();
        report
    }
}
