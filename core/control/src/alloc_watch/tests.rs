//! Tests of the pushes that a watch makes for its client.

use model::AssignedPort;
use state::Builder;
use testkit::{alloc, alloc_id, job, node};

use super::*;

/// A state in which these allocations of one job are on a node, each changed at its index.
fn state(allocs: &[(u32, u64, ClientStatus)]) -> Snapshot {
    let (job, node) = (Arc::new(job("web")), node(1));
    let build = |builder: Builder, &(number, changed, client): &(u32, u64, ClientStatus)| {
        let one = alloc(&job, number, &node);
        builder.alloc(Alloc { alloc_modify_index: changed, client, ..one })
    };
    let state: State = allocs.iter().fold(Builder::new().node(node.clone()), build).build();
    Arc::new(state)
}

fn ids(numbers: &[u64]) -> Dirty {
    Dirty::Only(numbers.iter().map(|&number| alloc_id("web", number)).collect())
}

#[test]
fn looking_at_what_changed_tells_the_same_as_looking_at_all() {
    use ClientStatus::{Complete, Pending, Running};
    let steps = [
        (state(&[(1, 1, Pending), (2, 1, Running)]), ids(&[])),
        (state(&[(1, 1, Pending), (2, 5, Running), (3, 5, Pending)]), ids(&[2, 3])),
        (state(&[(1, 1, Running), (3, 6, Pending), (4, 6, Complete)]), ids(&[2, 3, 4, 9])),
        (state(&[(1, 7, Complete), (4, 7, Complete)]), ids(&[1, 3, 4])),
        (state(&[(1, 7, Complete), (4, 7, Complete)]), ids(&[4])),
    ];
    let (mut quick, mut slow) = (AllocWatch::default(), AllocWatch::default());
    for (step, (state, dirty)) in steps.into_iter().enumerate() {
        let sorted = |push: Option<AllocPush>| {
            push.map(|mut push| {
                push.allocs.sort_by_key(|assignment| assignment.id);
                push.removed.sort();
                push
            })
        };
        let node = node(1).id;
        let told = sorted(quick.next(&state, node, &dirty));
        assert_eq!(told, sorted(slow.next(&state, node, &Dirty::Anything)), "step {step}");
        assert_eq!(told.is_some(), step < 4, "step {step}");
    }
}

#[test]
fn what_was_given_up_is_to_be_stopped_and_reported() {
    use ClientStatus::{Complete, Failed, Lost, Running, Unknown};
    let told = |mut watch: AllocWatch, client: ClientStatus, dirty: &Dirty| {
        let mut state = state(&[(1, 5, client)]);
        let lost = Alloc {
            desired: DesiredStatus::Stop,
            ..Alloc::clone(state.alloc(alloc_id("web", 1)).expect("there"))
        };
        if client == Lost {
            state = Arc::new(Builder::new().node(node(1)).alloc(lost).build());
        }
        let push = watch.next(&state, node(1).id, dirty).expect("news");
        let desired: Vec<DesiredStatus> = push.allocs.iter().map(|assignment| assignment.desired).collect();
        (desired, push.ended.len(), push.report)
    };
    let returns = |client: ClientStatus| told(AllocWatch::default(), client, &Dirty::Anything);
    assert_eq!(returns(Lost), (vec![DesiredStatus::Stop], 0, true));
    assert_eq!(returns(Unknown), (vec![DesiredStatus::Run], 0, true));
    assert_eq!(returns(Running), (vec![DesiredStatus::Run], 0, false));
    for client in [Complete, Failed] {
        assert_eq!(returns(client), (vec![], 1, false));
    }
    // One that was connected all the time.
    let connected = |client: ClientStatus| {
        let mut watch = AllocWatch::default();
        assert!(watch.next(&state(&[(1, 4, Running)]), node(1).id, &Dirty::Anything).is_some());
        told(watch, client, &ids(&[1]))
    };
    assert_eq!(connected(Lost), (vec![DesiredStatus::Stop], 0, true));
    assert_eq!(connected(Unknown), (vec![DesiredStatus::Run], 0, true));
}

/// Its client may have forgotten it, as after a restore, and would start it again.
#[test]
fn what_has_ended_is_never_assigned_to_run() {
    for client in [ClientStatus::Complete, ClientStatus::Failed] {
        for dirty in [&Dirty::Anything, &ids(&[1])] {
            let mut watch = AllocWatch::default();
            assert!(watch.next(&state(&[(1, 4, client)]), node(1).id, dirty).is_some());
            assert_eq!(watch.next(&state(&[(1, 5, client)]), node(1).id, dirty), None);
        }
    }
}

/// Returns whether the push tells the replacement of `old`, which is on another node, to wait.
fn heir(watch: &mut AllocWatch, old: Alloc, dirty: &Dirty) -> Option<bool> {
    let job = Arc::new(job("web"));
    let new = Alloc { previous: old.id, ..alloc(&job, 2, &node(1)) };
    let state = Builder::new().node(node(1)).node(node(2)).allocs([old, new]).build();
    let push = watch.next(&Arc::new(state), node(1).id, dirty)?;
    push.allocs.first().map(|assignment| assignment.waits)
}

#[test]
fn what_replaces_one_on_another_node_goes_on_once_that_has_ended() {
    let old = |desired, client| Alloc { desired, client, ..alloc(&Arc::new(job("web")), 1, &node(2)) };
    let changed = ids(&[2]);
    for dirty in [&Dirty::Anything, &changed] {
        let mut watch = AllocWatch::default();
        let stops = old(DesiredStatus::Stop, ClientStatus::Running);
        assert_eq!(heir(&mut watch, stops.clone(), &Dirty::Anything), Some(true));
        assert_eq!(heir(&mut watch, stops, dirty), None, "no news");
        let over = old(DesiredStatus::Stop, ClientStatus::Complete);
        assert_eq!(heir(&mut watch, over.clone(), dirty), Some(false));
        assert_eq!(heir(&mut watch, over, dirty), None, "no news");
    }
    // Nobody knows when one whose client is missed will end.
    for missed in [ClientStatus::Unknown, ClientStatus::Lost] {
        let missed = old(DesiredStatus::Stop, missed);
        assert_eq!(heir(&mut AllocWatch::default(), missed, &Dirty::Anything), Some(false));
    }
}

#[test]
fn a_replacement_waits_through_allocations_that_never_started() {
    let job = Arc::new(job("web"));
    let id = |number| alloc_id("web", number);
    let stopped = |number, previous, client| Alloc {
        desired: DesiredStatus::Stop,
        client,
        previous,
        ..alloc(&job, number, &node(2))
    };
    let mut watch = AllocWatch::default();

    for (oldest, waits) in [(ClientStatus::Running, true), (ClientStatus::Complete, false)] {
        let chain = [
            stopped(1, AllocId::NONE, oldest),
            stopped(2, id(1), ClientStatus::Complete),
            stopped(3, id(2), ClientStatus::Complete),
            Alloc { previous: id(3), ..alloc(&job, 4, &node(1)) },
        ];
        let state = Arc::new(Builder::new().node(node(1)).node(node(2)).allocs(chain).build());

        let push = watch.next(&state, node(1).id, &Dirty::Anything).expect("news");
        assert_eq!(push.allocs[0].waits, waits);
        assert_eq!(push.allocs[0].earlier, [id(2), id(1)]);
    }
}

#[test]
fn beyond_the_bound_everything_is_looked_at() {
    let mut dirty = Dirty::Only(BTreeSet::new());
    for number in 0..=MAX_DIRTY as u64 {
        dirty.note(alloc_id("web", number));
    }
    assert_eq!(dirty.take(), Dirty::Anything);
    assert_eq!(dirty, Dirty::Only(BTreeSet::new()));
}

#[test]
fn a_replacement_inherits_the_victims_that_still_run() {
    let (job, node) = (Arc::new(job("web")), node(1));
    let with_status = |number, client| Alloc { client, ..alloc(&job, number, &node) };
    let (running, mut ended) =
        (with_status(1, ClientStatus::Running), with_status(2, ClientStatus::Complete));
    ended.rare_mut().preempted = vec![running.id];
    let mut first = with_status(3, ClientStatus::Pending);
    first.rare_mut().preempted = vec![ended.id];
    let second = Alloc { previous: first.id, ..with_status(4, ClientStatus::Pending) };

    let expected = [running.id];
    let state = Builder::new().node(node.clone()).alloc(running).alloc(ended).alloc(first.clone()).build();
    let neighbours = Neighbours::new(&state, node.id, true);
    assert_eq!(neighbours.in_the_way_of(&first), expected);
    assert_eq!(neighbours.in_the_way_of(&second), expected);
}

#[test]
fn a_later_push_names_a_lost_allocation_on_the_same_port() {
    let (job, node) = (Arc::new(job("web")), node(1));
    let with_port = |number: u32, value| {
        let mut alloc = Alloc { create_index: number.into(), ..alloc(&job, number, &node) };
        let (label, host_ip, host_network) = Default::default();
        alloc.assigned.ports =
            Box::new([AssignedPort { label, value, to: 0, host_ip, host_network, reserved: true }]);
        alloc
    };
    let lost = Alloc { desired: DesiredStatus::Stop, client: ClientStatus::Lost, ..with_port(1, 80) };
    let before = Builder::new().node(node.clone()).alloc(lost);
    let mut watch = AllocWatch::default();
    watch.next(&Arc::new(before.clone().build()), node.id, &Dirty::Anything).unwrap();

    let new = [with_port(2, 80), with_port(3, 81)].map(|new| Alloc { client: ClientStatus::Pending, ..new });
    let push = watch.next(&Arc::new(before.allocs(new).build()), node.id, &ids(&[2, 3])).unwrap();
    let victims: BTreeMap<_, _> = push.allocs.into_iter().map(|alloc| (alloc.id, alloc.victims)).collect();
    assert_eq!(
        victims,
        [(alloc_id("web", 2), vec![alloc_id("web", 1)]), (alloc_id("web", 3), vec![])].into()
    );
}
