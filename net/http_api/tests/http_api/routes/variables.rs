//! Variables, their locks and the root keys, as recorded.

use http_api::Watch as _;
use serde_json::{Value, json};

use super::populate::World;
use super::replay::Recording;
use super::shapes::RULES;

/// The variables that the recordings begin with.
async fn world() -> World {
    let world = World::one_node();
    for (path, items) in [
        ("nomad/jobs/pod", json!({ "token": "t" })),
        ("app/db", json!({ "user": "admin", "pass": "s3cret" })),
        ("app/cache", json!({ "size": "1" })),
        ("app/a?namespace=team-a", json!({ "a": "1" })),
    ] {
        put(&world, path, &json!({ "Items": items })).await;
    }
    world
}

async fn put(world: &World, path: &str, body: &Value) -> Value {
    let answer = world.ask("PUT", &format!("/v1/var/{path}"), Some(body.to_string())).await;
    assert_eq!(answer.status, 200, "{}", answer.text);
    answer.json()
}

/// Sends recorded requests, one after another, with ids and indexes of this world in place of the recorded ones.
async fn check(world: &World, recordings: &[&str], replaced: &[(&str, &str)]) {
    let mut found = Vec::new();
    for name in recordings {
        let recording = Recording::load(name).replacing(replaced);
        let answer = recording.send(world, None).await;
        found.extend(recording.differences(&answer, RULES));
    }
    assert!(found.is_empty(), "{} differences:\n{}", found.len(), found.join("\n"));
}

#[tokio::test]
async fn variables_are_read_and_written_as_recorded() {
    let world = world().await;
    let recordings = [
        "317-vars-list",
        "318-vars-list-prefix",
        "320-vars-get",
        "321-vars-get-404",
        "323-vars-put",
        "326-vars-put-noitems",
        "327-vars-put-path-mismatch",
        "329-vars-put-badpath",
        "330-vars-put-badjson",
        "332-vars-put-ns404",
        "333-vars-put-overwrite",
        "335-vars-cas-bad",
        "336-vars-patch",
        "338-vars-filter",
        "353-vars-delete2",
        "383-search-vars",
    ];
    check(&world, &recordings, &[]).await;
    let found = world.get("/v1/vars?filter=VariableMetadata.Path%20contains%20%22db%22").await.json();
    assert_eq!(found[0]["Path"], "app/db");
}

#[tokio::test]
async fn the_body_decides_to_which_namespace_a_variable_belongs() {
    let world = world().await;
    put(&world, "a", &json!({ "Items": { "who": "default" } })).await;
    for (query, who) in [("", "terraform"), ("?namespace=default", "again")] {
        let body = json!({ "Namespace": "team-a", "Path": "a", "Items": { "who": who } });
        assert_eq!(put(&world, &format!("a{query}"), &body).await["Namespace"], "team-a");
        assert_eq!(world.get("/v1/var/a?namespace=team-a").await.json()["Items"]["who"], who);
    }
    let lock = json!({ "Namespace": "team-a", "Path": "a", "Lock": {} });
    assert_eq!(put(&world, "a?lock-acquire", &lock).await["Namespace"], "team-a");
    let untouched = world.get("/v1/var/a").await.json();
    assert_eq!((&untouched["Items"]["who"], &untouched["Lock"]), (&json!("default"), &Value::Null));
}

#[tokio::test]
async fn the_wildcard_is_no_namespace_to_write_to() {
    let world = world().await;
    let body = || Some(json!({ "Items": { "k": "v" } }).to_string());
    for (method, query) in [("PUT", ""), ("PUT", "&lock-acquire"), ("DELETE", "")] {
        let answer = world.ask(method, &format!("/v1/var/a?namespace=*{query}"), body()).await;
        assert_eq!(answer.status, 400, "{method} {query}");
    }
    assert_eq!(world.get("/v1/var/a?namespace=*").await.status, 404);
}

#[tokio::test]
async fn a_write_with_an_old_index_gets_what_is_there_instead() {
    let world = world().await;
    let one = put(&world, "rec/one", &json!({ "Items": { "a": "1", "b": "two" } })).await;
    for (method, cas) in [("PUT", 0), ("PUT", 1), ("DELETE", 1)] {
        let body = Some(json!({ "Items": { "a": "2" } }).to_string());
        let answer = world.ask(method, &format!("/v1/var/rec/one?cas={cas}"), body).await;
        assert_eq!((answer.status, answer.json()), (409, one.clone()), "{method} {cas}");
        assert_eq!(answer.content_type, "text/plain; charset=utf-8");
    }
    let path = format!("/v1/var/rec/one?cas={}", one["ModifyIndex"]);
    assert_eq!(world.ask("DELETE", &path, None).await.status, 204);
    assert_eq!(world.get("/v1/var/rec/one").await.status, 404);
}

#[tokio::test]
async fn a_lock_is_its_holders_until_he_releases_it() {
    let world = world().await;
    let recording = Recording::load("339-vars-lock-acquire");
    let answer = recording.send(&world, None).await;
    assert_eq!(recording.differences(&answer, RULES), Vec::<String>::new());
    let lock = answer.json()["Lock"]["ID"].as_str().unwrap().to_owned();
    let ids = [("c6bc9be6-f8be-7256-c8aa-b346dbead1dc", lock.as_str())];
    let recordings = [
        "341-vars-lock-get",
        "343-vars-lock-renew",
        "344-vars-lock-write-locked",
        "346-vars-lock-twoops",
        "347-vars-lock-cas",
    ];
    check(&world, &recordings, &ids).await;
    let ask = |method, query: &str, body: Value| {
        let path = format!("/v1/var/rec/lock{query}");
        let world = &world;
        async move { world.ask(method, &path, Some(body.to_string())).await.status }
    };
    let wanted = json!({ "Items": { "h": "you" } });
    assert_eq!(ask("PUT", "?lock-acquire", wanted.clone()).await, 409);
    assert_eq!(ask("DELETE", "", Value::Null).await, 409);
    let own = json!({ "Items": { "h": "me again" }, "Lock": { "ID": lock } });
    assert_eq!(ask("PUT", "", own.clone()).await, 200);
    check(&world, &["349-vars-lock-release", "354-vars-delete-lock"], &ids).await;
    assert_eq!(ask("PUT", "?lock-renew", own).await, 409);
    for (lock, status) in [("9s", 400), ("10s", 200)] {
        let body = json!({ "Items": { "h": "you" }, "Lock": { "TTL": lock } });
        assert_eq!(ask("PUT", "?lock-acquire", body).await, status, "{lock}");
    }
}

#[tokio::test]
async fn root_keys_are_listed_rotated_and_published_as_recorded() {
    let world = world().await;
    let recordings = [
        "473-operator-keyring-keys",
        "474-operator-keyring-rotate",
        "476-operator-keyring-rotate-full",
        "477-operator-keyring-rotate-badalgo",
        "483-operator-jwks",
        "1101-srv-oidc-discovery",
    ];
    check(&world, &recordings, &[]).await;
    let state = world.fake.snapshot();
    let id = |state: &str| world_key(&world, state);
    let remove = |id: String, query: &'static str| {
        let world = &world;
        async move { world.ask("DELETE", &format!("/v1/operator/keyring/key/{id}{query}"), None).await }
    };
    assert_eq!(remove(id("active"), "?force=true").await.status, 500);
    let sealing = state.variables().next().unwrap().items.key.to_string();
    let refused = remove(sealing.clone(), "").await;
    assert!(refused.text.contains("is in use"), "{}", refused.text);
    assert_eq!(remove(sealing.clone(), "?force=maybe").await.status, 422);
    assert_eq!(remove(sealing, "?force=true").await.text, "{}");
}

fn world_key(world: &World, wanted: &str) -> String {
    let state = world.fake.snapshot();
    state.root_keys().find(|key| key.state.as_str() == wanted).unwrap().id.to_string()
}
