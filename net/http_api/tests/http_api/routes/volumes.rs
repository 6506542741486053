//! Dynamic volumes are made, read and deleted as recorded; storage plugins are not there, and said so.

use futures::FutureExt as _;
use model::{HostVolume, Name};
use serde_json::json;
use state::Command;

use super::populate::World;
use super::replay::Recording;
use super::shapes::check;
use super::stream::first_batch;

/// The node says that it has a volume.
fn offer(world: &World, name: &str, id: &str) {
    let state = http_api::Watch::snapshot(&*world.fake);
    let mut node = model::Node::clone(state.nodes().next().unwrap());
    let volume = HostVolume { path: "/v/1".into(), id: id.into(), ..HostVolume::default() };
    node.host_volumes.insert(Name::from(name), volume);
    world.fake.apply(Command::RegisterNode { node: Box::new(node), evals: Vec::new() });
}

async fn world() -> World {
    let world = World::populated().await;
    let state = http_api::Watch::snapshot(&*world.fake);
    let mut node = model::Node::clone(state.nodes().next().unwrap());
    node.attributes.insert("plugins.host_volume.mkdir.version".into(), "0.0.1".into());
    node.host_volumes.insert("shared-data".into(), HostVolume::default());
    world.fake.apply(Command::RegisterNode { node: Box::new(node), evals: Vec::new() });
    world
}

#[tokio::test]
async fn volumes_read_as_recorded() {
    let world = world().await;
    let body = json!({ "Volume": {
        "Name": "dyn-vol", "PluginID": "mkdir", "RequestedCapacityMinBytes": 10485760,
        "RequestedCapacityMaxBytes": 20971520,
        "RequestedCapabilities": [{ "AccessMode": "single-node-writer", "AttachmentMode": "file-system" }],
    }});
    let made = world.put("/v1/volume/host/create", &body).await.json();
    let id = made["Volume"]["ID"].as_str().unwrap().to_owned();
    offer(&world, "dyn-vol", &id);
    world.run_file("pod").await;
    world.settle();
    let node = made["Volume"]["NodeID"].as_str().unwrap();
    let one = format!("/v1/volume/host/{id}");
    let on_node = format!("/v1/volumes?type=host&node_id={node}");
    check(
        &world,
        &[
            ("394-search-volumes", ""),
            ("396-volumes-list-host", ""),
            ("397-volumes-list-csi", ""),
            ("399-volumes-list-badtype", ""),
            ("400-volumes-host-get", &one),
            ("402-volumes-host-node", &on_node),
            ("403-volumes-csi-404", ""),
            ("405-volumes-host-create", ""),
            ("406-volumes-host-create-bad", ""),
            ("409-volumes-claims", ""),
            ("411-volumes-external-noplugin", ""),
            ("412-volumes-snapshots", ""),
            ("414-volumes-plugins-notype", ""),
            ("415-volumes-plugin-404", ""),
            ("417-volumes-csi-detach-nonode", ""),
            ("418-volumes-host-register", ""),
        ],
    )
    .await;
    assert_eq!(world.get(&one).await.json()["State"], "ready");
    assert_eq!(world.get("/v1/volumes").await.json(), json!([]));

    let refused = world.ask("DELETE", &one, None).await;
    let recorded = Recording::load("408-volumes-host-delete-inuse");
    let words = |text: &str| text.split(' ').filter(|word| !word.contains('-')).count();
    assert_eq!((refused.status, words(&refused.text)), (500, words(recorded.body().as_str().unwrap())));
    assert!(refused.text.starts_with(&format!("volume {id} in use by allocations: [")), "{}", refused.text);
}

#[tokio::test]
async fn a_volume_is_in_use_until_its_allocations_have_stopped() {
    let world = world().await;
    let made = world.put("/v1/volume/host/create", &json!({ "Volume": { "Name": "dyn-vol" } })).await.json();
    let id = made["Volume"]["ID"].as_str().unwrap();
    offer(&world, "dyn-vol", id);
    world.run_file("pod").await;
    world.settle();

    assert_eq!(world.ask("DELETE", "/v1/job/pod", None).await.status, 200);
    world.schedule();
    let path = format!("/v1/volume/host/{id}?force=true");
    let refused = world.ask("DELETE", &path, None).await;
    assert!(refused.text.contains("in use by allocations"), "{}", refused.text);

    let state = http_api::Watch::snapshot(&*world.fake);
    let updates = state.allocs().map(|alloc| testkit::update(alloc.id, model::ClientStatus::Complete));
    world.fake.apply(Command::UpdateAllocs { updates: updates.collect(), evals: Vec::new() });
    assert_eq!(world.ask("DELETE", &path, None).await.status, 200);
}

#[tokio::test]
async fn a_volume_is_recorded_even_if_its_creator_hangs_up() {
    let world = world().await;
    let before = world.get("/v1/volumes?type=host").await;

    let body = json!({ "Volume": { "Name": "slow" } });
    assert!(world.put("/v1/volume/host/create", &body).now_or_never().is_none());

    let after = world.get(&format!("/v1/volumes?type=host&index={}&wait=60s", before.index)).await;
    assert_eq!(after.json()[0]["Name"], "slow");
}

#[tokio::test]
async fn a_volume_that_only_its_node_knows_is_adopted() {
    for (action, id) in [("create", ""), ("create", "old"), ("register", ""), ("register", "old")] {
        let world = world().await;
        offer(&world, "db", "old");
        let mut body = json!({ "Volume": { "ID": id, "Name": "db", "HostPath": "/v/1" } });
        if action == "register" {
            body["Volume"]["NodeID"] = world.get("/v1/nodes").await.json()[0]["ID"].clone();
        }
        let answer = world.put(&format!("/v1/volume/host/{action}"), &body).await;
        assert!(answer.text.contains("adopted the existing volume"), "{action} {id}: {}", answer.text);
        assert_eq!(world.get("/v1/volume/host/old").await.json()["State"], "ready");
    }
}

#[tokio::test]
async fn a_moved_volume_is_shown_and_guarded_at_its_new_path() {
    let world = world().await;
    let body = json!({ "Volume": { "Name": "db", "Parameters": { "path": "/old" } } });
    let made = world.put("/v1/volume/host/create", &body).await.json();
    let id = made["Volume"]["ID"].as_str().unwrap();
    offer(&world, "db", id);
    assert_eq!(world.get(&format!("/v1/volume/host/{id}")).await.json()["HostPath"], "/v/1");

    world.put("/v1/namespace/rival", &json!({ "Name": "rival" })).await;
    let node = &made["Volume"]["NodeID"];
    let body = json!({ "Volume": { "Name": "b", "Namespace": "rival", "NodeID": node, "HostPath": "/v/1" } });
    let refused = world.put("/v1/volume/host/register", &body).await.text;
    assert!(refused.contains("overlaps"), "{refused}");
}

#[tokio::test]
async fn a_refused_update_leaves_a_moved_volume_at_its_new_path() {
    let world = world().await;
    let body = json!({ "Volume": { "Name": "db", "Parameters": { "path": "/old" } } });
    let made = world.put("/v1/volume/host/create", &body).await.json();
    let (id, node) = (made["Volume"]["ID"].as_str().unwrap(), &made["Volume"]["NodeID"]);
    offer(&world, "db", id);
    world.put("/v1/namespace/rival", &json!({ "Name": "rival" })).await;
    let body =
        json!({ "Volume": { "Name": "b", "Namespace": "rival", "NodeID": node, "HostPath": "/theirs" } });
    world.put("/v1/volume/host/register", &body).await;

    world.fake.take_node_calls();
    let body = json!({ "Volume": { "ID": id, "Name": "db", "Parameters": { "path": "/theirs" } } });
    let refused = world.put("/v1/volume/host/create", &body).await.text;
    assert!(refused.contains("overlaps"), "{refused}");
    let calls = world.fake.take_node_calls();
    let (_, undone) = calls.split_once("/register").expect("the update is undone");
    assert!(undone.contains(r#""HostPath":"/v/1""#), "{undone}");
}

#[tokio::test]
async fn a_refused_adoption_puts_the_path_back_and_deletes_nothing() {
    let world = world().await;
    offer(&world, "db", "old");
    let body = json!({ "Volume": { "Name": "db", "Parameters": { "path": "/empty" } } });
    let refused = world.put("/v1/volume/host/create", &body).await.text;
    assert!(refused.contains(r#"its path is "/v/1""#), "{refused}");
    let calls = world.fake.take_node_calls();
    assert!(calls.contains(r#""HostPath":"/v/1""#) && !calls.contains("/delete"), "{calls}");
}

#[tokio::test]
async fn a_refused_registration_does_not_run_its_plugin() {
    let world = world().await;
    let node = world.get("/v1/nodes").await.json()[0]["ID"].clone();
    let [first, second] = ["/srv/a", "/srv/b"].map(
        |path| json!({ "Volume": { "Name": "db", "NodeID": node, "PluginID": "mkdir", "HostPath": path } }),
    );
    let path = "/v1/volume/host/register";
    tokio::join!(world.put(path, &first), world.put(path, &second));
    let calls = world.fake.take_node_calls();
    let (_, undone) = calls.split_once("/delete").expect("one of them is undone");
    assert!(undone.contains(r#""PluginID":"""#), "{undone}");
}

#[tokio::test]
async fn a_volume_that_nobody_uses_is_deleted() {
    let world = world().await;
    let made = Recording::load("405-volumes-host-create").send(&world, None).await.json();
    let path = format!("/v1/volume/host/{}", made["Volume"]["ID"].as_str().unwrap());
    let twice = Recording::load("405-volumes-host-create").send(&world, None).await;
    assert_eq!((twice.status, twice.text.contains("another volume")), (500, true), "{}", twice.text);
    let deleted = Recording::load("420-volumes-host-delete");
    let answer = deleted.send(&world, Some(&path)).await;
    assert_eq!((answer.status, answer.json()["Index"].as_u64()), (200, Some(answer.index)));
    assert_eq!(world.get(&path).await.status, 404);
    let events = first_batch(&world, &format!("topic=HostVolume&index={}", answer.index)).await;
    assert_eq!(events[0]["Type"], "HostVolumeDeleted");
    assert_eq!(events[0]["Payload"]["Volume"]["Name"], made["Volume"]["Name"]);
    assert_eq!(world.put("/v1/client/volume/create", &json!({})).await.status, 403, "only servers may");
    assert_eq!(world.get("/v1/client/foreign/report").await.status, 403, "only servers may");
    assert_eq!(world.put("/v1/tls/renewal", &json!({})).await.status, 403, "only agents may");
}

#[tokio::test]
async fn a_volume_of_a_plugin_is_registered_and_shown_with_its_plugin() {
    let world = world().await;
    let way = json!({ "AccessMode": "multi-node-multi-writer", "AttachmentMode": "file-system" });
    let required = json!([{ "Segments": { "rack": "r1" } }]);
    let volume = json!({ "Volumes": [{
        "ID": "v", "PluginID": "ebs", "RequestedCapabilities": [way],
        "MountOptions": { "FSType": "ext4", "MountFlags": ["password=x"] },
        "RequestedTopologies": { "Required": required },
    }] });
    assert!(world.put("/v1/volume/csi/v", &volume).await.text.contains("no CSI plugin named: ebs"));
    let state = http_api::Watch::snapshot(&*world.fake);
    let node = testkit::with_csi_plugin(model::Node::clone(state.nodes().next().unwrap()));
    world.fake.apply(Command::RegisterNode { node: Box::new(node), evals: Vec::new() });
    let wrong = json!({ "Volumes": [{ "ID": "v", "PluginID": "ebs" }] });
    let refused = world.put("/v1/volume/csi/v", &wrong).await.text;
    assert_eq!(refused, "volume validation failed: must include at least one capability");
    assert_eq!(world.put("/v1/volume/csi/v", &volume).await.status, 200);
    assert_eq!(world.put("/v1/volume/csi/v", &volume).await.status, 200, "registering again updates it");
    let mut other = volume.clone();
    other["Volumes"][0]["ExternalID"] = "other".into();
    let refused = world.put("/v1/volume/csi/v", &other).await.text;
    assert_eq!(refused, "volume validation failed: external_id cannot be changed");

    let listed = &world.get("/v1/volumes?type=csi&plugin_id=ebs").await.json()[0];
    assert_eq!(
        (&listed["ID"], &listed["Schedulable"], &listed["NodesHealthy"]),
        (&json!("v"), &json!(true), &json!(1))
    );
    let one = world.get("/v1/volume/csi/v").await.json();
    assert_eq!((&one["Topologies"], &one["MountOptions"]["MountFlags"]), (&required, &json!(["[REDACTED]"])));
    let plugin = world.get("/v1/plugin/csi/ebs").await.json();
    assert_eq!(plugin["Nodes"].as_object().unwrap().len(), 1);
    assert_eq!(world.get("/v1/plugins?type=csi").await.json()[0]["ID"], "ebs");
    let found = world.put("/v1/search", &json!({ "Prefix": "", "Context": "volumes" })).await.json();
    assert_eq!(found["Matches"]["volumes"], json!(["v"]));

    let made = world.put("/v1/volume/csi/w/create", &volume).await;
    assert!(made.text.contains("has no controller"), "{}", made.text);
    assert_eq!(world.ask("DELETE", "/v1/volume/csi/v/detach?node=n", None).await.status, 200);
    assert_eq!(world.ask("DELETE", "/v1/volume/csi/v", None).await.status, 200);
    assert_eq!(world.get("/v1/volume/csi/v").await.status, 404);
}
