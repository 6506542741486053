//! A whole server: registration, placement, silence of nodes, leadership.

use control::request::{self, AdmittedJob, DeregisterJob, Operation, RegisterJob, RequestError};
use control::{EvalIds, Event, LeaderCall};
use expect_test::expect;
use model::{ClientStatus, Job, JobKey, Nanos, Node, NodeStatus};
use state::Command;
use state::apply::{JobRegistration, RegisteredBy};
use testkit::{eval_id, node, node_id};

use crate::cluster::Cluster;

pub(crate) fn register(cluster: &mut Cluster, job: Job, eval: u64) {
    let command = try_register(cluster, job, eval).expect("valid in a test");
    cluster.commit(command);
}

pub(crate) fn try_register(cluster: &Cluster, job: Job, eval: u64) -> Result<Command, RequestError> {
    let job =
        request::admit(&cluster.state, job, Operation::Simulate { region: "global" }).expect("admitted");
    request_registration(cluster, job, eval)
}

pub(crate) fn request_registration(
    cluster: &Cluster,
    job: AdmittedJob,
    eval: u64,
) -> Result<Command, RequestError> {
    let request = RegisterJob {
        job,
        submission: None,
        enforce_index: None,
        preserve_counts: false,
        preserve_resources: false,
        eval_priority: None,
        eval: eval_id(eval),
    };
    request::register_job(&cluster.state, cluster.now, request)
}

/// Stops a job of the default namespace.
pub(crate) fn stop(cluster: &mut Cluster, id: &str, eval: u64) {
    let request = DeregisterJob {
        key: JobKey::new("default", id),
        purge: false,
        no_shutdown_delay: false,
        enforce_index: None,
        eval_priority: None,
        eval: eval_id(eval),
    };
    let command = request::deregister_job(&cluster.state, cluster.now, request).expect("valid in a test");
    cluster.commit(command);
}

pub(crate) fn add_node(cluster: &mut Cluster, number: u64) {
    add(cluster, number, node(number));
}

/// Registers a node or its changes; the ids of evaluations follow from `seed`.
pub(crate) fn add(cluster: &mut Cluster, seed: u64, node: Node) {
    let mut ids = EvalIds::new(u128::from(seed) + 1_000);
    let command =
        request::register_node(&cluster.state, cluster.now, &mut ids, node).expect("valid in a test");
    cluster.commit(command);
}

/// Lets time pass in which only the second client is heard.
pub(crate) fn hear_second(cluster: &mut Cluster, seconds: i64) {
    for _ in 0..seconds / 2 {
        cluster.pass(Nanos::from_secs(2));
        cluster.send(Event::Pings(vec![node_id(2)]));
    }
}

pub(crate) fn counted(id: &str, count: i64) -> Job {
    let mut job = testkit::job(id);
    job.task_groups[0].count = count;
    job
}

/// The registration of a job of its own, with its evaluation.
pub(crate) fn registration(number: u64, count: i64) -> JobRegistration {
    let job = counted(&format!("job-{number}"), count);
    let eval = Some(testkit::eval(number, &job));
    JobRegistration { job, submission: None, enforce_index: None, eval, by: RegisteredBy::Caller }
}

#[test]
fn a_registered_job_is_placed() {
    let mut cluster = Cluster::new(2);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 3), 1);
    expect![[r#"
        1 × eval job-register complete
        3 × node-1 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    assert_eq!(cluster.server.stats().tracked_evals, 0);
}

#[test]
fn a_job_that_does_not_fit_is_placed_as_soon_as_room_is_made() {
    let mut cluster = Cluster::new(2);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 10), 1);
    expect![[r#"
        1 × eval job-register complete
        1 × eval queued-allocs blocked
        8 × node-1 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    assert_eq!(cluster.server.stats().blocked_evals, 1);
    add_node(&mut cluster, 2);
    expect![[r#"
        1 × eval job-register complete
        1 × eval queued-allocs complete
        8 × node-1 run/pending
        2 × node-2 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    assert_eq!(cluster.server.stats().blocked_evals, 0);
}

#[test]
fn workers_that_plan_for_the_same_room_do_not_over_commit_it() {
    let mut cluster = Cluster::new(4);
    add_node(&mut cluster, 1);
    let registrations = (1..=4).map(|number| registration(number, 3)).collect();
    // The double places on one snapshot for all four; the cluster checks that no node is over-committed.
    cluster.commit(Command::RegisterJobs(registrations));
    let placed = cluster.state.allocs().filter(|alloc| !alloc.is_terminal()).count();
    assert_eq!(placed, 8);
    assert!(cluster.server.stats().blocked_evals > 0);
    add_node(&mut cluster, 2);
    let placed = cluster.state.allocs().filter(|alloc| !alloc.is_terminal()).count();
    assert_eq!(placed, 12);
}

#[test]
fn allocations_of_a_silent_node_are_replaced_after_the_grace() {
    let mut cluster = Cluster::new(2);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 2), 1);
    add_node(&mut cluster, 2);
    cluster.send(Event::Pings(vec![node_id(1), node_id(2)]));
    hear_second(&mut cluster, 4);
    assert_eq!(cluster.state.node(node_id(1)).expect("valid in a test").status, NodeStatus::Disconnected);
    expect![[r#"
        1 × eval job-register complete
        2 × node-1 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    hear_second(&mut cluster, 8);
    assert_eq!(cluster.state.node(node_id(1)).expect("valid in a test").status, NodeStatus::Down);
    expect![[r#"
        1 × eval job-register complete
        1 × eval node-update complete
        2 × node-1 stop/lost
        2 × node-2 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    cluster.send(Event::Pings(vec![node_id(1)]));
    assert_eq!(cluster.state.node(node_id(1)).expect("valid in a test").status, NodeStatus::Ready);
}

#[test]
fn a_client_that_returns_in_time_keeps_its_allocations_whatever_is_planned_meanwhile() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 2), 1);
    add_node(&mut cluster, 2);
    cluster.send(Event::Leaving { node: node_id(1), back_in: Nanos::from_mins(1) });
    let status = |cluster: &Cluster| cluster.state.node(node_id(1)).expect("valid in a test").status;
    hear_second(&mut cluster, 20);
    assert_eq!(status(&cluster), NodeStatus::Disconnected);
    register(&mut cluster, counted("web", 3), 2);
    let before = cluster.proposed;
    add_node(&mut cluster, 1);
    assert_eq!(status(&cluster), NodeStatus::Ready);
    expect![[r#"
        2 × eval job-register complete
        1 × eval node-update complete
        2 × node-1 run/pending
        1 × node-2 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    let node_changes = cluster.proposed - before;
    assert_eq!(node_changes, 1, "the plan of the evaluation, and no change of the node's status");
}

/// A system job on the two nodes of a cluster, of which the second is brought back by `back`.
fn system_job_on_both(back: impl FnOnce(&mut Cluster)) {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    add_node(&mut cluster, 2);
    back(&mut cluster);
    let sys = JobKey::new("default", "sys");
    let wanted = cluster.state.allocs_of_job(&sys).filter(|alloc| !alloc.is_terminal());
    let mut nodes: Vec<_> = wanted.map(|alloc| alloc.node).collect();
    nodes.sort_unstable();
    assert_eq!(nodes, [node_id(1), node_id(2)]);
}

fn set_eligible(cluster: &Cluster, eligible: bool) -> Command {
    let mut ids = EvalIds::new(77 + u128::from(eligible));
    request::set_eligibility(&cluster.state, cluster.now, &mut ids, node_id(2), eligible)
        .expect("valid in a test")
}

#[test]
fn a_system_job_that_is_registered_while_a_node_comes_back_runs_there_too() {
    system_job_on_both(|cluster| {
        let away = set_eligible(cluster, false);
        cluster.commit(away);
        let back = set_eligible(cluster, true);
        register(cluster, testkit::system_job("sys"), 1);
        cluster.commit(back);
    });
}

#[test]
fn a_system_job_that_is_registered_during_a_drain_runs_on_the_node_after_it() {
    let drain = |cluster: &mut Cluster, spec| {
        let note = model::DrainNote::default();
        let request =
            request::DrainNode { id: node_id(2), spec, mark_eligible: true, note, by_itself: false };
        let mut ids = EvalIds::new(99);
        let command = request::drain_node(&cluster.state, cluster.now, &mut ids, &request);
        cluster.commit(command.expect("valid in a test"));
    };
    system_job_on_both(|cluster| {
        drain(cluster, Some((Nanos::from_mins(60), false)));
        register(cluster, testkit::system_job("sys"), 1);
        drain(cluster, None);
    });
}

#[test]
fn a_new_leader_goes_on_with_what_the_state_holds() {
    let mut cluster = Cluster::new(0);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 1), 1);
    cluster.depose();
    assert!(!cluster.server.is_leader());
    let mut next = Cluster::new(1);
    next.state = std::sync::Arc::clone(&cluster.state);
    next.elect();
    next.send(Event::Tick);
    expect![[r#"
        1 × eval job-register complete
        1 × node-1 run/pending
    "#]]
    .assert_eq(&next.show("web"));
}

#[test]
fn an_evaluation_that_no_worker_finishes_is_followed_by_another() {
    let mut cluster = Cluster::new(1);
    cluster.lazy = true;
    register(&mut cluster, counted("web", 1), 1);
    cluster.pass(Nanos::from_mins(5));
    expect![[r#"
        1 × eval failed-follow-up pending
        1 × eval job-register failed
    "#]]
    .assert_eq(&cluster.show("web"));
}

#[test]
fn an_evaluation_at_which_the_scheduler_panics_is_quarantined_and_the_others_go_on() {
    let mut cluster = Cluster::new(2);
    add_node(&mut cluster, 1);
    cluster.poison = "bad".to_owned();
    register(&mut cluster, counted("bad", 1), 1);
    register(&mut cluster, counted("web", 3), 2);
    expect![[r#"
        1 × eval job-register complete
        3 × node-1 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    cluster.pass(Nanos::from_mins(30));
    // Nothing follows it.
    expect![[r#"
        1 × eval job-register failed
    "#]]
    .assert_eq(&cluster.show("bad"));
    let eval = cluster.state.eval(eval_id(1)).expect("it is kept");
    let reason = "quarantined: the scheduler panicked 3 times, at last with: a planted panic";
    assert_eq!(&*eval.status_description, reason);
    assert!(eval.next.is_none());
    assert_eq!(cluster.server.stats().tracked_evals, 0);
    // The next change of the job is looked at anew.
    cluster.poison.clear();
    add_node(&mut cluster, 2);
    register(&mut cluster, counted("bad", 1), 3);
    expect![[r#"
        1 × eval job-register complete
        1 × eval job-register failed
        1 × node-2 run/pending
    "#]]
    .assert_eq(&cluster.show("bad"));
}

#[test]
fn the_end_of_an_allocation_makes_room_for_others() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 8), 1);
    register(&mut cluster, counted("api", 1), 2);
    assert_eq!(cluster.server.stats().blocked_evals, 1);
    register(&mut cluster, counted("web", 7), 3);
    assert_eq!(cluster.server.stats().blocked_evals, 1, "only the client's word frees the room");
    let key = JobKey::new("default", "web");
    let stopped = cluster
        .state
        .allocs_of_job(&key)
        .find(|alloc| alloc.desired.is_terminal())
        .expect("valid in a test")
        .clone();
    let update = testkit::update(stopped.id, ClientStatus::Complete);
    let call = cluster.call();
    cluster.send(Event::Call {
        id: call,
        call: LeaderCall::UpdateAllocs { node: node_id(1), seen: 0, updates: vec![update] },
    });
    assert_eq!(cluster.answers.get(&call.0), Some(&true));
    assert_eq!(cluster.server.stats().blocked_evals, 0);
    expect![[r#"
        1 × eval job-register complete
        1 × eval queued-allocs complete
        1 × node-1 run/pending
    "#]]
    .assert_eq(&cluster.show("api"));
}

#[test]
fn a_report_waits_until_the_leader_knows_its_allocation_too() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 1), 1);
    let alloc = cluster.state.allocs().next().expect("an allocation").id;
    let (call, seen) = (cluster.call(), cluster.state.index + 1);
    let updates = vec![testkit::update(alloc, ClientStatus::Running)];
    cluster
        .send(Event::Call { id: call, call: LeaderCall::UpdateAllocs { node: node_id(1), seen, updates } });
    assert_eq!(cluster.answers.get(&call.0), None);
    add_node(&mut cluster, 2);
    assert_eq!(cluster.answers.get(&call.0), Some(&true));
    assert_eq!(cluster.state.alloc(alloc).expect("there").client, ClientStatus::Running);
}

#[test]
fn a_backlog_of_reports_lets_an_evaluation_pass_but_not_for_long() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 1), 1);
    let alloc = cluster.state.allocs().next().expect("an allocation").id;
    let report = |cluster: &mut Cluster, count: usize| {
        let (id, updates) = (cluster.call(), vec![testkit::update(alloc, ClientStatus::Running); count]);
        cluster
            .send(Event::Call { id, call: LeaderCall::UpdateAllocs { node: node_id(1), seen: 0, updates } });
        id.0
    };

    let while_idle = report(&mut cluster, 1_000);
    assert_eq!(cluster.answers.get(&while_idle), Some(&true));

    cluster.lazy = true;
    register(&mut cluster, counted("api", 1), 2);
    let (few, backlog) = (report(&mut cluster, 10), report(&mut cluster, 1_000));
    assert_eq!((cluster.answers.get(&few), cluster.answers.get(&backlog)), (Some(&true), None));

    cluster.pass(Nanos::from_millis(100));
    assert_eq!(cluster.answers.get(&backlog), Some(&true));
}

#[test]
fn forgetting_leaves_nothing_of_a_stopped_job() {
    let mut cluster = Cluster::new(1);
    register(&mut cluster, counted("web", 0), 1);
    stop(&mut cluster, "web", 2);
    cluster.pass(Nanos::from_secs(1));
    cluster.send(Event::ForceGc);
    assert_eq!(cluster.show("web"), "");
    assert_eq!(cluster.state.jobs().count(), 0);
}

#[test]
fn what_ended_of_a_purged_job_disappears_at_once() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 2), 1);
    report_all_healthy(&mut cluster);
    let purge = DeregisterJob {
        key: JobKey::new("default", "web"),
        purge: true,
        no_shutdown_delay: false,
        enforce_index: None,
        eval_priority: None,
        eval: eval_id(2),
    };
    let command = request::deregister_job(&cluster.state, cluster.now, purge).expect("valid in a test");
    cluster.commit(command);
    expect![[r#"
        1 × eval job-deregister complete
        2 × node-1 stop/running
    "#]]
    .assert_eq(&cluster.show("web"));
    report_all_healthy(&mut cluster);
    // Somebody may follow the evaluation.
    expect![[r#"
        1 × eval job-deregister complete
    "#]]
    .assert_eq(&cluster.show("web"));
    assert_eq!(cluster.state.deployments().count(), 0);
}

#[test]
fn sysbatch_work_is_not_begun_anew_because_of_nodes() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    let sweep = Job { job_type: "sysbatch".into(), ..testkit::batch_job("sweep") };
    register(&mut cluster, sweep, 1);
    add_node(&mut cluster, 2);
    hear_second(&mut cluster, 16);
    cluster.send(Event::Pings(vec![node_id(1)]));
    expect![[r#"
        1 × eval job-register complete
        1 × eval node-update complete
        1 × node-1 run/unknown
    "#]]
    .assert_eq(&cluster.show("sweep"));
}

#[test]
fn a_deployment_goes_on_as_its_allocations_become_healthy_and_ends_successfully() {
    roll_out(Cluster::new(2));
}

#[test]
fn nothing_is_proposed_twice_when_the_commit_is_known_before_its_effect() {
    let mut cluster = Cluster::new(2);
    cluster.committed_first = true;
    roll_out(cluster);
}

fn roll_out(mut cluster: Cluster) {
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 2), 1);
    let mut changed = counted("web", 2);
    changed.task_groups[0].tasks[0].env.insert("COLOUR".to_owned(), "green".to_owned());
    let mut steps = Vec::new();
    for round in 0..6 {
        if round == 2 {
            register(&mut cluster, changed.clone(), 2);
        }
        report_all_healthy(&mut cluster);
        let deployment =
            cluster.state.latest_deployment(&JobKey::new("default", "web")).expect("a deployment");
        let healthy: u32 = deployment.groups.values().map(|group| group.healthy).sum();
        steps.push(format!("version {} {} {healthy}/2", deployment.job_version, deployment.status));
    }
    steps.dedup();
    expect![[r#"
        version 0 successful 2/2
        version 1 running 1/2
        version 1 successful 2/2"#]]
    .assert_eq(&steps.join("\n"));
    expect![[r#"
        3 × eval deployment-watcher complete
        2 × eval job-register complete
        2 × node-1 run/running
        2 × node-1 stop/complete
    "#]]
    .assert_eq(&cluster.show("web"));
}

/// Every client reports: what should run is running and healthy, what should stop has ended.
pub(crate) fn report_all_healthy(cluster: &mut Cluster) {
    let now = cluster.now;
    let updates = cluster
        .state
        .allocs()
        .filter(|alloc| !alloc.client_terminal())
        .map(|alloc| match alloc.desired.is_terminal() {
            true => testkit::update(alloc.id, ClientStatus::Complete),
            false => model::AllocUpdate {
                healthy: Some((true, now)),
                ..testkit::update(alloc.id, ClientStatus::Running)
            },
        })
        .collect();
    let call = cluster.call();
    cluster.send(Event::Call {
        id: call,
        call: LeaderCall::UpdateAllocs { node: node_id(1), seen: 0, updates },
    });
    cluster.pass(Nanos::from_secs(1));
    cluster.send(Event::Pings(vec![node_id(1)]));
}
