//! Volumes of storage plugins: registered together or not at all, and forgotten when no allocation has them.

use model::{ClientStatus, CsiVolume, Namespace};
use state::apply::CsiCommand;
use state::{ApplyError, Change, Command, State};
use testkit::{asking_csi, csi_volume, node_id};

use crate::world::World;

const MODE: &str = "single-node-writer";

fn register(ids: &[&str]) -> Command {
    Command::Csi(CsiCommand::Register(ids.iter().map(|id| csi_volume(id, &[MODE])).collect()))
}

fn deregister(namespace: &str, id: &str) -> Command {
    Command::Csi(CsiCommand::Deregister { namespace: namespace.into(), id: id.into() })
}

#[test]
fn a_volume_stays_while_an_allocation_has_it() {
    let mut world = World::with_nodes(1);
    let registered = world.done(register(&["db"]));
    assert_eq!(registered.changes, [Change::CsiVolume(("default".into(), "db".into()))]);
    assert_eq!(world.refused(register(&["new", "db"])), ApplyError::CsiVolumeExists("db".into()));
    assert_eq!(world.refused(register(&["new", "new"])), ApplyError::CsiVolumeExists("new".into()));
    assert_eq!(world.state.csi().volumes().count(), 1);

    let allocs = world.run(asking_csi(testkit::job("web"), "db", MODE), &[node_id(0)]);
    let on_node: Vec<&str> = world.state.csi().volumes_on(node_id(0)).map(|one| one.id.as_str()).collect();
    assert_eq!(on_node, ["db"]);
    let in_use = ApplyError::VolumeInUse { volume: "db".into(), allocs: allocs.clone() };
    assert_eq!(world.refused(deregister("default", "db")), in_use);

    let mut bytes = Vec::new();
    world.state.write_snapshot(&mut bytes).unwrap();
    let read = State::read_snapshot(&mut bytes.as_slice()).unwrap();
    assert_eq!(read.csi(), world.state.csi());

    world.report(&allocs, ClientStatus::Complete);
    assert_eq!(world.state.csi().volumes_on(node_id(0)).count(), 0);
    world.done(deregister("default", "db"));
    assert_eq!(world.refused(deregister("default", "db")), ApplyError::VolumeNotFound("db".into()));
}

#[test]
fn a_namespace_is_kept_for_its_volumes() {
    let mut world = World::new();
    let team = || CsiVolume { namespace: "team".to_owned(), ..csi_volume("db", &[MODE]) };
    let register = || Command::Csi(CsiCommand::Register(vec![team()]));
    assert_eq!(world.refused(register()), ApplyError::NamespaceNotFound("team".into()));
    let namespace = Namespace { name: "team".to_owned(), ..Namespace::default() };
    world.done(Command::UpsertNamespace(Box::new(namespace)));
    world.done(register());
    let delete = || Command::DeleteNamespace("team".into());
    assert_eq!(world.refused(delete()), ApplyError::NamespaceHasCsiVolumes("team".into()));
    world.done(deregister("team", "db"));
    world.done(delete());
}
