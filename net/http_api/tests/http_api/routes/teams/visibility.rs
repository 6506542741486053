//! The visibility of locks, ports and quotas to a team, and the end of its streams.

use std::time::Duration;

use http_body_util::BodyExt;
use tokio::time::timeout;

use super::cluster::Cluster;
use crate::routes::matrix::{first_of, first_with};

#[tokio::test]
async fn readers_of_a_variable_do_not_learn_the_id_of_its_lock() {
    let cluster = Cluster::new().await;
    let lock = cluster.alpha.fill("$lock");
    for uri in [
        "/v1/var/lock-$team?namespace=$team",
        "/v1/vars?namespace=$team",
        "/v1/event/stream?namespace=$team&topic=Variable",
    ] {
        let uri = cluster.alpha.fill(uri);
        for (token, sees_id) in [(&cluster.alpha.token, false), (&cluster.root, true)] {
            let text = first_with(cluster.world.open_as(token, "GET", &uri, None).await, "LockDelay").await;
            assert!(text.contains("LockDelay"), "{uri}: {text}");
            assert_eq!(text.contains(&lock), sees_id, "{uri}: {text}");
        }
    }

    let guess =
        format!("GET /v1/vars?namespace=alpha&prefix=lock&filter=VariableMetadata.Lock.ID==%22{lock}%22");
    assert!(cluster.manage(&guess).await.text.contains("lock-alpha"));
    assert!(!cluster.send(&cluster.alpha.token, &guess).await.text.contains("lock-alpha"));

    let acquired =
        cluster.send(&cluster.alpha.token, "PUT /v1/var/new?namespace=alpha&lock-acquire {}").await;
    assert_eq!(acquired.json()["Lock"]["ID"].as_str().map(str::len), Some(36));
}

#[tokio::test]
async fn the_holder_of_a_port_is_named_only_to_those_who_may_read_it() {
    let cluster = Cluster::new().await;
    let request = "GET /v1/job/port-alpha/explain?namespace=alpha";

    let text = cluster.send(&cluster.alpha.token, request).await.text;
    assert!(text.contains("port collision"), "{text}");
    assert!(!text.contains("port-bravo"), "{text}");
    assert!(cluster.manage(request).await.text.contains("port-bravo"));
}

#[tokio::test]
async fn errors_do_not_tell_which_jobs_and_actions_another_team_has() {
    let cluster = Cluster::new().await;
    for request in [
        "PUT /v1/job/missing/action?namespace=bravo&task=t&action=a",
        "PUT /v1/job/web-alpha/action?namespace=alpha&task=t&action=missing&allocID=$alloc",
    ] {
        assert_eq!(cluster.send(&cluster.alpha.token, &cluster.bravo.fill(request)).await.status, 403);
    }
}

#[tokio::test]
async fn a_team_reads_its_own_quota_without_a_quota_rule() {
    let cluster = Cluster::new().await;
    let token = cluster.add_token("plain", r#"namespace "alpha" { policy = "read" }"#).await;

    for path in ["quotas", "ui/quotas", "quota-usages", "quota/quota-alpha", "quota/usage/quota-alpha"] {
        let text = cluster.send(&token, &format!("GET /v1/{path}")).await.text;
        assert!(text.contains("quota-alpha"), "{path}: {text}");
        assert!(!text.contains("quota-bravo"), "{path}: {text}");
    }
    for name in ["quota-bravo", "missing"] {
        assert_eq!(cluster.send(&token, &format!("GET /v1/quota/{name}")).await.status, 403);
    }
}

#[tokio::test]
async fn a_namespace_does_not_inherit_the_history_of_its_name() {
    let cluster = Cluster::new().await;
    let rules = r#"namespace "lab" { policy = "write" variables { path "*" { capabilities = ["read"] } } }"#;
    let token = cluster.add_token("lab", rules).await;
    let move_in = async |path: &str| {
        cluster.manage(r#"PUT /v1/namespace {"Name":"lab"}"#).await;
        cluster.manage(&format!(r#"PUT /v1/var/{path}?namespace=lab {{"Items":{{"a":"b"}}}}"#)).await;
    };
    let sees = async |token: &str| {
        let pages = ["GET /v1/history?namespace=lab", "GET /v1/ui/activity?namespace=lab"];
        let [api, page] =
            [cluster.send(token, pages[0]).await.text, cluster.send(token, pages[1]).await.text];
        let found = |text: &str| ["earlier-team", "later-team"].map(|path| text.contains(path));
        assert_eq!(found(&api), found(&page), "{api}\n{page}");
        found(&api)
    };

    move_in("earlier-team").await;
    assert_eq!(sees(&token).await, [true, false]);
    assert_eq!(cluster.send(&cluster.root, "DELETE /v1/var/earlier-team?namespace=lab").await.status, 204);
    cluster.manage("DELETE /v1/namespace/lab").await;
    assert_eq!(sees(&token).await, [false, false]);
    move_in("later-team").await;
    assert_eq!(sees(&token).await, [false, true]);
    assert_eq!(sees(&cluster.root).await, [true, true]);

    let uri = "/v1/event/stream?namespace=lab&topic=Variable&index=1";
    for (token, sees_earlier) in [(&token, false), (&cluster.root, true)] {
        let text = first_of(cluster.world.open_as(token, "GET", uri, None).await).await;
        assert!(text.contains("-team"), "{text}");
        assert_eq!(text.contains("earlier-team"), sees_earlier, "{text}");
    }
}

#[tokio::test]
async fn the_stream_of_a_task_ends_with_its_job() {
    let cluster = Cluster::new().await;
    let uri = "/v1/event/stream?namespace=alpha&topic=Variable";
    let response = cluster.world.open_as("workload.alpha.web-alpha", "GET", uri, None).await;
    let mut stream = std::pin::pin!(response.into_body().collect());
    tokio::time::pause();
    assert!(timeout(Duration::from_secs(3), &mut stream).await.is_err());

    cluster.manage("DELETE /v1/job/web-alpha?namespace=alpha").await;
    assert!(timeout(Duration::from_secs(3), stream).await.is_ok());
}

#[tokio::test]
async fn volumes_are_followed_with_the_right_to_read_them() {
    let cluster = Cluster::new().await;
    for (topic, right, name) in
        [("HostVolume", "host-volume-read", "idle"), ("CSIVolume", "csi-read-volume", "marker")]
    {
        let rules = format!(r#"namespace "alpha" {{ capabilities = ["{right}"] }}"#);
        let token = cluster.add_token(right, &rules).await;
        let uri =
            format!("/v1/event/stream?namespace=*&topic={topic}:{name}-alpha&topic={topic}:{name}-bravo");
        let text = first_of(cluster.world.open_as(&token, "GET", &uri, None).await).await;
        assert!(text.contains(&format!("{name}-alpha")) && !text.contains("bravo"), "{uri}: {text}");

        let refused = cluster.world.open_as(&token, "GET", &format!("{uri}&topic=Job"), None).await;
        assert_eq!(refused.headers()["x-nomad-error-kind"], "permission_denied");
    }
}

#[tokio::test]
async fn a_namespace_does_not_inherit_the_jobs_of_its_name() {
    let task = serde_json::json!({ "Name": "t", "Driver": "raw_exec", "Config": { "command": "/bin/true" } });
    let job = serde_json::json!({ "Job": {
        "ID": "old", "Namespace": "lab", "Type": "batch", "ParameterizedJob": { "Payload": "optional" },
        "TaskGroups": [{ "Name": "g", "Tasks": [task] }],
    } });
    for by_older_release in [false, true] {
        let cluster = Cluster::new().await;
        cluster.manage(r#"PUT /v1/namespace {"Name":"lab"}"#).await;
        cluster.manage(&format!("PUT /v1/jobs?namespace=lab {job}")).await;
        cluster.manage("DELETE /v1/job/old?namespace=lab").await;

        if by_older_release {
            assert!(cluster.world.fake.apply(state::Command::DeleteNamespace("lab".into())).reply.is_ok());
            cluster.manage(r#"PUT /v1/namespace {"Name":"lab"}"#).await;
        } else {
            cluster.manage("DELETE /v1/namespace/lab").await;
        }
        assert_eq!(cluster.send(&cluster.root, "GET /v1/job/old?namespace=lab").await.status, 404);
    }
}

#[tokio::test]
async fn policies_are_detached_from_the_jobs_of_a_deleted_namespace() {
    let cluster = Cluster::new().await;
    cluster.manage(r#"PUT /v1/namespace {"Name":"lab"}"#).await;
    for namespace in ["lab", "alpha"] {
        let policy = serde_json::json!({
            "Name": format!("web-of-{namespace}"), "Rules": r#"node { policy = "read" }"#,
            "JobACL": { "Namespace": namespace, "JobID": "web" },
        });
        cluster.manage(&format!("PUT /v1/acl/policy/web-of-{namespace} {policy}")).await;
    }
    let before = cluster.manage("GET /v1/acl/policy/web-of-lab").await.json();

    cluster.manage("DELETE /v1/namespace/lab").await;
    let after = cluster.manage("GET /v1/acl/policy/web-of-lab").await.json();
    assert!(after["JobACL"].is_null(), "{after}");
    assert_eq!(after["Rules"], before["Rules"]);
    assert_ne!(after["Hash"], before["Hash"], "other regions compare the hash");
    assert_eq!(cluster.manage("GET /v1/acl/policy/web-of-alpha").await.json()["JobACL"]["JobID"], "web");
}
