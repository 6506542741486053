//! Tasks run, end, are restarted and stopped.

use std::sync::Arc;

use client::Registration;
use model::{ClientStatus, Nanos, RunState};
use rustix::process::{Pid, Signal, kill_process};

use crate::fixture::{Host, alive, block_on, eventually, id, set_config, shell, text};
use crate::servers::PING_EVERY;
use crate::services::{port, service};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_batch_task_runs_to_its_end_with_logs", batch),
    ("a_failed_task_reports_its_exit_code", failed),
    ("a_killed_task_is_restarted_by_its_policy", restarted),
    ("a_stopped_allocation_ends_and_goes_when_it_is_forgotten", stopped),
    ("an_update_in_place_leaves_the_task_alone", updated),
    ("a_replacement_waits_for_what_it_replaces", replaced),
    ("people_restart_and_signal_tasks", controlled),
    ("a_hundred_tasks_run_and_end_when_their_client_leaves", hundred),
    ("the_oldest_directories_go_when_there_are_too_many", collected),
    ("a_lost_connection_ends_nothing_and_is_found_again", reconnected),
];

pub(crate) const AS_ROOT: &[(&str, fn())] = &[("a_task_of_another_user_has_its_directories", other_user)];

fn batch() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        host.servers.assign(&Arc::new(shell("batch", 0, "echo out; echo err >&2")), &[alloc]);
        let events = host.reach(alloc, ClientStatus::Complete).await;
        let update = host.servers.update_of(alloc).expect("update");
        let state = update.tasks.get("web").expect("task");
        assert!(state.successful() && !state.started_at.is_never() && !state.finished_at.is_never());
        for kind in ["Received", "Setup", "Started", "Terminated { exit_code: 0"] {
            assert!(events.contains(kind), "{kind} is missing in {events}");
        }
        assert_eq!(text(&client, alloc, "alloc/logs/web.stdout.0"), "out\n");
        assert_eq!(text(&client, alloc, "alloc/logs/web.stderr.0"), "err\n");
        assert_eq!(client.is_running(alloc, "web"), Some(false));
        assert_eq!((client.is_running(alloc, "no"), client.knows(id())), (None, false));
        eventually(|| !host.path(alloc, "web/secrets").exists(), || "secrets are left".to_owned()).await;
    });
}

fn failed() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        let alloc = id();
        host.servers.assign(&Arc::new(shell("batch", 1, "exit 3")), &[alloc]);
        let events = host.reach(alloc, ClientStatus::Failed).await;
        assert_eq!(events.matches("exit_code: 3").count(), 2, "{events}");
        let update = host.servers.update_of(alloc).expect("update");
        assert_eq!(update.tasks.get("web").map(|state| (state.failed, state.restarts)), Some((true, 1)));
    });
}

fn restarted() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        host.servers.assign(&Arc::new(shell("service", 3, "echo $$; exec sleep 60")), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        let first = host.pid(alloc).await;
        kill_process(Pid::from_raw(first).expect("pid"), Signal::KILL).expect("kill");
        let restarts = || host.servers.update_of(alloc).and_then(|u| Some(u.tasks.get("web")?.clone()));
        let again = || restarts().is_some_and(|s| s.restarts == 1 && s.state == RunState::Running);
        eventually(again, || format!("{:?}", restarts())).await;
        assert!(host.events(alloc).contains("signal: 9"));
        eventually(|| !alive(first), || "the first process lives".to_owned()).await;
        assert!(client.alloc_stats(alloc, None).await.is_some_and(|stats| stats.tasks.contains_key("web")));
    });
}

fn other_user() {
    block_on(async {
        let host = Host::new();
        std::fs::set_permissions(host.dir.path(), std::os::unix::fs::PermissionsExt::from_mode(0o711))
            .expect("mode");
        let _client = host.client().await;
        let alloc = id();
        let script = "set -e; for dir in . $NOMAD_TASK_DIR $NOMAD_ALLOC_DIR $NOMAD_SECRETS_DIR; do echo $dir > $dir/own; cat $dir/own >/dev/stdout; done";
        let mut job = shell("batch", 0, script);
        job.task_groups[0].tasks[0].user = "nobody".to_owned();
        host.servers.assign(&Arc::new(job), &[alloc]);
        let events = host.reach(alloc, ClientStatus::Complete).await;
        let printed = std::fs::read_to_string(host.path(alloc, "alloc/logs/web.stdout.0")).expect("output");
        assert_eq!(printed.lines().count(), 4, "{printed}{events}");
    });
}

fn stopped() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        let mut job = shell("service", 0, "echo $$; exec sleep 60");
        job.task_groups[0].tasks[0].kill_signal = "SIGTERM".to_owned();
        host.servers.assign(&Arc::new(job), &[alloc]);
        let pid = host.pid(alloc).await;
        host.reach(alloc, ClientStatus::Running).await;
        host.servers.stop(alloc);
        let events = host.reach(alloc, ClientStatus::Complete).await;
        assert!(events.contains("Killing") && events.contains("signal: 15"), "{events}");
        assert!(!alive(pid) && client.knows(alloc));
        host.servers.remove(alloc);
        eventually(|| !host.path(alloc, "").exists() && !client.knows(alloc), || "still there".to_owned())
            .await;
    });
}

fn updated() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        let job = shell("service", 0, "echo $$; exec sleep 60");
        host.servers.assign_with(&Arc::new(job.clone()), &[alloc], &port(8_080));
        host.reach(alloc, ClientStatus::Running).await;
        let pid = host.pid(alloc).await;

        let mut next = job;
        next.version = 1;
        next.task_groups[0].tasks[0].kill_signal = "SIGTERM".to_owned();
        next.task_groups[0].services = vec![service("added")];
        host.servers.change(alloc, |_, job| *job = Arc::new(next));

        // The added service shows that the client has applied the new version.
        let is_applied = || host.servers.update_of(alloc).is_some_and(|update| !update.services.is_empty());
        eventually(is_applied, || "the new service is not registered".to_owned()).await;
        assert!(alive(pid));

        // The first process is still there to get the new version's kill signal.
        host.servers.stop(alloc);
        let events = host.reach(alloc, ClientStatus::Complete).await;
        assert!(events.contains("signal: 15"), "{events}");
        assert!(!events.contains("Restart"), "{events}");
        assert_eq!(log(&host, alloc), format!("{pid}\n"));
        assert!(!alive(pid));
        drop(client);
    });
}

fn replaced() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        let (old, new) = (id(), id());
        let slow = "trap 'sleep 0.3; date +%s%N; exit 0' INT; echo ready; while :; do sleep 0.01; done";
        host.servers.assign(&Arc::new(shell("service", 0, slow)), &[old]);
        host.reach(old, ClientStatus::Running).await;
        eventually(|| log(&host, old).contains("ready"), || "no trap".to_owned()).await;
        host.servers.stop(old);
        host.servers.assign_after(&Arc::new(shell("batch", 0, "date +%s%N")), new, old);
        host.reach(new, ClientStatus::Complete).await;
        let time = |alloc| log(&host, alloc).lines().last().and_then(|line| line.parse::<u64>().ok());
        let (ended, started) = (time(old).expect("end"), time(new).expect("start"));
        assert!(ended < started, "{ended} {started}");
    });
}

fn log(host: &Host, alloc: model::AllocId) -> String {
    std::fs::read_to_string(host.path(alloc, "alloc/logs/web.stdout.0")).unwrap_or_default()
}

fn controlled() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        let script = "trap 'echo hup' HUP; echo $$; while :; do sleep 0.01; done";
        host.servers.assign(&Arc::new(shell("service", 0, script)), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        let first = host.pid(alloc).await;
        client.signal(alloc, Some("web"), "SIGHUP").await.expect("signal");
        eventually(|| log(&host, alloc).contains("hup"), || "no signal".to_owned()).await;
        client.restart(alloc, None, false).await.expect("restart");
        eventually(|| !alive(first), || "not restarted".to_owned()).await;
        let events = || host.events(alloc);
        eventually(|| events().matches("Started").count() == 2, events).await;
        assert!(events().contains("Signaling"), "{}", events());
        let text = |result: Result<(), client::ControlError>| result.expect_err("error").to_string();
        assert_eq!(
            text(client.restart(alloc, Some("no"), false).await),
            "Could not find task runner for task: no"
        );
        assert!(text(client.restart(id(), None, false).await).starts_with("Unknown allocation"));
        assert!(text(client.collect_garbage(Some(alloc)).await).ends_with("has not ended"));
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
        assert_eq!(text(client.signal(alloc, None, "HUP").await), "Task not running");
        let asked = client.restart(alloc, None, true).await;
        assert_eq!(text(asked), "restart of an alloc that should not run");
        client.collect_garbage(Some(alloc)).await.expect("collected");
        assert!(!host.path(alloc, "alloc").exists());
    });
}

fn hundred() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let mut registration = client.registration();
        registration.wait_for(|state| matches!(state, Registration::Registered(_))).await.expect("client");
        let mut job = shell("service", 0, "");
        set_config(&mut job, serde_json::json!({ "command": "/bin/sleep", "args": ["60"] }));
        let ids: Vec<_> = (0..100).map(|_| id()).collect();
        host.servers.assign(&Arc::new(job), &ids);
        let running = || host.servers.updates().iter().filter(|u| u.status == ClientStatus::Running).count();
        eventually(|| running() == 100, || format!("{} of 100 run", running())).await;
        assert!(host.servers.largest_report() > 1, "updates are sent in batches");

        client.shutdown(client::ShutdownMode::Leave).await;
        assert_eq!(running(), 0);
        assert_eq!(host.servers.left(), Some(Nanos::ZERO));
    });
}

fn collected() {
    block_on(async {
        let host = Host::new();
        let mut config = host.config();
        config.gc.max_allocs = 2;
        config.gc.min_age = Nanos::ZERO;
        config.gc.disk_percent = 101;
        config.gc.inode_percent = 101;
        let client = host.client_with(config).await;
        let job = Arc::new(shell("batch", 0, "true"));
        let ids = [id(), id(), id(), id(), id()];
        for alloc in ids {
            host.servers.assign(&job, &[alloc]);
            host.reach(alloc, ClientStatus::Complete).await;
        }
        eventually(|| ids[..3].iter().all(|id| !client.knows(*id)), || "all are kept".to_owned()).await;
        eventually(|| !host.path(ids[0], "").exists(), || "its directory is left".to_owned()).await;
        // Those that went before do not count any more.
        assert!(client.knows(ids[3]) && client.knows(ids[4]));
        assert_eq!(client.is_running(ids[0], "web"), Some(false));
    });
}

fn reconnected() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let (alloc, later) = (id(), id());
        host.servers.assign(&Arc::new(shell("service", 0, "echo $$; exec sleep 60")), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        let pid = host.pid(alloc).await;
        eventually(|| host.servers.pings() > 2, || "no pings".to_owned()).await;
        let mut registration = client.registration();
        let standing = registration.borrow().clone();
        assert!(
            matches!(standing, Registration::Registered(now) if now.ping_every == PING_EVERY),
            "{standing:?}"
        );
        host.servers.set_down(true);
        registration.wait_for(|state| *state == Registration::Pending).await.expect("client");
        host.servers.assign(&Arc::new(shell("batch", 0, "true")), &[later]);
        host.servers.set_down(false);
        host.reach(later, ClientStatus::Complete).await;
        assert!(alive(pid));
        // What has ended is kept over a connection, until the servers forget it.
        host.servers.set_down(true);
        registration.wait_for(|state| *state == Registration::Pending).await.expect("client");
        host.servers.set_down(false);
        let registered = |state: &Registration| matches!(state, Registration::Registered(_));
        registration.wait_for(registered).await.expect("client");
        assert!(client.knows(later) && alive(pid));
        host.servers.set_down(true);
        registration.wait_for(|state| *state == Registration::Pending).await.expect("client");
        host.servers.remove(later);
        host.servers.set_down(false);
        eventually(|| !client.knows(later) && !host.path(later, "").exists(), || "is kept".to_owned()).await;
        assert!(alive(pid));
    });
}
