//! The order of the queue within a quota.

use control::queue::queues;
use control::request::{Operation, admit};
use model::{
    ClientStatus, Job, LimitKind, Namespace, Nanos, NetworkAsk, Parameterized, PortAsk, TaskGroup, Update,
    WaitReason,
};
use state::Command;
use state::apply::JobRegistration;

use crate::dependencies::chained;
use crate::farm::{Farm, as_service, cpu_only, lasting, pinned, with_cpu};
use crate::holds::with_unplaceable_group;
use crate::quotas::{allow, hold};
use crate::servers::{register, registration};

/// The memory of one allocation.
const UNIT_MB: i64 = 256;

/// Starts a cluster with ample room, whose quota allows four allocations.
fn farm() -> Farm {
    let mut farm = Farm::new(&[1, 1]);
    allow(&mut farm.cluster, 4 * UNIT_MB);
    hold(&mut farm.cluster, "team");
    farm
}

/// A batch job of one allocation that counts as `units` of them.
fn sized(id: &str, units: i64) -> Job {
    let mut job = cpu_only(id, 1);
    job.task_groups[0].tasks[0].resources.as_mut().expect("set by the testkit").memory_mb = units * UNIT_MB;
    job
}

fn gang(id: &str, count: i64) -> Job {
    Job { gang: Some(model::Gang::default()), ..cpu_only(id, count) }
}

#[test]
fn younger_jobs_leave_the_quota_to_the_first_that_waits() {
    for large in [sized("large", 3), gang("large", 3)] {
        let mut farm = farm();
        ["a", "b", "c", "d"].into_iter().for_each(|id| farm.submit(sized(id, 1)));
        farm.submit(large);
        farm.submit(sized("small", 1));

        farm.finish("a");
        farm.submit(sized("late", 1));
        farm.finish("b");
        farm.expect("c d", "large small late");
        farm.finish("c");
        assert_eq!((farm.live("large").is_empty(), farm.waiting().as_str()), (false, "small late"));
    }
}

#[test]
fn no_quota_is_held_while_a_server_would_not_know_of_it() {
    let mut farm = farm();
    farm.cluster.send(control::Event::AllKnow { level: 2 });
    ["a", "b", "c"].into_iter().for_each(|id| farm.submit(sized(id, 1)));
    farm.submit(sized("large", 3));
    farm.submit(sized("small", 1));
    farm.expect("a b c small", "large");
}

#[test]
fn a_hold_goes_on_while_a_server_does_not_answer() {
    let mut farm = farm();
    ["a", "b", "c", "d"].into_iter().for_each(|id| farm.submit(sized(id, 1)));
    farm.submit(sized("large", 3));
    farm.submit(sized("small", 1));
    farm.cluster.send(control::Event::AllKnow { level: 0 });

    ["a", "b"].into_iter().for_each(|id| farm.finish(id));
    farm.expect("c d", "large small");
}

#[test]
fn the_next_in_line_takes_over_the_hold() {
    let mut farm = farm();
    ["a", "b", "c"].into_iter().for_each(|id| farm.submit(sized(id, 1)));
    farm.submit(sized("first", 4));
    farm.submit(sized("second", 3));
    farm.submit(sized("small", 1));

    farm.stop("first");
    farm.expect("a b c", "second small");
    farm.stop("second");
    farm.expect("a b c small", "");
}

#[test]
fn a_higher_priority_and_backfill_pass_a_hold() {
    let mut farm = farm();
    farm.submit(lasting(sized("a", 1), 60));
    farm.submit(sized("large", 4));
    farm.submit(lasting(sized("long", 1), 90));
    farm.submit(lasting(sized("short", 1), 30));
    farm.submit(Job { priority: 70, ..sized("urgent", 1) });
    farm.expect("a short urgent", "large long");
}

#[test]
fn work_that_backfills_keeps_its_limit() {
    let mut farm = farm();
    farm.submit(lasting(sized("a", 1), 60));
    farm.submit(sized("large", 4));
    farm.submit(lasting(sized("short", 1), 30));

    let unlimited = admit(&farm.cluster.state, sized("short", 1), Operation::Simulate { region: "global" });
    assert!(unlimited.unwrap_err().to_string().contains("held for another job"));
    farm.expect("a short", "large");
}

#[test]
fn the_queue_tells_a_full_quota_from_a_held_one_and_from_one_that_is_too_small() {
    let mut farm = farm();
    ["a", "b", "c", "d"].into_iter().for_each(|id| farm.submit(sized(id, 1)));
    [sized("large", 3), sized("small", 1), sized("huge", 5), gang("crowd", 5)]
        .into_iter()
        .for_each(|job| farm.submit(job));
    farm.finish("a");

    let waiting = queues(&farm.cluster.state, farm.cluster.now).into_values().flatten();
    let limits = waiting.map(|waiting| {
        let WaitReason::Limit(kind, _) = waiting.reason else { panic!("{waiting:?}") };
        (kind, waiting.quota_hold.is_some())
    });
    let (full, held, whole) = (LimitKind::Quota, LimitKind::HeldQuota, LimitKind::WholeQuota);
    assert_eq!(limits.collect::<Vec<_>>(), [(full, true), (held, false), (whole, false), (whole, false)]);
}

#[test]
fn nothing_is_held_for_a_job_that_services_keep_out() {
    let mut farm = farm();
    farm.submit(as_service(sized("web", 2)));
    farm.submit(sized("large", 3));
    farm.submit(sized("small", 1));
    farm.expect("small web", "large");
}

#[test]
fn a_hold_ends_at_its_limit_and_when_holds_are_switched_off() {
    let ends: [fn(&mut Farm); 2] =
        [|farm| farm.pass(Nanos::from_mins(61)), |farm| farm.configure_queue(|queue| queue.holds = false)];
    for end in ends {
        let mut farm = farm();
        farm.configure_queue(|queue| queue.hold_limit = Nanos::from_mins(60));
        farm.submit(sized("a", 1));
        farm.submit(sized("large", 4));
        farm.submit(sized("small", 1));
        farm.expect("a", "large small");

        end(&mut farm);
        farm.expect("a small", "large");
    }
}

#[test]
fn nothing_is_held_for_a_job_that_no_node_will_take() {
    let large = || sized("large", 4);
    let elsewhere = Job { datacenters: vec!["empty".to_owned()], ..large() };
    for hopeless in [pinned(large(), 9), with_cpu(large(), 50_000), elsewhere] {
        let mut farm = farm();
        farm.submit(sized("a", 1));
        farm.submit(hopeless);
        farm.submit(sized("small", 1));
        farm.expect("a small", "large");
    }
}

#[test]
fn the_quota_is_held_for_the_group_that_can_use_it() {
    let mut farm = farm();
    farm.submit(sized("a", 1));
    farm.submit(with_unplaceable_group(sized("matrix", 4)));
    farm.submit(sized("small", 1));
    farm.expect("a", "matrix small");
}

#[test]
fn a_hold_ends_when_a_service_takes_its_quota_or_its_node_goes() {
    let ends: [fn(&mut Farm); 2] =
        [|farm| farm.submit(as_service(cpu_only("web", 2))), |farm| farm.lose_node(3)];
    for end in ends {
        let mut farm = farm();
        farm.submit(as_service(cpu_only("web", 1)));
        farm.submit(sized("a", 1));
        farm.add_node(testkit::big_node(3));
        farm.submit(pinned(sized("large", 3), 3));
        farm.submit(sized("small", 1));
        farm.expect("a web", "large small");

        end(&mut farm);
        assert_eq!(farm.waiting(), "large");
    }
}

#[test]
fn a_hold_outlasts_a_canary() {
    let service = |mhz| {
        let mut job = with_cpu(as_service(sized("web", 1)), mhz);
        job.task_groups[0].update = Some(Update { max_parallel: 1, canary: 1, ..Update::default() });
        job
    };
    let mut farm = farm();
    for job in [service(100), sized("a", 1), sized("large", 3), sized("small", 1), service(200)] {
        farm.submit(job);
    }
    farm.expect("a web×2", "large small");
}

#[test]
fn a_copy_holds_neither_quota_nor_nodes_once_a_sibling_has_the_last_slot() {
    let on_first = |id: &str, mhz| pinned(with_cpu(sized(id, 1), mhz), 1);
    let dispatch = |farm: &mut Farm, number, job: Job| {
        let job = Job { parent_id: "work".to_owned(), dispatched: true, ..job };
        let eval = Some(testkit::eval(number, &job));
        farm.cluster.commit(Command::RegisterJob(Box::new(JobRegistration {
            job,
            eval,
            ..registration(number, 1)
        })));
    };
    for large in [sized("large", 4), on_first("large", 35_000)] {
        let mut farm = farm();
        let parameterized = Some(Parameterized { max_concurrent: Some(1), ..Parameterized::default() });
        farm.submit(Job { parameterized, ..sized("work", 1) });
        farm.submit(on_first("a", 10_000));
        dispatch(&mut farm, 901, large);
        farm.submit(on_first("small", 10_000));
        assert_eq!(farm.running(), "a");

        dispatch(&mut farm, 902, Job { priority: 55, ..pinned(sized("sibling", 1), 2) });
        farm.expect("a sibling small", "large");
    }
}

#[test]
fn a_pipeline_keeps_its_quota_between_its_steps() {
    for chance in 0..20 {
        let mut farm = farm();
        farm.submit(Job { priority: 80, ..chained(pinned(sized("steps", 4), 1), &["build", "test"]) });
        farm.submit(Job { priority: 10, ..pinned(sized("filler", 4), 2) });
        farm.cluster.chance = chance;
        for next in ["steps", "filler"] {
            farm.finish("steps");
            assert_eq!(farm.running(), next, "chance {chance}");
        }
    }
}

fn service(units: i64) -> Job {
    let mut job = as_service(sized("db", units));
    job.task_groups[0].reschedule.clone_from(&testkit::job("db").task_groups[0].reschedule);
    job
}

#[test]
fn younger_jobs_leave_it_to_a_service_that_has_crashed() {
    let mut farm = farm();
    farm.submit(service(3));
    farm.end(&farm.live("db"), ClientStatus::Failed);
    ["a", "b", "c", "d"].into_iter().for_each(|id| farm.submit(sized(id, 1)));
    farm.pass(Nanos::from_mins(1));
    farm.submit(sized("late", 1));

    ["a", "b", "c"].into_iter().for_each(|id| farm.finish(id));
    farm.expect("d db", "late");
}

#[test]
fn younger_jobs_leave_it_to_a_service_that_grows() {
    let mut farm = farm();
    farm.submit(service(1));
    ["a", "b", "d"].into_iter().for_each(|id| farm.submit(sized(id, 1)));
    farm.submit(service(3));
    farm.submit(sized("late", 1));

    ["a", "b"].into_iter().for_each(|id| farm.finish(id));
    farm.expect("d db", "late");
}

#[test]
fn only_its_successor_gets_the_quota_of_an_allocation_that_is_still_stopping() {
    let mut farm = farm();
    let version = |units| Job {
        task_groups: vec![TaskGroup { count: 6, ..sized("work", units).task_groups[0].clone() }].into(),
        ..sized("work", 1)
    };
    farm.submit(version(2));
    register(&mut farm.cluster, version(1), 9_000);
    assert_eq!(Vec::from_iter(farm.live("work").iter().map(|alloc| alloc.index)), [0, 1]);

    farm.obey();
    assert_eq!(farm.live("work").len(), 4);
}

#[test]
fn instances_become_a_gang_of_another_shape_within_a_full_quota() {
    let mut farm = farm();
    farm.submit(as_service(cpu_only("web", 4)));
    let mut joined = as_service(sized("web", 2));
    (joined.task_groups[0].count, joined.task_groups[0].gang) = (2, Some(model::Gang::default()));
    farm.submit(joined);
    assert_eq!(Vec::from_iter(farm.live("web").iter().map(|alloc| alloc.job.version)), [1, 1]);
}

#[test]
fn groups_swap_their_ports_and_sizes_within_a_full_quota() {
    let version = |groups: [(i64, i64); 2]| {
        let group = |(name, (units, value)): (&str, (i64, i64))| {
            let host_network = "default".to_owned();
            let port = PortAsk { label: "main".to_owned(), value, host_network, ..PortAsk::default() };
            let networks = vec![NetworkAsk { reserved_ports: vec![port], ..NetworkAsk::default() }];
            let group = pinned(as_service(sized("web", units)), 1).task_groups[0].clone();
            TaskGroup { name: name.to_owned(), networks, ..group }
        };
        let task_groups = Vec::from_iter(["a", "b"].into_iter().zip(groups).map(group)).into();
        Job { task_groups, ..as_service(sized("web", 1)) }
    };
    let mut farm = farm();
    farm.submit(version([(3, 80), (1, 81)]));
    farm.submit(version([(1, 81), (3, 80)]));
    assert_eq!(Vec::from_iter(farm.live("web").iter().map(|alloc| alloc.job.version)), [1, 1]);
}

#[test]
fn a_deleted_namespace_leaves_nothing_in_its_quota() {
    let mut farm = farm();
    let namespace = Namespace { name: "gone".to_owned(), quota: "team".to_owned(), ..Namespace::default() };
    farm.cluster.commit(Command::UpsertNamespace(Box::new(namespace)));
    let job = Job { namespace: "gone".to_owned(), ..as_service(sized("web", 4)) };
    farm.submit(job.clone());
    farm.submit(sized("next", 1));

    register(&mut farm.cluster, Job { stop: true, ..job }, 9_000);
    farm.cluster.commit(Command::DeleteNamespace("gone".into()));
    assert!(farm.cluster.state.namespace("gone").is_none());
    farm.obey();
    farm.expect("next", "");
}
