//! Updates of a system job to a version that cannot start.

use model::{AllocUpdate, ClientStatus, DeploymentStatus, Job, JobKey, Nanos, Update};
use state::Command;

use crate::cluster::Cluster;
use crate::servers::{add_node, register};

/// A system job whose task fails if `release` begins with "typo".
fn edge(release: &str, canary: i64, auto_revert: bool) -> Job {
    let mut job = testkit::system_job("edge");
    let group = &mut job.task_groups[0];
    let progress_deadline = Nanos::from_mins(10);
    group.update = Some(Update {
        max_parallel: 1,
        canary,
        auto_promote: canary > 0,
        auto_revert,
        progress_deadline,
        ..Update::default()
    });
    group.tasks[0].env.insert("RELEASE".to_owned(), release.to_owned());
    job
}

/// Registers the job, and plays the clients until nothing is placed any more. Failures come with the health `verdict`.
fn roll_out(cluster: &mut Cluster, job: Job, verdict: Option<bool>) {
    register(cluster, job, cluster.state.index);
    for _ in 0..10 {
        let mut updates = Vec::new();
        for alloc in cluster.state.allocs().filter(|alloc| !alloc.client_terminal()) {
            let (status, healthy) = if alloc.desired.is_terminal() {
                (ClientStatus::Complete, None)
            } else if alloc.job.task_groups[0].tasks[0].env["RELEASE"].starts_with("typo") {
                (ClientStatus::Failed, verdict)
            } else {
                (ClientStatus::Running, Some(true))
            };
            let healthy = healthy.map(|healthy| (healthy, cluster.now));
            updates.push(AllocUpdate { healthy, ..testkit::update(alloc.id, status) });
        }
        cluster.commit(Command::UpdateAllocs { updates, evals: Vec::new() });
    }
}

fn running_on_three_nodes(job: Job) -> Cluster {
    let mut cluster = Cluster::new(1);
    (1..=3).for_each(|number| add_node(&mut cluster, number));
    roll_out(&mut cluster, job, None);
    cluster
}

/// Returns the number of running allocations and the status of the latest deployment.
fn outcome(cluster: &Cluster) -> (usize, DeploymentStatus) {
    let running = cluster.state.allocs().filter(|alloc| alloc.client == ClientStatus::Running).count();
    (running, cluster.state.latest_deployment(&JobKey::new("default", "edge")).expect("a deployment").status)
}

#[test]
fn the_first_failure_fails_the_deployment() {
    for canary in [0, 30] {
        // With `health_check = "manual"`, clients give no verdict.
        for verdict in [Some(false), None] {
            for (auto_revert, expected) in
                [(true, (3, DeploymentStatus::Successful)), (false, (3, DeploymentStatus::Failed))]
            {
                let mut cluster = running_on_three_nodes(edge("good", canary, auto_revert));
                roll_out(&mut cluster, edge("typo", canary, auto_revert), verdict);

                let case = format!("canary {canary}, auto_revert {auto_revert}, verdict {verdict:?}");
                assert_eq!(outcome(&cluster), expected, "{case}");
                assert_eq!(cluster.state.allocs().count(), 5, "{case}");
            }
        }
    }
}

#[test]
fn further_versions_are_tried_where_the_job_is_down_already() {
    for canary in [0, 30] {
        let mut cluster = running_on_three_nodes(edge("good", canary, false));
        // With a stable version to fall back on, it would not stay down.
        let key = JobKey::new("default", "edge");
        cluster.commit(Command::SetJobStability { key, version: 0, stable: false });
        for release in ["typo 1", "typo 2", "typo 3"] {
            roll_out(&mut cluster, edge(release, canary, false), Some(false));
            assert_eq!(outcome(&cluster), (2, DeploymentStatus::Failed), "{release}, canary {canary}");
        }

        roll_out(&mut cluster, edge("fixed", canary, false), None);
        assert_eq!(outcome(&cluster), (3, DeploymentStatus::Successful), "canary {canary}");
    }
}
