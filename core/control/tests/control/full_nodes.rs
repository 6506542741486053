//! A system job on a cluster of which many nodes are full.

use std::sync::Arc;
use std::time::Duration;

use control::ServerOptions;
use model::{ClientStatus, Eval, EvalStatus, JobKey, Timestamp};
use scheduler::{Options, schedule};
use state::{Builder, Command, State};
use testkit::{alloc, alloc_id, node, node_id, running, system_job, update};

use crate::cluster::Cluster;
use crate::servers::register;

/// Nodes of which the first `full` run an allocation that leaves no room for another.
fn state(nodes: u64, full: u32) -> State {
    let mut filler = testkit::batch_job("filler");
    filler.status = "running".to_owned();
    for task in filler.task_groups.iter_mut().flat_map(|group| &mut group.tasks) {
        task.resources.get_or_insert_default().cpu = 4_000;
    }
    let filler = Arc::new(filler);
    let builder = (1..=nodes).fold(Builder::new().index(10), |builder, number| builder.node(node(number)));
    let fill = |builder: Builder, number: u32| {
        let one = alloc(&filler, number, &node(u64::from(number)));
        builder.alloc(running(one, Timestamp(1)))
    };
    (1..=full).fold(builder.job(Arc::clone(&filler)), fill).build()
}

/// Ends the allocation that fills a node.
fn free(cluster: &mut Cluster, numbers: impl Iterator<Item = u64>) {
    let updates = numbers.map(|number| update(alloc_id("filler", number), ClientStatus::Complete)).collect();
    cluster.commit(Command::UpdateAllocs { updates, evals: Vec::new() });
}

/// On how many nodes the job runs, and what of it waits.
fn agent(cluster: &Cluster) -> (usize, Vec<Arc<Eval>>) {
    let key = JobKey::new("default", "agent");
    let blocked = cluster.state.evals_of_job(&key).filter(|eval| eval.status == EvalStatus::Blocked);
    (cluster.state.allocs_of_job(&key).count(), blocked.cloned().collect())
}

#[test]
fn one_evaluation_waits_for_many_full_nodes_and_fills_them_as_they_become_free() {
    let mut cluster = Cluster::on(state(120, 100), 2, ServerOptions::default());
    register(&mut cluster, system_job("agent"), 1);
    let (placed, blocked) = agent(&cluster);
    assert_eq!((placed, blocked.len()), (20, 1));
    assert_eq!((blocked[0].nodes.len(), blocked[0].failed.len()), (100, 1));
    let first = cluster.state.eval(testkit::eval_id(1)).expect("registered");
    assert_eq!((first.status, first.blocked), (EvalStatus::Complete, blocked[0].id));

    free(&mut cluster, [7, 9].into_iter());
    let (placed, waiting) = agent(&cluster);
    assert_eq!((placed, waiting.len(), waiting[0].id), (22, 1, blocked[0].id));
    assert!(!waiting[0].nodes.contains(node_id(7)) && waiting[0].nodes.contains(node_id(8)));

    // Few enough for an evaluation each.
    free(&mut cluster, 10..=50);
    let (placed, waiting) = agent(&cluster);
    assert_eq!((placed, waiting.len()), (63, 57));
    assert!(waiting.iter().all(|eval| !eval.node.is_none() && eval.nodes.is_empty()));
    free(&mut cluster, 1..=100);
    let (placed, waiting) = agent(&cluster);
    assert_eq!((placed, waiting.len()), (120, 0));
    assert_eq!(cluster.server.stats().blocked_evals, 0);
}

#[test]
#[expect(clippy::print_stdout, reason = "the time is worth reading")]
#[expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "it is about time")]
fn a_system_job_on_five_thousand_nodes_is_decided_at_once_although_two_thousand_are_full() {
    // Of a busy machine: alone it takes a hundredth of that.
    const LIMIT: Duration = Duration::from_secs(5);
    let job = system_job("agent");
    let state = Arc::new(Builder::from_state(state(5_000, 2_000)).job(job.clone()).build());
    let eval = testkit::eval(1, &job);
    let start = std::time::Instant::now();
    let outcome = schedule(&state, &eval, &Options::default()).expect("it can be looked at");
    let took = start.elapsed();
    let placed: usize = outcome.plan.placements.iter().map(|run| run.placements.len()).sum();
    assert_eq!((placed, outcome.created.len()), (3_000, 1));
    assert_eq!(outcome.created[0].nodes.len(), 2_000);
    println!("decided in {took:?}");
    assert!(took < LIMIT, "it took {took:?}");
}
