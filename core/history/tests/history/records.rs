//! Records of crashes and outages, the folding of repeats, and the chain of causes.

use expect_test::expect;
use history::{About, Action, Query, Record, Viewer, chain_of_causes, fold_repeats};
use model::TaskEventKind::Started;
use model::{
    AllocId, AllocStop, ClientStatus, DesiredStatus, EvalId, Name, Nanos, NodeStatus, PlacementRare,
    ServiceHealth, StopReason, TaskEventKind,
};
use state::Command;
use state::apply::{JobRegistration, RegisteredBy, VariableCommand};

use crate::cluster::Cluster;

const EVERYBODY: Viewer<'static> = Viewer { may_see: &|_, _| true, knows_tokens: true };

fn exit(exit_code: i32) -> TaskEventKind {
    TaskEventKind::Terminated { exit_code, signal: 0, oom_killed: false, message: Name::from("") }
}

fn stop(id: AllocId, reason: StopReason) -> AllocStop {
    AllocStop {
        id,
        desired: DesiredStatus::Stop,
        reason,
        client: (reason == StopReason::Lost).then_some(ClientStatus::Lost),
        state: None,
        followup: EvalId::NONE,
        reschedule_failed: false,
    }
}

fn lines<'a>(records: impl IntoIterator<Item = &'a Record>) -> String {
    let line =
        |record: &Record| format!("{} {} ×{}\n", record.subject.name, record.text(), record.repeats + 1);
    records.into_iter().map(line).collect()
}

fn problems(cluster: &Cluster) -> String {
    let query = Query { only_problems: true, ..Query::new(About::Cluster, 100) };
    lines(query.run(&cluster.records, EVERYBODY).records.iter().rev())
}

#[test]
fn each_crash_counts_once_however_often_it_is_reported() {
    let mut cluster = Cluster::new();
    let alloc = cluster.run(testkit::job("web"));
    let restarting = TaskEventKind::Restarting { reason: Name::from(""), start_delay: Nanos::ZERO };
    let mut events = Vec::new();
    for code in [3, 3, 0] {
        for event in [Started, exit(code), restarting.clone()] {
            events.push(event);
            cluster.report(alloc, ClientStatus::Running, &events);
        }
    }
    expect![[r#"
        web allocation 2428586e on node-0 (web, version 0): task "server" exited with code 3 ×2
        web allocation 2428586e on node-0 (web, version 0): task "server" exited with code 0, although it has to keep running ×1
    "#]].assert_eq(&problems(&cluster));
}

#[test]
fn an_exit_on_request_is_no_crash() {
    let (mut cluster, job) = (Cluster::new(), testkit::job("web"));
    let alloc = cluster.run(job.clone());
    let restart = TaskEventKind::RestartSignal { reason: Name::from("on request") };
    let mut events = vec![Started, restart, exit(143)];
    cluster.report(alloc, ClientStatus::Running, &events);

    // A stop can reach a task that is still starting, which then ends without a `Killing`.
    cluster.commit(&job, |plan| plan.stops.push(stop(alloc, StopReason::NotNeeded)));
    events.extend([Started, exit(130)]);
    cluster.report(alloc, ClientStatus::Complete, &events);
    assert_eq!(problems(&cluster), "");
}

#[test]
fn a_chain_leads_from_a_replacement_back_to_the_lost_node() {
    let (mut cluster, job) = (Cluster::new(), testkit::job("web"));
    let lost = cluster.run(job.clone());
    cluster.run(testkit::job("unrelated"));
    let (id, status) = (testkit::node_id(0), NodeStatus::Down);
    cluster.apply(Command::SetNodeStatus { id, status, awaited: false, event: None, evals: Vec::new() });

    let mut replacement = testkit::placement(testkit::alloc_id("web", 1), 0, testkit::node_id(1));
    replacement.rare = Some(Box::new(PlacementRare { previous: lost, ..PlacementRare::default() }));
    let prefix = replacement.id.short();
    cluster.commit(&job, |plan| {
        plan.stops.push(stop(lost, StopReason::Lost));
        plan.placements[0].placements.push(replacement);
    });
    cluster.apply(Command::DeregisterJob {
        key: job.key(),
        purge: true,
        no_shutdown_delay: false,
        enforce_index: None,
        eval: None,
    });

    expect![[r#"
        web created ×1
        web allocation 2428586e on node-0 (web, version 0): placed ×1
        node-0 is down: it has missed its heartbeats, or has left ×1
        web allocation 2428586e on node-0 (web, version 0): lost with its node ×1
        web allocation 07942f84 on node-1 (web, version 0): placed as a replacement ×1
    "#]]
    .assert_eq(&lines(&chain_of_causes(&cluster.records, EVERYBODY, &prefix).unwrap()));
    let stranger = Viewer { may_see: &|_, _| false, knows_tokens: false };
    assert!(chain_of_causes(&cluster.records, stranger, &prefix).is_err());
}

#[test]
fn failures_before_the_start_have_their_cause_but_no_credentials() {
    let mut cluster = Cluster::new();
    let message =
        r#"no "https://a.test/app@2.tgz?token=hunter2": nor git::ssh://bob:hunter2@b.test/x either"#;
    let download = TaskEventKind::ArtifactFailure { message: message.into() };
    let reason = "Template failed: local/env, line 1".into();
    let template = TaskEventKind::Killing { kill_timeout: Nanos::ZERO, reason };
    let verdict = TaskEventKind::AllocUnhealthy { message: "Unhealthy because of failed task".into() };

    for (job, event) in [("download", download), ("template", template)] {
        let alloc = cluster.run(testkit::job(job));
        cluster.report(alloc, ClientStatus::Failed, &[event, verdict.clone()]);
        assert!(!cluster.state.alloc(alloc).unwrap().trouble().unwrap().contains("Unhealthy"));
    }
    expect![[r#"
        download allocation c29e03f0 on node-0 (web, version 0): task "server" failed: no "https://a.test/app@2.tgz": nor git::ssh://b.test/x either ×1
        download allocation c29e03f0 on node-0 (web, version 0): failed ×1
        template allocation 4a54e0e7 on node-0 (web, version 0): task "server" was killed: Template failed: local/env, line 1 ×1
        template allocation 4a54e0e7 on node-0 (web, version 0): failed ×1
    "#]].assert_eq(&problems(&cluster));
}

#[test]
fn an_outage_that_ends_by_itself_is_a_problem_and_a_slow_start_is_none() {
    use ServiceHealth::{Critical, Passing, Pending};
    let mut cluster = Cluster::new();
    let alloc = cluster.run(testkit::job("web"));
    // Checks are pending again after a restart of their client.
    for health in [Pending, Critical, Passing, Pending, Passing] {
        cluster.report_check(alloc, health);
    }
    assert_eq!(problems(&cluster), "");

    cluster.records.clear();
    for health in [Critical, Critical, Pending, Passing] {
        cluster.report_check(alloc, health);
    }
    expect![[r#"
        web allocation 2428586e on node-0 (web, version 0): check "ready" of service "shop" fails ×1
        web allocation 2428586e on node-0 (web, version 0): service "shop" passes its checks ×1
    "#]]
    .assert_eq(&lines(&cluster.records));
    assert_eq!(problems(&cluster), lines(&cluster.records[..1]));
}

#[test]
fn a_change_to_a_stopped_job_is_an_update() {
    let mut cluster = Cluster::new();
    for (stop, priority) in [(false, 50), (true, 50), (true, 60)] {
        let job = model::Job { stop, priority, ..testkit::job("web") };
        let registration = JobRegistration {
            job,
            submission: None,
            enforce_index: None,
            eval: None,
            by: RegisteredBy::Caller,
        };
        cluster.apply(Command::RegisterJob(Box::new(registration)));
    }
    let text = lines(&cluster.records);
    assert_eq!(text.matches("stopped").count(), 1, "{text}");
    assert!(text.contains("updated to version 2: job priority"), "{text}");
}

#[test]
fn a_deletion_ends_a_fold() {
    let mut cluster = Cluster::new();
    let pool = model::NodePool { name: "edge".to_owned(), ..model::NodePool::default() };
    let write = || Command::UpsertNodePool(Box::new(pool.clone()));
    for command in [write(), write(), Command::DeleteNodePool("edge".into()), write()] {
        cluster.apply(command);
    }

    let rows: Vec<_> = fold_repeats(cluster.records).iter().map(|row| (row.action, row.repeats)).collect();
    assert_eq!(rows, [(Action::Written, 1), (Action::Deleted, 0), (Action::Written, 0)]);
}

#[test]
fn acquiring_a_lock_is_recorded_if_it_creates_or_overwrites_the_variable() {
    let mut cluster = Cluster::new();
    let (key, id) = (model::VariableKey::new("default", "a"), model::LockId(1));
    for (keep_items, records) in [(true, 1), (true, 1), (false, 2)] {
        let items = model::Sealed { key: model::RootKeyId(1), data: Vec::<u8>::new().into() };
        let lock = model::VariableLock::new(id, None, None).unwrap();
        let acquire = VariableCommand::Acquire { key: key.clone(), items, keep_items, lock };
        for command in [acquire, VariableCommand::Release { key: key.clone(), lock: id }] {
            cluster.apply(Command::Variables(Box::new(command)));
        }
        assert_eq!(cluster.records.len(), records);
    }
}
