//! Jobs of up to ten megabytes are taken; what is larger is refused with the bound.

use http_api::Watch;
use model::{JobKey, MAX_JOB_BYTES};
use serde_json::{Value, json};

use super::populate::World;

/// A job with so much metadata.
pub(super) fn job(bytes: usize) -> Value {
    let task = json!({ "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "1h" } });
    json!({ "Job": {
        "ID": "large", "Name": "large", "Type": "batch", "Datacenters": ["*"], "Meta": { "text": "x".repeat(bytes) },
        "TaskGroups": [{ "Name": "g", "Tasks": [task] }],
    } })
}

#[tokio::test]
async fn a_job_of_ten_megabytes_is_registered() {
    let world = World::one_node();
    for path in ["/v1/validate/job", "/v1/job/large/plan", "/v1/jobs"] {
        let answer = world.put(path, &job(10_000_000)).await;
        assert_eq!(answer.status, 200, "{path}: {}", answer.text);
    }
    let kept = world.fake.snapshot().job(&JobKey::new("default", "large")).map(|job| job.meta["text"].len());
    assert_eq!(kept, Some(10_000_000));
}

#[tokio::test]
async fn a_larger_job_is_refused_with_the_bound_wherever_it_is_looked_at() {
    let world = World::one_node();
    // The last one is more than any request may hold.
    for bytes in [MAX_JOB_BYTES, 20_000_000, 40_000_000] {
        let job = job(bytes);
        for path in ["/v1/validate/job", "/v1/job/large/plan", "/v1/job/large", "/v1/jobs"] {
            let answer = world.put(path, &job).await;
            assert_eq!(answer.status, 400, "{path}: {}", answer.text);
            assert!(answer.text.contains("at most 10485760 (10 MiB)"), "{path}: {}", answer.text);
        }
    }
    assert!(world.fake.snapshot().job(&JobKey::new("default", "large")).is_none());
}

#[tokio::test]
async fn a_small_job_that_would_multiply_is_refused_before_it_does() {
    let world = World::one_node();
    let (long, many) = ("x".repeat(50_000), vec![json!({}); 1_000]);
    for mut job in [
        json!({ "Update": { "HealthCheck": long }, "TaskGroups": many }),
        json!({ "TaskGroups": [{ "RestartPolicy": { "Mode": long }, "Tasks": many }] }),
        json!({ "Name": long, "TaskGroups": [{ "Services": many }] }),
        json!({ "Name": long, "TaskGroups": [{ "Services": [{ "Name": "${JOB}".repeat(1_000) }] }] }),
        json!({ "TaskGroups": [{ "Services": [{ "Name": long, "Checks": many }] }] }),
        json!({ "TaskGroups": [{ "Tasks": [{ "Config": { long.as_str(): vec![0; 1_000] } }] }] }),
    ] {
        job["ID"] = "small".into();
        for path in ["/v1/validate/job", "/v1/job/small/plan", "/v1/jobs"] {
            let answer = world.put(path, &json!({ "Job": job })).await;
            assert!(answer.text.ends_with("takes more than 32 MiB"), "{path}: {:.200}", answer.text);
        }
    }
}
