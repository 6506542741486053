//! Deployments that wait: for people, for consensus.

use control::{Event, LeaderCall, request};
use expect_test::expect;
use model::{
    AllocUpdate, ClientStatus, Deployment, DeploymentStatus, EvalTrigger, Job, JobKey, Nanos, Reschedule,
};
use state::Command;
use testkit::{eval_id, node_id};

use crate::cluster::{Cluster, Consensus};
use crate::servers::{add_node, counted, register, report_all_healthy};
use crate::twins::Twins;

fn deployment(cluster: &Cluster) -> &Deployment {
    cluster.state.latest_deployment(&JobKey::new("default", "web")).expect("a deployment")
}

#[test]
fn no_deadline_counts_while_canaries_wait_for_somebody_to_promote_them() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 1), 1);
    report_all_healthy(&mut cluster);
    report_all_healthy(&mut cluster);
    let mut changed = counted("web", 1);
    changed.task_groups[0].tasks[0].env.insert("COLOUR".to_owned(), "green".to_owned());
    changed.task_groups[0].update.as_mut().expect("an update block").canary = 1;
    register(&mut cluster, changed, 2);
    report_all_healthy(&mut cluster);
    // Would not end if a deadline that is over were set again and again.
    for _ in 0..700 {
        cluster.pass(Nanos::from_secs(2));
        cluster.send(Event::Pings(vec![node_id(1)]));
    }
    expect!["running: Deployment is running but requires manual promotion"].assert_eq(&format!(
        "{}: {}",
        deployment(&cluster).status,
        deployment(&cluster).description
    ));
}

#[test]
fn a_rollout_goes_on_after_consensus_lost_what_drives_it_on() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 2), 1);
    report_all_healthy(&mut cluster);
    let mut changed = counted("web", 2);
    changed.task_groups[0].tasks[0].env.insert("COLOUR".to_owned(), "green".to_owned());
    register(&mut cluster, changed, 2);
    let now = cluster.now;
    let first = cluster.state.allocs_of_deployment(deployment(&cluster).id).next().expect("the first batch");
    let healthy =
        AllocUpdate { healthy: Some((true, now)), ..testkit::update(first.id, ClientStatus::Running) };
    cluster.consensus = Consensus::Loses;
    cluster.commit(Command::UpdateAllocs { updates: vec![healthy], evals: Vec::new() });
    cluster.consensus = Consensus::Commits;
    assert_eq!(cluster.state.allocs_of_deployment(deployment(&cluster).id).count(), 1);
    cluster.pass(Nanos::from_secs(1));
    assert_eq!(cluster.state.allocs_of_deployment(deployment(&cluster).id).count(), 2);
}

#[test]
fn a_large_deployment_has_a_pause_between_two_evaluations_and_misses_nothing_in_it() {
    for (count, at_once) in [(1_000, 3), (1_001, 1)] {
        let mut cluster = Cluster::new(1);
        add_node(&mut cluster, 1);
        register(&mut cluster, counted("web", count), 1);
        let driven_on = |cluster: &Cluster| {
            cluster.state.evals().filter(|eval| eval.trigger == EvalTrigger::DeploymentWatcher).count()
        };
        let three: Vec<_> = cluster.state.allocs().take(3).map(|alloc| alloc.id).collect();
        for id in three {
            let healthy = AllocUpdate {
                healthy: Some((true, cluster.now)),
                ..testkit::update(id, ClientStatus::Running)
            };
            cluster.commit(Command::UpdateAllocs { updates: vec![healthy], evals: Vec::new() });
        }
        assert_eq!(driven_on(&cluster), at_once, "{count} allocations");
        cluster.pass(Nanos::from_millis(100));
        assert_eq!(driven_on(&cluster), at_once.max(2), "{count} allocations");
    }
}

/// The first instance of a job is found unhealthy, whose client says that it is `client`; returns the cluster a minute later.
fn unhealthy(job: Job, client: ClientStatus) -> Cluster {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, job, 1);
    let (id, now) = (cluster.state.allocs().next().expect("an instance").id, cluster.now);
    let update = AllocUpdate { healthy: Some((false, now)), ..testkit::update(id, client) };
    let call = cluster.call();
    cluster.send(Event::Call {
        id: call,
        call: LeaderCall::UpdateAllocs { node: node_id(1), seen: 0, updates: vec![update] },
    });
    for _ in 0..30 {
        cluster.pass(Nanos::from_secs(2));
        cluster.send(Event::Pings(vec![node_id(1)]));
    }
    cluster
}

fn never_again(mut job: Job) -> Job {
    job.task_groups[0].reschedule = Some(Reschedule::default());
    job
}

#[test]
fn an_unhealthy_allocation_that_nobody_replaces_ends_its_deployment_at_once() {
    for client in [ClientStatus::Failed, ClientStatus::Running] {
        let cluster = unhealthy(never_again(counted("web", 1)), client);
        let ended = deployment(&cluster);
        assert_eq!(
            (ended.status.as_str(), &*ended.description),
            ("failed", "Failed due to unhealthy allocations")
        );
        assert_eq!(cluster.state.allocs().count(), 1, "{client}: nothing replaces it");
    }
    assert_eq!(deployment(&unhealthy(counted("web", 1), ClientStatus::Failed)).status.as_str(), "running");
}

#[test]
fn what_fails_at_once_takes_its_version_back() {
    let mut job = counted("web", 1);
    job.task_groups[0].update.iter_mut().for_each(|update| update.auto_revert = true);
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, never_again(job.clone()), 1);
    report_all_healthy(&mut cluster);
    job.task_groups[0].tasks[0].env.insert("COLOUR".to_owned(), "green".to_owned());
    register(&mut cluster, never_again(job), 2);
    let (id, now) = {
        let new = cluster.state.allocs_of_deployment(deployment(&cluster).id).next().expect("the new one");
        (new.id, cluster.now)
    };
    let update = AllocUpdate { healthy: Some((false, now)), ..testkit::update(id, ClientStatus::Failed) };
    let call = cluster.call();
    cluster.send(Event::Call {
        id: call,
        call: LeaderCall::UpdateAllocs { node: node_id(1), seen: 0, updates: vec![update] },
    });
    let versions: Vec<String> = cluster
        .state
        .deployments_of_job(&JobKey::new("default", "web"))
        .map(|one| format!("{} {}: {}", one.job_version, one.status, one.description))
        .collect();
    let text = "1 failed: Failed due to unhealthy allocations - rolling back to job version 0";
    assert!(versions.iter().any(|version| version == text), "{versions:?}");
    assert_eq!(cluster.state.job(&JobKey::new("default", "web")).expect("the job").version, 2);
}

#[test]
fn an_unhealthy_allocation_that_runs_on_is_replaced_after_the_delay() {
    let cluster = unhealthy(counted("web", 1), ClientStatus::Running);
    expect![[r#"
        1 × eval alloc-reschedule complete
        1 × eval deployment-watcher complete
        1 × eval job-register complete
        1 × node-1 run/pending
        1 × node-1 stop/running
    "#]]
    .assert_eq(&cluster.show("web"));
}

#[test]
fn the_verdict_of_an_operator_outlasts_the_one_that_a_client_repeats() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 2), 1);
    let (id, judged) = (cluster.state.allocs().next().expect("an instance").id, cluster.now);
    let report = |cluster: &mut Cluster| {
        let update =
            AllocUpdate { healthy: Some((true, judged)), ..testkit::update(id, ClientStatus::Running) };
        let call = cluster.call();
        cluster.send(Event::Call {
            id: call,
            call: LeaderCall::UpdateAllocs { node: node_id(1), seen: 0, updates: vec![update] },
        });
        cluster.state.alloc(id).and_then(|alloc| alloc.health?.healthy)
    };
    assert_eq!(report(&mut cluster), Some(true));
    cluster.pass(Nanos::from_secs(1));
    let rollout = deployment(&cluster).id;
    let verdict =
        request::set_alloc_health(&cluster.state, cluster.now, rollout, vec![], vec![id], eval_id(2));
    cluster.commit(verdict.expect("it is active"));
    assert_eq!(report(&mut cluster), Some(false));
}

#[test]
fn a_late_verdict_does_not_rewrite_a_deployment_that_is_over() {
    let mut twins = Twins::run(1, counted("web", 1));
    twins.cluster.pass(Nanos::from_secs(2));
    assert_eq!(deployment(&twins.cluster).status, DeploymentStatus::Successful);

    let alloc = twins.live().remove(0);
    let healthy = Some((false, twins.cluster.now));
    twins.report(&alloc, AllocUpdate { healthy, ..testkit::update(alloc.id, ClientStatus::Running) });
    let counts = &deployment(&twins.cluster).groups["web"];
    assert_eq!((counts.healthy, counts.unhealthy), (1, 0));
}
