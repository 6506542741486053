//! Counts that would leave a service without a working instance.

use control::Event;
use control::request::{self, AdmittedJob, Operation, RequestError, ScaleError};
use control::what_if::{Hypothesis, what_if};
use model::{AllocUpdate, ClientStatus, DeploymentStatus, Disconnect, Nanos, ReconcileRule, TaskGroup};
use testkit::node_id;

use crate::cluster::Cluster;
use crate::dependencies::after;
use crate::failures::fail_rollout;
use crate::launches::scale;
use crate::servers::{add_node, counted, hear_second, register, request_registration};
use crate::sticky_disks::database;
use crate::twins::Twins;

/// Returns the refusal of a count, on which scaling, planning, running and a what-if query have to agree.
fn refusal(twins: &Twins, count: i64) -> Option<RequestError> {
    let (state, now) = (&twins.cluster.state, twins.cluster.now);
    let job = with_count(twins, count);

    let scaled = request::scale_job(state, now, scale(&twins.key(), Some(count))).err();
    let planned = request::plan_job(state, now, job.clone(), 1).expect("a plan only warns");
    assert_eq!(planned.scale_in_refusal.map(RequestError::from), scaled);
    assert_eq!(refusal_to_run(twins, job), scaled);
    if let Some(error) = scaled.clone() {
        let hypothesis =
            Hypothesis::Scale { job: twins.key(), group: twins.job.task_groups[0].name.clone(), count };
        assert_eq!(what_if(state, now, "global", &hypothesis, 7, &|| true).err(), Some(error.into()));
    }
    scaled
}

fn with_count(twins: &Twins, count: i64) -> AdmittedJob {
    let mut job = twins.job.clone();
    job.task_groups[0].count = count;
    request::admit(&twins.cluster.state, job, Operation::Simulate { region: "global" }).expect("admitted")
}

fn refusal_to_run(twins: &Twins, job: AdmittedJob) -> Option<RequestError> {
    request_registration(&twins.cluster, job, 6).err()
}

fn retries_failure(twins: &Twins, count: i64) -> RequestError {
    ScaleError::RetriesFailure { group: twins.job.task_groups[0].name.clone(), count }.into()
}

fn none_left_up(twins: &Twins, count: i64) -> RequestError {
    ScaleError::NoneLeftUp { group: twins.job.task_groups[0].name.clone(), count }.into()
}

#[test]
fn a_group_with_data_is_not_reduced_to_the_instance_that_failed_its_rollout() {
    let mut twins = Twins::run(4, database(4, false));
    fail_rollout(&mut twins);
    assert_eq!(refusal(&twins, 1), Some(none_left_up(&twins, 1)));
    for count in [0, 2, 3, 5] {
        assert_eq!(refusal(&twins, count), None, "{count}");
    }
}

#[test]
fn a_group_with_data_is_not_reduced_to_an_instance_that_is_moving() {
    let mut twins = Twins::run(3, database(2, true));
    twins.drain(twins.live()[0].node, true);
    assert_eq!(refusal(&twins, 1), Some(none_left_up(&twins, 1)));
}

#[test]
fn a_group_with_data_is_reduced_once_its_first_instance_is_back() {
    let mut twins = Twins::run(3, database(2, false));
    twins.end(&twins.live()[0], true);
    assert_eq!(refusal(&twins, 1), Some(none_left_up(&twins, 1)));

    twins.cluster.pass(Nanos::from_mins(1));
    assert_eq!(refusal(&twins, 1), Some(none_left_up(&twins, 1)), "its replacement has yet to start");
    twins.obey();
    assert_eq!(refusal(&twins, 1), None);
}

#[test]
fn a_group_with_data_is_not_reduced_to_an_instance_without_a_place() {
    let mut twins = Twins::run(2, database(2, true));
    twins.drain(twins.live()[0].node, true);
    assert_eq!(refusal(&twins, 1), Some(none_left_up(&twins, 1)));
    twins.obey();
    assert_eq!(twins.live().len(), 1);
    assert_eq!(refusal(&twins, 1), Some(none_left_up(&twins, 1)));
}

#[test]
fn an_instance_that_came_back_after_it_was_replaced_counts_as_working() {
    let mut job = database(1, false);
    let (lost_after, reconcile) = (Some(Nanos::from_mins(60)), ReconcileRule::KeepOriginal.into());
    job.task_groups[0].disconnect = Some(Disconnect { lost_after, reconcile, ..Disconnect::default() });
    let mut twins = Twins { cluster: Cluster::new(1), job };
    add_node(&mut twins.cluster, 1);
    twins.submit();
    twins.obey();
    let first = twins.live().remove(0);

    add_node(&mut twins.cluster, 2);
    hear_second(&mut twins.cluster, 60);
    twins.cluster.send(Event::Pings(vec![node_id(1), node_id(2)]));
    twins.recover(&first);
    twins.obey();
    twins.job.task_groups[0].count = 2;
    twins.submit();
    twins.obey();

    let live = twins.live();
    assert_eq!((live[0].id, live[1].client), (first.id, ClientStatus::Running));
    assert!(!live[0].next.is_none(), "it had a replacement");
    assert_eq!(refusal_to_run(&twins, with_count(&twins, 1)), None);
}

#[test]
fn the_deployment_of_a_lower_count_ends_although_a_client_is_away() {
    let mut job = counted("db", 1);
    job.task_groups[0].disconnect =
        Some(Disconnect { lost_after: Some(Nanos::from_mins(60)), ..Disconnect::default() });
    let mut twins = Twins { cluster: Cluster::new(1), job };
    add_node(&mut twins.cluster, 1);
    twins.submit();
    twins.obey();
    add_node(&mut twins.cluster, 2);
    twins.job.task_groups[0].count = 2;
    twins.submit();
    twins.live().iter().for_each(|alloc| twins.recover(alloc));
    let second = twins.live().remove(1);
    assert_eq!(second.node, node_id(2));

    hear_second(&mut twins.cluster, 60);
    twins.job.task_groups[0].count = 1;
    twins.submit();
    twins.recover(&second);
    hear_second(&mut twins.cluster, 20);
    let deployment = twins.cluster.state.latest_deployment(&twins.key()).unwrap();
    assert_eq!((deployment.job_version, deployment.status), (2, DeploymentStatus::Successful));
}

#[test]
fn a_group_that_is_all_down_can_be_reduced() {
    let mut twins = Twins::run(2, database(2, false));
    twins.live().iter().for_each(|alloc| twins.crash(alloc));
    assert_eq!(refusal(&twins, 1), None);
}

#[test]
fn a_group_with_data_keeps_its_working_instances_until_a_repair_has_worked() {
    let mut twins = Twins::run(3, database(3, false));
    fail_rollout(&mut twins);
    twins.job.task_groups[0].tasks[0].env.insert("EDIT".to_owned(), "repaired".to_owned());
    assert_eq!(refusal_to_run(&twins, with_count(&twins, 1)), Some(none_left_up(&twins, 1)));

    twins.submit();
    twins.obey();
    twins.recover(&twins.live()[0]);
    assert_eq!(refusal_to_run(&twins, with_count(&twins, 1)), None);
}

#[test]
fn a_lower_count_that_waits_for_canaries_may_come_with_a_repair() {
    let mut twins = Twins::run(3, database(2, false));
    twins.crash(&twins.live()[0]);
    twins.job.task_groups[0].update.as_mut().unwrap().canary = 1;
    twins.job.task_groups[0].count = 1;
    twins.edit();
    assert_eq!(twins.live().iter().filter(|alloc| alloc.job.version == 0).count(), 2);
}

#[test]
fn canaries_excuse_no_lower_count_when_there_is_nothing_for_them_to_replace() {
    let mut twins = Twins::run(2, database(2, true));
    twins.drain(twins.live()[0].node, true);
    twins.obey();
    twins.job.task_groups[0].update.as_mut().unwrap().canary = 1;
    twins.job.task_groups[0].tasks[0].env.insert("EDIT".to_owned(), "new".to_owned());
    assert_eq!(refusal_to_run(&twins, with_count(&twins, 1)), Some(none_left_up(&twins, 1)));
}

#[test]
fn a_group_with_data_is_not_reduced_to_a_replacement_that_has_yet_to_start() {
    let mut twins = Twins::run(3, database(2, false));
    twins.drain(twins.live()[0].node, true);
    assert_eq!(twins.live()[0].client, ClientStatus::Pending);
    assert_eq!(refusal(&twins, 1), Some(none_left_up(&twins, 1)));

    twins.obey();
    assert_eq!(refusal(&twins, 1), None);
}

#[test]
fn a_group_without_data_can_be_reduced_after_a_failed_rollout() {
    let mut twins = Twins::run(3, counted("db", 3));
    fail_rollout(&mut twins);
    assert_eq!(refusal(&twins, 1), None);
}

#[test]
fn a_dependent_group_is_not_reduced_to_what_the_failed_version_would_replace_at_once() {
    let mut twins = Twins::run(3, after("cache", "healthy", counted("db", 3)));
    register(&mut twins.cluster, counted("cache", 1), 500);
    twins.obey();
    twins.obey();
    assert_eq!(refusal(&twins, 1), None);

    fail_rollout(&mut twins);
    assert_eq!(refusal(&twins, 1), Some(retries_failure(&twins, 1)));
    assert_eq!(refusal(&twins, 2), None);

    twins.job.task_groups[0].count = 2;
    twins.submit();
    let retried = twins.live().into_iter().find(|alloc| alloc.job.version == 2).unwrap();
    twins.crash(&retried);
    assert_eq!(
        refusal_to_run(&twins, with_count(&twins, 1)),
        Some(retries_failure(&twins, 1)),
        "in two steps"
    );
}

#[test]
fn an_edit_beside_a_lower_count_does_not_give_the_last_instance_the_failed_version() {
    let mut twins = Twins::run(3, counted("db", 3));
    fail_rollout(&mut twins);
    twins.job.priority += 1;
    assert_eq!(refusal_to_run(&twins, with_count(&twins, 1)), Some(retries_failure(&twins, 1)));
    assert_eq!(refusal_to_run(&twins, with_count(&twins, 2)), None);
}

#[test]
fn a_higher_count_does_not_give_the_last_instance_the_failed_version() {
    let mut job = counted("db", 3);
    job.task_groups[0].update.as_mut().expect("a service has the block").max_parallel = 2;
    let mut twins = Twins::run(3, job);
    fail_rollout(&mut twins);
    twins.job.task_groups[0].count = 1;
    twins.submit();
    twins.obey();
    assert_eq!(twins.live().iter().map(|alloc| alloc.job.version).collect::<Vec<_>>(), [0]);

    assert_eq!(refusal(&twins, 2), Some(retries_failure(&twins, 2)));
    assert_eq!(refusal(&twins, 3), None);
    twins.job.task_groups[0].count = 3;
    twins.submit();
    assert!(twins.live().iter().any(|alloc| alloc.job.version == 0), "new instances use up `max_parallel`");
}

#[test]
fn the_count_of_another_group_does_not_give_the_last_instance_the_failed_version() {
    let mut job = counted("db", 3);
    let spare = TaskGroup { name: "spare".to_owned(), count: 0, ..job.task_groups[0].clone() };
    job.task_groups.push(spare);
    let mut twins = Twins::run(3, job);
    fail_rollout(&mut twins);
    twins.job.task_groups[0].count = 1;
    twins.submit();
    twins.obey();

    twins.job.task_groups[1].count = 1;
    assert_eq!(refusal_to_run(&twins, with_count(&twins, 1)), Some(retries_failure(&twins, 1)));
}

#[test]
fn a_count_may_drop_to_an_instance_that_works_with_the_new_version() {
    let mut twins = Twins::run(3, counted("db", 3));
    twins.edit();
    twins.obey();
    let second = twins.live().remove(1);
    assert_eq!((second.index, second.job.version), (1, 1));
    let healthy = Some((false, twins.cluster.now));
    twins.report(&second, AllocUpdate { healthy, ..testkit::update(second.id, ClientStatus::Running) });

    twins.job.priority += 1;
    assert_eq!(refusal_to_run(&twins, with_count(&twins, 1)), None);
}
