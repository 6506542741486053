//! Volumes of storage plugins: mounted where the plugin can, and shared as their access modes say.

use model::{ClientStatus, CsiNodePlugin, CsiTopology, CsiVolume, Job, NodeId};
use scheduler::verify;
use state::Command;
use state::apply::CsiCommand;
use testkit::{asking_csi, csi_volume, node, node_id, update, with_csi_plugin};

use crate::volumes::World;

/// Two nodes with a plugin, and its volume `disk`.
fn world(modes: &[&str]) -> World {
    let mut world = World::new();
    for number in 0..2 {
        offer(&mut world, number, |_| {});
    }
    register(&mut world, csi_volume("disk", modes));
    world
}

fn register(world: &mut World, volume: CsiVolume) {
    world.apply(Command::Csi(CsiCommand::Register(vec![volume])));
}

/// Registers a node again, with a plugin that is changed so.
fn offer(world: &mut World, number: u64, change: impl Fn(&mut CsiNodePlugin)) {
    let mut node = with_csi_plugin(node(number));
    node.csi_plugins.values_mut().for_each(change);
    world.apply(Command::RegisterNode { node: Box::new(node), evals: Vec::new() });
}

/// One allocation of a job that asks for the volume `disk`.
fn asking(id: &str, mode: &str) -> Job {
    let mut job = asking_csi(testkit::job(id), "disk", mode);
    (job.update, job.task_groups[0].update, job.task_groups[0].count) = (None, None, 1);
    job
}

/// Returns the reasons why no node takes a job, each with its number of nodes.
fn refused(world: &mut World, job: Job) -> Vec<String> {
    let key = job.key();
    assert_eq!(world.place(job), None);
    let blocked = world.0.evals_of_job(&key).find(|eval| eval.awaits_csi).expect("it waits");
    let filtered = &blocked.failed.values().next().expect("a failure").pass.constraint_filtered;
    filtered.iter().map(|(reason, nodes)| format!("{nodes} × {reason}")).collect()
}

#[test]
fn a_node_needs_the_volume_and_a_plugin_that_can_mount_it() {
    const MODE: &str = "multi-node-multi-writer";
    let mut bare = World::new();
    assert_eq!(refused(&mut bare, asking("web", MODE)), ["2 × missing CSI volume(s) disk"]);
    register(&mut bare, csi_volume("disk", &[MODE]));
    assert_eq!(refused(&mut bare, asking("api", MODE)), ["2 × CSI plugin ebs is missing from client"]);

    let mut world = world(&[MODE]);
    offer(&mut world, 0, |plugin| plugin.healthy = false);
    assert_eq!(world.place(asking("web", MODE)), Some(node_id(1)));
    offer(&mut world, 1, |plugin| plugin.healthy = false);
    assert_eq!(refused(&mut world, asking("api", MODE)), ["2 × CSI plugin ebs is unhealthy on client"]);

    let place = CsiTopology { segments: [("rack".to_owned(), "r1".to_owned())].into() };
    register(&mut world, CsiVolume { topologies: vec![place], ..csi_volume("near", &[MODE]) });
    let near = |id| asking_csi(testkit::job(id), "near", MODE);
    offer(&mut world, 0, |_| {});
    offer(&mut world, 1, |_| {});
    assert_eq!(refused(&mut world, near("far")), ["2 × did not meet topology requirement"]);
    offer(&mut world, 1, |plugin| _ = plugin.topology.insert("rack".into(), "r1".into()));
    assert_eq!(world.place(near("here")), Some(node_id(1)));
}

#[test]
fn a_plugin_mounts_no_more_volumes_than_it_can() {
    const MODE: &str = "single-node-writer";
    let mut world = world(&[MODE]);
    for number in 0..2 {
        offer(&mut world, number, |plugin| plugin.max_volumes = 1);
        register(&mut world, csi_volume(&format!("own[{number}]"), &[MODE]));
    }
    register(&mut world, csi_volume("own[2]", &[MODE]));
    let mut job = asking_csi(testkit::job("web"), "own", MODE);
    job.task_groups[0].volumes.values_mut().for_each(|ask| ask.per_alloc = true);
    job.task_groups[0].count = 3;
    let outcome = world.plan(job);
    let placed = outcome.plan.placements.iter().flat_map(|run| &run.placements);
    let mut nodes: Vec<NodeId> = placed.map(|placement| placement.node).collect();
    nodes.dedup();
    assert_eq!(nodes.len(), 2, "one volume each");
    let filtered = &outcome.eval.failed.values().next().expect("a failure").pass.constraint_filtered;
    assert_eq!(filtered.get("CSI plugin ebs has the maximum number of volumes on client"), Some(&2));
}

#[test]
fn other_jobs_share_a_volume_as_its_access_mode_says() {
    let taken = "CSI volume disk has exhausted its available writer claims";
    for mode in ["single-node-writer", "single-node-single-writer", "multi-node-single-writer"] {
        let mut world = world(&[mode]);
        world.place(asking("first", mode)).expect("the volume is free");
        assert_eq!(refused(&mut world, asking("second", mode)), [format!("2 × {taken}")], "{mode}");
        let mut reader = asking("reader", mode);
        reader.task_groups[0].volumes.values_mut().for_each(|ask| ask.read_only = true);
        assert!(world.place(reader).is_some(), "{mode}");
    }
    for mode in ["multi-node-multi-writer", "single-node-multi-writer", "multi-node-reader-only"] {
        let mut world = world(&[mode]);
        let nodes = ["first", "second", "third", "fourth"].map(|id| world.place(asking(id, mode)));
        assert!(nodes.iter().all(Option::is_some), "{mode}");
        if mode.starts_with("single") {
            assert!(nodes.iter().all(|node| *node == nodes[0]), "one node has it at a time");
        }
    }
    let mut world = world(&["multi-node-reader-only"]);
    let read_only = ["2 × CSI volume disk is unschedulable or is read-only"];
    assert_eq!(refused(&mut world, asking("writer", "single-node-writer")), read_only);
}

#[test]
fn a_volume_is_free_again_when_the_client_is_done_with_it() {
    const MODE: &str = "single-node-writer";
    let mut world = world(&[MODE]);
    let mut first = asking("first", MODE);
    world.place(first.clone()).expect("the volume is free");
    // Its own job may go on with it.
    first.task_groups[0].tasks[0].env.insert("A".to_owned(), "b".to_owned());
    assert!(world.place(first.clone()).is_some());
    assert_eq!(world.0.allocs_of_job(&first.key()).count(), 2);
    let updates =
        world.0.allocs_of_job(&first.key()).map(|alloc| update(alloc.id, ClientStatus::Complete)).collect();
    world.apply(Command::UpdateAllocs { updates, evals: Vec::new() });
    assert!(world.place(asking("second", MODE)).is_some());
}

#[test]
fn of_two_plans_for_one_writer_the_second_is_rejected() {
    const MODE: &str = "single-node-writer";
    let mut world = world(&[MODE]);
    let first = world.plan(asking("first", MODE)).plan;
    let second = world.plan(asking("second", MODE)).plan;
    assert!(verify(&world.0, second.clone(), &[]).is_complete());
    let verified = verify(&world.0, second, std::slice::from_ref(&first));
    assert_eq!((verified.rejected.len(), verified.repaired), (1, 0));
    assert!(
        verify(&world.0, first.clone(), std::slice::from_ref(&first)).is_complete(),
        "its own job does not keep it off"
    );
}

/// A writer, and a second group on the same volume.
fn two_groups(count: i64, read_only: bool) -> Job {
    let mut job = asking("db", "single-node-writer");
    let mut second = model::TaskGroup { name: "second".to_owned(), count, ..job.task_groups[0].clone() };
    second.volumes.values_mut().for_each(|ask| ask.read_only = read_only);
    job.task_groups.push(second);
    job
}

fn occupied(world: &World) -> Vec<NodeId> {
    world.0.allocs().filter(|alloc| !alloc.is_terminal()).map(|alloc| alloc.node).collect()
}

#[test]
fn the_users_of_a_single_node_volume_in_one_job_start_and_move_together() {
    for writers in [0, 1] {
        let mut world = world(&["single-node-writer"]);
        let mut job = two_groups(3 - writers, true);
        job.task_groups[0].count = writers;
        let first = world.place(job.clone()).unwrap();
        assert_eq!(occupied(&world), [first; 3]);

        let (ltarget, rtarget) = ("${node.unique.id}".to_owned(), first.to_string());
        job.constraints.push(model::Constraint { ltarget, rtarget, operand: "!=".into() });
        let second = world.place(job).unwrap();
        assert_ne!(first, second);
        assert_eq!(occupied(&world), [second; 3]);
    }
}

#[test]
fn a_second_writer_of_the_same_job_waits_in_the_queue() {
    let mut world = world(&["single-node-writer"]);
    world.place(two_groups(1, false));
    assert_eq!(occupied(&world).len(), 1);
    assert!(world.0.evals().any(|eval| eval.awaits_csi));
}

#[test]
fn no_user_of_a_single_node_volume_moves_while_another_has_to_stay() {
    for too_large in [0, 1] {
        let mut world = world(&["single-node-writer"]);
        let mut job = two_groups(1, true);
        let first = world.place(job.clone()).unwrap();

        let (ltarget, rtarget) = ("${node.unique.id}".to_owned(), first.to_string());
        job.constraints.push(model::Constraint { ltarget, rtarget, operand: "!=".into() });
        job.task_groups[too_large].tasks[0].resources.as_mut().unwrap().cpu = 1_000_000;
        world.place(job);
        assert_eq!(occupied(&world), [first; 2]);
        assert!(world.0.evals().any(|eval| eval.awaits_csi));
    }
}
