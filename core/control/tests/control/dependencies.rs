//! `depends_on` on a whole server: when groups are released, and when they fail.

use std::sync::Arc;

use control::request::{Operation, admit, plan_job};
use control::{Event, LeaderCall, ServerOptions};
use model::{
    Alloc, AllocUpdate, ClientStatus, Dependency, Job, JobKey, Parameterized, TaskEventKind, TaskGroup,
};
use scheduler::DependencyChecker;
use state::apply::JobRegistration;
use state::{Command, Entry, State};
use testkit::{batch_job, job, system_job};

use crate::cluster::{Cluster, Consensus};
use crate::drains::pass;
use crate::farm::{Farm, pinned, with_cpu};
use crate::servers::{add_node, counted, register, registration, stop};

pub(crate) fn key(id: &str) -> JobKey {
    JobKey::new("default", id)
}

pub(crate) fn two_nodes() -> Cluster {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    add_node(&mut cluster, 2);
    cluster
}

pub(crate) fn run(cluster: &mut Cluster, job: Job) {
    register(cluster, job, cluster.state.index + 100);
}

/// Returns `job` with a dependency on the job `target`.
pub(crate) fn after(target: &str, condition: &str, mut job: Job) -> Job {
    job.depends_on.push(Dependency {
        job: target.to_owned(),
        group: String::new(),
        condition: condition.into(),
    });
    job
}

/// Returns `job` with these copies of its group, each of which waits for the one before.
pub(crate) fn chained(job: Job, names: &[&str]) -> Job {
    let mut groups: Vec<TaskGroup> = Vec::new();
    for name in names {
        let previous =
            groups.last().map(|group| Dependency { group: group.name.clone(), ..Dependency::default() });
        groups.push(TaskGroup {
            name: (*name).to_owned(),
            depends_on: previous.into_iter().collect(),
            ..job.task_groups[0].clone()
        });
    }
    Job { task_groups: groups.into(), ..job }
}

pub(crate) fn live(cluster: &Cluster, id: &str) -> Vec<Arc<Alloc>> {
    cluster.state.allocs_of_job(&key(id)).filter(|alloc| !alloc.is_terminal()).cloned().collect()
}

/// Lists the group and version of each live allocation of a job.
pub(crate) fn placed(cluster: &Cluster, id: &str) -> String {
    let mut names: Vec<_> =
        live(cluster, id).iter().map(|alloc| format!("{}@{}", alloc.group, alloc.job.version)).collect();
    names.sort();
    names.join(" ")
}

fn send(cluster: &mut Cluster, alloc: &Alloc, update: AllocUpdate) {
    let id = cluster.call();
    cluster.send(Event::Call {
        id,
        call: LeaderCall::UpdateAllocs { node: alloc.node, seen: 0, updates: vec![update] },
    });
}

pub(crate) fn report(cluster: &mut Cluster, id: &str, status: ClientStatus) {
    for alloc in live(cluster, id) {
        send(cluster, &alloc, testkit::update(alloc.id, status));
    }
}

pub(crate) fn report_healthy(cluster: &mut Cluster, id: &str) {
    for alloc in live(cluster, id) {
        let healthy = Some((true, cluster.now));
        send(cluster, &alloc, AllocUpdate { healthy, ..testkit::update(alloc.id, ClientStatus::Running) });
    }
}

/// Returns the status of a job and its first unmet dependency.
fn status(cluster: &Cluster, id: &str) -> String {
    let Some(job) = cluster.state.job(&key(id)) else { return "gone".to_owned() };
    let unmet = DependencyChecker::new(&cluster.state).unmet_of_job(&key(id));
    unmet.first().map_or_else(|| job.status.clone(), |unmet| format!("{}: {}", job.status, unmet.reason))
}

fn sysbatch_job(id: &str) -> Job {
    Job { job_type: "sysbatch".into(), ..system_job(id) }
}

#[test]
fn each_condition_releases_at_its_own_moment() {
    let mut cluster = two_nodes();
    run(&mut cluster, after("db", "started", job("eager")));
    run(&mut cluster, after("db", "healthy", batch_job("migrate")));
    run(&mut cluster, after("migrate", "succeeded", job("api")));
    let counts = |cluster: &Cluster| ["eager", "migrate", "api"].map(|id| live(cluster, id).len());
    assert_eq!(status(&cluster, "eager"), r#"pending: job "db" to start (no such job is registered)"#);
    assert_eq!(cluster.server.stats().blocked_evals + cluster.server.stats().tracked_evals, 0);

    run(&mut cluster, counted("db", 2));
    let first = live(&cluster, "db").remove(0);
    send(&mut cluster, &first, testkit::update(first.id, ClientStatus::Running));
    assert_eq!(status(&cluster, "eager"), r#"pending: job "db" to start (1 of 2 allocations)"#);

    report(&mut cluster, "db", ClientStatus::Running);
    assert_eq!(counts(&cluster), [1, 0, 0]);
    report_healthy(&mut cluster, "db");
    report(&mut cluster, "migrate", ClientStatus::Running);
    assert_eq!(counts(&cluster), [1, 1, 0]);
    report(&mut cluster, "migrate", ClientStatus::Complete);
    assert_eq!(counts(&cluster), [1, 0, 1]);
}

#[test]
fn every_type_of_job_can_wait_for_every_other() {
    let types: [fn(&str) -> Job; 4] = [job, batch_job, system_job, sysbatch_job];
    for (first, second) in
        types.into_iter().flat_map(|first| types.map(|second| (first("first"), second("second"))))
    {
        let (mut cluster, kinds) = (two_nodes(), (first.kind(), second.kind()));
        run(&mut cluster, first);
        run(&mut cluster, after("first", "", second));
        assert_eq!(placed(&cluster, "second"), "", "{kinds:?}");

        report_healthy(&mut cluster, "first");
        if kinds.0.is_batch() {
            assert_eq!(placed(&cluster, "second"), "", "{kinds:?}");
            report(&mut cluster, "first", ClientStatus::Complete);
        }
        assert_eq!(live(&cluster, "second").len(), if kinds.1.is_system() { 2 } else { 1 }, "{kinds:?}");
    }
}

#[test]
fn a_final_failure_passes_down_a_chain_of_batch_jobs_until_they_are_run_again() {
    let mut cluster = two_nodes();
    run(&mut cluster, batch_job("a"));
    run(&mut cluster, after("a", "", batch_job("b")));
    run(&mut cluster, after("b", "", batch_job("c")));
    run(&mut cluster, after("a", "", job("service")));

    report(&mut cluster, "a", ClientStatus::Failed);
    pass(&mut cluster, 6);
    assert_eq!(status(&cluster, "b"), r#"pending: job "a" to succeed (0 of 1 allocations)"#);

    report(&mut cluster, "a", ClientStatus::Failed);
    assert_eq!(
        status(&cluster, "c"),
        r#"dead: its dependency job "b" will not succeed (its own dependency failed)"#
    );

    run(&mut cluster, Job { priority: 51, ..batch_job("a") });
    report(&mut cluster, "a", ClientStatus::Complete);
    assert_eq!([placed(&cluster, "service"), placed(&cluster, "b")], ["web@0", ""]);

    run(&mut cluster, after("a", "", batch_job("b")));
    assert_eq!(status(&cluster, "b"), "running");
}

#[test]
fn work_that_was_cut_short_has_not_succeeded() {
    let mut cluster = two_nodes();
    for id in ["slow", "stopped"] {
        run(&mut cluster, batch_job(id));
        run(&mut cluster, after(id, "", batch_job(&format!("after-{id}"))));
    }

    let slow = live(&cluster, "slow").remove(0);
    let description = TaskEventKind::EXPIRED.into();
    send(
        &mut cluster,
        &slow,
        AllocUpdate { description, ..testkit::update(slow.id, ClientStatus::Complete) },
    );
    assert!(status(&cluster, "after-slow").ends_with("exceeded its max_run_duration)"));

    stop(&mut cluster, "stopped", 1);
    assert_eq!(
        status(&cluster, "after-stopped"),
        r#"dead: its dependency job "stopped" will not succeed (it was stopped)"#
    );
}

#[test]
fn a_pipeline_that_has_begun_no_longer_needs_the_dependency_of_its_job() {
    let mut cluster = two_nodes();
    run(&mut cluster, job("db"));
    run(&mut cluster, after("db", "", chained(batch_job("steps"), &["a", "b"])));
    report_healthy(&mut cluster, "db");

    stop(&mut cluster, "db", 1);
    report(&mut cluster, "steps", ClientStatus::Complete);
    assert_eq!(placed(&cluster, "steps"), "b@0");
}

#[test]
fn a_job_of_another_namespace_does_not_count() {
    let mut cluster = two_nodes();
    let namespace = model::Namespace { name: "other".to_owned(), ..model::Namespace::default() };
    cluster.commit(Command::UpsertNamespace(Box::new(namespace)));
    run(&mut cluster, Job { namespace: "other".to_owned(), ..after("db", "", job("api")) });

    run(&mut cluster, job("db"));
    report_healthy(&mut cluster, "db");
    assert_eq!(cluster.state.alloc_count(), 1);
}

#[test]
fn waits_and_results_survive_garbage_collection_and_a_new_leader() {
    let mut cluster = two_nodes();
    run(&mut cluster, batch_job("early"));
    run(&mut cluster, after("early", "", after("late", "", batch_job("last"))));
    report(&mut cluster, "early", ClientStatus::Complete);
    stop(&mut cluster, "early", 1);
    run(&mut cluster, Job { stop: true, priority: 51, ..batch_job("early") });

    let mut saved = Vec::new();
    cluster.state.write_snapshot(&mut saved).unwrap();
    let mut cluster =
        Cluster::on(State::read_snapshot(&mut saved.as_slice()).unwrap(), 1, ServerOptions::default());
    cluster.elect();
    cluster.send(Event::ForceGc);

    run(&mut cluster, batch_job("late"));
    report(&mut cluster, "late", ClientStatus::Complete);
    assert_eq!(status(&cluster, "last"), "running");

    report(&mut cluster, "last", ClientStatus::Complete);
    cluster.send(Event::ForceGc);
    assert_eq!(cluster.state.job_count(), 0);
}

#[test]
fn a_lost_release_is_repeated() {
    let mut cluster = two_nodes();
    run(&mut cluster, chained(batch_job("steps"), &["a", "b"]));

    cluster.consensus = Consensus::Loses;
    let updates = vec![testkit::update(live(&cluster, "steps")[0].id, ClientStatus::Complete)];
    cluster.commit(Command::UpdateAllocs { updates, evals: Vec::new() });
    assert_eq!(status(&cluster, "steps"), "pending");

    cluster.consensus = Consensus::Commits;
    pass(&mut cluster, 2);
    assert_eq!(placed(&cluster, "steps"), "b@0");
}

#[test]
fn a_dispatched_pipeline_keeps_its_slot_and_its_order_across_a_skipped_step() {
    let parameterized = Some(Parameterized { max_concurrent: Some(1), ..Parameterized::default() });
    let mut parent = Job { parameterized, ..chained(batch_job("work"), &["a", "skipped", "b"]) };
    parent.task_groups[1].count = 0;
    let mut cluster = two_nodes();
    run(&mut cluster, parent.clone());

    let ids = ["work/dispatch-1", "work/dispatch-2"];
    for (number, id) in (1..).zip(ids) {
        let job = Job { id: id.to_owned(), parent_id: parent.id.clone(), dispatched: true, ..parent.clone() };
        let eval = Some(testkit::eval(number, &job));
        cluster.commit(Command::RegisterJob(Box::new(JobRegistration {
            job,
            eval,
            ..registration(number, 1)
        })));
    }

    for expected in [["a@0", ""], ["b@0", ""], ["", "a@0"]] {
        assert_eq!(ids.map(|id| placed(&cluster, id)), expected);
        report(&mut cluster, ids[0], ClientStatus::Complete);
    }
}

#[test]
fn jobs_that_are_released_together_start_in_the_order_of_their_submission() {
    let mut cluster = two_nodes();
    let ids: Vec<String> = (0..30).rev().map(|number| format!("job-{number}")).collect();
    for id in &ids {
        run(&mut cluster, after("gate", "", batch_job(id)));
    }

    run(&mut cluster, batch_job("gate"));
    report(&mut cluster, "gate", ClientStatus::Complete);
    let started: Vec<_> = ids.iter().filter(|id| status(&cluster, id) == "running").cloned().collect();
    assert_eq!(started, ids[..16]);
}

#[test]
fn a_cycle_is_refused_with_its_path_even_if_its_jobs_were_admitted_together() {
    let mut cluster = two_nodes();
    run(&mut cluster, after("b", "", job("a")));
    run(&mut cluster, after("c", "", chained(job("b"), &["x", "y"])));
    let closing = after("a", "", job("c"));
    let expected = "depends_on forms a cycle: c -> a -> b.x -> c";

    let refusal =
        admit(&cluster.state, closing.clone(), Operation::Simulate { region: "global" }).unwrap_err();
    assert_eq!(refusal.to_string(), expected);

    let command = Command::RegisterJob(Box::new(JobRegistration { job: closing, ..registration(1, 1) }));
    assert_eq!(command.level(), 2, "older servers would drop the block");
    let applied = State::clone(&cluster.state).apply(1_000, &Entry::new(cluster.now, command));
    assert_eq!(applied.reply.unwrap_err().to_string(), expected);
}

#[test]
fn blocks_that_cannot_be_met_are_invalid() {
    let cases = [
        ("", "", "must name a job or a group"),
        ("typo", "", r#"group "typo": this job has no such group"#),
        ("b", "ready", r#"got "ready""#),
        ("b", "succeeded", "a service job never finishes"),
        ("c", "started", "depends_on forms a cycle: a -> c -> b -> a"),
    ];
    for (group, condition, expected) in cases {
        let mut job = chained(job("app"), &["a", "b", "c"]);
        job.task_groups[0].depends_on =
            vec![Dependency { job: String::new(), group: group.to_owned(), condition: condition.into() }];
        let errors = job.validate().error_text().unwrap();
        assert!(errors.contains(expected), "{errors}");
    }
}

#[test]
fn a_plan_shows_all_steps_without_adding_up_their_resources() {
    let cluster = two_nodes();
    let mut steps = batch_job("steps");
    steps.task_groups[0].count = 16;
    let mut steps = chained(steps, &["a", "b", "c"]);
    steps.task_groups[2].tasks[0].driver = "missing".to_owned();

    let admitted = admit(&cluster.state, steps, Operation::Simulate { region: "global" }).unwrap();
    let report = plan_job(&cluster.state, cluster.now, admitted, 1).unwrap();
    assert_eq!(report.annotations.unwrap().groups["b"].place, 16);
    assert_eq!(report.failed.keys().map(|group| &**group).collect::<Vec<_>>(), ["c"]);
    assert_eq!(report.dependencies.len(), 2);
}

#[test]
fn a_chain_of_finished_jobs_is_kept_whole_until_its_last_goes() {
    let mut cluster = two_nodes();
    run(&mut cluster, batch_job("a"));
    run(&mut cluster, after("a", "", batch_job("b")));
    run(&mut cluster, after("b", "", batch_job("c")));
    for (id, left) in [("a", 3), ("b", 3), ("c", 0)] {
        report(&mut cluster, id, ClientStatus::Complete);
        cluster.send(Event::ForceGc);
        assert_eq!(cluster.state.job_count(), left, "after {id}");
    }
}

#[test]
fn a_sysbatch_job_that_no_node_suits_fails_its_dependents() {
    let mut cluster = two_nodes();
    run(&mut cluster, after("sweep", "", batch_job("next")));
    run(&mut cluster, pinned(sysbatch_job("sweep"), 9));
    assert_eq!(
        status(&cluster, "next"),
        r#"dead: its dependency job "sweep" will not succeed (no node was suitable)"#
    );
}

#[test]
fn a_sysbatch_job_succeeds_only_if_it_does_so_on_every_node() {
    let lose: fn(&mut Farm) = |farm| farm.lose_node(2);
    let cancel: fn(&mut Farm) = |farm| farm.stop("sweep");
    let complete: fn(&mut Farm) = |farm| {
        farm.finish("busy");
        farm.finish("sweep");
        farm.stop("sweep");
    };
    // Beside 30,000 MHz, it is queued for the second node.
    for (busy_mhz, end, expected) in [
        (100, lose, "before it finished)"),
        (100, cancel, "(it was stopped)"),
        (30_000, cancel, "(it was stopped)"),
        (30_000, complete, "running"),
    ] {
        let mut farm = Farm::new(&[1, 1]);
        farm.submit(pinned(with_cpu(batch_job("busy"), busy_mhz), 2));
        farm.submit(with_cpu(sysbatch_job("sweep"), 20_000));
        let mut on_first = farm.live("sweep");
        on_first.retain(|alloc| alloc.node == testkit::node_id(1));
        farm.end(&on_first, ClientStatus::Complete);

        end(&mut farm);
        farm.submit(after("sweep", "", batch_job("next")));
        let found = status(&farm.cluster, "next");
        assert!(found.ends_with(expected), "{found}");
    }
}
