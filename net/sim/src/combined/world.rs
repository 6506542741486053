//! The course of one seed.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use control::EvalIds;
use control::alloc_watch::{Dirty, changed_allocs};
use model::{ClientGcOptions, Job, Nanos, Timestamp};
use state::{News, Snapshot};

use super::agent::Surroundings;
use super::clock::{Clock, Clocks};
use super::host::{Absence, Host, Status};
use super::job_file::JobFile;
use super::judge::timers::{RECOVERY, Timers};
use super::judge::{Judge, Scene, Verdict};
use super::servers::Servers;
use super::storage::{Place, Storage};
use super::trace::Trace;
use super::{Coverage, Event, Feature, setup};
use crate::{Random, panics};

pub(super) const BEGIN: Timestamp = Timestamp(1_800_000_000_000_000_000);
/// The seconds during which things happen.
const EVENTFUL: u32 = 600;
/// The minutes within which everything has to run afterwards.
const HEALING: u32 = 20;

/// The result of one seed.
#[derive(Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The seed.
    pub seed: u64,
    /// The first promise that was broken.
    pub violation: Option<String>,
    /// The pairs of feature and event that it reached.
    pub coverage: Coverage,
    /// Its job files, events and changes of the state, if they were asked for.
    pub trace: Option<String>,
}

/// Runs one seed. The same seed has the same outcome.
#[must_use]
pub fn run(seed: u64, clocks: Clocks, is_traced: bool) -> Outcome {
    panics::watch();
    let mut world = World::new(seed, clocks, Trace(is_traced.then(String::new)));
    let verdict =
        catch_unwind(AssertUnwindSafe(|| world.play())).unwrap_or_else(|_| Err(panics::take().concat()));
    let violation = verdict.err().map(|text| format!("after {}: {text}", world.now.since(BEGIN)));
    Outcome { seed, violation, coverage: world.coverage, trace: world.trace.0 }
}

pub(super) struct World {
    pub(super) now: Timestamp,
    pub(super) random: Random,
    pub(super) ids: EvalIds,
    pub(super) servers: Servers,
    pub(super) hosts: Vec<Host>,
    pub(super) files: Vec<JobFile>,
    /// The jobs whose new processes crash, and until when.
    pub(super) bad_settings: BTreeMap<String, Timestamp>,
    /// The operator's last snapshot.
    pub(super) backup: Option<Snapshot>,
    trace: Trace,
    coverage: Coverage,
    features: BTreeSet<Feature>,
    /// Whether drains and deployments meet a stall of all tasks. It takes no random number, so other seeds keep their course.
    has_stalls: bool,
    storage: Storage,
    judge: Judge,
    /// Only with wrong clocks.
    timers: Option<Timers>,
}

impl World {
    fn new(seed: u64, clocks: Clocks, trace: Trace) -> Self {
        let mut random = Random::new(seed);
        let features = Feature::ALL.iter().copied().filter(|_| random.chance(1, 2)).collect();
        let files: Vec<_> =
            (0..random.pick(1..5)).map(|number| JobFile::generate(number, &features, &mut random)).collect();
        Self {
            now: BEGIN,
            ids: EvalIds::new(seed.into()),
            servers: Servers::new(),
            hosts: (0..random.pick(2..9)).map(|number| Host::new(setup::node(number, &files))).collect(),
            bad_settings: BTreeMap::new(),
            backup: None,
            has_stalls: seed % 10 == 1,
            coverage: Coverage::default(),
            storage: Storage::new(),
            judge: Judge::default(),
            timers: (clocks == Clocks::Wrong).then(Timers::new),
            random,
            files,
            trace,
            features,
        }
    }

    fn play(&mut self) -> Verdict {
        self.run_servers()?;
        let nodes = self.hosts.iter().flat_map(|host| setup::register(&host.node));
        nodes
            .chain(setup::configure(&self.features, &self.files))
            .for_each(|command| self.servers.propose(command));
        self.pass(2)?;
        for file in 0..self.files.len() {
            let text = self.files[file].text().replace('\n', " ");
            self.trace.note(self.now, format_args!("{text}"));
            self.submit(file);
        }

        // A seed that lacks some events gets further with the others.
        let enabled = Event::WEIGHTED.iter().filter(|_| self.random.chance(2, 3));
        let events: Vec<Event> =
            enabled.flat_map(|(event, weight)| std::iter::repeat_n(*event, *weight)).collect();
        let calm = self.random.pick(3..20);
        for _ in 0..EVENTFUL {
            while self.random.chance(1, calm)
                && let Some(&event) = self.random.choose(&events)
            {
                self.bring(event);
                if self.has_stalls && matches!(event, Event::Drain | Event::Edit) {
                    self.stall_all_tasks();
                    self.trace.note(self.now, format_args!("Stall of all tasks"));
                }
            }
            if self.timers.is_some() {
                self.disturb_machines();
            }
            if self.random.chance(1, 60) {
                self.backup = Some(Arc::clone(&self.servers.state));
            }
            self.pass(1)?;
        }
        self.heal()
    }

    /// Returns the date by the leader's clock.
    pub(super) fn date(&self) -> Timestamp {
        self.servers.clock.read(self.now).date
    }

    /// Now and then sets a date, reboots a host, or takes its networks away.
    fn disturb_machines(&mut self) {
        let Self { now, random, servers, hosts, trace, .. } = self;
        if random.chance(1, if servers.clock.error == Nanos::ZERO { 80 } else { 40 }) {
            servers.clock = Clock::draw(random);
            trace.note(*now, format_args!("Clock of the leader is off by {}", servers.clock.error));
        }

        for host in hosts.iter_mut().filter(|host| host.status == Status::Up) {
            if random.chance(1, 200) {
                host.clock = Clock::draw(random);
                trace.note(*now, format_args!("Clock {} is off by {}", host.node.name, host.clock.error));
            } else if random.chance(1, 2_000) {
                host.reboots = true;
                trace.note(*now, format_args!("Reboot {}", host.node.name));
            } else if random.chance(1, 2_000) {
                host.agent.pause_all(host.clock.read(*now), lifecycle::alloc::Pause::NetworkLost);
                trace.note(*now, format_args!("NetworkLost {}", host.node.name));
            }
        }
    }

    fn heal(&mut self) -> Verdict {
        self.trace.note(self.now, format_args!("faults end"));
        self.end_faults();
        if self.timers.is_some() {
            self.pass(RECOVERY.to_duration().as_secs())?;
            self.timers.iter().try_for_each(|timers| timers.check_recovered(self.now))?;
        }

        let mut verdict = Ok(());
        for _ in 0..HEALING {
            self.attend();
            self.pass(61)?;
            verdict =
                Judge::at_rest(&Scene { now: self.now, state: &self.servers.state, hosts: &self.hosts });
            if verdict.is_ok() {
                break;
            }
        }
        verdict
    }

    fn pass(&mut self, seconds: u64) -> Verdict {
        for _ in 0..seconds {
            self.now = self.now + Nanos::from_secs(1);
            self.run_servers()?;
            self.run_hosts();
            if let Some(timers) = &mut self.timers {
                timers.each_second(self.now, self.servers.clock, &mut self.random)?;
            }
            let scene = Scene { now: self.now, state: &self.servers.state, hosts: &self.hosts };
            self.judge.each_second(&scene, &mut self.storage)?;
        }
        Ok(())
    }

    fn run_servers(&mut self) -> Verdict {
        let rest = self.servers.run(self.now, &mut self.random);
        let commits = std::mem::take(&mut self.servers.commits);
        commits.iter().for_each(|commit| self.trace.commit(commit));
        for decision in std::mem::take(&mut self.servers.decisions) {
            self.judge.decision(&decision)?;
        }
        commits.iter().try_for_each(|commit| self.judge.commit(commit, &self.hosts))?;

        let news =
            News { applied: commits.into_iter().map(|commit| commit.applied).collect(), incomplete: false };
        let changed = changed_allocs(&self.servers.state, &news);
        if changed.is_none() {
            let links = self.hosts.iter_mut().filter_map(|host| host.link.as_mut());
            links.for_each(|(_, dirty)| *dirty = Dirty::Anything);
        }
        for (node, alloc) in changed.into_iter().flatten() {
            let links = self
                .hosts
                .iter_mut()
                .filter(|host| host.node.id == node)
                .filter_map(|host| host.link.as_mut());
            links.for_each(|(_, dirty)| dirty.note(alloc));
        }
        if std::mem::take(&mut self.servers.dropped_reports) {
            self.hosts.iter_mut().for_each(|host| host.link = None);
        }
        rest
    }

    fn run_hosts(&mut self) {
        let Self { now, servers, hosts, random, storage, bad_settings, ids, .. } = self;
        hosts.iter_mut().for_each(|host| host.listen(*now, servers, ids));
        let reachable = hosts.iter().filter(|host| host.is_reachable());
        let peers: BTreeMap<_, _> =
            reachable.map(|host| (host.node.id, host.agent.live().collect())).collect();
        servers.send(control::Event::Pings(peers.keys().copied().collect()));

        for host in hosts.iter_mut().filter(|host| host.has_agent()) {
            let state = host.is_reachable().then_some(&*servers.state);
            let Host { node, agent, processes, fails_handover, clock, .. } = host;
            agent.run(&mut Surroundings {
                now: *now,
                clocks: clock.read(*now),
                node: node.id,
                state,
                peers: &peers,
                bad_settings,
                fails_handover,
                processes,
                storage,
                random,
            });
            host.talk(*now, servers);
        }
        if random.chance(1, 20) {
            self.collect_directories(&ClientGcOptions { max_allocs: 2, ..ClientGcOptions::default() });
        }
    }

    pub(super) fn collect_directories(&mut self, options: &ClientGcOptions) {
        for host in self.hosts.iter_mut().filter(|host| host.has_agent()) {
            for id in host.agent.collect_garbage(host.clock.read(self.now), options) {
                if self.storage.remove(&Place::Disk(host.node.id, id)).is_some() {
                    self.trace.note(
                        self.now,
                        format_args!("  {} deletes the disk of {}", host.node.name, id.short()),
                    );
                }
            }
        }
    }

    /// Has an event happen if it can, and counts it for the jobs that it hits.
    fn bring(&mut self, event: Event) {
        let state = Arc::clone(&self.servers.state);
        let hit = match event {
            Event::Edit | Event::EditInPlace | Event::BadEdit | Event::Retry => self.run_file(event),
            Event::Revert => self.revert(&state),
            Event::Scale => self.scale(&state),
            Event::Promote => self.promote(&state),
            Event::Restart => self.restart(&state),
            Event::StopAlloc => self.stop_alloc(&state),
            Event::Stop | Event::Purge => self.stop(&state, event == Event::Purge),
            Event::Drain => self.drain(&state),
            Event::Rebalance => self.rebalance(&state),
            Event::Reopen => self.reopen(&state),
            Event::Collect => Some(self.collect()),
            Event::Restore => self.restore(),
            Event::Crash | Event::Hang => self.break_task(event),
            Event::BadSetting => self.spoil_setting(&state),
            Event::FailHandover => self.spoil_handover(),
            Event::RestartAgent => self.cut_off(Absence::AgentRestart, 1..12),
            Event::Partition => self.cut_off(Absence::Partition, 3..120),
            Event::PowerCut => self.cut_off(Absence::PowerCut, 5..90),
            Event::Shutdown => self.shut_down(&state),
            Event::Election => {
                self.servers.elect();
                Some(Hit::Cluster)
            }
        };

        let (name, jobs): (&str, Vec<&Job>) = match &hit {
            None => return,
            Some(Hit::Job(job)) => (&job.id, vec![job]),
            Some(Hit::Host(host)) => {
                let node = &self.hosts[*host].node;
                (&node.name, state.allocs_on_node(node.id).map(|alloc| &*alloc.job).collect())
            }
            Some(Hit::Cluster) => ("", state.jobs().map(AsRef::as_ref).collect()),
        };
        self.trace.note(self.now, format_args!("{event:?} {name}"));
        for file in self.files.iter().filter(|file| jobs.iter().any(|job| file.describes(job))) {
            self.coverage.note(&file.features, event);
        }
    }
}

/// The target of an event.
pub(super) enum Hit {
    Job(Arc<Job>),
    Host(usize),
    Cluster,
}
