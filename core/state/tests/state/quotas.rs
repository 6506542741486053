//! Quotas: kept while namespaces are held to them, counted along, and checked when variables and volumes are written.

use model::{
    Blob, DynamicVolume, Namespace, Quota, QuotaLimit, QuotaResources, QuotaSpec, QuotaStorage, RootKeyId,
    Sealed, VariableKey,
};
use state::apply::{QuotaCommand, VariableCommand, VolumeCommand};
use state::{ApplyError, Command, State};
use testkit::{job, node_id};

use crate::world::World;

/// A quota of 1 MiB of variables and 10 MiB of volumes.
fn upsert(name: &str) -> Command {
    let storage = QuotaStorage { variables_mb: 1, host_volumes_mb: 10 };
    let region_limit = QuotaResources { storage, ..QuotaResources::default() };
    let limit = QuotaLimit { region: "global".to_owned(), region_limit, ..QuotaLimit::default() };
    let spec = QuotaSpec { name: name.to_owned(), limits: vec![limit], ..QuotaSpec::default() };
    Command::Quota(QuotaCommand::Upsert(Box::new(Quota { spec, region: "global".into() })))
}

/// Holds a namespace to a quota.
pub(crate) fn hold(namespace: &str, quota: &str) -> Command {
    let (name, quota) = (namespace.to_owned(), quota.to_owned());
    Command::UpsertNamespace(Box::new(Namespace { name, quota, ..Namespace::default() }))
}

/// Holds all jobs of a world to a quota.
pub(crate) fn hold_all(world: &mut World) {
    world.done(upsert("team"));
    world.done(hold("default", "team"));
}

#[test]
fn a_namespace_needs_its_quota_and_keeps_it() {
    let mut world = World::with_nodes(1);
    assert_eq!(world.refused(hold("default", "team")), ApplyError::QuotaNotFound("team".into()));
    world.run(job("web"), &[node_id(0), node_id(0)]);
    hold_all(&mut world);
    assert_eq!(world.state.quota_use("team").memory_mb, 512);
    let delete = || Command::Quota(QuotaCommand::Delete("team".into()));
    let in_use = ApplyError::QuotaInUse { quota: "team".into(), namespace: "default".into() };
    assert_eq!(world.refused(delete()), in_use);

    let mut bytes = Vec::new();
    world.state.write_snapshot(&mut bytes).unwrap();
    let read = State::read_snapshot(&mut bytes.as_slice()).unwrap();
    assert_eq!(read.quota_use("team"), world.state.quota_use("team"));

    world.done(hold("default", ""));
    assert_eq!(world.state.quota_use("team").memory_mb, 0);
    world.done(delete());
    assert_eq!(world.refused(delete()), ApplyError::QuotaNotFound("team".into()));
}

#[test]
fn variables_of_all_namespaces_of_a_quota_count_together() {
    let mut world = World::new();
    hold_all(&mut world);
    world.done(hold("other", "team"));
    let write = |namespace: &str, bytes: usize| {
        let items = Sealed { key: RootKeyId(1), data: Blob::from(vec![0; bytes]) };
        let key = VariableKey::new(namespace, "a");
        Command::Variables(Box::new(VariableCommand::Write { key, items, cas: None, lock: None }))
    };
    let half = 1 << 19;
    assert!(world.apply(write("default", half)).reply.is_ok());
    assert!(world.apply(write("other", half)).reply.is_ok());
    let refused = world.refused(write("other", half + 1)).to_string();
    assert_eq!(refused, "quota \"team\": variables exhausted (1048577 bytes needed > 1048576 limit)");
    assert!(world.apply(write("other", half - 1)).reply.is_ok());
}

#[test]
fn a_volume_that_exceeds_the_quota_is_not_stored() {
    let mut world = World::with_nodes(1);
    hold_all(&mut world);
    let store = |id: &str, mebibytes: i64| {
        let volume = DynamicVolume {
            id: id.to_owned(),
            name: id.to_owned(),
            namespace: "default".to_owned(),
            node_id: node_id(0).to_string(),
            capacity_bytes: mebibytes << 20,
            ..DynamicVolume::default()
        };
        Command::Volume(VolumeCommand::Upsert(Box::new(volume)))
    };
    world.done(store("a", 6));
    let refused = world.refused(store("b", 5)).to_string();
    assert_eq!(refused, "quota \"team\": host volumes exhausted (11534336 bytes needed > 10485760 limit)");
    world.done(store("b", 4));
    world.done(store("a", 5));
}
