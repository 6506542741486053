//! Recorded changes of nodes and deployments, in the order in which they were made.

use http_api::Watch;
use model::JobKey;

use super::populate::World;
use super::replay::Recording;
use super::shapes::RULES;

/// Sends recorded requests one after another, with the ids of this world in paths and bodies.
async fn check(world: &World, names: &[&str]) {
    let state = world.fake.snapshot();
    let canary = JobKey::new("default", "canary-app");
    let deployment = state.latest_deployment(&canary).unwrap();
    let canaries = state.allocs_of_job(&canary).filter(|alloc| alloc.deployment == deployment.id);
    let ids = [
        ("53c46c74-3fa1-3cd0-1e35-25c5d149cc27", deployment.id.to_string()),
        ("e5ed07f1-cab5-7a6f-7e83-bcd48d7a0bcb", canaries.last().unwrap().id.to_string()),
        ("0d9bcedd-bc55-14ec-80b0-9877f7368a28", state.nodes().next().unwrap().id.to_string()),
    ];
    let own =
        |text: &str| ids.iter().fold(text.to_owned(), |text, (recorded, own)| text.replace(recorded, own));
    let mut found = Vec::new();
    for name in names {
        let recording = Recording::load(name);
        let body = recording.request_body();
        let body = (!body.is_null()).then(|| own(&body.to_string()));
        let answer = world.ask(recording.method(), &own(recording.path()), body).await;
        found.extend(recording.differences(&answer, RULES));
    }
    assert!(found.is_empty(), "{} differences:\n{}", found.len(), found.join("\n"));
}

#[tokio::test]
async fn deployments_are_changed_as_recorded() {
    let names = [
        "192-deployment-pause",
        "193-deployment-paused-read",
        "195-deployment-pause-mismatch",
        "196-deployment-pause-noid",
        "198-deployment-health",
        "199-deployment-promote",
    ];
    check(&World::populated().await, &names).await;
}

#[tokio::test]
async fn nodes_are_changed_as_recorded() {
    let names = [
        "216-node-ineligible",
        "217-node-eligible",
        "219-node-evaluate",
        "220-node-drain-empty",
        "222-node-drain-cancel",
        "223-node-purge-404",
        "731-node-drain",
        "732-node-draining-read",
        "736-alloc-migrated-list",
    ];
    check(&World::populated().await, &names).await;
}

#[tokio::test]
async fn a_purge_with_cas_needs_the_current_index() {
    let world = World::populated().await;
    let key = JobKey::new("default", "web");
    let index = world.fake.snapshot().job(&key).unwrap().job_modify_index;

    for (cas, status) in [("x".to_owned(), 400), ((index + 1).to_string(), 500), (index.to_string(), 200)] {
        let answer = world.ask("DELETE", &format!("/v1/job/web?purge=true&cas={cas}"), None).await;
        assert_eq!(answer.status, status, "{cas}");
        assert_eq!(world.fake.snapshot().job(&key).is_none(), status == 200, "{cas}");
    }
}
