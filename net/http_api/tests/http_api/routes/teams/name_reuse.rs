//! Deletion of a namespace, and the reuse of its name.

use std::sync::Arc;
use std::time::Duration;

use http_api::Watch as _;
use http_api::access::AclSettings;
use http_api::namespace_purge::replicate;
use model::{ClientStatus, DesiredStatus, Job, Namespace};
use state::{Command, Snapshot};
use tokio::time::{Instant, timeout};

use super::cluster::Cluster;
use crate::routes::populate::World;

/// A stopped job of the deleted namespace `lab`, with one allocation.
fn leftover(client: ClientStatus) -> Snapshot {
    let job = Arc::new(Job {
        namespace: "lab".to_owned(),
        status: "dead".to_owned(),
        stop: true,
        ..testkit::job("web")
    });
    let node = testkit::node(1);
    let mut alloc = testkit::alloc(&job, 0, &node);
    (alloc.desired, alloc.client) = (DesiredStatus::Stop, client);
    Arc::new(state::Builder::new().node(node).job(job).alloc(alloc).build())
}

fn still_stopping() -> World {
    let world = World::with_acl(testkit::node(1), AclSettings::default());
    world.fake.go_back_to(&leftover(ClientStatus::Running));
    world
}

/// Returns whether `lab` exists, and the numbers of jobs and allocations.
fn summary(world: &World) -> (bool, usize, usize) {
    let state = world.fake.snapshot();
    (state.namespace("lab").is_some(), state.job_count(), state.alloc_count())
}

fn create_lab() -> Command {
    Command::UpsertNamespace(Box::new(Namespace { name: "lab".to_owned(), ..Namespace::default() }))
}

#[tokio::test(start_paused = true)]
async fn creation_waits_a_limited_time_for_the_old_tasks() {
    let world = still_stopping();
    let create = || world.ask_as("", "PUT", "/v1/namespace", Some(r#"{"Name":"lab"}"#.to_owned()));
    let refused = create().await;
    assert!(refused.text.contains("has not ended yet"), "{}", refused.text);
    assert_eq!(summary(&world), (false, 1, 1));

    let mut waiting = Box::pin(create());
    assert!(timeout(Duration::from_secs(10), &mut waiting).await.is_err());
    world.fake.go_back_to(&leftover(ClientStatus::Complete));
    tokio::time::resume();
    assert_eq!(waiting.await.status, 200);
    assert_eq!(summary(&world), (true, 0, 0));
}

#[tokio::test(start_paused = true)]
async fn requests_for_one_namespace_take_turns() {
    let world = still_stopping();
    let mut write = Box::pin(world.ask_as("", "PUT", "/v1/namespace", Some(r#"{"Name":"lab"}"#.to_owned())));
    assert!(timeout(Duration::from_secs(1), &mut write).await.is_err());
    world.fake.go_back_to(&leftover(ClientStatus::Complete));
    world.fake.apply(create_lab());
    tokio::time::resume();

    let mut delete = Box::pin(world.ask_as("", "DELETE", "/v1/namespace/lab", None));
    assert!(timeout(Duration::from_millis(200), &mut delete).await.is_err());
    let (written, deleted) = tokio::join!(write, delete);
    assert_eq!((written.status, deleted.status), (200, 200));
    assert_eq!(summary(&world), (false, 0, 0));
}

#[tokio::test(start_paused = true)]
async fn a_replicated_creation_fails_at_once_until_the_old_tasks_have_stopped() {
    let (world, start) = (still_stopping(), Instant::now());
    assert!(replicate(&*world.fake, create_lab()).await.is_err());
    assert_eq!((summary(&world), start.elapsed()), ((false, 1, 1), Duration::ZERO));

    world.fake.go_back_to(&leftover(ClientStatus::Complete));
    replicate(&*world.fake, create_lab()).await.unwrap();
    assert_eq!(summary(&world), (true, 0, 0));
}

#[tokio::test]
async fn a_replicated_deletion_purges_but_an_update_does_not() {
    let world = still_stopping();
    world.fake.go_back_to(&leftover(ClientStatus::Complete));
    world.fake.apply(create_lab());
    replicate(&*world.fake, create_lab()).await.unwrap();
    assert_eq!(summary(&world), (true, 1, 1));

    replicate(&*world.fake, Command::DeleteNamespace("lab".into())).await.unwrap();
    assert_eq!(summary(&world), (false, 0, 0));
}

#[tokio::test]
async fn a_replicated_deletion_that_is_refused_purges_nothing() {
    let cluster = Cluster::new().await;
    cluster.manage("DELETE /v1/job/web-alpha?namespace=alpha").await;
    let fake = &*cluster.world.fake;
    let applied = replicate(fake, Command::DeleteNamespace("alpha".into())).await.unwrap();
    assert!(applied.reply.is_err());
    assert_eq!(fake.snapshot().index, applied.index);
}

#[tokio::test]
async fn a_service_without_instances_keeps_its_namespace_until_it_is_stopped() {
    for (stop, expected) in [(false, (true, 1, 0)), (true, (false, 0, 0))] {
        let job = Job { namespace: "lab".to_owned(), status: "dead".to_owned(), stop, ..testkit::job("web") };
        let world = still_stopping();
        world.fake.go_back_to(&Arc::new(state::Builder::new().job(Arc::new(job)).build()));
        world.fake.apply(create_lab());
        world.ask_as("", "DELETE", "/v1/namespace/lab", None).await;
        assert_eq!(summary(&world), expected);
    }
}

async fn attach_policy(cluster: &Cluster, namespace: &str) {
    let policy = serde_json::json!({
        "Name": "of-web", "Rules": r#"node { policy = "read" }"#,
        "JobACL": { "Namespace": namespace, "JobID": "web" },
    });
    cluster.manage(&format!("PUT /v1/acl/policy/of-web {policy}")).await;
}

#[tokio::test]
async fn a_deletion_that_the_log_refuses_detaches_no_policy() {
    let cluster = Cluster::new().await;
    attach_policy(&cluster, "default").await;
    assert_ne!(cluster.send(&cluster.root, "DELETE /v1/namespace/default").await.status, 200);
    assert_eq!(cluster.manage("GET /v1/acl/policy/of-web").await.json()["JobACL"]["JobID"], "web");
}

#[tokio::test]
async fn only_management_writes_to_a_missing_namespace_and_its_creation_warns() {
    let cluster = Cluster::new().await;
    let rules = r#"namespace "lab" {
      variables { path "*" { capabilities = ["write"] } }
    }"#;
    let token = cluster.add_token("leaver", rules).await;
    let write = |query: &str| format!(r#"PUT /v1/var/early?namespace=lab{query} {{"Items":{{"a":"b"}}}}"#);
    for query in ["", "&lock-acquire"] {
        assert_eq!(cluster.send(&token, &write(query)).await.status, 400);
    }
    cluster.manage(&write("")).await;
    attach_policy(&cluster, "lab").await;

    let create = r#"PUT /v1/namespace {"Name":"lab"}"#;
    let text = cluster.manage(create).await.text;
    assert!(text.contains("early") && text.contains("of-web"), "{text}");
    assert!(!cluster.manage(create).await.text.contains("early"));
    assert_eq!(cluster.send(&token, &write("")).await.status, 200);
}

#[tokio::test]
async fn no_variable_is_written_that_the_old_tasks_could_read() {
    let world = still_stopping();
    let items = r#"{"Items":{"a":"b"}}"#.to_owned();
    let refused = world.ask_as("", "PUT", "/v1/var/nomad/jobs?namespace=lab", Some(items)).await;
    assert!(refused.text.contains("could read the variable"), "{}", refused.text);
}
