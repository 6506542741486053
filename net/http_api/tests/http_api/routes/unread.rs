//! Answers that nobody reads hold a bounded amount of memory.

use std::pin::pin;
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use futures::future::join_all;
use futures::poll;
use http_api::Watch as _;
use http_body_util::BodyExt as _;
use serde_json::json;
use tokio::time::{Instant, timeout};

use super::large_jobs::job;
use super::populate::World;

const JOB: &str = "/v1/job/large";
const JOB_BYTES: usize = 2_000_000;
/// Copies of the job that fit into the share of one token.
const FITTING: usize = 16;

async fn world_with_job() -> World {
    let world = World::one_node();
    assert_eq!(world.put("/v1/jobs", &job(JOB_BYTES)).await.status, 200);
    world
}

async fn leave_unread(world: &World, path: &str, count: usize) -> Vec<Response> {
    let responses = join_all((0..count).map(|_| world.open_as("", "GET", path, None))).await;
    assert!(responses.iter().all(|response| response.status() == 200));
    responses
}

async fn next_line(stream: &mut Body) -> bytes::Bytes {
    stream.frame().await.unwrap().unwrap().into_data().unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_caller_who_reads_nothing_is_refused_while_others_are_answered() {
    let world = world_with_job().await;
    let _unread = leave_unread(&world, JOB, FITTING).await;

    for path in [JOB, "/v1/job/large?pretty", "/v1/job/large/versions?diffs=true", "/v1/jobs?meta=true"] {
        assert_eq!(world.get(path).await.status, 429, "{path}");
        assert_eq!(world.ask_as("other", "GET", path, None).await.status, 200, "{path}");
    }

    let plan = json!({ "Job": job(1)["Job"], "Diff": true });
    assert_eq!(world.put("/v1/job/large/plan", &plan).await.status, 429);
    assert_eq!(world.get("/v1/jobs").await.status, 200, "a short answer needs no share");
}

#[tokio::test(start_paused = true)]
async fn a_read_waits_for_memory_and_does_not_block_a_second_time() {
    let world = world_with_job().await;
    let unread = leave_unread(&world, JOB, FITTING).await;
    let mut query = pin!(world.get("/v1/job/large?index=1000&wait=5s"));
    assert!(timeout(Duration::from_secs(10), &mut query).await.is_err());

    drop(unread);
    let freed = Instant::now();
    assert_eq!(query.await.json()["ID"], "large");
    assert_eq!(freed.elapsed().as_secs(), 0);
}

#[tokio::test(start_paused = true)]
async fn blocking_queries_that_share_an_answer_all_get_it() {
    let world = World::one_node();
    let path = format!("{JOB}?index={}", world.fake.snapshot().index);
    let mut queries = pin!(leave_unread(&world, &path, 5_000));
    assert!(timeout(Duration::from_secs(1), &mut queries).await.is_err());

    assert_eq!(world.put("/v1/jobs", &job(JOB_BYTES)).await.status, 200);
    let _unread = queries.await;
    assert_eq!(world.get(JOB).await.status, 200);
}

#[tokio::test(start_paused = true)]
async fn a_large_event_waits_for_memory_and_counts_until_it_is_sent() {
    let world = world_with_job().await;
    let unread = leave_unread(&world, JOB, FITTING).await;
    let mut stream = world.open("/v1/event/stream?topic=Job").await;
    for _ in 0..2 {
        assert_eq!(next_line(&mut stream).await.len(), "{}\n".len());
    }

    drop(unread);
    let event = next_line(&mut stream).await;
    assert!(event.len() > JOB_BYTES);

    let _unread = leave_unread(&world, JOB, FITTING - 1).await;
    assert!(poll!(pin!(world.get(JOB))).is_pending());
}
