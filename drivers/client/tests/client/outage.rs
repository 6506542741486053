//! Restarts and stops of tasks while no server answers.

use std::sync::Arc;
use std::time::Duration;

use client::{Client, ShutdownMode, Watched};
use model::{
    AllocId, ClientStatus, DesiredStatus, Disconnect, Identity, Lifecycle, LifecycleHook, Nanos, Restart,
    SecretBlock, Task,
};

use crate::files::{site, with_artifact};
use crate::fixture::{Host, block_on, eventually, id, shell};
use crate::templates::{PORTS, template};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("in_an_outage_a_task_restarts_with_the_data_of_its_last_run", reused),
    ("in_an_outage_a_task_waits_if_that_data_has_expired_or_is_lost", not_reused),
    ("in_an_outage_a_task_gets_back_the_files_of_its_identities", rewritten),
    ("in_an_outage_an_artifact_does_not_pass_for_the_template_above_it", overlaid),
    ("in_an_outage_the_next_agent_restarts_a_task_that_was_in_its_delay", delayed),
    ("a_leader_without_a_quorum_does_not_postpone_stop_on_client_after", with_deposed_leader),
    ("stop_on_client_after_counts_while_a_connected_server_has_no_leader", without_leader),
    ("restarts_of_the_agent_do_not_postpone_stop_on_client_after", with_restarting_agent),
    ("stop_on_client_after_is_recorded_before_batch_work_is_signalled", with_batch_work),
    ("a_stop_by_the_servers_is_recorded_before_batch_work_is_signalled", with_stopped_batch_work),
    ("stop_on_client_after_counts_an_agents_downtime_right_after_the_start", with_early_downtime),
    ("stop_on_client_after_spares_a_task_whose_agent_finds_its_servers_at_its_start", with_returning_agent),
    ("an_overdue_poststop_task_waits_for_the_servers_word_after_a_restart", with_overdue_poststop),
    ("no_task_starts_when_stop_on_client_after_has_passed_without_an_agent", with_finished_prestart),
    ("the_poststop_task_of_a_lost_allocation_outlives_a_restart_only_with_servers", with_lost_poststop),
    ("an_earlier_releases_own_stop_shows_for_how_long_the_servers_have_been_gone", with_earlier_release),
];

/// Starts a task that prints what it was given, and fails when it finds the file `crash`.
async fn start(host: &Host, change: impl FnOnce(&mut Task)) -> AllocId {
    let script = "echo up $NOMAD_TOKEN $DB $(cat local/a); until rm local/crash; do sleep 0.05; done; exit 1";
    let (mut job, alloc) = (shell("service", 3, script), id());
    // The client records each job once, by id and version.
    job.id = alloc.to_string();
    change(&mut job.task_groups[0].tasks[0]);
    host.servers.assign(&Arc::new(job), &[alloc]);
    host.reach(alloc, ClientStatus::Running).await;
    alloc
}

fn add_identity(task: &mut Task, ttl: Nanos) {
    task.identity = Some(Identity { name: "default".to_owned(), env: true, ttl, ..Identity::default() });
}

fn add_secret(task: &mut Task) {
    task.env.insert("DB".to_owned(), "${secret.db.user}".to_owned());
    task.secrets.push(SecretBlock {
        name: "db".to_owned(),
        provider: "nomad".into(),
        path: "nomad/jobs/j".to_owned(),
        ..SecretBlock::default()
    });
}

fn add_template(task: &mut Task) {
    task.templates.push(template(PORTS, "local/a", "restart"));
}

pub(crate) fn crash(host: &Host, alloc: AllocId) {
    std::fs::write(host.path(alloc, "web/local/crash"), "").expect("the task's directory");
}

fn output(host: &Host, alloc: AllocId) -> String {
    std::fs::read_to_string(host.path(alloc, "alloc/logs/web.stdout.0")).unwrap_or_default()
}

/// Waits for a run of a task, counted from 1, and returns what it has printed.
pub(crate) async fn run(host: &Host, alloc: AllocId, number: usize) -> String {
    eventually(|| output(host, alloc).lines().count() >= number, || output(host, alloc)).await;
    output(host, alloc).lines().nth(number - 1).expect("a line").to_owned()
}

fn reused() {
    block_on(async {
        let host = Host::new();
        host.servers.serve(&[1]);
        let _client = host.client().await;
        let alloc = start(&host, |task| {
            add_identity(task, Nanos::ZERO);
            add_secret(task);
            add_template(task);
        })
        .await;
        host.servers.set_down(true);
        crash(&host, alloc);
        assert_eq!(run(&host, alloc, 2).await, "up default-1 u 1;");

        host.servers.serve(&[1, 2]);
        host.servers.set_down(false);
        assert_eq!(run(&host, alloc, 3).await, "up default-2 u 1;2;", "it catches up");
    });
}

fn not_reused() {
    block_on(async {
        let host = Host::new();
        host.servers.serve(&[1]);
        let first = host.client().await;
        let expired = start(&host, |task| add_identity(task, Nanos::from_secs(1))).await;
        // The values of secrets are not recorded for the next agent.
        let forgotten = start(&host, add_secret).await;
        let deleted = start(&host, add_template).await;
        let intact = start(&host, add_template).await;
        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);
        host.servers.set_down(true);
        let second = host.client().await;
        let running = || second.allocations().iter().filter(|one| one.running).count();
        eventually(|| running() == 4, || format!("{} run", running())).await;

        std::fs::remove_file(host.path(deleted, "web/local/a")).expect("the rendered file");
        let waiting = [expired, forgotten, deleted];
        waiting.iter().for_each(|alloc| crash(&host, *alloc));
        // Two restarts of this one leave the others time for theirs.
        for number in [2, 3] {
            crash(&host, intact);
            assert_eq!(run(&host, intact, number).await, "up 1;");
        }
        assert_eq!(waiting.map(|alloc| output(&host, alloc).lines().count()), [1, 1, 1]);

        host.servers.set_down(false);
        assert_ne!(run(&host, expired, 2).await, run(&host, expired, 1).await);
        assert_eq!(run(&host, forgotten, 2).await, "up u");
        assert_eq!(run(&host, deleted, 2).await, "up 1;");
    });
}

fn rewritten() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        let identity = Identity { name: "default".to_owned(), file: true, ..Identity::default() };
        let alloc = start(&host, |task| task.identity = Some(identity)).await;
        let file = host.path(alloc, "web/secrets/nomad_token");
        std::fs::remove_file(&file).expect("gone, as after a reboot");

        host.servers.set_down(true);
        crash(&host, alloc);
        run(&host, alloc, 2).await;
        assert_eq!(std::fs::read_to_string(file).expect("written again"), "default-1");
    });
}

fn overlaid() {
    block_on(async {
        let host = Host::new();
        host.servers.serve(&[1]);
        let first = host.client().await;
        let fetching =
            with_artifact(shell("service", 0, "true"), &format!("http://{}/x", site().address), "secrets");
        let alloc = start(&host, |task| {
            task.artifacts.clone_from(&fetching.task_groups[0].tasks[0].artifacts);
            task.templates.push(template(PORTS, "secrets/x", "noop"));
            // Only a restart with a delay goes on under the next agent.
            let (delay, interval) = (Nanos::from_millis(100), Nanos::from_mins(10));
            task.restart =
                Some(Restart { attempts: 3, delay, interval, mode: "fail".into(), ..Restart::default() });
        })
        .await;
        let intact = start(&host, add_template).await;
        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);
        let file = host.path(alloc, "web/secrets/x");
        sandbox::secrets::remove(&host.path(alloc, "web/secrets")).expect("removed");
        host.servers.set_down(true);
        let second = host.client().await;
        let running = || second.allocations().iter().filter(|one| one.running).count();
        eventually(|| running() == 2, || format!("{} run", running())).await;

        crash(&host, alloc);
        eventually(|| file.exists(), || "not fetched again".to_owned()).await;
        second.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(second);
        let _third = host.client().await;
        // Two restarts of this one leave the other time for its own.
        for number in [2, 3] {
            crash(&host, intact);
            run(&host, intact, number).await;
        }
        assert_eq!(output(&host, alloc).lines().count(), 1);

        host.servers.set_down(false);
        run(&host, alloc, 2).await;
        assert_eq!(std::fs::read_to_string(file).expect("rendered"), "1;");
    });
}

fn delayed() {
    block_on(async {
        let host = Host::new();
        host.servers.serve(&[1]);
        let first = host.client().await;
        let alloc = start(&host, |task| {
            add_template(task);
            let (delay, interval) = (Nanos::from_secs(5), Nanos::from_mins(10));
            task.restart =
                Some(Restart { attempts: 3, delay, interval, mode: "fail".into(), ..Restart::default() });
        })
        .await;
        crash(&host, alloc);
        host.reach(alloc, ClientStatus::Pending).await;
        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);

        host.servers.set_down(true);
        let _second = host.client().await;
        assert_eq!(run(&host, alloc, 2).await, "up 1;");
    });
}

/// Starts a task that its client stops after two seconds without servers.
async fn start_fenced(host: &Host, shutdown_delay: Nanos) {
    let (mut job, alloc) = (shell("service", 0, "exec sleep 600"), id());
    job.task_groups[0].disconnect =
        Some(Disconnect { stop_on_client_after: Some(Nanos::from_secs(2)), ..Disconnect::default() });
    job.task_groups[0].shutdown_delay = Some(shutdown_delay);
    host.servers.assign(&Arc::new(job), &[alloc]);
    host.reach(alloc, ClientStatus::Running).await;
}

fn with_deposed_leader() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        start_fenced(&host, Nanos::ZERO).await;
        host.servers.lose_quorum();
        eventually(|| !client.allocations()[0].running, || "it still runs".to_owned()).await;
    });
}

fn without_leader() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        start_fenced(&host, Nanos::ZERO).await;
        for round in 1..=2 {
            host.servers.tell(&Watched::NoLeader);
            host.servers.tell(&Watched::LeaderAgain);
            tokio::time::sleep(Duration::from_secs(3)).await;
            assert!(client.allocations()[0].running, "election {round}");
        }

        host.servers.tell(&Watched::NoLeader);
        eventually(|| !client.allocations()[0].running, || "it still runs".to_owned()).await;
    });
}

/// Ends an agent, and leaves its tasks running.
async fn detach(client: Client) {
    client.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
}

fn with_restarting_agent() {
    block_on(async {
        let host = Host::new();
        let first = host.client().await;
        start_fenced(&host, Nanos::ZERO).await;
        detach(first).await;

        host.servers.hang();
        let second = host.client().await;
        tokio::time::sleep(Duration::from_secs(3)).await;
        assert!(second.allocations()[0].running, "it may try the servers first");
        detach(second).await;

        let third = host.client().await;
        eventually(|| !third.allocations()[0].running, || "it still runs".to_owned()).await;
    });
}

fn with_returning_agent() {
    block_on(async {
        let host = Host::new();
        let mut client = host.client().await;
        start_fenced(&host, Nanos::ZERO).await;
        for round in 1..=2 {
            detach(client).await;
            tokio::time::sleep(Duration::from_secs(3)).await;
            client = host.client().await;
            tokio::time::sleep(Duration::from_secs(3)).await;
            assert!(client.allocations()[0].running, "restart {round}");
        }
    });
}

fn with_early_downtime() {
    block_on(async {
        let host = Host::new();
        let first = host.client().await;
        // Only a stop that is overdue leaves this delay out.
        start_fenced(&host, Nanos::from_mins(10)).await;
        detach(first).await;
        host.servers.set_down(true);
        tokio::time::sleep(Duration::from_secs(3)).await;

        let second = host.client().await;
        eventually(|| !second.allocations()[0].running, || "it still runs".to_owned()).await;
    });
}

/// An agent that is killed after the signal must not leave the next one to take the work for done.
fn with_batch_work() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        let records = host.config().state_dir;
        let look = format!("grep -rq 'was without server[s]' {}; echo status $?; exit", records.display());
        let script = format!("look() {{ {look}; }}; trap look INT; echo up; sleep 600 & wait");
        let (mut job, alloc) = (shell("batch", 0, &script), id());
        job.task_groups[0].disconnect =
            Some(Disconnect { stop_on_client_after: Some(Nanos::from_secs(1)), ..Disconnect::default() });
        host.servers.assign(&Arc::new(job), &[alloc]);
        run(&host, alloc, 1).await;

        host.servers.set_down(true);
        assert_eq!(run(&host, alloc, 2).await, "status 0");
    });
}

/// The same if the servers want the stop: work that is lost, drained or evicted would keep a result of 0.
fn with_stopped_batch_work() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        let (records, alloc) = (host.config().state_dir, id());
        let look = format!("grep -rq 'Killin[g]' {}; echo status $?; exit", records.display());
        let script = format!("look() {{ {look}; }}; trap look INT; echo up; sleep 600 & wait");
        host.servers.assign(&Arc::new(shell("batch", 0, &script)), &[alloc]);
        run(&host, alloc, 1).await;

        host.servers.stop(alloc);
        assert_eq!(run(&host, alloc, 2).await, "status 0");
    });
}

/// Starts batch work that has no time to stop, and whose poststop task `flush` runs the same script.
async fn start_with_poststop(host: &Host, script: &str, after: Nanos) -> AllocId {
    let (mut job, alloc) = (shell("batch", 0, script), id());
    let group = &mut job.task_groups[0];
    group.disconnect = Some(Disconnect { stop_on_client_after: Some(after), ..Disconnect::default() });
    group.tasks[0].kill_timeout = Nanos::ZERO;
    let lifecycle = Some(Lifecycle { hook: LifecycleHook::Poststop.into(), sidecar: false });
    group.tasks.push(Task { name: "flush".to_owned(), lifecycle, ..group.tasks[0].clone() });
    host.servers.assign(&Arc::new(job), &[alloc]);
    host.reach(alloc, ClientStatus::Running).await;
    alloc
}

fn lose(host: &Host, alloc: AllocId, left: Nanos) {
    host.servers.change(alloc, |assignment, _| {
        (assignment.desired, assignment.awaited_for) = (DesiredStatus::Stop, Some(left));
    });
}

/// Leaves the host without an agent for three seconds, then with one that gets no answer. Returns a third, which finds the allocation lost.
async fn return_after_wait(host: &Host, first: Client, alloc: AllocId) -> Client {
    detach(first).await;
    tokio::time::sleep(Duration::from_secs(3)).await;

    host.servers.hang();
    let second = host.client().await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    detach(second).await;

    lose(host, alloc, Nanos::ZERO);
    host.servers.set_down(false);
    host.client().await
}

fn has_started(host: &Host, alloc: AllocId, task: &str) -> bool {
    let tasks = host.servers.update_of(alloc).expect("it has reported").tasks;
    !tasks.get(task).expect("the task's state").started_at.is_never()
}

fn with_overdue_poststop() {
    block_on(async {
        let host = Host::new();
        let first = host.client().await;
        let alloc = start_with_poststop(&host, "sleep 2", Nanos::from_secs(1)).await;
        let _last = return_after_wait(&host, first, alloc).await;
        host.reach(alloc, ClientStatus::Failed).await;
        assert!(!has_started(&host, alloc, "flush"));
    });
}

fn with_lost_poststop() {
    block_on(async {
        let host = Host::new();
        let first = host.client().await;
        let alloc = start_with_poststop(&host, "exec sleep 600", Nanos::from_mins(10)).await;
        lose(&host, alloc, Nanos::from_mins(10));
        eventually(|| has_started(&host, alloc, "flush"), || "it has not started".to_owned()).await;
        detach(first).await;

        let second = host.client().await;
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert!(second.allocations()[0].running);
        detach(second).await;

        host.servers.set_down(true);
        let third = host.client().await;
        eventually(|| !third.allocations()[0].running, || "it still runs".to_owned()).await;
    });
}

fn with_finished_prestart() {
    block_on(async {
        let host = Host::new();
        let first = host.client().await;
        let (mut job, alloc) = (shell("service", 0, "sleep 2"), id());
        let group = &mut job.task_groups[0];
        group.disconnect =
            Some(Disconnect { stop_on_client_after: Some(Nanos::from_secs(1)), ..Disconnect::default() });
        group.tasks.push(Task { name: "db".to_owned(), ..group.tasks[0].clone() });
        group.tasks[0].lifecycle = Some(Lifecycle { hook: LifecycleHook::Prestart.into(), sidecar: false });
        host.servers.assign(&Arc::new(job), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        let _last = return_after_wait(&host, first, alloc).await;
        host.reach(alloc, ClientStatus::Complete).await;
        assert!(!has_started(&host, alloc, "db"));
    });
}

/// Removes the records of contact with the servers, which releases before 0.4 do not write.
fn forget_contact(host: &Host) {
    let database = redb::Database::open(host.config().state_dir.join("client.redb")).expect("the state");
    let write = database.begin_write().expect("a transaction");
    let mut table = write.open_table(redb::TableDefinition::<&str, &[u8]>::new("state")).expect("the table");
    for key in ["contact", "missed_contact"] {
        assert!(table.remove(key).expect("removed").is_some(), "{key}");
    }
    drop(table);
    write.commit().expect("committed");
}

fn with_earlier_release() {
    block_on(async {
        let host = Host::new();
        let first = host.client().await;
        // Only a stop that is overdue leaves this delay out.
        start_fenced(&host, Nanos::from_mins(10)).await;
        host.servers.set_down(true);
        // Nothing shows outside that the delay has begun, which it does after two seconds.
        tokio::time::sleep(Duration::from_secs(8)).await;
        detach(first).await;
        forget_contact(&host);

        let second = host.client().await;
        eventually(|| !second.allocations()[0].running, || "it still runs".to_owned()).await;
    });
}
