//! The order in which allocations leave a draining node.

use std::sync::Arc;

use control::disruptions::Disruptions;
use control::drainer::Drainer;
use control::request::{self, DrainNode};
use control::{EvalIds, Event, LeaderCall};
use expect_test::expect;
use model::{Alloc, ClientStatus, DeploymentHealth, DrainNote, DrainStrategy, Job, Nanos, Node, Timestamp};
use state::{Builder, Command, Entry, State};
use testkit::{alloc, alloc_id, group, job, node, node_id, running};

use crate::cluster::Cluster;
use crate::servers::{add_node, register, stop};

const NOW: Timestamp = Timestamp(1_000_000_000_000);

fn draining(deadline: Timestamp) -> Node {
    let drain = DrainStrategy {
        deadline: Nanos::from_mins(60),
        ignore_system_jobs: false,
        force_deadline: deadline,
        started_at: NOW,
        by_itself: false,
    };
    Node { drain: Some(drain), ..node(1) }
}

/// Four instances of a service, two of which may move at a time: on the draining node or beside it, healthy, unhealthy
/// or not decided yet.
fn world(deadline: Timestamp, allocs: [(u64, Option<bool>); 4]) -> State {
    let mut web = job("web");
    web.task_groups = vec![group("g", 4)].into();
    let mut migrate = web.task_groups[0].migrate.take().unwrap_or_default();
    migrate.max_parallel = 2;
    web.task_groups[0].migrate = Some(migrate);
    let web = Arc::new(web);
    let make = |(number, (at, healthy)): (u32, (u64, Option<bool>))| -> Alloc {
        let mut made = running(alloc(&web, number, &node(at)), NOW);
        made.health =
            healthy.map(|healthy| DeploymentHealth { healthy: Some(healthy), ..Default::default() });
        made
    };
    let allocs: Vec<Alloc> = (0..).zip(allocs).map(make).collect();
    Builder::new().node(draining(deadline)).node(node(2)).job(Arc::clone(&web)).allocs(allocs).build()
}

fn moved(state: &State, now: Timestamp) -> Vec<u64> {
    let mut drainer = Drainer::default();
    let one = state.node(node(1).id).expect("there").clone();
    drainer.note(one.id, Some(&one));
    let commands = drainer.look(&mut Disruptions::new(state, now, &[]), &mut EvalIds::new(1));
    let numbers = |command: Command| match command {
        Command::SetAllocTransitions { transitions, .. } => transitions,
        Command::AddNodeEvents { .. } => Vec::new(),
        other => panic!("{other:?}"),
    };
    let ids: Vec<_> = commands.into_iter().flat_map(numbers).map(|(id, _)| id).collect();
    (0..4).filter(|number| ids.contains(&alloc_id("web", *number))).collect()
}

#[test]
fn as_many_leave_at_a_time_as_the_group_allows() {
    let healthy = Some(true);
    let never = Timestamp::NEVER;
    let all = [(1, healthy), (1, healthy), (1, healthy), (1, healthy)];
    assert_eq!(moved(&world(never, all), NOW).len(), 2);
}

#[test]
fn the_next_leave_only_when_what_replaced_the_first_is_healthy() {
    let never = Timestamp::NEVER;
    let undecided = [(2, None), (2, None), (1, Some(true)), (1, Some(true))];
    assert_eq!(moved(&world(never, undecided), NOW), [0; 0]);
    let sick = [(2, Some(false)), (2, Some(true)), (1, Some(true)), (1, Some(true))];
    assert_eq!(moved(&world(never, sick), NOW).len(), 1);
    let well = [(2, Some(true)), (2, Some(true)), (1, Some(true)), (1, Some(true))];
    assert_eq!(moved(&world(never, well), NOW), [2, 3]);
}

#[test]
fn at_the_deadline_all_leave() {
    let undecided = [(1, None), (1, None), (1, Some(false)), (2, None)];
    assert_eq!(moved(&world(NOW, undecided), NOW), [0, 1, 2]);
}

/// Drains the first node, or ends its drain.
pub(crate) fn drain(cluster: &mut Cluster, deadline: Option<Nanos>) {
    let spec = deadline.map(|deadline| (deadline, false));
    let drain =
        DrainNode { id: node_id(1), spec, mark_eligible: true, by_itself: false, note: DrainNote::default() };
    let mut ids = EvalIds::new(u128::from(cluster.state.index) + 7_000);
    let command = request::drain_node(&cluster.state, cluster.now, &mut ids, &drain).expect("it is there");
    cluster.commit(command);
}

/// The clients do what they are told: what is to stop is over, the rest runs.
fn obey(cluster: &mut Cluster) {
    let told = cluster.state.allocs().filter(|alloc| !alloc.client_terminal());
    let told = told.map(|alloc| (alloc.node, alloc.id, alloc.desired.is_terminal()));
    for (node, id, stops) in told.collect::<Vec<_>>() {
        let status = if stops { ClientStatus::Complete } else { ClientStatus::Running };
        let (call, updates) = (cluster.call(), vec![testkit::update(id, status)]);
        cluster.send(Event::Call { id: call, call: LeaderCall::UpdateAllocs { node, seen: 0, updates } });
    }
}

pub(crate) fn pass(cluster: &mut Cluster, seconds: i64) {
    for _ in 0..seconds / 2 {
        cluster.pass(Nanos::from_secs(2));
        cluster.send(Event::Pings(vec![node_id(1), node_id(2)]));
    }
}

/// Drains a node on which `work` runs, beside as many `others`, opens it again, and tells how the job is at each step.
fn drained(work: Job, others: u64) -> String {
    let mut cluster = Cluster::new(1);
    let key = work.key();
    add_node(&mut cluster, 1);
    register(&mut cluster, work, 1);
    obey(&mut cluster);
    (0..others).for_each(|other| add_node(&mut cluster, 2 + other));
    let show = |cluster: &Cluster| {
        let status = &cluster.state.job(&key).expect("it is kept").status;
        let allocs = cluster.state.allocs_of_job(&key);
        let allocs = allocs.map(|one| format!(" {} {}/{}", one.node_name, one.desired, one.client));
        format!("{status}:{}\n", allocs.collect::<String>())
    };
    drain(&mut cluster, Some(Nanos::from_secs(20)));
    pass(&mut cluster, 10);
    let mut steps = show(&cluster);
    pass(&mut cluster, 14);
    obey(&mut cluster);
    pass(&mut cluster, 4);
    steps += &show(&cluster);
    drain(&mut cluster, None);
    let open = request::set_eligibility(&cluster.state, cluster.now, &mut EvalIds::new(9), node_id(1), true);
    cluster.commit(open.expect("it is there"));
    pass(&mut cluster, 4);
    steps + &show(&cluster)
}

#[test]
fn batch_work_goes_on_until_the_deadline_and_is_stopped_for_good_then() {
    let ended = expect![[r#"
        running: node-1 run/running
        dead: node-1 stop/complete
        dead: node-1 stop/complete
    "#]];
    ended.assert_eq(&drained(testkit::batch_job("sums"), 1));
    let on_each = Job { job_type: "sysbatch".into(), ..testkit::batch_job("sweep") };
    ended.assert_eq(&drained(on_each, 0));
}

#[test]
fn the_end_of_a_drain_says_whether_its_time_was_over() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    let last = |cluster: &Cluster| {
        let node = cluster.state.node(node_id(1)).expect("it is there");
        let event = node.events.last().expect("an event");
        (event.message.to_string(), event.details.get("deadline_reached").map(ToString::to_string))
    };
    let complete = "Node drain complete".to_owned();
    drain(&mut cluster, Some(Nanos::from_mins(60)));
    assert_eq!(last(&cluster), (complete.clone(), None));
    drain(&mut cluster, Some(Nanos(-1)));
    assert_eq!(last(&cluster), (complete, Some("true".to_owned())));
    register(&mut cluster, testkit::batch_job("sums"), 1);
    let open = request::set_eligibility(&cluster.state, cluster.now, &mut EvalIds::new(9), node_id(1), true);
    cluster.commit(open.expect("it is there"));
    drain(&mut cluster, Some(Nanos::from_mins(60)));
    drain(&mut cluster, None);
    assert_eq!(last(&cluster), ("Node drain disabled".to_owned(), None));
}

#[test]
fn a_drain_is_over_once_everything_has_stopped_and_system_jobs_are_told_last() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, testkit::batch_job("sums"), 1);
    register(&mut cluster, testkit::system_job("logs"), 2);
    obey(&mut cluster);
    drain(&mut cluster, Some(Nanos::from_mins(60)));
    let drains = |cluster: &Cluster| cluster.state.node(node_id(1)).expect("it is there").drain.is_some();
    stop(&mut cluster, "sums", 3);
    assert!(cluster.show("sums").contains("node-1 stop/running"), "{}", cluster.show("sums"));
    assert!(cluster.show("logs").contains("node-1 run/running"), "{}", cluster.show("logs"));
    assert!(drains(&cluster));
    obey(&mut cluster);
    pass(&mut cluster, 2);
    assert!(cluster.show("logs").contains("node-1 stop/running"), "{}", cluster.show("logs"));
    assert!(drains(&cluster));
    obey(&mut cluster);
    pass(&mut cluster, 2);
    assert!(!drains(&cluster));
}

fn shutdown_drain(state: &State, now: Timestamp) -> Command {
    let spec = Some((Nanos::from_mins(90), true));
    let drain =
        DrainNode { id: node_id(1), spec, mark_eligible: false, by_itself: true, note: DrainNote::default() };
    request::drain_node(state, now, &mut EvalIds::new(7_000), &drain).expect("it is there")
}

#[test]
fn a_restart_with_a_drain_keeps_the_eligibility() {
    for eligible in [true, false] {
        let mut cluster = Cluster::new(1);
        add_node(&mut cluster, 1);
        cluster.commit(Command::SetNodeEligibility {
            id: node_id(1),
            eligible,
            event: None,
            evals: Vec::new(),
        });
        // The agent repeats a request whose answer it has missed.
        for _ in 0..2 {
            let command = shutdown_drain(&cluster.state, cluster.now);
            cluster.commit(command);
        }
        add_node(&mut cluster, 1);
        assert_eq!(cluster.state.node(node_id(1)).expect("there").eligible, eligible);
    }
}

#[test]
fn an_agent_that_leaves_does_not_relax_the_drain_of_an_operator() {
    let before = draining(NOW + Nanos::from_mins(60));
    let state = Builder::new().node(before.clone()).build();
    let Command::SetNodeDrain { drain, .. } = shutdown_drain(&state, NOW) else { panic!("not a drain") };
    assert_eq!(drain, before.drain);
}

#[test]
fn a_cordon_during_the_drain_of_an_agent_outlasts_its_restart() {
    for is_drained in [false, true] {
        let own = DrainStrategy {
            by_itself: true,
            ..draining(NOW + Nanos::from_mins(60)).drain.expect("it drains")
        };
        let mut state = Builder::new().node(Node { drain: Some(own), ..draining(NOW) }).build();
        let id = node_id(1);
        let cordon =
            request::set_eligibility(&state, NOW, &mut EvalIds::new(1), id, false).expect("it is there");
        state.apply(state.index + 1, &Entry::new(NOW, cordon));
        assert!(state.node(id).expect("there").drain.is_some());
        if is_drained {
            state.apply(
                state.index + 1,
                &Entry::new(
                    NOW,
                    Command::SetNodeDrain {
                        id,
                        drain: None,
                        mark_eligible: false,
                        note: None,
                        event: None,
                        evals: Vec::new(),
                    },
                ),
            );
        }
        state.apply(
            state.index + 1,
            &Entry::new(NOW, Command::RegisterNode { node: Box::new(node(1)), evals: Vec::new() }),
        );
        assert!(!state.node(id).expect("there").eligible);
    }
}

#[test]
fn an_operator_who_cancels_the_drain_of_an_agent_decides_on_its_eligibility() {
    for mark_eligible in [false, true] {
        let (id, mut ids) = (node_id(1), EvalIds::new(1));
        let mut state = Builder::new().node(node(1)).build();
        let own = shutdown_drain(&state, NOW);
        state.apply(state.index + 1, &Entry::new(NOW, own));

        let cancel =
            DrainNode { id, spec: None, mark_eligible, by_itself: false, note: DrainNote::default() };
        if cancel.needs_cordon(&state) {
            let cordon = request::set_eligibility(&state, NOW, &mut ids, id, false).expect("it is there");
            state.apply(state.index + 1, &Entry::new(NOW, cordon));
        }
        let end = request::drain_node(&state, NOW, &mut ids, &cancel).expect("it is there");
        for command in [end, Command::RegisterNode { node: Box::new(node(1)), evals: Vec::new() }] {
            state.apply(state.index + 1, &Entry::new(NOW, command));
        }
        assert_eq!(state.node(id).expect("there").eligible, mark_eligible);
    }
}
