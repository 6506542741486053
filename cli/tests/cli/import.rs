//! `import` between two agents of tables: what is shown, asked, sent, and said of what fails.

use frontend::Environment;

use crate::agent::Agent;
use crate::{Ran, run_with};

/// A cluster that has two variables and a policy.
fn old() -> Agent {
    Agent::start(&[
        (
            "GET /v1/vars",
            200,
            r#"[{"Namespace":"default","Path":"app/db"},{"Namespace":"team","Path":"app/x"}]"#,
        ),
        ("GET /v1/var/app/db", 200, r#"{"Namespace":"default","Path":"app/db","Items":{"pass":"s3cret"}}"#),
        ("GET /v1/var/app/x", 200, r#"{"Namespace":"team","Path":"app/x","Items":{"a":"b"}}"#),
        ("GET /v1/acl/policies", 200, r#"[{"Name":"ops"}]"#),
        ("GET /v1/acl/policy/ops", 200, r#"{"Name":"ops","Rules":"node { policy = \"read\" }"}"#),
    ])
}

fn import(old: &Agent, new: &Agent, more: &[&str], input: &str) -> Ran {
    let env = [("NOMAD_ADDR", new.address.as_str()), ("NOMAD_NAMESPACE", "elsewhere")];
    run_with(&[&["import", "-from", &old.address], more].concat(), Environment::of(env), input)
}

fn written(agent: &Agent) -> Vec<String> {
    agent.asked().into_iter().filter(|question| !question.starts_with("GET ")).collect()
}

#[test]
fn nothing_is_changed_before_somebody_agrees() {
    let (old, new) = (old(), Agent::start(&[("GET /v1/vars", 200, "[]")]));
    for (more, input) in [(&[][..], "n\n"), (&[], ""), (&["-json"], "y\n")] {
        let ran = import(&old, &new, more, input);
        assert_eq!(ran.code, 2, "{}", ran.err);
        assert_eq!(written(&new), Vec::<String>::new());
        assert!(!ran.out.contains("s3cret"), "{}", ran.out);
    }
    let ran = import(&old, &new, &[], "n\n");
    assert!(
        ran.out.contains("Variables: 2 to create\n  +   default/app/db\n  +   team/app/x"),
        "{}",
        ran.out
    );
    let refused = "ACL Policies: 1 that cannot be taken\n  !   ops: ACLs are off in this cluster";
    assert!(ran.out.contains(refused) && ran.out.contains("Nothing was changed."), "{}", ran.out);
    assert_eq!(written(&old), Vec::<String>::new());
}

#[test]
fn one_failure_keeps_nothing_else_from_being_taken_and_shows_no_secret() {
    let held = r#"{"Path":"app/db","Items":{"pass":"of this cluster"}}"#;
    let new = Agent::start(&[
        ("GET /v1/vars", 200, "[]"),
        ("PUT /v1/var/app/db", 409, held),
        ("PUT /v1/var/app/x", 200, "{}"),
    ]);
    let ran = import(&old(), &new, &["-only", "variables", "-yes"], "");
    assert_eq!(ran.code, 2);
    assert!(
        ran.err.starts_with("Error creating variable default/app/db: somebody changed it"),
        "{}",
        ran.err
    );
    assert!(
        ran.out.ends_with("Took over 1 thing, and failed with 1. The same command tries only these again.\n")
    );
    let written = written(&new);
    assert_eq!(written.len(), 2, "{written:?}");
    assert!(written[1].starts_with("PUT /v1/var/app/x?namespace=team&cas=0 "), "{written:?}");
}

#[test]
fn a_cluster_that_is_gone_ends_the_import() {
    let new = Agent::start(&[("GET /v1/vars", 200, "[]")]);
    let closed = "http://127.0.0.1:1";
    let ran = run_with(&["import", "-from", closed], Environment::of([("NOMAD_ADDR", &new.address)]), "");
    assert_eq!(ran.code, 1);
    assert!(ran.err.contains(closed) && ran.err.contains("connection refused"), "{}", ran.err);
    let same = import(&new, &new, &[], "");
    assert!(same.code == 1 && same.err.contains("are the same"), "{}", same.err);
    let without = run_with(&["import"], Environment::default(), "");
    assert!(without.code == 1 && without.err.contains("-from <addr>"), "{}", without.err);
}

#[test]
fn each_cluster_gets_its_own_token() {
    let (old, new) = (old(), Agent::start(&[]));
    let env = [
        ("NOMAD_ADDR", new.address.as_str()),
        ("NOMAD_TOKEN", "of-new"),
        ("NOMAD_REGION", "eu"),
        ("NOMAD_FROM_TOKEN", "of-old"),
        ("NOMAD_FROM_REGION", "us"),
    ];
    let ran = run_with(&["import", "-from", &old.address], Environment::of(env), "");
    assert_eq!(ran.code, 2, "{}", ran.err);
    assert!(old.asked().iter().all(|question| question.contains("region=us")), "{:?}", old.asked());
    assert!(new.asked().iter().all(|question| question.contains("region=eu")), "{:?}", new.asked());
    assert_eq!((old.tokens(), new.tokens()), (vec!["of-old".to_owned()], vec!["of-new".to_owned()]));
}

/// A job of one cluster in a version.
fn job(version: u64, priority: u64) -> String {
    format!(
        r#"{{"ID":"web","Namespace":"default","Type":"service","Status":"running","Version":{version},"JobModifyIndex":9,
            "Priority":{priority},"TaskGroups":[{{"Name":"g","Tasks":[{{"Name":"t","Driver":"mock_driver"}}]}}]}}"#
    )
}

#[test]
fn who_changed_a_job_last_decides_unless_that_was_here() {
    let list = r#"[{"ID":"web","Namespace":"default"}]"#;
    let versions = |priorities: &[u64]| {
        let last = priorities.len() as u64 - 1;
        let jobs = priorities.iter().zip(0..).map(|(priority, back)| job(last - back, *priority));
        format!(r#"{{"Versions":[{}]}}"#, jobs.collect::<Vec<_>>().join(","))
    };
    // What each cluster has had, the newest first; and what is done.
    for (there, here, wanted) in [
        (&[50][..], &[50][..], "Jobs: 1 equal"),
        (&[60, 50], &[50], "Jobs: 1 to change"),
        (&[50], &[60, 50], "Jobs: 1 left alone"),
        (&[50, 60, 50], &[60, 50], "Jobs: 1 to change"),
    ] {
        let agent = |priorities: &[u64]| {
            Agent::start(&[
                ("GET /v1/jobs", 200, list),
                ("GET /v1/job/web", 200, &job(priorities.len() as u64 - 1, priorities[0])),
                ("GET /v1/job/web/versions", 200, &versions(priorities)),
                ("PUT /v1/jobs", 200, "{}"),
            ])
        };
        let (old, new) = (agent(there), agent(here));
        let ran = import(&old, &new, &["-yes"], "");
        assert!(ran.code == 0 && ran.out.contains(wanted), "{there:?} {here:?}: {}{}", ran.out, ran.err);
        assert_eq!(ran.out.contains("+/- Priority: \"50\" => \"60\""), there == [60, 50], "{}", ran.out);
        let written: Vec<String> =
            written(&new).into_iter().filter(|asked| asked.contains("/v1/jobs")).collect();
        assert_eq!(written.len(), usize::from(wanted.ends_with("change")), "{written:?}");
        assert!(written.iter().all(|asked| asked.contains(r#""JobModifyIndex":9"#)), "{written:?}");
    }
}

#[test]
fn hints_about_the_other_cluster_name_its_own_flags() {
    let (old, new) = (old(), Agent::start(&[]));
    let from = old.address.replace("http://", "https://");
    let ran = run_with(&["import", "-from", &from, "-address", &new.address], Environment::default(), "");
    assert_eq!(ran.code, 1);
    assert!(ran.err.contains("-from-ca-cert") && !ran.err.contains(" -ca-cert"), "{}", ran.err);
}
