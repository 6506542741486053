//! Pages of the web interface: readers who wait for the next one.

use std::io::Read as _;
use std::time::Duration;

use axum::body::Body;
use futures::FutureExt as _;
use http_body_util::BodyExt as _;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::acl::secured;
use super::populate::World;

const JOBS: &str = "/v1/ui/jobs?namespace=*&stale&index=1&wait=50s";

fn shows(page: &Value, job: &str) -> bool {
    page["html"].as_str().unwrap().contains(&format!("row-{job}@default"))
}

/// The address for a reader who has the present page.
async fn next_of(world: &World) -> String {
    format!("{JOBS}&have={}", world.get(JOBS).await.json()["hash"].as_str().unwrap())
}

async fn next_frame(body: &mut Body) -> Option<Value> {
    let frame = body.frame().await?.unwrap().into_data().unwrap();
    assert_eq!(frame[..4], u32::try_from(frame.len() - 4).unwrap().to_be_bytes());
    let mut page = String::new();
    flate2::read::GzDecoder::new(&frame[4..]).read_to_string(&mut page).unwrap();
    Some(serde_json::from_str(&page).unwrap())
}

#[tokio::test]
async fn readers_hear_of_a_change_after_the_one_who_watched_for_them_has_left() {
    let world = World::one_node();
    let next = next_of(&world).await;
    let mut readers = [(); 3].map(|()| Box::pin(world.get(&next)));
    assert!(readers.iter_mut().all(|reader| reader.as_mut().now_or_never().is_none()));
    let [first, second, third] = readers;
    drop(first);
    world.run_file("web").await;
    let (second, third) = tokio::join!(second, third);
    assert!(shows(&second.json(), "web") && second.text == third.text);
}

#[tokio::test(start_paused = true)]
async fn a_page_that_keeps_changing_is_streamed_until_it_is_quiet() {
    let world = World::one_node();
    let next = format!("{}&follow=true", next_of(&world).await);
    // Opening the page renders it at once, so that the clock stands still until the stream waits.
    world.run_file("web").await;
    world.get(JOBS).await;
    let mut body = world.open(&next).await;
    assert!(shows(&next_frame(&mut body).await.unwrap(), "web"));
    world.run_file("too-big").await;
    world.get(JOBS).await;
    assert!(shows(&next_frame(&mut body).await.unwrap(), "too-big"));
    assert_eq!(next_frame(&mut body).await, None);

    // A single change after a quiet time is an ordinary answer.
    let next = format!("{}&follow=true", next_of(&world).await);
    world.run_file("batch-fail").await;
    world.get(JOBS).await;
    assert!(shows(&world.get(&next).await.json(), "batch-fail"));
}

#[tokio::test(start_paused = true)]
async fn a_reader_without_an_index_does_not_wait() {
    let world = World::one_node();
    let next = next_of(&world).await.replace("&index=1", "");
    let start = Instant::now();
    assert_eq!(world.get(&next).await.json()["html"], Value::Null);
    assert!(start.elapsed() < Duration::from_secs(1));
}

#[tokio::test(start_paused = true)]
async fn a_stream_ends_with_its_token_while_others_go_on() {
    const PAGE: &str = "/v1/ui/variables?stale";
    // A blocking task keeps the paused clock from advancing, so that no stream ends by its time limit.
    let (_running, ended) = std::sync::mpsc::channel::<()>();
    tokio::task::spawn_blocking(move || ended.recv());
    let world = secured();
    let first = world.ask_as("", "POST", "/v1/acl/bootstrap", None).await.json();
    let root = first["SecretID"].as_str().unwrap();
    let request = json!({ "Type": "management" }).to_string();
    let other = world.ask_as(root, "PUT", "/v1/acl/token", Some(request)).await.json();
    let change = async |path: &str| {
        let variable = json!({ "Path": path, "Items": { "a": "1" } }).to_string();
        assert_eq!(world.ask_as(root, "PUT", &format!("/v1/var/{path}"), Some(variable)).await.status, 200);
        world.ask_as(root, "GET", PAGE, None).await.json()
    };
    let next = format!("{PAGE}&index=1&follow=true&have={}", change("one").await["hash"].as_str().unwrap());
    let page = Some(change("two").await);
    let mut stays = world.open_as(root, "GET", &next, None).await.into_body();
    let mut ends = world.open_as(other["SecretID"].as_str().unwrap(), "GET", &next, None).await.into_body();
    assert_eq!(next_frame(&mut stays).await, page);
    assert_eq!(next_frame(&mut ends).await, page);

    let token = format!("/v1/acl/token/{}", other["AccessorID"].as_str().unwrap());
    assert_eq!(world.ask_as(root, "DELETE", &token, None).await.status, 200);
    let page = Some(change("three").await);
    assert_eq!(next_frame(&mut ends).await, None);
    assert_eq!(next_frame(&mut stays).await, page);
}

#[tokio::test]
async fn only_files_of_this_build_are_cached_and_modules_of_two_builds_never_mix() {
    const FOREVER: &str = "public, max-age=31536000, immutable";
    let world = World::one_node();
    let this_build = web::BUILD.as_str();
    let other_build = "0123456789abcdef";

    for (build, suffix, status, caching) in [
        (this_build, ".js", 200, FOREVER),
        (this_build, "/main.js", 200, FOREVER),
        (this_build, "/unknown.js", 404, "no-store"),
        (other_build, ".js", 200, "no-store"),
        (other_build, ".css", 200, "no-store"),
        (other_build, "/main.js", 404, "no-store"),
    ] {
        let path = format!("/ui/files/nomadctl-{build}{suffix}");
        let response = world.open_as("", "GET", &path, None).await;
        assert_eq!(response.status(), status, "{path}");
        assert_eq!(response.headers()["cache-control"], caching, "{path}");
    }
}

#[tokio::test]
async fn another_site_may_load_the_static_files_and_nothing_else() {
    let world = World::one_node();
    assert_eq!(world.status_across_sites(&format!("/ui/files/nomadctl-{}.css", *web::BUILD)).await, 200);
    assert_eq!(world.status_across_sites("/ui/files/other.css").await, 403);
    assert_eq!(world.status_across_sites("/v1/ui/jobs").await, 403);
}

#[tokio::test]
async fn a_broken_expression_is_an_error_and_other_text_is_words_to_look_for() {
    let world = World::one_node();
    world.run_file("web").await;
    for filter in ["ID+%3D%3D+%22web", "ID+!%3D", "(ID+%3D%3D+web", "ID+matches+%22(%22", "ID+contains"] {
        let page = world.get(&format!("/v1/ui/jobs?q={filter}")).await.json();
        let html = page["html"].as_str().unwrap();
        assert!(html.contains("The filter is not a valid expression: "), "{filter}: {html}");
        assert!(!html.contains("No jobs match") && !shows(&page, "web"), "{filter}");
    }
    for filter in ["ID+%3D%3D+%22web%22", "we", "type%3Dservice+web"] {
        assert!(shows(&world.get(&format!("/v1/ui/jobs?q={filter}")).await.json(), "web"), "{filter}");
    }
}
