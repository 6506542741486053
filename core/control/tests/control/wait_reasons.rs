//! The reason that the queue gives for each job, and the remedies of `explain` beside holds.

use control::queue::queues;
use model::{Eval, EvalId, EvalTrigger, Job, NetworkAsk, PortAsk};
use scheduler::{Change, GroupExplained, Question, explain_group};

use crate::farm::{Farm, cpu_only, gang, gpu_job, pinned, with_cpu};
use crate::gangs::preempting;
use crate::quotas::{allow, hold};

fn reasons(farm: &Farm) -> String {
    let waiting = queues(&farm.cluster.state, farm.cluster.now).into_values().flatten();
    waiting
        .map(|waiting| format!("{}: {}", waiting.job.id, waiting.reason.kind()))
        .collect::<Vec<_>>()
        .join(", ")
}

fn explain(farm: &Farm, id: &str) -> GroupExplained {
    let state = &farm.cluster.state;
    let job = state.jobs().find(|job| job.id == id).expect("it was submitted");
    let eval = Eval::new(EvalId::NONE, job.key(), job.kind(), 50, EvalTrigger::QueuedAllocs);
    let question =
        Question { job, group: &job.task_groups[0].name, eval: &eval, index: 0, without: None, penalty: &[] };
    explain_group(state, &question).expect("the group exists")
}

fn on_port_80(mut job: Job) -> Job {
    let port = PortAsk {
        label: "http".to_owned(),
        value: 80,
        host_network: "default".to_owned(),
        ..PortAsk::default()
    };
    job.task_groups[0].networks = vec![NetworkAsk { reserved_ports: vec![port], ..NetworkAsk::default() }];
    job
}

#[test]
fn a_hold_is_blamed_only_by_jobs_that_would_start_without_it() {
    let mut farm = Farm::new(&[2, 1]);
    farm.submit(pinned(gpu_job("first", 1, 1), 1));
    farm.submit(on_port_80(pinned(gpu_job("second", 1, 1), 1)));
    farm.submit(gpu_job("third", 1, 1));
    farm.submit(gpu_job("large", 1, 2));
    farm.submit(gpu_job("small", 1, 1));
    farm.submit(pinned(gpu_job("elsewhere", 1, 1), 2));
    farm.submit(on_port_80(pinned(gpu_job("listener", 1, 1), 1)));

    farm.finish("first");
    assert_eq!(reasons(&farm), "large: capacity, small: hold, elsewhere: capacity, listener: capacity");
}

#[test]
fn freeing_room_is_no_remedy_where_a_hold_would_take_it() {
    let mut farm = Farm::new(&[1]);
    let node = farm.cluster.state.columns().in_order().next().expect("there is one node");
    let quarter = i64::from(node.capacity.cpu_mhz) / 4;
    let cpu_job = |id: &str, mhz| with_cpu(cpu_only(id, 1), mhz);
    for id in ["a", "b", "c", "d"] {
        farm.submit(cpu_job(id, quarter));
    }
    farm.submit(cpu_job("large", 4 * quarter));
    farm.submit(cpu_job("small", 100));
    farm.expect("a b c d", "large(1) small");

    let explained = explain(&farm, "small");
    assert!(
        !explained.changes.iter().any(|change| matches!(change, Change::Free { .. })),
        "{:?}",
        explained.changes
    );
    assert!(explained.pass.near_misses.iter().all(|miss| miss.only == 0), "{:?}", explained.pass.near_misses);
}

#[test]
fn asking_for_less_is_no_remedy_if_the_next_job_would_get_the_hold() {
    let mut farm = Farm::new(&[8]);
    let offers_less = |farm: &Farm| {
        explain(farm, "first").changes.iter().any(|change| matches!(change, Change::Lower { .. }))
    };
    farm.submit(gpu_job("running", 1, 6));
    farm.submit(gpu_job("first", 1, 4));
    assert!(offers_less(&farm));

    farm.submit(gpu_job("second", 1, 8));
    assert!(!offers_less(&farm));
}

#[test]
fn a_hold_that_prevents_a_preemption_is_blamed() {
    let mut farm = preempting(&[4]);
    farm.submit(gpu_job("running", 1, 2));
    farm.submit(Job { priority: 10, ..gpu_job("filler", 1, 2) });
    farm.submit(gpu_job("large", 1, 4));
    farm.submit(gpu_job("small", 1, 2));
    assert_eq!(reasons(&farm), "large: capacity, small: hold");
}

#[test]
fn explain_measures_a_whole_gang_against_its_quota() {
    let mut farm = Farm::new(&[4]);
    allow(&mut farm.cluster, 256);
    hold(&mut farm.cluster, "team");
    farm.submit(gang("ring", 2, 1));

    let explained = explain(&farm, "ring");
    assert_eq!((explained.best, explained.pass.limit), (None, model::LimitKind::WholeQuota));
}

#[test]
fn jobs_for_every_node_say_what_they_wait_for() {
    for kind in ["system", "sysbatch"] {
        let mut farm = Farm::new(&[1]);
        farm.submit(with_cpu(cpu_only("busy", 1), 30_000));
        farm.submit(with_cpu(Job { job_type: kind.into(), ..testkit::system_job("sweep") }, 20_000));
        assert_eq!(reasons(&farm), "sweep: capacity");
    }
}

#[test]
fn a_sysbatch_job_waits_for_a_hold_until_that_ends() {
    let mut farm = Farm::new(&[2]);
    farm.submit(gpu_job("busy", 1, 1));
    farm.submit(gpu_job("large", 1, 2));
    let mut sweep = Job { job_type: "sysbatch".into(), priority: 10, ..testkit::system_job("sweep") };
    sweep.task_groups[0].tasks = gpu_job("sweep", 1, 1).task_groups.remove(0).tasks;
    farm.submit(sweep);
    assert_eq!(reasons(&farm), "large: capacity, sweep: hold");

    farm.stop("large");
    farm.expect("busy sweep", "");
}
