//! Dynamic volumes: ready while their node has them, kept while somebody uses them, held by sticky groups.

use model::{ClientStatus, DynamicVolume, HostVolume, Name, NodeStatus, VolumeCapability, VolumeRequest};
use state::apply::VolumeCommand;
use state::{Command, State, Table};
use testkit::{job, node, node_id};

use crate::world::World;

const ID: &str = "9f7977d8-c9ac-4656-8292-288f289ee280";

fn volume() -> DynamicVolume {
    let capability =
        VolumeCapability { attachment_mode: "file-system".into(), access_mode: "single-node-writer".into() };
    DynamicVolume {
        id: ID.to_owned(),
        name: "data".to_owned(),
        namespace: "default".to_owned(),
        node_id: node_id(0).to_string(),
        capabilities: vec![capability],
        ..DynamicVolume::default()
    }
}

/// Node 0 registers, with the volume or without.
fn register(world: &mut World, with_volume: bool) {
    let mut node = node(0);
    if with_volume {
        let volume = HostVolume { path: "/v".into(), id: ID.into(), ..HostVolume::default() };
        node.host_volumes.insert("data".into(), volume);
    }
    world.done(Command::RegisterNode { node: Box::new(node), evals: Vec::new() });
}

fn state_of(world: &World) -> &str {
    &world.state.volume(ID).expect("volume").state
}

fn delete() -> Command {
    Command::Volume(VolumeCommand::Delete { namespace: "default".into(), id: ID.into() })
}

#[test]
fn a_volume_is_in_the_pool_that_its_node_is_in_now() {
    let volume = DynamicVolume { node_pool: "old".to_owned(), ..volume() };
    assert_eq!(World::with_nodes(1).state.volume_pool(&volume), "default");
    assert_eq!(World::with_nodes(0).state.volume_pool(&volume), "old");
}

#[test]
fn a_volume_is_ready_while_its_node_has_it() {
    for before in [false, true] {
        let mut world = World::with_nodes(2);
        if before {
            register(&mut world, true);
            let offered = &world.state.node(node_id(0)).expect("node").host_volumes["data"];
            assert_eq!(offered.terms, None);
        }
        world.done(Command::Volume(VolumeCommand::Upsert(Box::new(volume()))));
        assert_eq!(state_of(&world), if before { "ready" } else { "pending" });
        register(&mut world, true);
        assert_eq!(state_of(&world), "ready");
        let offered = &world.state.node(node_id(0)).expect("node").host_volumes["data"];
        assert_eq!(offered.terms.as_ref().map(|terms| &*terms.namespace), Some("default"));
        let down = NodeStatus::Down;
        world.done(Command::SetNodeStatus {
            id: node_id(0),
            status: down,
            awaited: false,
            event: None,
            evals: Vec::new(),
        });
        assert_eq!(state_of(&world), "unavailable");
        register(&mut world, true);
        assert_eq!(state_of(&world), "ready");
        register(&mut world, false);
        assert_eq!(state_of(&world), "unavailable");
        world.done(Command::PurgeNodes { ids: vec![node_id(0)], evals: Vec::new() });
        world.done(delete());
        assert_eq!(world.state.indexes.of(Table::Volumes), world.state.index);
        assert_eq!(world.refused(delete()).to_string(), format!("volume {ID} not found"));
    }
}

#[test]
fn a_volume_in_use_stays_and_a_sticky_group_holds_on_to_it() {
    let mut world = World::with_nodes(2);
    world.done(Command::Volume(VolumeCommand::Upsert(Box::new(volume()))));
    register(&mut world, true);
    let twin = DynamicVolume { id: "other".to_owned(), ..volume() };
    assert!(
        world
            .refused(Command::Volume(VolumeCommand::Upsert(Box::new(twin))))
            .to_string()
            .contains("another volume")
    );
    let mut web = job("web");
    let ask = VolumeRequest {
        name: "data".to_owned(),
        volume_type: "host".into(),
        source: "data".to_owned(),
        sticky: true,
        ..VolumeRequest::default()
    };
    web.task_groups[0].volumes.insert("data".to_owned(), ask);
    let ids = world.run(web.clone(), &[node_id(0)]);
    let text = format!("volume {ID} in use by allocations: [{}]", ids[0]);
    assert_eq!(world.refused(delete()).to_string(), text);
    let claims: Vec<_> = world.state.volume_claims().cloned().collect();
    assert_eq!((claims.len(), claims[0].alloc_id.clone()), (1, ids[0].to_string()));

    let mut bytes = Vec::new();
    world.state.write_snapshot(&mut bytes).expect("written");
    let read = State::read_snapshot(&mut bytes.as_slice()).expect("read");
    assert_eq!((read.hash(), read.volume_claims().count()), (world.state.hash(), 1));

    world.report(&ids, ClientStatus::Complete);
    world.done(Command::Volume(VolumeCommand::Release(Name::from(claims[0].id.as_str()))));
    let again = Command::Volume(VolumeCommand::Release(Name::from(claims[0].id.as_str())));
    assert!(world.refused(again).to_string().contains("not found"));
    world.done(delete());
}

#[test]
fn a_namespace_with_volumes_stays() {
    let mut world = World::with_nodes(1);
    let team = model::Namespace { name: "team".to_owned(), ..model::Namespace::default() };
    let mut volume = volume();
    volume.namespace = "team".to_owned();
    let refused = world.refused(Command::Volume(VolumeCommand::Upsert(Box::new(volume.clone()))));
    assert_eq!(refused.to_string(), "namespace \"team\" not found");
    world.done(Command::UpsertNamespace(Box::new(team)));
    world.done(Command::Volume(VolumeCommand::Upsert(Box::new(volume))));
    let refused = world.refused(Command::DeleteNamespace("team".into()));
    assert_eq!(refused.to_string(), "namespace \"team\" has host volumes");
}
