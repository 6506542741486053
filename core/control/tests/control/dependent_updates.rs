//! Services with `depends_on` after their first start: updates, failures, drains and scaling.

use control::EvalIds;
use control::request::{fail_deployment, redeploy_failed};
use model::{ClientStatus, DeploymentStatus, EphemeralDisk, Job, Nanos, Update};
use testkit::{job, node_id, system_job};

use crate::cluster::Cluster;
use crate::dependencies::{after, chained, key, live, placed, report, report_healthy, run, two_nodes};
use crate::drains::{drain, pass};
use crate::servers::{add_node, counted, stop};

/// Returns the job with a change that replaces its allocations.
fn released_as(release: &str, mut job: Job) -> Job {
    for group in &mut job.task_groups {
        group.tasks[0].env.insert("RELEASE".to_owned(), release.to_owned());
    }
    job
}

fn with_update(mut job: Job, change: fn(&mut Update)) -> Job {
    let mut update = Update { max_parallel: 1, progress_deadline: Nanos::from_secs(20), ..Update::default() };
    change(&mut update);
    job.task_groups[0].update = Some(update);
    job
}

fn deployment_status(cluster: &Cluster, id: &str) -> Option<DeploymentStatus> {
    cluster.state.latest_deployment(&key(id)).map(|deployment| deployment.status)
}

fn start_db(cluster: &mut Cluster) {
    run(cluster, job("db"));
    report_healthy(cluster, "db");
}

/// Returns a cluster in which `api` has started on the first of two nodes, and its dependency `db` has been stopped since.
fn without_db(api: &Job) -> Cluster {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    start_db(&mut cluster);
    run(&mut cluster, api.clone());
    report_healthy(&mut cluster, "api");

    stop(&mut cluster, "db", 1);
    add_node(&mut cluster, 2);
    cluster
}

#[test]
fn a_lost_dependency_delays_neither_a_reschedule_nor_scaling() {
    let mut cluster = without_db(&after("db", "", job("api")));

    report(&mut cluster, "api", ClientStatus::Failed);
    pass(&mut cluster, 32);
    assert_eq!(placed(&cluster, "api"), "web@0");

    run(&mut cluster, after("db", "", counted("api", 2)));
    assert_eq!(placed(&cluster, "api"), "web@1 web@1");
}

#[test]
fn scaling_does_not_end_a_wait() {
    let mut cluster = two_nodes();
    for count in [0, 1, 2] {
        run(&mut cluster, after("db", "", counted("api", count)));
        assert_eq!(placed(&cluster, "api"), "");
    }
}

#[test]
fn the_old_version_is_drained_and_rescheduled_while_new_ones_wait_past_their_deadline() {
    let api = after("db", "", with_update(job("api"), |_| {}));
    let mut cluster = without_db(&api);
    run(&mut cluster, released_as("1", api.clone()));
    run(&mut cluster, released_as("2", api));

    drain(&mut cluster, Some(Nanos::from_mins(60)));
    assert_eq!(live(&cluster, "api")[0].node, node_id(2));
    assert_eq!(placed(&cluster, "api"), "web@0");

    report(&mut cluster, "api", ClientStatus::Failed);
    pass(&mut cluster, 60);
    assert_eq!(placed(&cluster, "api"), "web@0");
    assert_eq!(deployment_status(&cluster, "api"), Some(DeploymentStatus::Running));

    start_db(&mut cluster);
    report_healthy(&mut cluster, "api");
    assert_eq!(placed(&cluster, "api"), "web@2");
    assert_eq!(deployment_status(&cluster, "api"), Some(DeploymentStatus::Successful));
}

#[test]
fn the_higher_count_of_a_waiting_version_does_not_hold_up_a_drain() {
    let mut cluster = without_db(&after("db", "", job("api")));
    run(&mut cluster, released_as("1", after("db", "", counted("api", 5))));

    drain(&mut cluster, Some(Nanos::from_mins(60)));
    assert_eq!(placed(&cluster, "api"), "web@0");
    assert_eq!(live(&cluster, "api")[0].node, node_id(2));
}

#[test]
fn a_renamed_group_runs_until_its_successor_is_released() {
    let api = after("db", "", job("api"));
    let mut cluster = without_db(&api);

    run(&mut cluster, chained(api, &["renamed"]));
    assert_eq!(placed(&cluster, "api"), "web@0");
    start_db(&mut cluster);
    assert_eq!(placed(&cluster, "api"), "renamed@1");
}

#[test]
fn a_stopped_version_does_not_come_back_while_the_next_one_waits() {
    let api = after("db", "", job("api"));
    let mut cluster = without_db(&api);

    stop(&mut cluster, "api", 2);
    run(&mut cluster, api);
    assert_eq!(placed(&cluster, "api"), "");
}

#[test]
fn groups_roll_out_their_canaries_one_after_the_other() {
    let app = with_update(job("app"), |update| (update.canary, update.auto_promote) = (1, true));
    let app = chained(app, &["db", "web"]);
    let mut cluster = two_nodes();
    run(&mut cluster, app.clone());
    report_healthy(&mut cluster, "app");
    assert_eq!(deployment_status(&cluster, "app"), Some(DeploymentStatus::Running));
    report_healthy(&mut cluster, "app");

    run(&mut cluster, released_as("1", app));
    for expected in ["db@0 db@1 web@0", "db@1 web@0 web@1", "db@1 web@1"] {
        assert_eq!(placed(&cluster, "app"), expected);
        report_healthy(&mut cluster, "app");
    }
    assert_eq!(deployment_status(&cluster, "app"), Some(DeploymentStatus::Successful));
}

#[test]
fn a_deployment_ends_although_a_group_without_rolling_updates_is_released_last() {
    for template in [job("app"), system_job("app")] {
        let mut app = chained(with_update(template, |_| {}), &["first", "last"]);
        app.task_groups[1].update = None;
        app.task_groups[1].depends_on = after("db", "", Job::default()).depends_on;
        let mut cluster = two_nodes();
        run(&mut cluster, app);
        report_healthy(&mut cluster, "app");

        start_db(&mut cluster);
        assert!(placed(&cluster, "app").ends_with("last@0"));
        assert_eq!(deployment_status(&cluster, "app"), Some(DeploymentStatus::Successful));
    }
}

#[test]
fn a_rollback_does_not_wait() {
    let api = with_update(job("api"), |update| update.auto_revert = true);
    let mut cluster = without_db(&after("db", "", api.clone()));

    run(&mut cluster, released_as("never healthy", api));
    pass(&mut cluster, 30);
    assert_eq!(placed(&cluster, "api"), "web@2");
}

#[test]
fn a_new_node_gets_the_old_version_of_a_waiting_system_job() {
    let api = after("db", "", with_update(system_job("api"), |update| update.canary = 10));
    let mut cluster = without_db(&api);
    run(&mut cluster, released_as("1", api));

    add_node(&mut cluster, 3);
    assert_eq!(placed(&cluster, "api"), "web@0 web@0 web@0");

    start_db(&mut cluster);
    report_healthy(&mut cluster, "api");
    assert_eq!(placed(&cluster, "api"), "web@0 web@0 web@1");
    let deployment = cluster.state.latest_deployment(&key("api")).unwrap();
    assert!(deployment.requires_promotion());
    assert_eq!(deployment.groups["web"].desired_total, 3);
}

fn fail_and_redeploy(cluster: &mut Cluster, id: &str) {
    let mut ids = EvalIds::new(0xde5);
    let deployment = cluster.state.latest_deployment(&key(id)).expect("a deployment").id;
    cluster.commit(
        fail_deployment(&cluster.state, cluster.now, deployment, ids.next_id()).expect("it is active"),
    );
    pass(cluster, 2);
    cluster.commit(redeploy_failed(&cluster.state, &key(id), cluster.now, &mut ids).expect("it has failed"));
    pass(cluster, 2);
    assert_eq!(deployment_status(cluster, id), Some(DeploymentStatus::Running));
}

#[test]
fn a_repeated_deployment_keeps_the_allocation_with_a_sticky_disk() {
    let mut api = after("db", "", with_update(job("api"), |_| {}));
    api.task_groups[0].ephemeral_disk = Some(EphemeralDisk { sticky: true, migrate: false, size_mb: 300 });
    let mut cluster = two_nodes();
    start_db(&mut cluster);
    run(&mut cluster, api);
    report(&mut cluster, "api", ClientStatus::Running);
    let before = live(&cluster, "api")[0].id;

    fail_and_redeploy(&mut cluster, "api");
    assert_eq!(placed(&cluster, "api"), "web@2");
    assert_eq!(live(&cluster, "api")[0].id, before);
}

#[test]
fn a_repeated_deployment_has_new_canaries_beside_the_old_version() {
    let api = after("db", "", with_update(job("api"), |update| update.canary = 1));
    let mut cluster = two_nodes();
    start_db(&mut cluster);
    run(&mut cluster, api.clone());
    report_healthy(&mut cluster, "api");
    run(&mut cluster, released_as("1", api));

    fail_and_redeploy(&mut cluster, "api");
    let mut versions: Vec<_> =
        live(&cluster, "api").iter().map(|alloc| (alloc.job.version, alloc.is_canary())).collect();
    versions.sort_unstable();
    assert_eq!(versions, [(0, false), (3, true)]);
}
