//! Commands and changes of a job that must not start a second copy of an instance with `stop_on_client_after`.

use std::sync::Arc;

use control::alloc_watch::{AllocWatch, Dirty, changed_allocs};
use control::namespace_purge;
use model::{
    Alloc, AllocUpdate, ClientStatus, GANGS_ATTRIBUTE, Gang, Job, LifecycleHook, Namespace, Nanos, Node,
    RunState, TaskGroup, TaskState,
};
use state::{Change, Command, News};
use testkit::node_id;

use crate::cluster::Cluster;
use crate::cut_off::{add_hook, assert_waits, fall_silent, fenced, idle, lose, purge, stop_alloc};
use crate::notices::applied;
use crate::returns::{BOTH, SECOND, play, start};
use crate::servers::{add, add_node, stop};
use crate::twins::Twins;

/// The commands after which the instance gets an allocation that does not name its predecessor.
const FRESH_STARTS: [&str; 5] =
    ["stop and run", "purge and run", "scale to 0 and back", "rename", "rename and keep at 0"];

fn give(twins: &mut Twins, command: &str, original: &Alloc) {
    match command {
        "none" => {}
        "alloc stop" => stop_alloc(twins, original),
        "update" => twins.edit(),
        "stop and run" => stop(&mut twins.cluster, "db", 77),
        "purge and run" => purge(twins),
        "scale to 0 and back" => {
            twins.job.task_groups[0].count = 0;
            twins.submit();
            twins.job.task_groups[0].count = 1;
        }
        "rename" => "renamed".clone_into(&mut twins.job.task_groups[0].name),
        "rename and keep at 0" => {
            let mut old = twins.job.task_groups[0].clone();
            old.count = 0;
            "renamed".clone_into(&mut twins.job.task_groups[0].name);
            twins.job.task_groups.push(old);
        }
        _ => panic!("no such command: {command}"),
    }
    twins.submit();
}

#[test]
fn no_command_during_the_grace_starts_a_second_copy() {
    for command in ["none", "alloc stop", "update"].into_iter().chain(FRESH_STARTS) {
        let (mut twins, originals) = start(fenced(1));
        fall_silent(&mut twins);
        give(&mut twins, command, &originals[0]);
        assert_waits(&mut twins, command);
    }
}

#[test]
fn no_fresh_start_before_the_silence_is_noticed_starts_a_second_copy() {
    for command in FRESH_STARTS {
        let (mut twins, originals) = start(fenced(1));
        give(&mut twins, command, &originals[0]);
        assert_eq!(twins.homes(), [], "{command}");
        assert_waits(&mut twins, command);
    }
}

#[test]
fn a_fresh_start_follows_the_stop_on_a_connected_client() {
    for command in FRESH_STARTS {
        let (mut twins, originals) = start(fenced(1));
        give(&mut twins, command, &originals[0]);
        idle(&mut twins, &BOTH, 100);
        twins.end(&originals[0], false);
        assert_eq!(twins.live().len(), 1, "{command}: {}", twins.cluster.show("db"));
    }
}

#[test]
fn the_client_of_a_lost_allocation_is_told_how_long_it_has_left() {
    let (mut twins, originals) = start(fenced(1));
    let told = |twins: &Twins| {
        let push = AllocWatch::default().next(&twins.cluster.state, node_id(1), &Dirty::Anything);
        push.unwrap().allocs[0].awaited_for.map(|left| left.0 / Nanos::from_secs(1).0)
    };
    assert_eq!(told(&twins), None);

    lose(&mut twins, &originals[0]);
    for (seconds, left) in [(100, 208..=213), (300, 0..=0)] {
        idle(&mut twins, &SECOND, seconds);
        add_node(&mut twins.cluster, 3);
        assert!(left.contains(&told(&twins).unwrap()), "{:?}", told(&twins));
    }
}

#[test]
fn a_replacement_that_was_placed_before_the_silence_does_not_start() {
    let (mut twins, originals) = start(fenced(1));
    twins.drain(node_id(1), true);
    for (seconds, waits) in [(290, true), (100, false)] {
        idle(&mut twins, &SECOND, seconds);
        let push = AllocWatch::default().next(&twins.cluster.state, node_id(2), &Dirty::Anything);
        assert_eq!(
            push.unwrap().allocs.iter().map(|assignment| assignment.waits).collect::<Vec<_>>(),
            [waits]
        );

        let state = &twins.cluster.state;
        let followup = Change::Eval(state.alloc(originals[0].id).unwrap().followup_eval);
        let news = News { applied: applied(vec![followup]).into(), incomplete: false };
        let woken = changed_allocs(state, &news).unwrap().any(|(_, id)| id == twins.live()[0].id);
        assert_eq!(woken, !waits);
    }
}

#[test]
fn a_group_that_is_added_beside_it_does_not_wait() {
    let (mut twins, originals) = start(fenced(1));
    lose(&mut twins, &originals[0]);
    let mut added = twins.job.task_groups[0].clone();
    "added".clone_into(&mut added.name);
    twins.job.task_groups.push(added);
    twins.submit();
    assert_eq!(twins.live().iter().map(|alloc| &*alloc.group).collect::<Vec<_>>(), ["added"]);
}

#[test]
fn the_parts_of_a_split_group_all_wait() {
    for is_noticed in [false, true] {
        let (mut twins, originals) = start(fenced(2));
        if is_noticed {
            lose(&mut twins, &originals[0]);
        }
        let part = |name: &str| TaskGroup {
            name: name.to_owned(),
            count: 1,
            ..TaskGroup::clone(&twins.job.task_groups[0])
        };
        twins.job.task_groups = vec![part("primary"), part("replica")].into();
        twins.submit();
        twins.end(&originals[0], false);
        assert_eq!(twins.homes(), [], "noticed: {is_noticed}");
        twins.end(&originals[1], false);
        play(&mut twins, &BOTH, 5);
        assert_eq!(twins.live().len(), 2, "noticed: {is_noticed}");
    }
}

#[test]
fn a_renamed_group_waits_only_for_its_missing_numbers() {
    let (mut twins, originals) = start(fenced(2));
    lose(&mut twins, &originals[0]);
    give(&mut twins, "rename", &originals[0]);
    twins.end(&originals[0], false);
    assert_eq!(twins.homes(), [(0, node_id(2))]);
}

#[test]
fn groups_that_swap_their_counts_wait() {
    let mut job = fenced(1);
    let mut spare = job.task_groups[0].clone();
    (spare.name, spare.count) = ("spare".to_owned(), 0);
    job.task_groups.push(spare);
    let (mut twins, originals) = start(job);
    lose(&mut twins, &originals[0]);
    (twins.job.task_groups[0].count, twins.job.task_groups[1].count) = (0, 1);
    twins.submit();
    assert_waits(&mut twins, "swapped");
}

#[test]
fn the_poststop_task_of_a_waiting_heir_does_not_end_the_wait() {
    let mut job = fenced(1);
    add_hook(&mut job, "cleanup", LifecycleHook::Poststop);
    let (mut twins, _) = start(job);
    twins.drain(node_id(1), true);
    twins.cluster.pass(Nanos::from_secs(1));
    let heir = twins.live().remove(0);
    assert_eq!(heir.node, node_id(2));

    stop(&mut twins.cluster, "db", 77);
    let ran = TaskState { state: RunState::Dead, started_at: twins.cluster.now, ..TaskState::pending() };
    let tasks = Arc::new([("cleanup".into(), ran)].into_iter().collect());
    twins.report(&heir, AllocUpdate { tasks, ..testkit::update(heir.id, ClientStatus::Complete) });
    fall_silent(&mut twins);
    twins.submit();
    assert_waits(&mut twins, "poststop");
}

#[test]
fn a_group_that_becomes_a_gang_waits() {
    let (mut twins, originals) = start(fenced(1));
    let mut node = Node::clone(twins.node(node_id(2)));
    node.attributes.insert(GANGS_ATTRIBUTE.into(), "true".into());
    add(&mut twins.cluster, 22, node);
    lose(&mut twins, &originals[0]);
    twins.job.task_groups[0].disconnect = None;
    twins.job.task_groups[0].gang = Some(Gang::default());
    twins.submit();
    assert_waits(&mut twins, "gang");
}

#[test]
fn a_deleted_namespace_keeps_the_record_of_the_wait() {
    let job = Job { namespace: "team".to_owned(), ..fenced(1) };
    let mut twins = Twins { cluster: Cluster::new(1), job };
    let namespace = Namespace { name: "team".into(), ..Namespace::default() };
    twins.cluster.commit(Command::UpsertNamespace(namespace.into()));
    add_node(&mut twins.cluster, 1);
    twins.submit();
    play(&mut twins, &[1], 10);
    let original = twins.live().remove(0);
    lose(&mut twins, &original);
    purge(&mut twins);
    twins.cluster.commit(Command::DeleteNamespace("team".into()));

    for (seconds, left) in [(290, 1), (40, 0)] {
        play(&mut twins, &[], seconds);
        for command in namespace_purge::commands(&twins.cluster.state, "team") {
            twins.cluster.commit(command);
        }
        assert_eq!(namespace_purge::leftovers(&twins.cluster.state, "team").len(), left);
    }
}
