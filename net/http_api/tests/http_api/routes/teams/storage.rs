//! Storage that belongs to one namespace is refused to another. The walk covers the direct attempts.

use http_api::Watch;
use serde_json::{Value, json};

use super::cluster::Cluster;

fn with_capabilities(mut volume: Value) -> Value {
    volume["RequestedCapabilities"] =
        json!([{ "AccessMode": "single-node-writer", "AttachmentMode": "file-system" }]);
    volume
}

fn csi_volume(namespace: &str, key: &str, value: &str) -> Value {
    let mut volume = json!({ "ID": "new", "Namespace": namespace, "PluginID": "ebs" });
    volume[key] = value.into();
    with_capabilities(volume)
}

fn register(volumes: &[Value]) -> String {
    format!("PUT /v1/volume/csi/new?namespace=alpha {}", json!({ "Volumes": volumes }))
}

fn create(volume: &Value) -> String {
    format!("PUT /v1/volume/csi/new/create?namespace=alpha {}", json!({ "Volumes": [volume] }))
}

fn host_volume(action: &str, path: &str) -> String {
    let volume =
        json!({ "Name": "new", "NodeID": "$node", "HostPath": path, "Parameters": { "path": path } });
    format!("PUT /v1/volume/host/{action}?namespace=alpha {}", json!({ "Volume": with_capabilities(volume) }))
}

#[tokio::test]
async fn not_even_a_management_token_gives_storage_to_a_second_namespace() {
    let cluster = Cluster::new().await;
    let index = cluster.world.fake.snapshot().index;
    for request in [
        register(&[csi_volume("alpha", "ExternalID", "vol-bravo")]),
        register(&[csi_volume("alpha", "ID", "vol-bravo")]),
        register(&["alpha", "bravo"].map(|namespace| csi_volume(namespace, "ExternalID", "vol-spare"))),
        create(&csi_volume("alpha", "Name", "BRAVO")),
        create(&csi_volume("alpha", "CloneID", "vol-bravo")),
        create(&csi_volume("alpha", "SnapshotID", "snap-bravo")),
        host_volume("register", "/srv/bravo/idle/"),
        host_volume("register", "/srv/bravo/idle/inner"),
        host_volume("register", "/srv/alpha/..//bravo/./idle"),
        host_volume("register", "/srv"),
        host_volume("create", "/srv/bravo/idle"),
    ] {
        let answer = cluster.send(&cluster.root, &cluster.alpha.fill(&request)).await;
        assert!(answer.text.contains("of another namespace"), "{request}: {}", answer.text);
    }
    assert_eq!(cluster.world.fake.snapshot().index, index);

    cluster.manage(&cluster.alpha.fill(&host_volume("register", "/srv/bravo/idle-too"))).await;
}

#[tokio::test]
async fn of_two_simultaneous_claims_one_wins() {
    let cluster = Cluster::new().await;
    let requests = ["alpha", "bravo"].map(|namespace| create(&csi_volume(namespace, "Name", "same")));

    let answers =
        tokio::join!(cluster.send(&cluster.root, &requests[0]), cluster.send(&cluster.root, &requests[1]));
    let mut answers = <[_; 2]>::from(answers);
    answers.sort_by_key(|answer| answer.status);
    assert_eq!(answers[0].status, 200);
    assert!(
        answers[1].status != 200 && answers[1].text.contains("of another namespace"),
        "{}",
        answers[1].text
    );
}

#[tokio::test]
async fn deregistered_storage_can_move_to_another_namespace() {
    let cluster = Cluster::new().await;
    cluster.manage("DELETE /v1/volume/csi/csi-bravo?namespace=bravo").await;

    let request = register(&[csi_volume("alpha", "ExternalID", "vol-bravo")]);
    assert_eq!(cluster.send(&cluster.alpha.token, &request).await.status, 200);
}

#[tokio::test]
async fn storage_that_is_shared_already_can_still_be_updated() {
    let cluster = Cluster::new().await;
    let volume = csi_volume("alpha", "ExternalID", "vol-bravo");
    let stored = model::CsiVolumeDraft::from_json(&volume).unwrap().resolve();
    cluster.world.fake.apply(state::Command::Csi(state::apply::CsiCommand::Register(vec![stored])));

    assert_eq!(cluster.send(&cluster.alpha.token, &register(&[volume])).await.status, 200);
}

#[tokio::test]
async fn the_snapshot_of_a_deleted_volume_is_left_to_operators() {
    let cluster = Cluster::new().await;
    cluster.manage("DELETE /v1/volume/csi/csi-bravo/delete?namespace=bravo").await;

    let restore = create(&csi_volume("alpha", "SnapshotID", "snap-bravo"));
    for request in
        [&restore, "DELETE /v1/volumes/snapshot?namespace=alpha&plugin_id=ebs&snapshot_id=snap-bravo"]
    {
        let answer = cluster.send(&cluster.alpha.token, request).await;
        assert!(answer.text.contains("cannot be traced"), "{request}: {}", answer.text);
        cluster.manage(request).await;
    }
}

#[tokio::test]
async fn adopting_a_host_volume_takes_the_right_to_register() {
    let cluster = Cluster::new().await;
    let mut node = model::Node::clone(cluster.world.fake.snapshot().nodes().next().unwrap());
    let orphan = model::HostVolume { id: "old".into(), path: "/srv/old".into(), ..Default::default() };
    node.host_volumes.insert("new".into(), orphan);
    cluster.world.fake.apply(state::Command::RegisterNode { node: Box::new(node), evals: Vec::new() });

    let request = cluster.alpha.fill(&host_volume("create", "/srv/old"));
    let writer = cluster.add_token("writer", r#"namespace "alpha" { policy = "write" }"#).await;
    let refused = cluster.send(&writer, &request).await.text;
    assert!(refused.contains("another volume of that name"), "{refused}");
    assert_eq!(cluster.send(&cluster.alpha.token, &request).await.json()["Volume"]["ID"], "old");
}
