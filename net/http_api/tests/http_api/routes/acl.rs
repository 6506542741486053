//! ACLs as they were recorded: the documents, and who may do what.

use std::pin::pin;
use std::time::Duration;

use http_api::Watch;
use http_api::access::AclSettings;
use model::JobKey;
use serde_json::{Value, json};
use tokio::time::timeout;

use super::populate::World;
use super::session::Session;

/// Secrets of recorded tokens, by whose.
const MANAGEMENT: &str = "5a271281-63e7-85c2-c60f-5d54c0d77300";
const DEVELOPER: &str = "3b540e77-d167-a11b-7075-d11be8a00527";

/// A cluster that asks for tokens.
pub(super) fn secured() -> World {
    World::with_acl(testkit::big_node(1), AclSettings { enabled: true, ..AclSettings::default() })
}

/// The first token, the policies and the tokens that the recordings were made with.
async fn begin(world: &World) -> Session<'_> {
    // The first token was recorded at index 37, which an answer names.
    while world.fake.snapshot().index < 36 {
        world.fake.apply(state::Command::ReconcileSummaries);
    }
    let mut session = Session::new(world);
    session
        .replay(&[
            "800-acl-anon-before-bootstrap",
            "802-acl-bootstrap",
            "803-acl-bootstrap-again",
            "804-acl-policy-put",
            "805-acl-policy-put-dev",
        ])
        .await;
    let management = session.here(MANAGEMENT);
    // What recordings between those that are here did.
    let job = json!({ "Namespace": "default", "JobID": "job1", "Group": "g", "Task": "t" });
    let policy = json!({ "Name": "wl", "Rules": "", "JobACL": job }).to_string();
    assert_eq!(world.ask_as(&management, "PUT", "/v1/acl/policy/wl", Some(policy)).await.status, 200);
    let token = json!({ "Name": "dev", "Type": "client", "Policies": ["dev"], "ExpirationTTL": "1h" });
    let answer = world.ask_as(&management, "PUT", "/v1/acl/token", Some(token.to_string())).await.json();
    session.know(DEVELOPER, answer["SecretID"].as_str().unwrap());
    session.know("de19ef8c-eb90-f613-8c9c-1b6e4877c408", answer["AccessorID"].as_str().unwrap());
    session.replay(&["819-acl-token-create"]).await;
    session
}

#[tokio::test]
async fn policies_and_tokens_are_answered_as_recorded() {
    let world = secured();
    let mut session = begin(&world).await;
    session
        .replay(&[
            "807-acl-policy-put-badname",
            "808-acl-policy-put-mismatch",
            "810-acl-policy-put-badcap",
            "811-acl-policy-put-empty",
            "813-acl-policies",
            "814-acl-policies-prefix",
            "816-acl-policy-get-dev",
            "817-acl-policy-404",
            "822-acl-token-create-nopolicies",
            "823-acl-token-create-mgmt-policies",
            "824-acl-token-create-mgmt",
            "825-acl-token-create-ghostpolicy",
            "826-acl-token-create-accessor",
            "828-acl-tokens",
            "829-acl-tokens-global",
            "832-acl-tokens-page",
            "834-acl-token-get",
            "835-acl-token-404",
            "837-acl-token-self-client",
            "838-acl-token-self-bearer",
            "840-acl-token-self-invalid",
            "841-acl-token-other-client",
            "843-acl-token-update",
            "844-acl-token-update-mismatch",
            "846-acl-policy-self",
            "847-acl-policies-client",
            "849-acl-onetime",
            "850-acl-onetime-exchange",
            "1022-acl-token-delete",
            "1023-acl-token-delete-404",
            "1025-acl-policy-delete-404",
        ])
        .await;
    session.finish();
}

#[tokio::test]
async fn roles_and_ways_to_log_in_are_answered_as_recorded() {
    let world = secured();
    let mut session = begin(&world).await;
    session
        .replay(&[
            "853-acl-role-create",
            "854-acl-role-create-ghost",
            "856-acl-roles",
            "857-acl-role-get",
            "859-acl-role-404",
            "860-acl-role-name-404",
            "862-acl-token-with-role",
            "865-acl-roles-client",
            "866-acl-authmethod-create",
            "867-acl-authmethod-bad",
            "869-acl-authmethods",
            "870-acl-authmethod-404",
            "872-acl-authmethod-oidc",
            "873-acl-authmethod-get-oidc",
            "874-acl-bindingrule-create",
            "875-acl-bindingrule-bad",
            "876-acl-bindingrule-badtype",
            "878-acl-bindingrule-get",
            "879-acl-bindingrule-404",
            "1019-acl-bindingrule-delete",
            "1020-acl-authmethod-delete",
            "1026-acl-role-delete-404",
        ])
        .await;
    session.finish();
}

#[tokio::test]
async fn logins_are_answered_as_recorded() {
    let world = secured();
    let mut session = begin(&world).await;
    session.replay(&["866-acl-authmethod-create", "872-acl-authmethod-oidc"]).await;
    let rule = json!({
        "AuthMethod": "ci-jwt", "Selector": "\"a\" in list.groups", "BindType": "policy", "BindName": "readonly",
    });
    let management = session.here(MANAGEMENT);
    let answer = world.ask_as(&management, "PUT", "/v1/acl/binding-rule", Some(rule.to_string())).await;
    assert_eq!(answer.status, 200, "{}", answer.text);
    // The recorded tokens were made eleven minutes after the clock of the test begins.
    for _ in 0..680 {
        world.fake.apply(state::Command::ReconcileSummaries);
    }
    session
        .replay(&[
            "881-acl-login-ok",
            "882-acl-login-nomatch",
            "884-acl-login-garbage",
            "885-acl-login-nomethod",
            "887-acl-login-oidc-type",
            "888-acl-oidc-authurl-bad",
            "890-acl-oidc-complete-missing",
        ])
        .await;
    session.finish();
}

#[tokio::test]
async fn who_may_do_what_is_as_recorded() {
    let world = secured();
    let mut session = begin(&world).await;
    session.replay(&["892-perm-register-mgmt"]).await;
    world.settle();
    let state = world.fake.snapshot();
    let alloc = state.allocs_of_job(&JobKey::new("default", "j1")).next().unwrap();
    session.know("80795e18-3b85-98b8-7206-ed677e76b487", alloc.id.to_string());
    session.know("c7af082d-4f5b-f179-9bc8-f158aaf00397", alloc.node.to_string());
    session.replay(PERMISSIONS).await;
    session.finish();
}

/// The recorded answers to callers without a token, with `readonly`, and with `dev`.
const PERMISSIONS: &[&str] = &[
    "893-perm-anon-get-jobs",
    "894-perm-ro-get-jobs",
    "896-perm-anon-put-jobs",
    "899-perm-ro-get-job-j",
    "900-perm-anon-delete-job-j",
    "901-perm-ro-delete-job-j",
    "903-perm-anon-get-nodes",
    "906-perm-ro-put-node-id-eligibility",
    "907-perm-anon-get-allocations",
    "908-perm-ro-get-allocations",
    "910-perm-anon-get-allocation-id",
    "913-perm-ro-put-allocation-id-stop",
    "914-perm-anon-get-client-fs-ls-id",
    "915-perm-ro-get-client-fs-ls-id",
    "917-perm-anon-get-client-fs-logs-id",
    "927-perm-ro-put-agent-force-leave",
    "931-perm-anon-get-operator-raft-configuration",
    "934-perm-ro-get-operator-scheduler-configuration",
    "935-perm-anon-get-operator-snapshot",
    "936-perm-ro-get-operator-snapshot",
    "938-perm-anon-put-system-gc",
    "948-perm-ro-get-namespaces",
    "949-perm-anon-put-namespace",
    "950-perm-ro-put-namespace",
    "952-perm-anon-get-namespace-default",
    "955-perm-ro-get-node-pools",
    "956-perm-anon-get-evaluations",
    "957-perm-ro-get-evaluations",
    "959-perm-anon-get-deployments",
    "962-perm-ro-get-services",
    "963-perm-anon-get-scaling-policies",
    "964-perm-ro-get-scaling-policies",
    "966-perm-anon-post-search",
    "976-perm-ro-post-jobs-parse",
    "977-perm-anon-put-validate-job",
    "978-perm-ro-put-validate-job",
    "980-perm-anon-put-job-j-plan",
    "984-perm-anon-get-status-leader",
    "985-perm-ro-get-status-leader",
    "987-perm-anon-get-client-stats",
    "997-perm-ro-get-acl-tokens",
    "998-perm-anon-get-regions",
    "999-perm-ro-get-regions",
    "1010-perm-ro-get-jobs-statuses",
    "1018-perm-dev-jobs-allns",
];

#[tokio::test]
async fn tokens_of_another_cluster_keep_their_ids() {
    let world = secured();
    let root = world.ask("PUT", "/v1/acl/bootstrap", None).await.json();
    let root = root["SecretID"].as_str().unwrap();
    let put = async |path: &str, token: &serde_json::Value| {
        world.ask_as(root, "PUT", path, Some(token.to_string())).await
    };
    let ids = ["deadbeef-0000-1111-2222-333344445555", "deadbeef-0000-1111-2222-333344446666"];
    let token = json!({ "AccessorID": ids[0], "SecretID": ids[1], "Name": "ci", "Type": "management" });
    // Without a word of an import it is a change of a token that is not there, such as a deleted one.
    assert_eq!(put("/v1/acl/token", &token).await.text, format!("cannot find token {}", ids[0]));
    let taken = put("/v1/acl/token?import=true", &token).await.json();
    assert_eq!((&taken["AccessorID"], &taken["SecretID"]), (&json!(ids[0]), &json!(ids[1])));
    assert_eq!(world.ask_as(ids[1], "GET", "/v1/acl/tokens", None).await.status, 200);
    // A secret is one token's.
    let other = json!({ "AccessorID": ids[1], "SecretID": ids[1], "Name": "x", "Type": "management" });
    assert_eq!(put("/v1/acl/token?import=true", &other).await.status, 400);
}

#[tokio::test]
async fn a_second_default_auth_method_is_refused() {
    let world = secured();
    let management = begin(&world).await.here(MANAGEMENT);
    for (name, default, status) in
        [("a", true, 200), ("a", true, 200), ("b", true, 400), ("a", false, 200), ("b", true, 200)]
    {
        let method = json!({
            "Name": name, "Type": "JWT", "TokenLocality": "local", "MaxTokenTTL": "1h", "Default": default,
            "Config": { "JWKSURL": "https://id.invalid/keys" },
        });
        let answer = world.ask_as(&management, "PUT", "/v1/acl/auth-method", Some(method.to_string())).await;
        assert_eq!(answer.status, status, "{name}: {}", answer.text);
    }
}

#[tokio::test]
async fn nothing_asks_for_tokens_while_acls_are_off() {
    let world = World::one_node();
    let mut session = Session::new(&world);
    session
        .replay(&[
            "496-acl-disabled-bootstrap",
            "497-acl-disabled-tokens",
            "499-acl-disabled-policy-put",
            "500-acl-disabled-token-self",
            "502-acl-disabled-auth-methods",
        ])
        .await;
    session.finish();
}

#[tokio::test]
async fn a_read_that_waits_ends_with_its_token() {
    let world = secured();
    let session = begin(&world).await;
    let (management, developer) = (session.here(MANAGEMENT), session.here(DEVELOPER));
    let accessor = session.here("de19ef8c-eb90-f613-8c9c-1b6e4877c408");
    let index = world.ask_as(&developer, "GET", "/v1/jobs", None).await.index;
    let path = format!("/v1/jobs?index={}&wait=60s", index + 100);
    let delete = async {
        tokio::task::yield_now().await;
        world.ask_as(&management, "DELETE", &format!("/v1/acl/token/{accessor}"), None).await
    };
    let (waited, deleted) = tokio::join!(world.ask_as(&developer, "GET", &path, None), delete);
    assert_eq!((deleted.status, waited.status), (200, 403));
}

#[tokio::test(start_paused = true)]
async fn a_read_that_is_still_allowed_waits_on_and_is_filtered_by_the_new_rights() {
    let world = secured();
    let session = begin(&world).await;
    let (management, developer) = (session.here(MANAGEMENT), session.here(DEVELOPER));
    let put = async |path: &str, body: Value| {
        let answer = world.ask_as(&management, "PUT", path, Some(body.to_string())).await;
        assert_eq!(answer.status, 200, "{}", answer.text);
    };
    let reading = |namespace: &str| {
        let rules = format!(r#"namespace "{namespace}" {{ policy = "read" }}"#);
        json!({ "Name": "dev", "Rules": rules })
    };
    let names = |list: Value| -> Vec<Value> {
        list.as_array().unwrap().iter().map(|one| one["Name"].clone()).collect()
    };
    put("/v1/namespace", json!({ "Name": "old" })).await;
    put("/v1/namespace", json!({ "Name": "new" })).await;
    put("/v1/acl/policy/dev", reading("old")).await;
    let before = world.ask_as(&developer, "GET", "/v1/namespaces", None).await;
    assert_eq!(names(before.json()), ["old"]);

    let path = format!("/v1/namespaces?index={}&wait=60s", before.index);
    let mut waiting = pin!(world.ask_as(&developer, "GET", &path, None));
    let moment = Duration::from_secs(1);
    assert!(timeout(moment, &mut waiting).await.is_err());
    put("/v1/acl/policy/dev", reading("new")).await;
    assert!(timeout(moment, &mut waiting).await.is_err(), "other rights are no news");

    put("/v1/namespace", json!({ "Name": "unseen" })).await;
    let after = timeout(moment, waiting).await.unwrap();
    assert_eq!(after.status, 200);
    assert_eq!(names(after.json()), ["new"]);
}
