//! Quotas: what exceeds one waits, and goes on when something was given back or more is allowed.

use expect_test::expect;
use model::{ClientStatus, Job, Namespace, Nanos, Quota, QuotaLimit, QuotaResources, QuotaSpec};
use state::Command;
use state::apply::QuotaCommand;

use crate::cluster::Cluster;
use crate::servers::{add_node, counted, register, registration, report_all_healthy, stop};

/// Lets allocations ask for that much memory together.
pub(crate) fn allow(cluster: &mut Cluster, memory_mb: i64) {
    allow_all(cluster, QuotaResources { memory_mb, ..QuotaResources::default() });
}

pub(crate) fn allow_all(cluster: &mut Cluster, region_limit: QuotaResources) {
    let limit = QuotaLimit { region: "global".to_owned(), region_limit, ..QuotaLimit::default() };
    let spec = QuotaSpec { name: "team".to_owned(), limits: vec![limit], ..QuotaSpec::default() };
    let quota = Quota { spec, region: "global".into() };
    cluster.commit(Command::Quota(QuotaCommand::Upsert(Box::new(quota))));
}

/// Holds the namespace of all jobs to the quota, or to none.
pub(crate) fn hold(cluster: &mut Cluster, quota: &str) {
    let namespace = Namespace { name: "default".to_owned(), quota: quota.to_owned(), ..Namespace::default() };
    cluster.commit(Command::UpsertNamespace(Box::new(namespace)));
}

fn held(workers: usize, memory_mb: i64) -> Cluster {
    let mut cluster = Cluster::new(workers);
    add_node(&mut cluster, 1);
    allow(&mut cluster, memory_mb);
    hold(&mut cluster, "team");
    cluster
}

fn running(cluster: &Cluster) -> usize {
    cluster.state.allocs().filter(|alloc| !alloc.is_terminal()).count()
}

fn end_stopped(cluster: &mut Cluster) {
    let stopped = cluster.state.allocs().filter(|alloc| alloc.desired.is_terminal());
    let updates = stopped.map(|alloc| testkit::update(alloc.id, ClientStatus::Complete)).collect();
    cluster.commit(Command::UpdateAllocs { updates, evals: Vec::new() });
}

#[test]
fn a_renamed_group_waits_for_the_quota_of_the_old_one() {
    let mut cluster = held(1, 256);
    register(&mut cluster, counted("web", 1), 1);

    let mut renamed = counted("web", 1);
    renamed.task_groups[0].name = "other".to_owned();
    register(&mut cluster, renamed, 2);
    assert_eq!(running(&cluster), 0);

    end_stopped(&mut cluster);
    assert_eq!(running(&cluster), 1);
}

#[test]
fn a_job_that_fills_its_quota_can_be_updated() {
    let mut cluster = held(1, 512);
    register(&mut cluster, counted("web", 2), 1);
    report_all_healthy(&mut cluster);

    let mut changed = counted("web", 2);
    changed.task_groups[0].tasks[0].user = "other".to_owned();
    register(&mut cluster, changed, 2);
    report_all_healthy(&mut cluster);
    report_all_healthy(&mut cluster);

    let live = cluster.state.allocs().filter(|alloc| !alloc.client_terminal());
    assert_eq!(live.map(|alloc| alloc.job.version).collect::<Vec<_>>(), [1, 1]);
    assert_eq!(cluster.state.quota_use("team").memory_mb, 512);
}

#[test]
fn an_allocation_whose_node_dies_while_it_stops_gives_its_quota_back() {
    for kind in ["service", "batch", "system", "sysbatch"] {
        let mut cluster = held(1, 256);
        let mut job = Job { job_type: kind.into(), ..testkit::system_job("web") };
        register(&mut cluster, job.clone(), 1);
        job.task_groups[0].count = 0;
        register(&mut cluster, job, 2);
        assert_eq!(cluster.state.quota_use("team").memory_mb, 256, "{kind}");

        // The client is never heard again.
        cluster.pass(Nanos::from_mins(10));
        assert_eq!(cluster.state.quota_use("team").memory_mb, 0, "{kind}");
    }
}

#[test]
fn what_exceeds_the_quota_waits_until_another_job_stops() {
    let mut cluster = held(2, 1024);
    register(&mut cluster, counted("old", 2), 1);
    register(&mut cluster, counted("web", 4), 2);
    expect![[r#"
        1 × eval job-register complete
        1 × eval queued-allocs blocked
        2 × node-1 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    let blocked = cluster.state.evals().find(|eval| !eval.quota.is_empty()).expect("something waits");
    let reasons: Vec<&str> = blocked.failed["web"].pass.quota_exhausted.iter().map(|one| &**one).collect();
    assert_eq!((&*blocked.quota, reasons), ("team", vec!["memory exhausted (1280 needed > 1024 limit)"]));

    stop(&mut cluster, "old", 3);
    assert_eq!(running(&cluster), 2, "stopped tasks count until they have ended");
    end_stopped(&mut cluster);
    expect![[r#"
        1 × eval job-register complete
        1 × eval queued-allocs complete
        4 × node-1 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
}

#[test]
fn a_larger_quota_and_none_let_go_on_what_waits() {
    let mut cluster = held(1, 512);
    register(&mut cluster, counted("web", 4), 1);
    assert_eq!(running(&cluster), 2);
    allow(&mut cluster, 768);
    assert_eq!(running(&cluster), 3);
    hold(&mut cluster, "");
    assert_eq!(running(&cluster), 4);
    assert_eq!(cluster.server.stats().blocked_evals, 0);
}

#[test]
fn workers_that_plan_for_the_same_quota_do_not_exceed_it() {
    let mut cluster = held(4, 1280);
    let registrations = (1..=4).map(|number| registration(number, 2)).collect();
    // The double places on one snapshot for all four.
    cluster.commit(Command::RegisterJobs(registrations));
    assert_eq!(running(&cluster), 5);
    assert_eq!(cluster.state.quota_use("team").memory_mb, 1280);
    allow(&mut cluster, 0);
    assert_eq!(running(&cluster), 8);
}
