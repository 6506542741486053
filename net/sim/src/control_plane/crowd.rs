//! Teams that submit more batch work than there is room for: single tasks, large ones and gangs.
//!
//! They compete for FPGAs, which half of the nodes have and no other job asks for. Limits: [`BACKLOG`] jobs are unfinished at
//! a time, so that the queue can drain while the cluster heals.

use std::sync::Arc;
use std::time::Duration;

use control::request::{Operation, RegisterJob, admit};
use model::{DeviceAsk, EvalId, Gang, Job, Name, Namespace, Nanos, Node, QueueConfig, SchedulerConfig};
use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;
use state::State;

use super::call::{Ask, LeaderAnswer, LeaderClient};
use super::machine::ControlPlane;
use super::start::seed;
use crate::Random;
use crate::subject::Site;

const BACKLOG: usize = 8;
/// Time between two submissions, in microseconds.
const PAUSE: std::ops::Range<u64> = 50_000..1_200_000;
/// The cards of one member and the number of members; more than one are a gang. There are three nodes with two cards.
const SHAPES: [(u64, i64); 8] = [(1, 1), (1, 1), (1, 1), (1, 1), (2, 1), (1, 3), (2, 2), (1, 4)];
/// The first job is a gang that never fits, and has the highest priority.
const TOO_LARGE: &str = "queued-1";
/// The namespaces of the teams; the second exists once a plain write has made it.
const TEAMS: [&str; 2] = ["default", "n0"];

/// Gives every second node two FPGAs.
pub(super) fn equip(mut node: Node, number: u64) -> Node {
    if let Some(mut cards) = node.resources.devices.first().filter(|_| number.is_multiple_of(2)).cloned() {
        (cards.vendor, cards.device_type) = (Name::from("acme"), Name::from("fpga"));
        cards.instances.truncate(2);
        cards.instances.iter_mut().for_each(|card| card.id = format!("FPGA-{}", card.id).into());
        node.resources.devices.push(cards);
    }
    node
}

/// Whether a job is one of these.
pub(crate) fn is_queued(job: &Job) -> bool {
    job.id.starts_with("queued")
}

/// Whether a job is the one that never fits.
pub(crate) fn never_fits(job: &Job) -> bool {
    job.id == TOO_LARGE
}

/// Returns settings that an operator might change to. Holds stay on, and may expire within a run.
pub(super) fn settings(random: &mut Random, id: u64) -> SchedulerConfig {
    // A setting without effect tells the command from all others.
    let mut config = SchedulerConfig { node_limit_for_feasibility_checks: id, ..SchedulerConfig::initial() };
    config.preemption.batch = random.chance(1, 3);
    let hold_limit = Nanos::from_secs(if random.chance(1, 4) { 10 } else { 3_600 });
    config.queue =
        Some(QueueConfig { hold_limit, fair_share: random.chance(1, 2), ..QueueConfig::initial() });
    config
}

/// Submits jobs until the virtual time `until`.
pub(super) async fn run(site: Arc<Site<ControlPlane>>, until: Duration) {
    let mut number = 0;
    while site.stage.now() < until && !site.stage.oracle().failed() {
        let server = site.stage.random(|random| random.pick(0..site.hosts.len() as u64)) as usize;
        let state = site.hosts[server].machine().map(|machine| machine.subject().snapshot());
        if let Some((leader, state)) =
            LeaderClient::to(&site, server).zip(state).filter(|(_, state)| backlog(state) < BACKLOG)
        {
            number += 1;
            let job = site.stage.random(|random| job(number, random));
            submit(&site, &leader, &state, job).await;
        }
        SimRuntime::sleep(site.stage.random(|random| random.micros(PAUSE))).await;
    }
}

fn backlog(state: &State) -> usize {
    state.jobs().filter(|job| is_queued(job) && job.status != "dead").count()
}

async fn submit(site: &Site<ControlPlane>, leader: &LeaderClient, state: &State, mut job: Job) {
    if state.namespace(&job.namespace).is_none() {
        TEAMS[0].clone_into(&mut job.namespace);
    }
    let known = state::Builder::new()
        .namespace(Namespace { name: job.namespace.clone(), ..Namespace::default() })
        .build();
    let ask = Ask::RegisterJob(Box::new(RegisterJob {
        job: admit(&known, job, Operation::Simulate { region: "global" })
            .expect("the namespace has no rules"),
        submission: None,
        enforce_index: None,
        preserve_counts: false,
        preserve_resources: false,
        eval_priority: None,
        eval: EvalId(seed(&site.stage)),
    }));

    let begun = site.stage.oracle().begin();
    if let LeaderAnswer::Committed { index, command } = leader.ask(ask).await {
        site.stage.oracle().acknowledge(begun, index, command);
    }
}

fn job(number: u64, random: &mut Random) -> Job {
    let mut job = testkit::batch_job(&format!("queued-{number}"));
    let (mut cards, mut count) = SHAPES[random.pick(0..SHAPES.len() as u64) as usize];
    // None is high enough to evict the jobs of people, which have 50.
    job.priority = [30, 50, 50, 55][random.pick(0..4) as usize];
    if never_fits(&job) {
        (cards, count, job.priority) = (2, 4, 59);
    }
    TEAMS[random.pick(0..2) as usize].clone_into(&mut job.namespace);

    let group = &mut job.task_groups[0];
    group.count = count;
    group.gang = (count > 1).then(Gang::default);
    group.max_run_duration =
        [None, Some(20), Some(60), Some(60)][random.pick(0..4) as usize].map(Nanos::from_secs);
    if let Some(reschedule) = &mut group.reschedule {
        (reschedule.unlimited, reschedule.delay) = (true, Nanos::from_secs(5));
        reschedule.delay_function = "constant".into();
    }
    group.restart.iter_mut().for_each(|restart| restart.attempts = 0);
    for resources in group.tasks.iter_mut().filter_map(|task| task.resources.as_mut()) {
        (resources.cpu, resources.memory_mb) = (1, 16);
        resources.devices =
            vec![DeviceAsk { name: "acme/fpga".to_owned(), count: cards, ..DeviceAsk::default() }];
    }
    job
}
