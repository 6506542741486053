//! Members of the cluster, joining and removing servers, and the keys of gossip, as recorded.

use serde_json::json;

use super::populate::World;
use super::replay::Recording;
use super::shape::Rules;

/// Sends recorded requests again and compares the answers.
async fn check(world: &World, names: &[&str]) {
    for name in names {
        let recording = Recording::load(name);
        let answer = recording.send(world, None).await;
        assert_eq!(recording.differences(&answer, Rules::default()), [""; 0]);
    }
}

#[tokio::test]
async fn joining_and_leaving_answer_as_recorded() {
    let world = World::one_node();
    let names =
        ["431-agent-keyring-list", "433-agent-join-none", "434-agent-join-bad", "436-agent-force-leave-none"];
    check(&world, &names).await;
    check(&world, &["437-agent-join-get", "422-agent-members"]).await;
    let answer = world.ask("PUT", "/v1/agent/join?address=10.0.0.1&address=10.0.0.2", None).await;
    assert_eq!(
        answer.json()["error"],
        "2 errors occurred:\n\t* failed to join 10.0.0.1: nobody answers\n\t* failed to join 10.0.0.2: nobody answers\n\n"
    );
}

#[tokio::test]
async fn the_keys_of_gossip_are_changed_as_recorded() {
    let world = World::one_node();
    world.fake.encrypt("9Ea1xkT0OjWx3gkU0zZyXlT5Z4J2r1zj3Qy1lqf0m8A=");
    check(&world, &["1103-srv-gossip-list", "1104-srv-gossip-install"]).await;
    let key = json!({ "Key": "MTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTI=" });
    assert_eq!(world.put("/v1/agent/keyring/use", &key).await.status, 200);
    let names = ["1106-srv-gossip-remove", "1107-srv-gossip-remove-missing", "1109-srv-gossip-list2"];
    check(&world, &names).await;
    let refused = world.put("/v1/agent/keyring/remove", &key).await;
    assert_eq!((refused.status, refused.text.as_str()), (500, "1/1 nodes reported failure"));
}

#[tokio::test]
async fn a_job_of_another_region_goes_there_unless_the_query_says_otherwise() {
    let world = World::one_node();
    let job = |region: &str| {
        json!({ "Job": { "ID": "far", "Region": region, "TaskGroups": [{ "Name": "g", "Tasks": [
            { "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "1h" } },
        ] }] } })
    };
    // The only region here is `global`, so another one has no path.
    let away = world.put("/v1/jobs", &job("mars")).await;
    assert_eq!((away.status, away.text.as_str()), (500, "No path to region"));
    let planned = world.put("/v1/job/far/plan", &job("mars")).await;
    assert_eq!((planned.status, planned.text.as_str()), (500, "No path to region"));
    assert_eq!(world.put("/v1/jobs?region=global", &job("mars")).await.status, 200);
    assert_eq!(world.put("/v1/jobs", &job("global")).await.status, 200);
    assert_eq!(world.get("/v1/job/far").await.json()["Region"], "global");
}
