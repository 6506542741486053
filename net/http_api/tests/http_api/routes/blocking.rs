//! Blocking queries for selections of records: every change wakes them, nothing else does, and their index never falls.

use futures::FutureExt as _;
use http_api::Watch;
use http_api::cluster::Cluster;
use model::{ClientStatus, GcOptions, Nanos};
use state::Command;

use super::populate::World;

/// Runs two jobs, and returns the paths of the selections that the second one, `web`, appears in.
async fn two_jobs() -> (World, Vec<String>) {
    let world = World::one_node();
    for job in ["versioned-v1", "web"] {
        world.run_file(job).await;
        world.settle();
    }

    let state = world.fake.snapshot();
    let alloc = state.allocs().find(|alloc| alloc.job.id == "web").unwrap();
    let mut paths = vec![
        "/v1/jobs/statuses?".to_owned(),
        "/v1/job/web/submission?version=0".to_owned(),
        format!("/v1/node/{}/allocations?", alloc.node),
        format!("/v1/deployment/allocations/{}?", alloc.deployment),
        format!("/v1/evaluation/{}/allocations?", alloc.eval),
        format!("/v1/allocation/{}/services?", alloc.id),
    ];
    let lists = ["allocations", "evaluations", "deployment", "deployments", "scale", "services", "versions"];
    paths.extend(lists.map(|list| format!("/v1/job/web/{list}?")));
    (world, paths)
}

/// Applies a command while a query waits on each path, and returns how many answers it changed.
async fn check_wakeups(world: &World, paths: &[String], command: Command) -> usize {
    let mut queries = Vec::new();
    for path in paths {
        let before = world.get(path).await;
        let blocking_path = format!("{path}&index={}&wait=300s", before.index);
        let mut query = Box::pin(async move { world.get(&blocking_path).await });
        assert!(query.as_mut().now_or_never().is_none(), "{path} does not wait");
        queries.push((path, before, query));
    }

    world.fake.apply(command);

    let mut changed = 0;
    for (path, before, query) in queries {
        let (started, after) = (tokio::time::Instant::now(), world.get(path).await);
        assert!(after.index >= before.index, "the index of {path} fell");
        if after.text != before.text {
            assert!(query.await.index > before.index, "the index of {path} did not rise");
            assert!(started.elapsed().as_secs() < 300, "{path} was not woken");
            changed += 1;
        }
    }
    changed
}

#[tokio::test(start_paused = true)]
async fn deletions_and_restores_wake_queries_with_a_higher_index() {
    let (world, paths) = two_jobs().await;
    let (saved, key) = (world.fake.snapshot(), testkit::job("web").key());
    world.ask("DELETE", "/v1/job/web", None).await;
    world.schedule();

    let updates = saved.allocs_of_job(&key).map(|alloc| testkit::update(alloc.id, ClientStatus::Complete));
    let ended = Command::UpdateAllocs { updates: updates.collect(), evals: Vec::new() };
    assert!(check_wakeups(&world, &paths, ended).await > 0);

    let purge = Command::DeregisterJob {
        key,
        purge: true,
        no_shutdown_delay: false,
        enforce_index: None,
        eval: None,
    };
    assert!(check_wakeups(&world, &paths, purge).await > 0);

    let later = world.fake.now() + Nanos::from_secs(1);
    let garbage = control::gc::collect(&world.fake.snapshot(), later, &GcOptions::force());
    for commands in [garbage, saved.restore_commands(1).unwrap()] {
        let mut changed = 0;
        for command in commands {
            changed += check_wakeups(&world, &paths, command).await;
        }
        assert!(changed > 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_query_for_one_job_sleeps_through_changes_to_another() {
    let (world, _) = two_jobs().await;
    let before = world.get("/v1/job/web/allocations").await;
    let path = format!("/v1/job/web/allocations?index={}&wait=300s", before.index);
    let mut query = Box::pin(world.get(&path));
    assert!(query.as_mut().now_or_never().is_none());

    world.ask("DELETE", "/v1/job/versioned", None).await;
    world.schedule();

    assert_eq!(query.await.index, before.index);
}

#[tokio::test]
async fn the_allocations_of_an_evaluation_have_index_0_before_the_first() {
    let answer = World::one_node().get(&format!("/v1/evaluation/{}/allocations", testkit::eval_id(1))).await;
    assert_eq!((answer.text.as_str(), answer.index), ("[]", 0));
}
