//! Faults of the simulation, and their times.
//!
//! Limits: one fault begins every 0.2 to 5 s and lasts at most 5 s, an outage 20 s; several may overlap, all servers may be down at
//! once.

use std::sync::Arc;
use std::time::Duration;

use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;
use raft::disk::{Latency, PowerCut};

use crate::operator::is_settled;
use crate::run::Faults;
use crate::subject::{Site, Subject};

/// The time for which a failing disk is left alone.
const FAILS_FOR: Duration = Duration::from_secs(4);
/// The largest clock jump, in milliseconds.
const CLOCK_OFF_MS: u64 = 60_000;
/// The length of a total network outage, in microseconds.
const OUTAGE: std::ops::Range<u64> = 5_000_000..20_000_000;
/// The longest wait for the moment that a fault needs, and the time between two checks for it.
const MAX_WAIT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Brings faults on the servers.
pub(crate) struct Chaos<S: Subject> {
    pub(crate) site: Arc<Site<S>>,
}

/// A fault of the servers or their network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// A server loses power.
    CrashAny,
    /// The leader loses power.
    CrashLeader,
    /// All servers lose power.
    CrashAll,
    /// A server is cut off.
    Isolate,
    /// A server can send but not receive.
    OneWay,
    /// Two servers cannot reach each other.
    OneLink,
    /// Many messages are lost.
    Lossy,
    /// Many requests arrive twice.
    Repeating,
    /// A server is frozen.
    Pause,
    /// Leadership is transferred.
    HandOver,
    /// A server writes a snapshot.
    Snapshot,
    /// A server comes back with an empty disk.
    LoseDisk,
    /// A server's syncs are slow.
    SlowDisk,
    /// A server's disk returns errors.
    FailingDisk,
    /// A server's clock is set forward or back.
    ClockJump,
    /// A follower comes back with an older image of its disk.
    RestoreDisk,
    /// The leader's snapshot is damaged, and a rebuilt follower needs it.
    DamageSnapshot,
    /// No host reaches any other, clients included.
    Outage,
    /// Servers and clients lose power together, and boot at different times.
    Blackout,
}

const FAULTS: [Fault; 22] = [
    Fault::CrashAny,
    Fault::CrashAny,
    Fault::CrashLeader,
    Fault::CrashLeader,
    Fault::CrashAll,
    Fault::Isolate,
    Fault::OneWay,
    Fault::OneLink,
    Fault::Lossy,
    Fault::Repeating,
    Fault::Pause,
    Fault::HandOver,
    Fault::Snapshot,
    Fault::LoseDisk,
    Fault::LoseDisk,
    Fault::SlowDisk,
    Fault::FailingDisk,
    Fault::ClockJump,
    Fault::RestoreDisk,
    Fault::DamageSnapshot,
    Fault::Outage,
    Fault::Blackout,
];

impl<S: Subject> Chaos<S> {
    /// Brings faults until the virtual time `until`.
    pub(crate) async fn run(self, faults: Faults, until: Duration) {
        match faults {
            Faults::Any => self.bring_many(until).await,
            Faults::Once(fault) => {
                let rest = until.saturating_sub(self.site.stage.now());
                SimRuntime::sleep(rest / 2).await;
                self.bring(fault, 0).await;
                SimRuntime::sleep(rest / 2).await;
            }
        }
    }

    async fn bring_many(&self, until: Duration) {
        while self.site.stage.now() < until && !self.site.stage.oracle().failed() {
            let pause = self.site.stage.random(|random| random.micros(200_000..5_000_000));
            SimRuntime::sleep(pause.min(until.saturating_sub(self.site.stage.now()))).await;
            let (kind, server) = self.site.stage.random(|random| {
                (
                    random.pick(0..FAULTS.len() as u64) as usize,
                    random.pick(0..self.site.hosts.len() as u64) as usize,
                )
            });
            self.site.stage.trace("fault", &[kind as u64, server as u64]);
            self.bring(FAULTS[kind], server).await;
        }
    }

    async fn bring(&self, fault: Fault, server: usize) {
        match fault {
            Fault::CrashAny => self.crash(server),
            Fault::CrashLeader => self.crash(self.site.leader().unwrap_or(server)),
            Fault::CrashAll => (0..self.site.hosts.len()).for_each(|server| self.crash(server)),
            Fault::Isolate => self.isolate(server, true).await,
            Fault::OneWay => self.isolate(server, false).await,
            Fault::OneLink => {
                // Everybody else still reaches both.
                let other = (server + 1) % self.site.hosts.len();
                self.site.stage.cut(other, server);
                self.site.stage.cut(server, other);
                self.wait_and_heal().await;
            }
            Fault::Lossy => {
                let loss = self.site.stage.random(|random| random.pick(50..300));
                self.site.stage.set_loss(loss);
                self.wait_and_heal().await;
            }
            Fault::Repeating => {
                let repeats = self.site.stage.random(|random| random.pick(100..500));
                self.site.stage.set_repeats(repeats);
                self.wait_and_heal().await;
            }
            Fault::Pause => {
                let pause = self.site.stage.random(|random| random.micros(200_000..5_000_000));
                self.site.stage.pause(server, self.site.stage.now() + pause);
            }
            // A second disk may go only when the first one's server was replaced: no group survives otherwise.
            Fault::LoseDisk if is_settled(&self.site.stage, &self.site.hosts) => {
                self.site.stage.trace("lose disk", &[server as u64]);
                self.crash(server);
                self.site.hosts[server].replace_disk();
            }
            Fault::LoseDisk => {}
            Fault::SlowDisk => {
                self.site.hosts[server].slow_down(Latency::overloaded());
                self.wait_and_heal().await;
                self.site.hosts[server].slow_down(Latency::flash());
            }
            Fault::FailingDisk => self.fail_disk(server),
            Fault::ClockJump => {
                let off = self.site.stage.random(|random| random.pick(0..2 * CLOCK_OFF_MS + 1));
                self.site.stage.set_clock(server, off as i64 - CLOCK_OFF_MS as i64);
            }
            Fault::RestoreDisk => self.restore_disk().await,
            Fault::DamageSnapshot => self.damage_snapshot().await,
            Fault::Outage => {
                let length = self.site.stage.random(|random| random.micros(OUTAGE));
                self.site.stage.begin_outage(length);
                SimRuntime::sleep(length).await;
            }
            Fault::Blackout => {
                self.site.stage.count(|report| report.blackouts += 1);
                (0..self.site.hosts.len()).for_each(|server| self.crash(server));
            }
            Fault::HandOver => self.hand_over(server).await,
            Fault::Snapshot => {
                if let Some((_, consensus)) = self.site.stage.running(server) {
                    // A server that is just stopping refuses; nothing is lost by that.
                    let _ = consensus.trigger_snapshot().await;
                }
            }
        }
    }

    /// Returns the leader and one of its followers, if the group can afford to lose that one's data.
    async fn leader_and_follower(&self) -> Option<(usize, usize)> {
        let Site { stage, hosts, .. } = &*self.site;
        let is_safe = hosts.len() > 2 && soon(|| is_settled(stage, hosts)).await;
        let leader = self.site.leader().filter(|_| is_safe)?;
        Some((leader, (leader + 1) % hosts.len()))
    }

    /// Rolls a follower's disk back by some seconds. Raft does not survive a forgotten vote, nor the loss of a copy that an entry's
    /// majority depends on, so in those cases the follower only restarts.
    async fn restore_disk(&self) {
        let Site { stage, hosts, .. } = &*self.site;
        let status = |server| stage.running(server).map(|(_, consensus)| consensus.status());
        let Some((leader, follower)) = self.leader_and_follower().await else { return };
        let Some(term) = status(leader).map(|status| status.term) else { return };
        let image = hosts[follower].disk_image();

        SimRuntime::sleep(stage.random(|random| random.micros(200_000..5_000_000))).await;
        let Some(stopped) = status(follower).filter(|status| status.term == term) else { return };
        hosts[follower].crash(PowerCut::Random);

        let others_have_all = || {
            status(leader).is_some_and(|status| {
                let mut others = status.members.iter().filter(|other| other.member.id != stopped.id);
                status.term == term && others.all(|other| other.matched >= stopped.last_log)
            })
        };
        if soon(others_have_all).await && !stage.has_power(follower) {
            hosts[follower].restore_disk(image);
        }
        hosts[follower].boot(&self.site).await;
    }

    async fn damage_snapshot(&self) {
        let Some((leader, follower)) = self.leader_and_follower().await else { return };
        if self.site.hosts[leader].damage_snapshot() {
            self.crash(follower);
            self.site.hosts[follower].replace_disk();
        }
    }

    /// Lets every operation of a server's disk fail after some; the host is restarted once its server has stopped, or
    /// after a while.
    fn fail_disk(&self, server: usize) {
        let host = self.site.hosts[server].clone();
        let operations = self.site.stage.random(|random| random.pick(0..200));
        host.fail_disk(operations);
        let site = self.site.clone();
        drop(SimRuntime::spawn(async move {
            SimRuntime::sleep(FAILS_FOR).await;
            if host.is_failing() {
                host.crash(PowerCut::Random);
                host.boot(&site).await;
            }
        }));
    }

    /// Cuts the power of a server and boots it again, at once or after a while.
    fn crash(&self, server: usize) {
        let (how, down) = self.site.stage.random(|random| {
            let how = [PowerCut::Random, PowerCut::Random, PowerCut::LoseAll, PowerCut::KeepAll];
            let quick = random.chance(1, 2);
            let down = random.micros(if quick { 1_000..100_000 } else { 100_000..5_000_000 });
            (how[random.pick(0..4) as usize], down)
        });
        let (site, host) = (self.site.clone(), self.site.hosts[server].clone());
        host.crash(how);
        drop(SimRuntime::spawn(async move {
            SimRuntime::sleep(down).await;
            host.boot(&site).await;
        }));
    }

    async fn isolate(&self, server: usize, both_ways: bool) {
        self.site.stage.count(|report| report.partitions += 1);
        for other in (0..self.site.hosts.len()).filter(|other| *other != server) {
            self.site.stage.cut(other, server);
            if both_ways {
                self.site.stage.cut(server, other);
            }
        }
        self.wait_and_heal().await;
    }

    async fn wait_and_heal(&self) {
        let pause = self.site.stage.random(|random| random.micros(200_000..5_000_000));
        SimRuntime::sleep(pause).await;
        self.site.stage.heal();
        self.site.stage.trace("heal", &[]);
    }

    async fn hand_over(&self, server: usize) {
        let leader = self.site.leader().and_then(|leader| self.site.stage.running(leader));
        let (Some((_, leader)), Some(to)) = (leader, self.site.hosts[server].member()) else { return };
        // Refused when leadership was just lost or `to` leads already.
        let _ = leader.transfer_leadership(to.id).await;
    }
}

/// Waits until `condition` holds, for at most [`MAX_WAIT`], and returns whether it does.
async fn soon(condition: impl Fn() -> bool + Send) -> bool {
    let wait = async move {
        while !condition() {
            SimRuntime::sleep(POLL_INTERVAL).await;
        }
    };
    SimRuntime::timeout(MAX_WAIT, wait).await.is_ok()
}
