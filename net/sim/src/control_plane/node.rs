//! A simulated host with a client: it registers, pings, runs what it is told to run, and now and then something happens to it.
//!
//! ```text
//!  the agent is killed     its memory is gone, its records and its processes stay
//!  the link is cut         the agent goes on without servers
//!  the host sleeps         nothing goes on, and everything does afterwards
//!  the power fails         only the records are left
//!  the host is cloned      another one registers and pings under its node id, runs nothing, and is switched off
//! ```
//! Limits: it looks every [`PERIOD`] at what its server has to tell.

use std::sync::Arc;
use std::time::Duration;

use model::Node;
use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;

use super::agent::Agent;
use super::link::Link;
use super::machine::ControlPlane;
use super::records::Records;
use crate::subject::Site;

const PERIOD: Duration = Duration::from_secs(1);
/// Something happens to it once in so many periods.
const TROUBLE: u64 = 40;
/// For so long, in microseconds: from not noticed to given up.
const AWAY_FOR: std::ops::Range<u64> = 1_000_000..20_000_000;
/// One absence of so many is longer,
const LONG: u64 = 8;
/// by so much: beyond everything that jobs wait for.
const LONGER: u32 = 10;
/// Of the longer ones one in so many lasts for days, which are not simulated:
const FOR_DAYS: u64 = 4;
/// so many hours.
const HOURS: std::ops::Range<u64> = 1..240;
/// Silence after which a connection has ended, as both sides see it.
const PATIENCE: Duration = Duration::from_secs(5);
/// Time after which the servers have given a silent node up.
const NOTICED: Duration = Duration::from_secs(15);
/// The limit on the actions that an agent still carries out while it is being killed.
const LAST_ACTIONS: u64 = 12;

/// One host.
pub(super) struct SimNode {
    site: Arc<Site<ControlPlane>>,
    node: Node,
    records: Records,
    agent: Agent,
    link: Option<Link>,
    /// The start and end times of the link's outage.
    cut: Option<(Duration, Duration)>,
    /// The power cuts of the whole site that it has been through.
    blackouts: u64,
}

/// A fault that hits a host.
#[derive(Clone, Copy, Debug)]
enum Trouble {
    KilledAgent,
    CutLink,
    Sleep,
    PowerCut,
    Cloned,
}

const TROUBLES: [Trouble; 9] = [
    Trouble::KilledAgent,
    Trouble::KilledAgent,
    Trouble::KilledAgent,
    Trouble::CutLink,
    Trouble::CutLink,
    Trouble::CutLink,
    Trouble::Sleep,
    Trouble::PowerCut,
    Trouble::Cloned,
];

impl SimNode {
    pub(super) fn new(site: Arc<Site<ControlPlane>>, number: u64) -> Self {
        let node = super::crowd::equip(testkit::with_gpus(testkit::node(number), super::job::CARDS), number);
        let mut records = Records::default();
        let agent = Agent::start(&site, node.id, &mut records, false);
        Self { site, node, records, agent, link: None, cut: None, blackouts: 0 }
    }

    /// Works until the virtual time `end`; nothing happens to it after `until`.
    pub(super) async fn run(mut self, until: Duration, end: Duration) {
        while self.site.stage.now() < end && !self.site.stage.oracle().failed() {
            self.agent.fallible = self.site.stage.now() < until;
            if self.blackouts < self.site.stage.blackouts() {
                self.blackouts = self.site.stage.blackouts();
                let boot_time = self.site.stage.random(|random| random.micros(AWAY_FOR));
                self.lose_power(boot_time).await;
            }
            let troubled = self.site.stage.random(|random| random.chance(1, TROUBLE));
            if troubled && self.agent.fallible {
                self.bring(until).await;
            }
            self.step().await;
            let jitter = self.site.stage.random(|random| random.micros(0..50_000));
            SimRuntime::sleep(PERIOD + jitter).await;
        }
    }

    async fn bring(&mut self, until: Duration) {
        let (trouble, pause) = self.site.stage.random(|random| {
            let trouble = random.pick(0..TROUBLES.len() as u64);
            let pause = random.micros(AWAY_FOR) * if random.chance(1, LONG) { LONGER } else { 1 };
            (trouble, pause)
        });
        let now = self.site.stage.now();
        let pause = pause.min(until.saturating_sub(now));
        self.site.stage.trace("trouble", &[self.node.id.0 as u64, trouble, pause.as_micros() as u64]);
        if pause > Duration::from_micros(AWAY_FOR.end) {
            self.skip_days();
        }
        match TROUBLES[trouble as usize] {
            Trouble::KilledAgent => {
                self.agent.fuse = Some(self.site.stage.random(|random| random.pick(0..LAST_ACTIONS)));
                self.step().await;
                SimRuntime::sleep(pause).await;
                self.start_again(false);
            }
            Trouble::CutLink => self.cut = Some((now, now + pause)),
            Trouble::Sleep => {
                SimRuntime::sleep(pause).await;
                self.site.ledger.processes().sleep(self.node.id, now, pause);
                if pause >= PATIENCE {
                    self.lose_link();
                }
            }
            Trouble::PowerCut => self.lose_power(pause).await,
            Trouble::Cloned => {
                let clone = Node { name: "clone".into(), ..self.node.clone() };
                drop(SimRuntime::spawn(run_clone(Arc::clone(&self.site), clone, now + pause)));
            }
        }
    }

    async fn lose_power(&mut self, pause: Duration) {
        self.site.ledger.processes().lose_power(self.node.id);
        SimRuntime::sleep(pause).await;
        self.start_again(true);
    }

    /// Has some hours or days pass soon, when the servers have noticed that the node is away.
    fn skip_days(&self) {
        let hours = self.site.stage.random(|random| random.chance(1, FOR_DAYS).then(|| random.pick(HOURS)));
        let (Some(hours), site) = (hours, Arc::clone(&self.site)) else { return };
        drop(SimRuntime::spawn(async move {
            SimRuntime::sleep(NOTICED).await;
            site.stage.trace("hours pass", &[hours]);
            site.stage.skip(Duration::from_secs(hours * 3_600));
        }));
    }

    fn start_again(&mut self, rebooted: bool) {
        self.records.cut();
        self.link = None;
        self.agent = Agent::start(&self.site, self.node.id, &mut self.records, rebooted);
    }

    fn lose_link(&mut self) {
        self.link = None;
        self.agent.connected(&mut self.records, false);
    }

    /// Does what is to be done now, with a server if one can be reached.
    async fn step(&mut self) {
        self.agent.look(&mut self.records);
        if !self.agent.is_dead() && self.is_linked() {
            self.talk().await;
        }
        if !self.agent.is_dead() {
            self.records.write();
        }
    }

    /// Whether messages get through.
    fn is_linked(&mut self) -> bool {
        let now = self.site.stage.now();
        if let Some(outage) = self.site.stage.outage() {
            let (since, until) = self.cut.unwrap_or((outage.start, outage.end));
            self.cut = Some((since, until.max(outage.end)));
        }
        let Some((since, until)) = self.cut else { return true };
        if now >= since + PATIENCE && self.link.is_some() {
            self.lose_link();
        }
        if now >= until {
            self.cut = None;
        }
        self.cut.is_none()
    }

    async fn talk(&mut self) {
        if self.link.is_none() {
            self.link = Link::open(&self.site, &self.node).await;
            self.agent.connected(&mut self.records, self.link.is_some());
        }
        let Some(link) = &mut self.link else { return };
        if !link.ping().await {
            return self.lose_link();
        }
        match link.watch() {
            Ok(push) => push.iter().for_each(|push| self.agent.push(&mut self.records, push)),
            Err(_) => return self.lose_link(),
        }
        if !self.agent.is_dead() {
            link.report(&mut self.agent.reports).await;
        }
    }
}

/// Runs a second host with the id of an existing node, until the virtual time `end` or its first lost connection.
async fn run_clone(site: Arc<Site<ControlPlane>>, node: Node, end: Duration) {
    let is_connected = || site.stage.now() < end && site.stage.outage().is_none();
    if !is_connected() {
        return;
    }

    let Some(link) = Link::open(&site, &node).await else { return };
    while is_connected() && link.ping().await {
        SimRuntime::sleep(PERIOD).await;
    }
}
