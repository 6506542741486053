//! Deployments, drains and rolling restarts beside instances that are down already, and beside each other.

use std::sync::Arc;

use control::request::{self, RequestError, RestartJob};
use model::{
    Alloc, AllocUpdate, Check, CheckReport, ClientStatus, Migrate, MigrateHealth, Nanos, NodeStatus,
    OnUpdate, Service, ServiceHealth, ServiceInstance, TaskEvent, TaskEventKind, TaskState, UpdateHealth,
};
use state::availability::Condition;
use state::tables::{RestartStatus, RollingRestart};
use state::{Command, FEATURE_LEVEL};

use crate::servers::counted;
use crate::twins::Twins;

/// Three instances, each on a node of its own, and a spare node.
pub(crate) fn service() -> Twins {
    let mut job = counted("db", 3);
    job.task_groups[0].ephemeral_disk.as_mut().expect("every group has a disk").size_mb = 60_000;
    Twins::run(4, job)
}

pub(crate) fn restart(twins: &mut Twins, known: u8) -> Result<(), RequestError> {
    let request = RestartJob { key: twins.key(), groups: Vec::new(), batch_size: 1, known };
    twins.cluster.commit(request::restart_job(&twins.cluster.state, request)?);
    Ok(())
}

fn last_restart(twins: &Twins) -> &RollingRestart {
    twins.cluster.state.rolling_restart(&twins.key()).expect("a restart has begun")
}

fn numbers(twins: &Twins, matches: impl Fn(&Alloc) -> bool) -> Vec<u32> {
    twins.live().iter().filter(|alloc| matches(alloc)).map(|alloc| alloc.index).collect()
}

fn restarting(twins: &Twins) -> Vec<u32> {
    numbers(twins, |alloc| alloc.restart().is_some())
}

pub(crate) fn updated(twins: &Twins) -> Vec<u32> {
    numbers(twins, |alloc| alloc.job.version > 0)
}

#[test]
fn a_retried_restart_begins_with_the_instance_that_the_last_one_broke() {
    let mut twins = service();
    for _ in 0..3 {
        restart(&mut twins, FEATURE_LEVEL).unwrap();
        assert_eq!(restarting(&twins), [0]);
        twins.crash(&twins.live()[0]);
        assert_eq!(last_restart(&twins).status, RestartStatus::Failed);
    }

    restart(&mut twins, FEATURE_LEVEL).unwrap();
    (0..3).for_each(|number| twins.recover(&twins.live()[number]));
    assert_eq!((last_restart(&twins).status, last_restart(&twins).restarted), (RestartStatus::Successful, 3));
}

#[test]
fn a_restart_names_the_instance_that_it_waits_for_and_gives_up_under_any_leader() {
    let mut twins = service();
    restart(&mut twins, FEATURE_LEVEL).unwrap();
    twins.recover(&twins.live()[0]);
    twins.crash(&twins.live()[0]);
    twins.recover(&twins.live()[1]);
    let cause = format!("db.web[0] (allocation {}), which has crashed", twins.live()[0].id.short());
    assert_eq!(*last_restart(&twins).description, format!("waiting for {cause}"));

    twins.cluster.elect();
    twins.cluster.run();
    twins.cluster.pass(Nanos::from_mins(6));
    assert_eq!((last_restart(&twins).status, last_restart(&twins).restarted), (RestartStatus::Failed, 2));
    assert!(last_restart(&twins).description.ends_with(&cause));
}

#[test]
fn beside_older_servers_a_restart_is_refused_while_an_instance_is_down() {
    let mut twins = service();
    restart(&mut twins, 2).unwrap();
    assert_eq!((restarting(&twins), twins.cluster.state.level), (vec![0], 2));
    twins.crash(&twins.live()[0]);
    assert!(restart(&mut twins, 2).unwrap_err().to_string().contains("cannot wait for db.web[0]"));
}

#[test]
fn a_deployment_replaces_the_broken_instance_first() {
    let mut twins = service();
    twins.crash(&twins.live()[2]);
    twins.edit();
    assert_eq!(updated(&twins), [2]);
}

#[test]
fn a_deployment_waits_while_an_updated_instance_is_down() {
    let mut twins = service();
    twins.edit();
    twins.obey();
    twins.crash(&twins.live()[0]);
    twins.obey();
    assert_eq!(updated(&twins), [0, 1]);
    let state = &twins.cluster.state;
    let wait = state.deployment_wait(state.latest_deployment(&twins.key()).unwrap()).unwrap();
    assert!(wait.to_string().starts_with("db.web[0]"), "{wait}");

    twins.recover(&twins.live()[0]);
    twins.cluster.pass(Nanos::from_secs(10));
    assert_eq!(updated(&twins), [0, 1, 2]);
}

#[test]
fn a_drain_waits_for_a_crashed_instance_and_may_always_move_that_one() {
    let mut twins = service();
    let before = twins.live();
    twins.crash(&before[1]);
    twins.drain(before[0].node, true);
    assert_eq!(twins.live()[0].id, before[0].id);
    let event = &twins.node(before[0].node).events.last().unwrap().message;
    assert!(event.contains(&format!("allocation {}, which has crashed", before[1].id.short())), "{event}");

    twins.drain(before[1].node, true);
    assert_eq!((twins.live()[0].id, twins.live()[1].previous), (before[0].id, before[1].id));
}

#[test]
fn a_drain_and_a_restart_take_turns() {
    let mut twins = service();
    let drained = twins.live().remove(2);
    restart(&mut twins, FEATURE_LEVEL).unwrap();
    twins.drain(drained.node, true);
    assert_eq!((restarting(&twins), twins.live()[2].id), (vec![0], drained.id));

    twins.recover(&twins.live()[0]);
    assert_eq!((restarting(&twins), twins.live()[2].previous), (vec![], drained.id));
    twins.obey();
    assert_eq!(restarting(&twins), [1]);
}

#[test]
fn a_restart_is_not_done_before_the_replacement_of_its_last_instance_is_healthy() {
    let mut twins = Twins::run(1, counted("db", 1));
    restart(&mut twins, FEATURE_LEVEL).unwrap();
    twins.edit();
    assert_eq!((updated(&twins), last_restart(&twins).status), (vec![0], RestartStatus::Running));
    twins.obey();
    assert_eq!(last_restart(&twins).status, RestartStatus::Successful);
}

#[test]
fn a_canary_is_not_promoted_while_it_is_down_and_is_replaced_if_it_ends() {
    let mut twins = service();
    twins.job.task_groups[0].update.as_mut().unwrap().canary = 1;
    twins.edit();
    twins.obey();
    let canary = twins.live().into_iter().find(|alloc| alloc.is_canary()).unwrap();
    let promote = |twins: &Twins| {
        request::promote_deployment(
            &twins.cluster.state,
            twins.cluster.now,
            canary.deployment,
            None,
            testkit::eval_id(0),
        )
    };
    assert!(promote(&twins).is_ok());
    twins.crash(&canary);
    assert!(matches!(promote(&twins), Err(RequestError::BrokenCanary(_))));

    twins.end(&canary, false);
    assert_eq!(numbers(&twins, Alloc::is_canary), [0]);
}

#[test]
fn a_drained_instance_returns_under_a_paused_deployment_after_a_collection() {
    let mut twins = Twins::run(1, counted("db", 1));
    twins.edit();
    let (state, homes) = (&twins.cluster.state, twins.homes());
    let id = state.latest_deployment(&twins.key()).unwrap().id;
    let pause = request::pause_deployment(state, twins.cluster.now, id, true, model::EvalId::NONE).unwrap();
    twins.cluster.commit(pause);
    twins.drain(homes[0].1, true);
    twins.obey();
    assert_eq!(twins.homes(), []);

    twins.cluster.send(control::Event::ForceGc);
    twins.drain(homes[0].1, false);
    assert_eq!(twins.homes(), homes);
}

#[test]
fn an_update_in_place_does_not_make_healthy_instances_unproven() {
    let mut twins = service();
    twins.cluster.pass(Nanos::from_mins(1));
    twins.drain(twins.live()[0].node, true);
    twins.obey();
    twins.job.task_groups[0].reschedule.as_mut().unwrap().delay = Nanos::from_secs(7);
    twins.submit();
    let before = twins.live();
    let condition = |number: usize| Condition::of(&twins.cluster.state, twins.cluster.now, &before[number]);
    assert_eq!([0, 1].map(condition), [Condition::Unproven, Condition::Available]);

    twins.drain(before[1].node, true);
    assert_eq!(twins.live()[1].id, before[1].id);
}

/// Has an instance report these results for the checks of its service `db`.
pub(crate) fn report_checks(twins: &mut Twins, alloc: &Alloc, results: &[(&str, ServiceHealth)]) {
    let checks = results.iter().map(|&(name, health)| CheckReport { name: name.into(), health }).collect();
    let id = format!("_nomad-task-{}-group-{}-db-", alloc.id, alloc.group).into();
    let services = vec![ServiceInstance { id, name: "db".into(), checks, ..ServiceInstance::default() }];
    let tasks = Arc::clone(&alloc.tasks);
    twins.report(alloc, AllocUpdate { tasks, services, ..testkit::update(alloc.id, ClientStatus::Running) });
}

pub(crate) fn stays(twins: &Twins, alloc: &Alloc) -> bool {
    twins.live().iter().any(|live| live.id == alloc.id && !live.transition().should_migrate())
}

/// Drains two nodes. Returns the instance that waits while the other moves.
pub(crate) fn drain_two() -> (Twins, Arc<Alloc>) {
    let mut twins = service();
    let mut before = twins.live();
    twins.drain(before[0].node, true);
    twins.drain(before[1].node, true);
    twins.cluster.pass(Nanos::from_mins(1));
    (twins, before.remove(1))
}

#[test]
fn only_a_lasting_failure_of_checks_exempts_from_the_limit_of_a_drain() {
    for health in [ServiceHealth::Pending, ServiceHealth::Critical] {
        let (mut twins, waiting) = drain_two();
        report_checks(&mut twins, &waiting, &[("alive", health)]);
        twins.cluster.pass(Nanos::from_secs(10));
        assert!(stays(&twins, &waiting));
        twins.cluster.pass(Nanos::from_secs(30));
        assert!(!stays(&twins, &waiting));
    }
}

#[test]
fn a_failing_instance_that_keeps_reporting_holds_a_drain_for_a_limited_time() {
    use ServiceHealth::{Critical, Passing};

    let (mut twins, waiting) = drain_two();
    // A recovery starts the time anew.
    for (alive, rounds, is_kept) in
        [(Critical, 4, true), (Passing, 1, true), (Critical, 4, true), (Critical, 2, false)]
    {
        for flapping in [Critical, Passing].repeat(rounds) {
            report_checks(&mut twins, &waiting, &[("alive", alive), ("flapping", flapping)]);
            twins.cluster.pass(Nanos::from_secs(10));
        }
        assert_eq!(stays(&twins, &waiting), is_kept);
    }
}

#[test]
fn a_drain_keeps_an_instance_that_a_template_restarts() {
    let (mut twins, waiting) = drain_two();
    let kind = TaskEventKind::RestartSignal { reason: "a template has changed".into() };
    let events = vec![TaskEvent { time: twins.cluster.now, kind }];
    let task = TaskState { events, ..waiting.tasks.get("web").unwrap().clone() };
    let tasks = Arc::new([("web".into(), task)].into_iter().collect());
    twins.report(&waiting, AllocUpdate { tasks, ..testkit::update(waiting.id, ClientStatus::Running) });
    twins.cluster.pass(Nanos::from_secs(5));
    assert!(stays(&twins, &waiting));
}

#[test]
fn a_drain_keeps_an_instance_whose_client_may_still_come_back() {
    let (mut twins, waiting) = drain_two();
    let (id, status) = (waiting.node, NodeStatus::Disconnected);
    twins.cluster.commit(Command::SetNodeStatus {
        id,
        status,
        awaited: true,
        event: None,
        evals: Vec::new(),
    });
    twins.cluster.pass(Nanos::from_secs(2));
    assert!(stays(&twins, &waiting));
}

#[test]
fn a_deployment_begins_at_once_when_all_instances_fail_their_checks() {
    let mut twins = service();
    for alloc in twins.live() {
        report_checks(&mut twins, &alloc, &[("alive", ServiceHealth::Critical)]);
    }
    twins.edit();
    assert_eq!(updated(&twins).len(), 1);
}

#[test]
fn an_instance_in_doubt_does_not_keep_a_deployment_from_one_that_is_down() {
    let mut twins = service();
    let before = twins.live();
    report_checks(&mut twins, &before[2], &[("alive", ServiceHealth::Critical)]);
    twins.cluster.pass(Nanos::from_mins(1));
    report_checks(&mut twins, &before[0], &[("alive", ServiceHealth::Critical)]);
    twins.edit();
    assert_eq!(updated(&twins), [2]);
}

#[test]
fn an_ignored_check_with_a_variable_in_its_name_hides_no_other() {
    use ServiceHealth::{Critical, Passing};

    let check = |name: &str, rule: OnUpdate| Check {
        name: name.to_owned(),
        on_update: rule.into(),
        ..Check::default()
    };
    let checks =
        vec![check("alive", OnUpdate::RequireHealthy), check("${NOMAD_ALLOC_INDEX}", OnUpdate::Ignore)];
    let mut twins = service();
    let mut alloc = Alloc::clone(&twins.live()[0]);
    Arc::make_mut(&mut alloc.job).task_groups[0].services =
        vec![Service { name: "db".to_owned(), checks, ..Service::default() }];

    for (alive, ignored, expected) in
        [(Passing, Critical, Condition::Available), (Critical, Passing, Condition::FailingChecks)]
    {
        report_checks(&mut twins, &alloc, &[("alive", alive), ("0", ignored)]);
        assert_eq!(Condition::of(&twins.cluster.state, twins.cluster.now, &alloc), expected);
    }
}

#[test]
fn an_ignored_check_is_told_from_that_of_a_namesake_on_another_port() {
    let namesake = |port: &str, rule: OnUpdate| Service {
        name: "db".to_owned(),
        port_label: port.to_owned(),
        checks: vec![Check { name: "alive".to_owned(), on_update: rule.into(), ..Check::default() }],
        ..Service::default()
    };
    let mut twins = service();
    let mut alloc = Alloc::clone(&twins.live()[0]);
    Arc::make_mut(&mut alloc.job).task_groups[0].services =
        vec![namesake("", OnUpdate::Ignore), namesake("admin", OnUpdate::RequireHealthy)];

    report_checks(&mut twins, &alloc, &[("alive", ServiceHealth::Critical)]);
    assert_eq!(Condition::of(&twins.cluster.state, twins.cluster.now, &alloc), Condition::Available);
}

#[test]
fn a_drain_follows_the_health_check_of_migrate() {
    for (update, migrate, waits) in [
        (UpdateHealth::TaskStates, MigrateHealth::Checks, true),
        (UpdateHealth::Checks, MigrateHealth::TaskStates, false),
    ] {
        let mut job = service().job;
        job.task_groups[0].update.as_mut().unwrap().health_check = update.into();
        job.task_groups[0].migrate =
            Some(Migrate { max_parallel: 1, health_check: migrate.into(), ..Migrate::default() });
        let mut twins = Twins::run(4, job);
        let before = twins.live();
        report_checks(&mut twins, &before[2], &[("alive", ServiceHealth::Critical)]);
        twins.drain(before[0].node, true);
        assert_eq!(stays(&twins, &before[0]), waits);
    }
}

#[test]
fn a_drain_paces_instances_whose_checks_only_migrate_counts() {
    let mut job = service().job;
    job.task_groups[0].update.as_mut().unwrap().health_check = UpdateHealth::TaskStates.into();
    job.task_groups[0].migrate =
        Some(Migrate { max_parallel: 1, health_check: MigrateHealth::Checks.into(), ..Migrate::default() });
    let mut twins = Twins::run(5, job);
    // The verdict of an earlier restart must not overrule the checks.
    restart(&mut twins, FEATURE_LEVEL).unwrap();
    (0..3).for_each(|number| twins.recover(&twins.live()[number]));
    let primary = twins.live().remove(0);
    let standbys = twins.live().split_off(1);
    for standby in &standbys {
        report_checks(&mut twins, standby, &[("primary", ServiceHealth::Critical)]);
    }
    twins.cluster.pass(Nanos::from_mins(1));
    let all = [&primary, &standbys[0], &standbys[1]];
    for alloc in all {
        twins.drain(alloc.node, true);
    }
    assert_eq!(all.map(|alloc| stays(&twins, alloc)), [true, false, true]);
}

#[test]
fn a_drain_waits_until_a_recovered_instance_has_passed_its_checks_for_min_healthy_time() {
    let mut job = service().job;
    job.task_groups[0].migrate =
        Some(Migrate { max_parallel: 1, min_healthy_time: Nanos::from_mins(1), ..Migrate::default() });
    let mut twins = Twins::run(4, job);
    let before = twins.live();
    report_checks(&mut twins, &before[2], &[("alive", ServiceHealth::Critical)]);
    twins.drain(before[0].node, true);

    for health in [ServiceHealth::Passing, ServiceHealth::Critical, ServiceHealth::Passing] {
        report_checks(&mut twins, &before[2], &[("alive", health)]);
        twins.cluster.pass(Nanos::from_secs(45));
        assert!(stays(&twins, &before[0]));
    }
    report_checks(&mut twins, &before[2], &[("alive", ServiceHealth::Passing)]);
    twins.cluster.pass(Nanos::from_secs(45));
    assert!(!stays(&twins, &before[0]));
}

#[test]
fn a_restart_waits_for_an_instance_that_has_flapped_since_its_turn() {
    let mut twins = service();
    restart(&mut twins, FEATURE_LEVEL).unwrap();
    twins.recover(&twins.live()[0]);
    let first = twins.live().remove(0);
    for health in [ServiceHealth::Critical, ServiceHealth::Passing] {
        report_checks(&mut twins, &first, &[("alive", health)]);
    }
    twins.recover(&twins.live()[1]);
    assert!(restarting(&twins).is_empty());

    twins.cluster.pass(Nanos::from_mins(1));
    assert_eq!(restarting(&twins), [2]);
}
