//! Requests that are refused, and what others become.

use std::sync::Arc;

use control::EvalIds;
use control::request::{self, AdmittedJob, EvaluateJob, Operation, RegisterJob, RequestError};
use model::{
    ClientStatus, EpochClaim, EvalTrigger, Job, JobKey, Namespace, NamespaceCapabilities, NamespaceNodePool,
    Nanos, NodeStatus, Timestamp,
};
use state::{Builder, Command, State};
use testkit::{alloc, eval_id, node, node_id};

use crate::cluster::Cluster;
use crate::servers::add_node;

const NOW: Timestamp = Timestamp(1_000_000_000_000);

fn admit(state: &State, job: Job) -> Result<AdmittedJob, RequestError> {
    request::admit(state, job, Operation::Simulate { region: "global" })
}

fn register(state: &State, job: Job, enforce_index: Option<u64>) -> Result<Command, RequestError> {
    let request = RegisterJob {
        job: admit(state, job)?,
        submission: None,
        enforce_index,
        preserve_counts: false,
        preserve_resources: false,
        eval_priority: None,
        eval: eval_id(1),
    };
    request::register_job(state, NOW, request)
}

fn refuse(state: &State, job: Job, expected: &str) {
    assert_eq!(admit(state, job).expect_err("refused").to_string(), expected);
}

#[test]
fn a_namespace_allows_some_drivers_and_node_pools() {
    let text = |text: &str| text.to_owned();
    let namespace = Namespace {
        name: text("team"),
        capabilities: Some(NamespaceCapabilities {
            disabled_task_drivers: vec![text("mock_driver")],
            ..NamespaceCapabilities::default()
        }),
        node_pool: Some(NamespaceNodePool { allowed: vec![text("gpu")], ..NamespaceNodePool::default() }),
        ..Namespace::default()
    };
    let state = Builder::new().namespace(namespace).build();
    let mut job = testkit::job("web");
    job.namespace = text("team");
    job.task_groups[0].tasks[0].driver = text("mock_driver");
    refuse(
        &state,
        job,
        "2 errors occurred:\n\t* node pool \"default\" is not allowed in namespace \"team\"\n\t* driver \
         \"mock_driver\" of task \"web\" is not allowed in namespace \"team\"\n\n",
    );
}

#[test]
fn a_namespace_can_deny_vault() {
    let rules = model::document::Any(serde_json::json!({ "Default": "default", "Denied": ["default"] }));
    let namespace = Namespace { name: "default".to_owned(), vault: Some(rules), ..Namespace::default() };
    let state = Builder::new().namespace(namespace).build();

    let mut job = testkit::job("web");
    assert!(admit(&state, job.clone()).is_ok());
    job.task_groups[0].tasks[0].vault =
        Some(model::Vault { cluster: "default".to_owned(), ..model::Vault::default() });
    let refusal = admit(&state, job).unwrap_err().to_string();
    assert!(refusal.contains(r#"Vault cluster "default" of task "web" is not allowed"#), "{refusal}");
}

#[test]
fn a_forged_parent_that_is_stored_ends_with_the_next_registration() {
    let forged = Job { parent_id: "trusted".to_owned(), ..testkit::job("kid") };
    let state = Builder::new().job(forged.clone()).build();
    assert_eq!(admit(&state, forged).unwrap().parent_id, "");
}

#[test]
fn a_node_that_comes_back_unchanged_is_registered_already() {
    let mut cluster = Cluster::new(1);
    let known = |cluster: &Cluster, node: &model::Node| request::is_registered(&cluster.state, node);
    assert!(!known(&cluster, &node(1)), "nobody knows it");
    add_node(&mut cluster, 1);
    assert!(known(&cluster, &node(1)));
    let mut larger = node(1);
    larger.resources.memory_mb += 1;
    assert!(!known(&cluster, &larger));
    let mut imposter = node(1);
    imposter.secret = model::SecretId::derive(&[7]);
    assert!(!known(&cluster, &imposter));

    let away = Builder::new().node(model::Node { status: NodeStatus::Disconnected, ..node(1) }).build();
    assert!(!request::is_registered(&away, &node(1)), "it has to become ready");
}

#[test]
fn a_job_that_cannot_live_here_is_refused() {
    let state = Builder::new().build();
    let with = |change: fn(&mut Job)| {
        let mut job = testkit::job("web");
        change(&mut job);
        job
    };
    refuse(&state, with(|job| job.id.clear()), "Job ID hasn't been provided");
    refuse(
        &state,
        with(|job| job.namespace = "team".to_owned()),
        "job \"web\" is in nonexistent namespace \"team\"",
    );
    refuse(
        &state,
        with(|job| job.node_pool = "gpu".to_owned()),
        "job \"web\" is in nonexistent node pool \"gpu\"",
    );
    refuse(
        &state,
        with(|job| job.region = "mars".to_owned()),
        "job belongs to region \"mars\", this is region \"global\"",
    );
}

#[test]
fn a_registration_checks_the_index_it_is_told() {
    let mut known = testkit::job("web");
    known.job_modify_index = 286;
    let state = Builder::new().job(known).build();
    let refusal = |id, index| register(&state, testkit::job(id), Some(index)).unwrap_err().to_string();
    assert_eq!(
        refusal("web", 2),
        "Enforcing job modify index 2: job exists with conflicting job modify index: 286"
    );
    assert_eq!(refusal("web", 0), "Enforcing job modify index 0: job already exists");
    assert_eq!(refusal("api", 2), "Enforcing job modify index 2: job does not exist");
}

#[test]
fn stopping_a_periodic_job_is_evaluated_if_an_earlier_version_still_runs() {
    let earlier = Arc::new(testkit::job("web"));
    let job = Job { periodic: Some(model::Periodic::default()), ..testkit::batch_job("web") };
    for count in [0, 1] {
        let allocs = (0..count).map(|number| alloc(&earlier, number + 1, &node(1)));
        let state = Builder::new().node(node(1)).job(job.clone()).allocs(allocs).build();
        let stop = request::DeregisterJob {
            key: job.key(),
            purge: false,
            no_shutdown_delay: false,
            enforce_index: None,
            eval_priority: None,
            eval: eval_id(1),
        };
        let command = request::deregister_job(&state, NOW, stop);
        let Ok(Command::DeregisterJob { eval, .. }) = command else { panic!("{command:?}") };
        assert_eq!(eval.is_some(), count > 0);
    }
}

#[test]
fn a_periodic_job_is_registered_without_an_evaluation() {
    let mut job = testkit::batch_job("nightly");
    job.periodic = Some(model::Periodic::default());
    let command = register(&State::new(), job, None).expect("valid in a test");
    let Command::RegisterJob(registration) = command else { panic!() };
    assert!(registration.eval.is_none());
    let state = Builder::new().job(registration.job).build();
    let request =
        EvaluateJob { key: JobKey::new("default", "nightly"), force_reschedule: false, eval: eval_id(2) };
    let error = request::evaluate_job(&state, NOW, &request).expect_err("refused");
    assert_eq!(error.to_string(), "can't evaluate periodic job");
}

#[test]
fn failures_of_one_job_make_one_evaluation_and_foreign_reports_are_dropped() {
    let job = Arc::new(testkit::job("web"));
    let allocs: Vec<_> = (1..=3).map(|number| alloc(&job, number, &node(1))).collect();
    let ids: Vec<_> = allocs.iter().map(|alloc| alloc.id).collect();
    let state = Builder::new().node(node(1)).job(job).allocs(allocs).build();
    let updates = || ids.iter().map(|id| testkit::update(*id, ClientStatus::Failed)).collect();
    let mut source = EvalIds::new(1);
    let command =
        request::update_allocs(&state, NOW, &mut source, node_id(1), updates()).expect("valid in a test");
    let Command::UpdateAllocs { updates: kept, evals } = command else { panic!() };
    assert_eq!((kept.len(), evals.len()), (3, 1));
    assert_eq!(evals[0].trigger, EvalTrigger::AllocFailure);
    let command =
        request::update_allocs(&state, NOW, &mut source, node_id(2), updates()).expect("valid in a test");
    assert_eq!(command, Command::UpdateAllocs { updates: Vec::new(), evals: Vec::new() });
    let flood = vec![testkit::update(ids[0], ClientStatus::Running); 5_000];
    let error = request::update_allocs(&state, NOW, &mut source, node_id(1), flood).expect_err("refused");
    assert_eq!(error, RequestError::TooManyUpdates { got: 5_000, limit: 4_096 });
}

#[test]
fn a_client_that_tells_everything_again_changes_only_what_was_presumed() {
    let job = Arc::new(testkit::job("web"));
    let report = |id| testkit::update(id, ClientStatus::Running);
    let known = |number: u32, client: ClientStatus| {
        let one = alloc(&job, number, &node(1));
        let told = report(one.id);
        let (client_description, tasks) = (told.description, told.tasks);
        model::Alloc { client, client_description, tasks, ..one }
    };
    let allocs = [known(1, ClientStatus::Running), known(2, ClientStatus::Unknown)];
    let ids = allocs.each_ref().map(|alloc| alloc.id);
    let state = Builder::new().node(node(1)).job(Arc::clone(&job)).allocs(allocs).build();
    let kept = |updates: Vec<model::AllocUpdate>| {
        let command = request::update_allocs(&state, NOW, &mut EvalIds::new(1), node_id(1), updates);
        let Ok(Command::UpdateAllocs { updates, .. }) = command else { panic!("valid in a test") };
        updates.into_iter().map(|update| (update.id, update.status)).collect::<Vec<_>>()
    };
    assert_eq!(kept(ids.map(report).to_vec()), [(ids[1], ClientStatus::Running)]);
    // What takes another report back is news.
    let pending = testkit::update(ids[0], ClientStatus::Pending);
    assert_eq!(
        kept(vec![pending, report(ids[0])]),
        [(ids[0], ClientStatus::Pending), (ids[0], ClientStatus::Running)]
    );
}

#[test]
fn a_service_that_ended_although_it_is_wanted_is_looked_at_again() {
    let evals = |kind: &str, status| {
        let mut job = testkit::job("web");
        job.job_type = kind.into();
        let job = Arc::new(job);
        let one = alloc(&job, 1, &node(1));
        let updates = vec![testkit::update(one.id, status)];
        let state = Builder::new().node(node(1)).job(job).allocs([one]).build();
        let command = request::update_allocs(&state, NOW, &mut EvalIds::new(1), node_id(1), updates);
        let Ok(Command::UpdateAllocs { evals, .. }) = command else { panic!("valid in a test") };
        evals.len()
    };
    assert_eq!(evals("service", ClientStatus::Complete), 1);
    assert_eq!(evals("system", ClientStatus::Complete), 1);
    assert_eq!(evals("batch", ClientStatus::Complete), 0);
    assert_eq!(evals("sysbatch", ClientStatus::Complete), 0);
    assert_eq!(evals("service", ClientStatus::Running), 0);
}

#[test]
fn a_node_whose_allocations_may_come_back_is_not_given_up() {
    let plain = testkit::job("web");
    let mut patient = testkit::job("db");
    patient.task_groups[0].disconnect =
        Some(model::Disconnect { lost_after: Some(Nanos::from_mins(60)), ..model::Disconnect::default() });
    let (plain, patient) = (Arc::new(plain), Arc::new(patient));
    let state = |jobs: &[&Arc<Job>]| {
        let allocs = jobs.iter().map(|job| alloc(job, 1, &node(1)));
        let built = jobs.iter().fold(Builder::new().node(node(1)), |built, job| built.job(Arc::clone(job)));
        built.allocs(allocs).build()
    };
    let change = |state: &State, status| {
        let command = request::set_status(state, NOW, &mut EvalIds::new(1), node_id(1), status)
            .expect("valid in a test");
        let Command::SetNodeStatus { status, evals, .. } = command else { panic!() };
        let jobs: Vec<String> = evals.iter().map(|eval| eval.job.id.to_string()).collect();
        (status, jobs.join(" "))
    };
    let both = state(&[&plain, &patient]);
    assert_eq!(change(&both, NodeStatus::Disconnected), (NodeStatus::Disconnected, String::new()));
    assert_eq!(change(&both, NodeStatus::Down), (NodeStatus::Disconnected, "db web".to_owned()));
    assert_eq!(change(&both, NodeStatus::Ready), (NodeStatus::Ready, "db web".to_owned()));
    let one = state(&[&plain]);
    assert_eq!(change(&one, NodeStatus::Disconnected), (NodeStatus::Disconnected, String::new()));
    assert_eq!(change(&one, NodeStatus::Down), (NodeStatus::Down, "web".to_owned()));
}

#[test]
fn events_of_a_node_read_as_in_nomad() {
    let state = |status| Builder::new().node(model::Node { status, ..node(1) }).build();
    let said = |command: Result<Command, RequestError>| match command.expect("valid in a test") {
        Command::SetNodeStatus { event, .. } | Command::SetNodeEligibility { event, .. } => {
            event.map(|event| format!("{}: {}", event.subsystem, event.message)).unwrap_or_default()
        }
        other => panic!("{other:?}"),
    };
    let change =
        |from, to| said(request::set_status(&state(from), NOW, &mut EvalIds::new(1), node_id(1), to));
    assert_eq!(change(NodeStatus::Ready, NodeStatus::Down), "Cluster: Node heartbeat missed");
    assert_eq!(change(NodeStatus::Down, NodeStatus::Ready), "Cluster: Node reregistered by heartbeat");
    assert_eq!(change(NodeStatus::Disconnected, NodeStatus::Ready), "");
    for (eligible, word) in [(true, "eligible"), (false, "ineligible")] {
        let ready = state(NodeStatus::Ready);
        let command = request::set_eligibility(&ready, NOW, &mut EvalIds::new(1), node_id(1), eligible);
        assert_eq!(said(command), format!("Cluster: Node marked as {word} for scheduling"));
    }
}

#[test]
fn a_dry_run_says_what_a_registration_would_do_and_changes_nothing() {
    let state = Builder::new().index(10).node(node(1)).build();
    let mut job = testkit::job("web");
    job.task_groups[0].count = 10;
    let report = request::plan_job(&state, NOW, admit(&state, job).unwrap(), 1).expect("a valid job");
    let updates = report.annotations.expect("annotations").groups["web"];
    assert_eq!((updates.place, updates.stop), (10, 0));
    assert_eq!(report.failed["web"].coalesced_failures, 1);
    assert_eq!(state.jobs().count(), 0);
}

#[test]
fn a_job_that_is_read_and_written_back_is_the_same_one() {
    let job = Job { reschedule: Some(model::Reschedule::default()), ..testkit::job("web") };
    let state = Builder::new().job(job).build();
    // The API does not show what the groups say as well.
    let command = register(&state, testkit::job("web"), None).unwrap();
    let Command::RegisterJob(registration) = command else { panic!("{command:?}") };
    let known = state.job(&JobKey::new("default", "web")).unwrap();
    assert!(state::apply::is_same_specification(&registration.job, known));
}

#[test]
fn a_preserved_count_is_held_to_the_new_scaling_limits() {
    let with_count = |count: i64| {
        let mut job = testkit::job("web");
        job.task_groups[0].count = count;
        job
    };
    let state = Builder::new().job(std::sync::Arc::new(with_count(3))).build();
    for (min, max, expected) in [(1, 4, 3), (1, 2, 2), (4, 5, 4)] {
        let mut job = with_count(min);
        job.task_groups[0].scaling = Some(model::Scaling { min, max, ..model::Scaling::default() });
        let request = RegisterJob {
            job: admit(&state, job).unwrap(),
            submission: None,
            enforce_index: None,
            preserve_counts: true,
            preserve_resources: false,
            eval_priority: None,
            eval: eval_id(1),
        };
        let Ok(Command::RegisterJob(stored)) = request::register_job(&state, NOW, request) else {
            panic!("refused")
        };
        assert_eq!(stored.job.task_groups[0].count, expected);
    }
}

fn claiming([current, seen, missed]: [i64; 3]) -> model::Node {
    let mut node = node(0);
    node.claim_epoch(EpochClaim {
        current: Timestamp(current),
        seen: Timestamp(seen),
        missed: Timestamp(missed),
    });
    node
}

fn in_epoch(epoch: i64) -> model::Node {
    let mut node = claiming([epoch, 0, 0]);
    node.drop_epoch_claim();
    node
}

#[test]
fn a_client_state_that_has_missed_an_epoch_is_refused() {
    for (case, known, claim, missed) in [
        ("the first epoch, or one after an older release", 0, [30, 10, 0], None),
        ("the next one", 20, [30, 20, 0], None),
        ("an answer was lost", 20, [20, 10, 0], None),
        ("the servers were restored", 10, [30, 20, 0], None),
        ("consent", 20, [15, 25, 0], None),
        ("an older copy", 20, [30, 10, 0], Some(20)),
        ("one from before the first epoch", 20, [30, 0, 0], Some(20)),
        ("one without data", 20, [0, 0, 0], Some(20)),
        ("one that the servers have forgotten", 0, [30, 10, 20], Some(20)),
    ] {
        let (state, node) = (Builder::new().node(in_epoch(known)).build(), claiming(claim));
        assert_eq!(request::missed_epoch(&state, &node), missed.map(Timestamp), "{case}");
        match (request::register_node(&state, NOW, &mut EvalIds::new(1), node), missed) {
            (Ok(Command::RegisterNode { node, .. }), None) => assert_eq!(*node, in_epoch(claim[0]), "{case}"),
            (Err(RequestError::OutdatedState(_)), Some(_)) => {}
            other => panic!("{case}: {other:?}"),
        }
    }
}

#[test]
fn a_claim_costs_no_log_entry_and_reveals_no_epoch_without_the_secret() {
    let state = Builder::new().node(in_epoch(20)).build();
    assert!(request::is_registered(&state, &claiming([20, 20, 0])));
    assert_eq!(request::missed_epoch(&state, &node(0)), None, "an older release claims nothing");

    let impostor = model::Node { secret: model::SecretId(1), ..claiming([30, 10, 15]) };
    assert_eq!(request::missed_epoch(&state, &impostor), None);
}

#[test]
fn system_jobs_are_evaluated_when_an_address_is_back() {
    let lost = model::AgentCondition {
        kind: model::ConditionKind::Address,
        subject: "10.0.0.1".into(),
        message: "".into(),
        since: NOW,
    };
    let lacking = || model::Node { conditions: vec![lost.clone()], ..node(0) };
    let evals = |known, announced| {
        let state = Builder::new().node(known).job(testkit::system_job("logs")).build();
        match request::register_node(&state, NOW, &mut EvalIds::new(1), announced) {
            Ok(Command::RegisterNode { evals, .. }) => evals.len(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(
        [evals(node(0), lacking()), evals(lacking(), lacking()), evals(lacking(), node(0))],
        [0, 0, 1]
    );
}
