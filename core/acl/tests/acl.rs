//! Policies as people write them, and what they allow.
#![expect(clippy::unwrap_used, reason = "a failed unwrap is a failed test")]

use acl::{Level, Permit, Rules, Workload};
use expect_test::{Expect, expect};

fn permit(policies: &[&str]) -> Permit {
    let rules: Vec<Rules> = policies.iter().map(|text| Rules::parse(text).unwrap()).collect();
    Permit::of(&rules)
}

/// Checks lines of `NAMESPACE CAPABILITY`.
fn check(policies: &[&str], questions: &str, expected: Expect) {
    let permit = permit(policies);
    let mut seen = String::new();
    for question in questions.split(", ") {
        let (namespace, capability) = question.split_once(' ').unwrap();
        seen += &format!("{question}: {}\n", permit.in_namespace(namespace, capability));
    }
    expected.assert_eq(&seen);
}

#[test]
fn the_closest_namespace_decides_alone() {
    check(
        &[r#"
            namespace "*" { policy = "write" }
            namespace "prod-*" { policy = "read" }
            namespace "prod-db" { capabilities = ["list-jobs"] }
        "#],
        "dev submit-job, prod-web submit-job, prod-web read-job, prod-db read-job, prod-db list-jobs",
        expect![[r#"
            dev submit-job: true
            prod-web submit-job: false
            prod-web read-job: true
            prod-db read-job: false
            prod-db list-jobs: true
        "#]],
    );
}

#[test]
fn a_deny_wins_over_every_other_policy() {
    check(
        &[r#"namespace "web" { policy = "write" }"#, r#"namespace "web" { policy = "deny" }"#],
        "web read-job, web submit-job, other read-job",
        expect![[r#"
            web read-job: false
            web submit-job: false
            other read-job: false
        "#]],
    );
    let node = permit(&[r#"node { policy = "write" }"#, r#"node { policy = "deny" }"#]);
    assert!(!node.on_node(Level::Read));
}

#[test]
fn json_says_the_same() {
    let json = r#"{ "namespace": { "web": { "policy": "read" } }, "node": { "policy": "write" } }"#;
    let hcl = r#"namespace "web" { policy = "read" } node { policy = "write" }"#;
    assert_eq!(Rules::parse(json).unwrap(), Rules::parse(hcl).unwrap());
}

#[test]
fn variables_have_paths_of_their_own() {
    let permit = permit(&[r#"
        namespace "dev-*" {
          policy = "write"
          variables {
            path "team/*" { capabilities = ["read", "list", "write"] }
            path "team/secret" { capabilities = ["deny"] }
          }
        }
    "#]);
    let allows = |path, capability| permit.on_variable("dev-a", path, capability);
    assert!(allows("team/x", "write"));
    assert!(!allows("team/x", "destroy"));
    assert!(!allows("team/secret", "read"));
    assert!(!allows("other", "read"));
    assert!(!permit.on_variable("default", "team/x", "read"));
}

#[test]
fn a_malformed_name_denies_what_it_was_meant_to_and_grants_nothing() {
    let permit = permit(&[r#"
        namespace "*" {
          policy = "read"
          variables {
            path "app/*" { capabilities = ["read"] }
            path "/app/secret/*" { capabilities = ["deny"] }
            path "app/secret/public" { capabilities = ["read"] }
            path "app/db, /app/keys" { capabilities = ["deny"] }
            path "/other" { capabilities = ["read"] }
          }
        }
        namespace "prod,bank-*" { policy = "deny" }
        namespace "qa,ci" {
          policy = "write"
          variables {
            path "app/token" { capabilities = ["deny"] }
            path "other" { capabilities = ["read"] }
          }
        }
        node_pool "*" { policy = "read" }
        node_pool "gpu edge" { policy = "deny" }
    "#]);
    let reads = |namespace, path| permit.on_variable(namespace, path, "read");

    for path in ["app/secret/x", "app/db", "app/keys", "other"] {
        assert!(!reads("dev", path) && !reads("qa", path), "{path}");
    }
    assert!(reads("dev", "app/secret/public") && reads("dev", "app/token"));
    assert!(!reads("qa", "app/token") && reads("qa", "app/x") && reads("qa", "app/secret/public"));
    assert_eq!(["prod", "bank-a", "qa"].map(|name| permit.sees_namespace(name)), [false, false, true]);
    assert!(!permit.in_namespace("qa", "submit-job"));
    assert_eq!(["gpu", "edge", "cpu"].map(|pool| permit.on_node_pool(pool, "read")), [false, false, true]);
}

#[test]
fn a_denial_under_a_malformed_name_takes_away_only_its_paths() {
    const PATTERNS: [&str; 4] = ["*", "prod-*", "*-db", "prod-db"];
    let rule = |namespace: &str, path: &str, capability: &str| {
        format!(
            r#"namespace "{namespace}" {{ variables {{ path "{path}" {{ capabilities = ["{capability}"] }} }} }}"#
        )
    };
    let pairs = PATTERNS.into_iter().flat_map(|granted| PATTERNS.map(|denied| (granted, denied)));

    for (granted, denied) in pairs {
        let (grant, denial) = (rule(granted, "*", "read"), rule(denied, "*", "deny"));
        for meant in PATTERNS {
            let malformed = rule(&format!("{meant},dev"), "secret/*", "deny");
            let (before, after) = (permit(&[&grant, &denial]), permit(&[&malformed, &grant, &denial]));
            let reads = |permit: &Permit, path| permit.on_variable("prod-db", path, "read");
            let corrected = permit(&[&rule(meant, "secret/*", "deny"), &grant, &denial]);

            let case = format!("{granted} {denied} {meant}");
            assert_eq!(reads(&after, "app"), reads(&before, "app"), "{case}");
            assert_eq!(reads(&after, "secret/x"), reads(&corrected, "secret/x"), "{case}");
            assert_eq!(after.sees_namespace("dev"), before.sees_namespace("dev"), "{case}");
        }
    }
}

#[test]
fn reading_variables_implies_listing_them() {
    let permit = permit(&[r#"
        namespace "default" {
          variables {
            path "shared/*" { capabilities = ["read"] }
            path "shared/secret" { capabilities = ["read", "deny"] }
            path "inbox" { capabilities = ["write"] }
          }
        }
    "#]);
    let listed =
        ["shared/x", "shared/secret", "inbox"].map(|path| permit.on_variable("default", path, "list"));
    assert_eq!(listed, [true, false, false]);
}

#[test]
fn a_workload_reads_its_own_variables_and_nobody_elses() {
    let workload = Workload { namespace: "a".into(), job: "web".into(), group: "g".into(), task: "t".into() };
    let permit = Permit::default().for_workload(workload);
    let reads = |namespace, path| permit.on_variable(namespace, path, "read");
    for path in ["nomad/jobs", "nomad/jobs/web", "nomad/jobs/web/g", "nomad/jobs/web/g/t"] {
        assert!(reads("a", path), "{path}");
        assert!(!reads("b", path), "{path}");
    }
    for path in ["nomad/jobs/web2", "nomad/jobs/web/g2", "nomad/jobs/web/g/t/x", "nomad/jobsx", "other"] {
        assert!(!reads("a", path), "{path}");
    }
    assert!(!permit.on_variable("a", "nomad/jobs/web", "write"));
}

#[test]
fn mistakes_are_named() {
    let error = |text: &str| Rules::parse(text).unwrap_err().to_string();
    expect![[r#"
        Invalid namespace capability 'fly': &acl.NamespacePolicy{Name:"a", Policy:"", Capabilities:[]string{"fly"}, Variables:(*acl.VariablesPolicy)(nil)}
        Invalid node policy: &acl.NodePolicy{Policy:"all"}
        line 1: namespace needs a name: namespace "…" { }
        line 2: unknown key "polcy"
        line 1: unknown rule "namespaces"
        Failed to parse ACL Policy: line 1: expected "}""#]]
    .assert_eq(
        &[
            r#"namespace "a" { capabilities = ["fly"] }"#,
            r#"node { policy = "all" }"#,
            r#"namespace { policy = "read" }"#,
            "namespace \"a\" {\n polcy = \"read\" }",
            r#"namespaces "a" { policy = "read" }"#,
            r#"namespace "a" {"#,
        ]
        .map(error)
        .join("\n"),
    );
}
