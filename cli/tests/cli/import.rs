//! `import` between two agents of tables: what is shown, asked, sent, and said of what fails.

use frontend::Environment;
use serde_json::{Value, json};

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
        (&[70, 50], &[60, 50], "Jobs: 1 left alone"),
        (&[70, 60, 50], &[50, 60, 50], "Jobs: 1 left alone"),
        (&[70, 60, 50], &[60, 50], "Jobs: 1 to change"),
        (&[70], &[50, 50], "Jobs: 1 left alone"),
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

/// A version of a service with rolling updates and a scaling policy. `state` is `stable`, `unproven` or `stopped`.
fn release(version: u64, image: &str, state: &str) -> Value {
    json!({
        "ID": "web", "Namespace": "default", "Type": "service", "Meta": { "image": image },
        "Version": version, "Stable": state == "stable", "Stop": state == "stopped",
        "TaskGroups": [{
            "Name": "g", "Count": 2, "Update": { "MaxParallel": 1 },
            "Scaling": { "Min": 0, "Max": 5, "Enabled": state != "stopped" },
            "Tasks": [{ "Name": "t", "Driver": "mock_driver" }],
        }],
    })
}

/// Imports between two version histories, newest first. Returns the plan, and the job that was registered or null.
fn import_history(there: &[Value], here: &[Value]) -> (String, Value) {
    let cluster = |history: &[Value]| {
        Agent::start(&[
            ("GET /v1/jobs", 200, &json!(Vec::from_iter(history.first())).to_string()),
            ("GET /v1/job/web", 200, &json!(history.first()).to_string()),
            ("GET /v1/job/web/versions", 200, &json!({ "Versions": history }).to_string()),
            ("PUT /v1/jobs", 200, "{}"),
        ])
    };
    let new = cluster(here);

    let ran = import(&cluster(there), &new, &["-yes"], "");
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.err);
    (ran.out, body_sent_to(&new, "/v1/jobs")["Job"].take())
}

fn body_sent_to(agent: &Agent, path: &str) -> Value {
    let request = written(agent).into_iter().find(|request| request.starts_with(&format!("PUT {path}?")));
    request
        .map_or(Value::Null, |request| serde_json::from_str(request.splitn(3, ' ').last().unwrap()).unwrap())
}

#[test]
fn the_stable_version_is_imported_instead_of_an_unfinished_release() {
    let history = [release(2, "bad", "stopped"), release(1, "bad", "unproven"), release(0, "good", "stable")];

    let (plan, job) = import_history(&history[1..], &[]);
    assert_eq!(job["Meta"]["image"], "good");
    assert!(plan.contains("stable version 0, because version 1 has not been deployed"), "{plan}");

    let (plan, _) = import_history(&history, &history[2..]);
    assert!(plan.contains("Jobs: 1 equal"), "the job has moved: {plan}");

    let (plan, _) = import_history(&history, &history[1..]);
    assert!(plan.contains("Jobs: 1 left alone"), "the release was repeated here: {plan}");
}

#[test]
fn the_newest_version_is_imported_if_it_needs_no_deployment_or_none_is_stable() {
    let mut scaled_to_zero = release(1, "new", "unproven");
    scaled_to_zero["TaskGroups"][0]["Count"] = 0.into();

    for history in [
        [scaled_to_zero, release(0, "old", "stable")],
        [release(1, "new", "unproven"), release(0, "old", "unproven")],
    ] {
        assert_eq!(import_history(&history, &[]).1["Meta"]["image"], "new");
    }
}

#[test]
fn stopping_a_job_there_does_not_disable_its_scaling_policy_here() {
    let history = [release(1, "good", "stopped"), release(0, "good", "stable")];

    assert_eq!(import_history(&history, &history[1..]).1, Value::Null);
    assert_eq!(import_history(&history, &[]).1["TaskGroups"][0]["Scaling"]["Enabled"], true);
}

#[test]
fn links_to_deleted_policies_are_left_out_with_a_note() {
    let roles = json!([
        { "Name": "team", "Policies": [{ "Name": "dev" }, { "Name": "gone" }] },
        { "Name": "former", "Policies": [{ "Name": "gone" }] },
    ]);
    let token = json!({
        "AccessorID": "a1", "SecretID": "s1", "Type": "client", "Roles": [{ "Name": "team" }, { "Name": "former" }],
    });
    let old = Agent::start(&[
        ("GET /v1/acl/policies", 200, r#"[{"Name":"dev"}]"#),
        ("GET /v1/acl/roles", 200, &roles.to_string()),
        ("GET /v1/acl/tokens", 200, &format!("[{token}]")),
        ("GET /v1/acl/token/a1", 200, &token.to_string()),
    ]);
    let new = Agent::start(&[
        ("GET /v1/acl/roles", 200, "[]"),
        ("GET /v1/acl/tokens", 200, "[]"),
        ("PUT /v1/acl/role", 200, "{}"),
        ("PUT /v1/acl/token", 200, "{}"),
    ]);

    let plan = import(&old, &new, &["-only", "roles,tokens", "-yes"], "").out;

    assert_eq!(body_sent_to(&new, "/v1/acl/role")["Policies"], json!([{ "Name": "dev" }]));
    assert_eq!(body_sent_to(&new, "/v1/acl/token")["Roles"], json!([{ "Name": "team" }]));
    assert!(plan.contains(r#"team (without policy "gone", which was deleted there)"#), "{plan}");
    assert!(plan.contains("former: all its policies were deleted there"), "{plan}");

    let requests = old.asked();
    for list in ["GET /v1/acl/policies", "GET /v1/acl/roles"] {
        assert_eq!(requests.iter().filter(|request| request.starts_with(list)).count(), 1, "{requests:?}");
    }
}

#[test]
fn a_variable_that_only_held_a_lock_is_not_reported() {
    let lock = r#"{"Namespace":"default","Path":"leader","Items":null}"#;
    let old = Agent::start(&[("GET /v1/vars", 200, &format!("[{lock}]")), ("GET /v1/var/leader", 200, lock)]);

    let ran = import(&old, &Agent::start(&[("GET /v1/vars", 200, "[]")]), &["-yes"], "");

    assert_eq!(ran.code, 0, "{}", ran.out);
}

fn cluster_with(job: &Value) -> Agent {
    Agent::start(&[
        ("GET /v1/jobs", 200, &format!("[{job}]")),
        ("GET /v1/job/web", 200, &job.to_string()),
        ("PUT /v1/job/web/versions/imported/tag", 200, "{}"),
    ])
}

#[test]
fn a_repeated_import_adds_the_missing_tag_of_a_waiting_job() {
    let mut job = release(0, "good", "stable");
    let old = cluster_with(&job);
    job["Stop"] = true.into();

    for (tag, requests) in [(Value::Null, 1), (json!({ "Name": "imported" }), 0)] {
        job["VersionTag"] = tag;
        let new = cluster_with(&job);
        let ran = import(&old, &new, &["-jobs-stopped", "-only-new", "-yes"], "");
        assert_eq!((ran.code, written(&new).len()), (0, requests), "{}{}", ran.out, ran.err);
    }
}

/// A cluster of nodes, given as ID, name and status. The first `count` have a volume `data` with the ID of its node.
/// Of the groups of job `db`, `pinned` is constrained to `host1`.
fn volume_cluster(nodes: &[[&str; 3]], count: usize, claims: &str) -> Agent {
    let volume =
        |[id, ..]: &[&str; 3]| json!({ "ID": id, "Namespace": "default", "Name": "data", "NodeID": id });
    let volumes: Value = nodes[..count].iter().map(volume).collect();
    let stubs: Value =
        nodes.iter().map(|[id, name, status]| json!({ "ID": id, "Name": name, "Status": status })).collect();
    let pin = json!({ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": "host1" });
    let job = json!({ "TaskGroups": [{ "Name": "pinned", "Constraints": [pin] }] });
    Agent::start(&[
        ("GET /v1/job/db", 200, &job.to_string()),
        ("GET /v1/nodes", 200, &stubs.to_string()),
        ("GET /v1/volumes", 200, &volumes.to_string()),
        ("GET /v1/volume/host/a", 200, &volumes[0].to_string()),
        ("GET /v1/volume/host/b", 200, &volumes[1].to_string()),
        ("GET /v1/volumes/claims", 200, claims),
        ("PUT /v1/volume/host/register", 200, "{}"),
    ])
}

#[test]
fn the_volume_of_a_down_node_goes_to_the_only_ready_node_of_its_name() {
    let old = volume_cluster(&[["a", "host", "down"]], 1, "[]");

    for (status, node) in [("disconnected", json!("y")), ("ready", Value::Null)] {
        let new = volume_cluster(&[["x", "host", status], ["y", "host", "ready"]], 0, "[]");
        let ran = import(&old, &new, &["-only", "volumes", "-yes"], "");
        assert_eq!(body_sent_to(&new, "/v1/volume/host/register")["Volume"]["NodeID"], node, "{}", ran.out);
    }
}

#[test]
fn an_unclaimed_volume_waits_until_the_sticky_one_of_its_name_is_claimed_here() {
    let nodes = [["a", "host1", "ready"], ["b", "host2", "ready"]];
    let claim = r#"[{"JobID":"db","VolumeID":"a"}]"#;
    let old = volume_cluster(&nodes, 2, claim);

    for (count, claims, code, node) in
        [(0, "[]", 2, json!("a")), (1, "[]", 2, Value::Null), (1, claim, 0, json!("b"))]
    {
        let new = volume_cluster(&nodes, count, claims);
        let ran = import(&old, &new, &["-only", "volumes", "-yes"], "");
        assert_eq!(ran.code, code, "{}", ran.out);
        assert_eq!(body_sent_to(&new, "/v1/volume/host/register")["Volume"]["NodeID"], node);
    }
}

#[test]
fn the_plan_warns_of_repeated_batch_work_and_empty_disks() {
    let mut job = release(0, "good", "stable");
    job["Type"] = "batch".into();
    job["TaskGroups"][0]["EphemeralDisk"] = json!({ "Sticky": true });
    let new = Agent::start(&[("GET /v1/jobs", 200, "[]")]);

    let plan = import(&cluster_with(&job), &new, &["-jobs-stopped"], "n\n").out;

    assert!(plan.contains("repeats its work") && plan.contains("starts empty here"), "{plan}");
}

#[test]
fn a_job_that_could_miss_its_data_or_repeat_its_work_runs_as_asked_with_a_note() {
    let volumes =
        |sticky: bool| json!({ "d": { "Name": "d", "Type": "host", "Source": "data", "Sticky": sticky } });

    for (kind, periodic, field, value, has_note) in [
        ("batch", Value::Null, "Count", json!(1), true),
        ("batch", json!({ "Spec": "@daily" }), "EphemeralDisk", json!({ "Sticky": true }), false),
        ("service", Value::Null, "EphemeralDisk", json!({ "Migrate": true }), true),
        ("service", Value::Null, "Volumes", volumes(true), true),
        ("service", Value::Null, "Volumes", volumes(false), false),
    ] {
        let mut job = release(0, "good", "stable");
        (job["Type"], job["Periodic"]) = (kind.into(), periodic);
        job["TaskGroups"][0][field] = value;
        let new = Agent::start(&[
            ("GET /v1/jobs", 200, "[]"),
            ("PUT /v1/jobs", 200, "{}"),
            ("PUT /v1/job/web/versions/imported/tag", 200, "{}"),
        ]);

        let ran = import(&cluster_with(&job), &new, &["-yes"], "");

        assert_eq!(ran.code, 0, "{}{}", ran.out, ran.err);
        assert_eq!(body_sent_to(&new, "/v1/jobs")["Job"]["Stop"], false, "{job}");
        let notes = ["repeats its work", "starts empty here", "sticky volumes anew"];
        assert_eq!(notes.iter().any(|note| ran.out.contains(note)), has_note, "{}", ran.out);
    }
}

#[test]
fn an_unknown_namespace_is_reported() {
    let old = Agent::start(&[("GET /v1/namespaces", 200, r#"[{"Name":"default"}]"#)]);

    let ran = import(&old, &Agent::start(&[]), &["-from-namespace", "nope", "-only", "jobs"], "");

    assert!(ran.err.contains(r#"Namespace "nope" was not found"#), "{}", ran.err);
}

/// Starts a job with these versions, and tells whether its scaling policy is then enabled.
fn scales_after_start(history: &[Value]) -> bool {
    let old = Agent::start(&[
        ("GET /v1/jobs", 200, r#"[{"ID":"web","Namespace":"default","Stop":true}]"#),
        ("GET /v1/job/web", 200, &history[0].to_string()),
        ("GET /v1/job/web/versions", 200, &json!({ "Versions": history }).to_string()),
        ("PUT /v1/jobs", 200, "{}"),
    ]);

    let ran = run_with(&["job", "start", "-address", &old.address, "web"], Environment::default(), "");

    assert_eq!(ran.code, 0, "{}", ran.err);
    written(&old).last().unwrap().contains(r#""Enabled":true"#)
}

#[test]
fn starting_a_job_enables_a_scaling_policy_only_if_its_stop_disabled_it() {
    assert!(scales_after_start(&[release(1, "good", "stopped"), release(0, "good", "stable")]));

    let mut still_enabled = release(1, "good", "unproven");
    still_enabled["Stop"] = true.into();
    assert!(!scales_after_start(&[
        release(2, "good", "stopped"),
        still_enabled,
        release(0, "good", "stable")
    ]));
}

#[test]
fn a_job_that_was_purged_and_created_again_here_is_left_alone() {
    let submitted = |version, image, time: u64| {
        let mut job = release(version, image, "stable");
        job["SubmitTime"] = time.into();
        job
    };
    let there = [submitted(8, "new", 20), submitted(7, "old", 10)];

    for (image, time, tag, outcome) in [
        ("hotfix", 15, Value::Null, "1 left alone"),
        ("old", 25, Value::Null, "1 left alone"),
        ("old", 15, Value::Null, "1 to change"),
        ("forgotten", 5, json!({ "Name": "imported" }), "1 to change"),
    ] {
        let mut here = submitted(0, image, time);
        here["VersionTag"] = tag;
        let (plan, _) = import_history(&there, &[here]);
        assert!(plan.contains(outcome), "{image} at {time}: {plan}");
    }
}

#[test]
fn a_sticky_volume_waits_while_another_group_could_take_it() {
    let nodes = [["a", "host1", "ready"], ["b", "host2", "ready"]];
    let claim = |group: &str, id: &str| json!({ "JobID": "db", "TaskGroupName": group, "VolumeID": id });

    for (group, code, imported) in [("free", 2, 0), ("pinned", 2, 1), ("other", 0, 2)] {
        let old = volume_cluster(&nodes, 2, &json!([claim(group, "a"), claim("other", "b")]).to_string());
        let new = volume_cluster(&nodes, 0, "[]");
        let ran = import(&old, &new, &["-only", "volumes", "-yes"], "");
        assert_eq!((ran.code, written(&new).len()), (code, imported), "{group}: {}", ran.out);
        assert!(written(&new).last().is_none_or(|request| request.contains(r#""NodeID":"b""#)));
    }
}
