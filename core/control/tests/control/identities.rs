//! Signed claims of a workload, and the workload that they name.

use std::sync::Arc;

use control::identity::{Claims, IdentityRequest, Signer, claims, may_sign, workload_of};
use model::{AllocId, ClientStatus, Identity, Lifecycle, Nanos, Task, Timestamp};
use serde_json::{Value, json};
use state::{Builder, State};

/// An allocation of a job that was dispatched, whose task has a second identity.
fn state(client: ClientStatus) -> (State, AllocId) {
    let mut job = testkit::job("web/dispatch-1");
    job.parent_id = "web".to_owned();
    job.task_groups[0].tasks[0].identities.push(Identity {
        name: "vault".to_owned(),
        audience: vec!["vault.io".to_owned()],
        ttl: Nanos::from_mins(1),
        ..Identity::default()
    });
    let job = Arc::new(job);
    let node = testkit::node(1);
    let mut alloc = testkit::alloc(&job, 1, &node);
    alloc.client = client;
    alloc.create_time = Timestamp(Nanos::from_secs(900).0);
    let id = alloc.id;
    (Builder::new().node(node).job(job).alloc(alloc).build(), id)
}

fn signed(state: &State, alloc: AllocId, identity: &str) -> Option<Claims> {
    signed_at(state, alloc, identity, 1_000)
}

fn signed_at(state: &State, alloc: AllocId, identity: &str, seconds: i64) -> Option<Claims> {
    let now = Timestamp(Nanos::from_secs(seconds).0);
    let id = seconds.unsigned_abs().into();
    let signer = Signer { region: "global", issuer: None, now, id };
    claims(state.alloc(alloc)?, &IdentityRequest { task: "web", service: "", identity }, signer).ok()
}

#[test]
fn every_task_has_an_identity_that_names_it_by_the_parent_of_its_job() {
    let (state, id) = state(ClientStatus::Running);
    let default = signed(&state, id, "default").unwrap();
    let wanted = json!({
        "aud": "nomadproject.io", "sub": "global:default:web:web:web:default",
        "jti": default.claims["jti"], "iat": 900, "nbf": 900,
        "nomad_namespace": "default", "nomad_job_id": "web", "nomad_allocation_id": id.to_string(),
        "nomad_task": "web",
    });
    assert_eq!((default.claims.clone(), default.expires), (wanted, Timestamp::NEVER));
    assert_eq!(
        signed_at(&state, id, "default", 2_000).unwrap(),
        default,
        "it may be forgotten and signed again"
    );
    let workload = workload_of(&state, &default.claims).unwrap();
    assert_eq!((&*workload.job.id, &*workload.group, &*workload.task), ("web", "web", "web"));
    let other = signed(&state, id, "vault").unwrap();
    assert_ne!(signed_at(&state, id, "vault", 1_001).unwrap().claims["jti"], other.claims["jti"]);
    assert_eq!((&other.claims["aud"], &other.claims["exp"]), (&json!("vault.io"), &json!(1_060)));
    assert_eq!(signed(&state, id, "none"), None);
}

#[test]
fn a_token_is_worth_nothing_to_others_after_the_end_or_with_another_name() {
    let (running, id) = state(ClientStatus::Running);
    let default = signed(&running, id, "default").unwrap().claims;
    let changed = |name: &str, value: &str| {
        let mut claims = default.clone();
        claims[name] = Value::from(value);
        workload_of(&running, &claims)
    };
    assert!(workload_of(&running, &default).is_some());
    assert_eq!(workload_of(&running, &signed(&running, id, "vault").unwrap().claims), None);
    assert_eq!(changed("nomad_job_id", "db"), None);
    assert_eq!(changed("nomad_namespace", "other"), None);
    assert_eq!(workload_of(&state(ClientStatus::Complete).0, &default), None);
}

#[test]
fn only_a_lost_allocations_poststop_tasks_get_identities_after_its_end() {
    let mut job = testkit::job("web");
    let tasks = &mut job.task_groups[0].tasks;
    let lifecycle = Some(Lifecycle { hook: "poststop".into(), sidecar: false });
    tasks.push(Task { name: "cleanup".to_owned(), lifecycle, ..tasks[0].clone() });
    let mut alloc = testkit::alloc(&Arc::new(job), 1, &testkit::node(1));

    for (status, expected) in [
        (ClientStatus::Running, [true, true]),
        (ClientStatus::Lost, [false, true]),
        (ClientStatus::Complete, [false, false]),
        (ClientStatus::Failed, [false, false]),
    ] {
        alloc.client = status;
        assert_eq!(
            ["web", "cleanup"].map(|task| may_sign(&alloc, alloc.node, [task])),
            expected,
            "{status:?}"
        );
        assert!(!may_sign(&alloc, testkit::node(2).id, ["cleanup"]), "{status:?}");
    }
}

#[test]
fn a_launch_of_a_dispatched_job_has_the_rights_of_the_submitted_one() {
    let child = |id: &str, parent: &str| model::Job { parent_id: parent.to_owned(), ..testkit::job(id) };
    let dispatched = child("web/dispatch-1", "web");
    let (launch, node) = (Arc::new(child("web/dispatch-1/periodic-2", &dispatched.id)), testkit::node(1));
    let alloc = testkit::alloc(&launch, 1, &node);
    let id = alloc.id;
    let state = Builder::new().node(node).job(dispatched).job(launch).alloc(alloc).build();

    let claims = signed(&state, id, "default").unwrap().claims;
    assert_eq!(claims["nomad_job_id"], "web/dispatch-1", "other systems see what Nomad tells them");
    assert_eq!(&*workload_of(&state, &claims).unwrap().job.id, "web");
}
