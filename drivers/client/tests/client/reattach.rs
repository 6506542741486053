//! An agent that comes back finds its tasks, whatever it left and whatever happened meanwhile.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use client::{AllocWait, Client, ControlError, ShutdownMode};
use model::{AllocId, ClientStatus, DesiredStatus, Job, Lifecycle, Nanos, Service, Task, Template};
use rustix::process::{Pid, Signal, kill_process};

use crate::fixture::{Host, alive, block_on, eventually, id, shell};
use crate::moved::UNTIL_SIGNALLED;
use crate::servers::Servers;
use crate::services::{port, service};
use crate::stale_copies;
use crate::templates::template;

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_detached_agent_comes_back_to_the_same_process", detached),
    ("a_crashed_agent_comes_back_to_the_same_process", crashed),
    ("an_agent_killed_with_sigkill_is_replaced_without_loss", killed),
    ("what_ended_meanwhile_is_learnt_with_its_exit_code", ended_meanwhile),
    ("a_lost_state_file_costs_no_task", state_lost),
    ("a_broken_state_file_costs_no_task", state_broken),
    ("a_node_that_lost_its_identity_leaves_the_tasks_alone", identity_lost),
    ("what_the_servers_forgot_meanwhile_is_ended", forgotten_meanwhile),
    ("what_runs_for_another_cluster_goes_on_until_its_servers_are_back", another_cluster),
    ("a_task_that_ended_does_not_run_again", not_again),
    ("a_cut_link_ends_what_was_given_up_and_nothing_else", link_cut),
    ("what_does_not_run_any_more_waits_for_the_servers", confirmed_first),
    ("after_a_reboot_a_recorded_exit_restarts_no_task_without_the_servers", confirmed_after_reboot),
    ("what_comes_after_a_missed_exit_starts_once_the_servers_were_tried", tried_first),
    ("a_preempting_allocation_waits_for_its_victim_across_a_restart", preempting),
    ("services_keep_rendered_variables_across_a_restart", rendered_service),
];

const DETACH: ShutdownMode = ShutdownMode::Detach { back_in: Duration::from_secs(60) };

/// First argument of this binary as an agent of its own.
pub(crate) const AGENT: &str = "agent";

/// As [`AGENT`], with a task of `exec`.
pub(crate) const EXEC_AGENT: &str = "exec-agent";

/// Runs a client with a task of a driver until it is killed.
pub(crate) fn agent(driver: &str, dir: &Path, alloc: AllocId) {
    block_on(async {
        let servers = Arc::<Servers>::default();
        servers.assign(&long_job(driver), &[alloc]);
        let _client = Client::start(crate::fixture::config(dir), servers).await.expect("client");
        std::future::pending().await
    });
}

/// Runs until the file `local/end` is there, then fails.
pub(crate) fn long_job(driver: &str) -> Arc<Job> {
    let script = "echo $$; while ! [ -e $NOMAD_TASK_DIR/end ]; do sleep 0.01; done; exit 7";
    let mut job = shell("service", 0, script);
    job.task_groups[0].tasks[0].driver = driver.to_owned();
    Arc::new(job)
}

/// Has another process run the task, and kills that process.
async fn running_of_a_killed_agent(host: &Host) -> (AllocId, i32) {
    let alloc = id();
    let mut agent = std::process::Command::new(std::env::current_exe().expect("own binary"))
        .arg(AGENT)
        .arg(host.dir.path())
        .arg(alloc.to_string())
        .spawn()
        .expect("agent");
    let pid = host.pid(alloc).await;
    agent.kill().expect("kill");
    agent.wait().expect("end");
    host.servers.assign(&long_job("raw_exec"), &[alloc]);
    (alloc, pid)
}

async fn running(host: &Host) -> (Client, AllocId, i32) {
    let client = host.client().await;
    let alloc = id();
    host.servers.assign(&long_job("raw_exec"), &[alloc]);
    host.reach(alloc, ClientStatus::Running).await;
    let pid = host.pid(alloc).await;
    (client, alloc, pid)
}

/// Ends the task and waits until the new agent has told so.
async fn end(host: &Host, alloc: AllocId, pid: i32) {
    std::fs::write(host.path(alloc, "web/local/end"), "").expect("file");
    let events = host.reach(alloc, ClientStatus::Failed).await;
    assert!(events.contains("exit_code: 7"), "{events}");
    assert!(!alive(pid));
}

async fn reattached(host: &Host, alloc: AllocId, pid: i32) -> Client {
    let client = host.client().await;
    eventually(|| client.allocations().iter().any(|one| one.running), || host.events(alloc)).await;
    assert!(alive(pid));
    assert_eq!(client.is_running(alloc, "web"), Some(true));
    assert!(client.knows(alloc));
    client
}

fn detached() {
    block_on(async {
        let host = Host::new();
        let (client, alloc, pid) = running(&host).await;
        let (node, before) = (client.node_id(), host.events(alloc));
        client.shutdown(DETACH).await;
        assert_eq!(host.servers.left(), Some(Nanos::from_secs(60)));
        assert!(alive(pid));
        drop(client);
        let client = reattached(&host, alloc, pid).await;
        assert_eq!(client.node_id(), node);
        end(&host, alloc, pid).await;
        let events = host.events(alloc);
        assert!(events.starts_with(&format!("{before}Terminated")), "no event tells of the agent: {events}");
    });
}

fn crashed() {
    block_on(async {
        let host = Host::new();
        let (client, alloc, pid) = running(&host).await;
        drop(client);
        let client = reattached(&host, alloc, pid).await;
        drop(client);
        let _client = reattached(&host, alloc, pid).await;
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
        assert!(!alive(pid));
    });
}

fn killed() {
    block_on(async {
        let host = Host::new();
        let (alloc, pid) = running_of_a_killed_agent(&host).await;
        let _client = host.client().await;
        host.reach(alloc, ClientStatus::Running).await;
        assert!(alive(pid));
        end(&host, alloc, pid).await;

        let host = Host::new();
        let (alloc, pid) = running_of_a_killed_agent(&host).await;
        std::fs::write(host.path(alloc, "web/local/end"), "").expect("file");
        eventually(|| !alive(pid), || "still running".to_owned()).await;
        let _client = host.client().await;
        end(&host, alloc, pid).await;
    });
}

fn ended_meanwhile() {
    block_on(async {
        let host = Host::new();
        let (client, alloc, pid) = running(&host).await;
        drop(client);
        std::fs::write(host.path(alloc, "web/local/end"), "").expect("file");
        eventually(|| !alive(pid), || "still running".to_owned()).await;
        let _client = host.client().await;
        end(&host, alloc, pid).await;
    });
}

fn state_lost() {
    block_on(async {
        let host = Host::new();
        let (client, alloc, pid) = running(&host).await;
        client.shutdown(DETACH).await;
        drop(client);
        std::fs::remove_file(host.dir.path().join("state/client.redb")).expect("state");
        let _client = reattached(&host, alloc, pid).await;
        end(&host, alloc, pid).await;
    });
}

fn state_broken() {
    block_on(async {
        let host = Host::new();
        let (client, alloc, pid) = running(&host).await;
        client.shutdown(DETACH).await;
        drop(client);
        std::fs::write(host.dir.path().join("state/client.redb"), [7_u8; 10_000]).expect("state");
        let _client = reattached(&host, alloc, pid).await;
        end(&host, alloc, pid).await;
    });
}

fn identity_lost() {
    block_on(async {
        let mut host = Host::new();
        let (client, alloc, pid) = running(&host).await;
        client.shutdown(DETACH).await;
        drop(client);
        for file in ["client.redb", "node-id"] {
            std::fs::remove_file(host.dir.path().join("state").join(file)).expect("state");
        }
        // The servers know nothing of a new node.
        host.servers = Arc::default();
        let client = host.client().await;
        let probe = id();
        host.servers.assign(&Arc::new(shell("batch", 0, "true")), &[probe]);
        host.reach(probe, ClientStatus::Complete).await;
        assert!(alive(pid) && !client.knows(alloc));
        kill_process(Pid::from_raw(pid).expect("pid"), Signal::KILL).expect("kill");
    });
}

fn forgotten_meanwhile() {
    block_on(async {
        let host = Host::new();
        let (client, alloc, pid) = running(&host).await;
        drop(client);
        host.servers.remove(alloc);
        let client = host.client().await;
        eventually(|| !alive(pid) && !host.path(alloc, "").exists(), || "still there".to_owned()).await;
        assert!(!client.knows(alloc));
    });
}

fn another_cluster() {
    block_on(async {
        let mut host = Host::new();
        host.servers.belong_to("old");
        let (client, alloc, pid) = running(&host).await;
        drop(client);
        host.servers = Arc::default();
        host.servers.belong_to("new");
        let client = host.client().await;
        let count = |host: &Host| {
            let node = host.servers.nodes().pop()?;
            Some((node.attributes.get("unique.foreign.count")?.to_string(), node.reserved.memory_mb))
        };
        eventually(|| count(&host).is_some(), || "the servers are not told".to_owned()).await;
        assert!(count(&host).is_some_and(|(number, memory_mb)| number == "1" && memory_mb > 0));
        assert!(alive(pid));

        // A saved state is restored: these are the servers of the old cluster from now on.
        host.servers.set_down(true);
        host.servers.belong_to("old");
        host.servers.assign(&long_job("raw_exec"), &[alloc]);
        host.servers.set_down(false);
        eventually(|| count(&host).is_none(), || "still another cluster's".to_owned()).await;
        assert_eq!(client.stop_foreign(Some(alloc)).await, Err(ControlError::NotForeign(alloc)));
        assert!(alive(pid), "the task went on all the time");

        // Another new cluster, and nothing is restored.
        host.servers.set_down(true);
        host.servers.belong_to("newer");
        host.servers.forget_all();
        host.servers.set_down(false);
        eventually(|| count(&host).is_some(), || "the servers are not told".to_owned()).await;
        assert_eq!(client.stop_foreign(None).await, Ok(1));
        eventually(|| !alive(pid) && count(&host).is_none(), || "still there".to_owned()).await;
    });
}

fn not_again() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        host.servers.assign(&Arc::new(shell("batch", 0, "echo once")), &[alloc]);
        host.reach(alloc, ClientStatus::Complete).await;
        let broken = id();
        host.servers.assign(&Arc::new(shell("batch", 0, "exit 3")), &[broken]);
        host.reach(broken, ClientStatus::Failed).await;
        let told = || [alloc, broken].map(|id| host.servers.update_of(id));
        let before = told();
        drop(client);
        let client = host.client().await;
        let probe = id();
        host.servers.assign(&Arc::new(shell("batch", 0, "true")), &[probe]);
        host.reach(probe, ClientStatus::Complete).await;
        assert_eq!(crate::fixture::text(&client, alloc, "alloc/logs/web.stdout.0"), "once\n");
        assert_eq!(client.is_running(alloc, "web"), Some(false));
        // Servers take it for no news, and leave the time of the last change alone.
        assert_eq!(told(), before);
    });
}

fn link_cut() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        let (lost, unknown) = (id(), id());
        host.servers.assign(&long_job("raw_exec"), &[lost, unknown]);
        let mut pids = Vec::new();
        for alloc in [lost, unknown] {
            host.reach(alloc, ClientStatus::Running).await;
            pids.push(host.pid(alloc).await);
        }
        host.servers.set_down(true);
        host.servers.presume(lost, ClientStatus::Lost);
        host.servers.presume(unknown, ClientStatus::Unknown);
        host.servers.set_down(false);
        host.reach(lost, ClientStatus::Complete).await;
        host.reach(unknown, ClientStatus::Running).await;
        assert_eq!(pids.into_iter().map(alive).collect::<Vec<_>>(), [false, true]);
    });
}

/// Both tasks died with their host's power, and would be started again at once.
fn confirmed_first() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let (wanted, replaced) = (id(), id());
        host.servers.assign(&Arc::new(shell("service", 1, "echo $$; exec sleep 900")), &[wanted, replaced]);
        let mut pids = Vec::new();
        for alloc in [wanted, replaced] {
            host.reach(alloc, ClientStatus::Running).await;
            pids.push(host.pid(alloc).await);
        }
        drop(client);
        host.servers.set_down(true);
        host.servers.stop(replaced);
        for pid in &pids {
            let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).expect("alive");
            let executor = stat.rsplit(") ").next().and_then(|rest| rest.split(' ').nth(1)?.parse().ok());
            for pid in [executor.expect("a parent"), *pid] {
                // The task may have gone with its executor.
                let _ = kill_process(Pid::from_raw(pid).expect("pid"), Signal::KILL);
            }
        }
        let _client = host.client().await;
        // Long enough for a start that waits for nobody.
        tokio::time::sleep(Duration::from_millis(300)).await;
        host.servers.set_down(false);
        host.reach(replaced, ClientStatus::Complete).await;
        let starts = |alloc: AllocId| {
            let log = std::fs::read_to_string(host.path(alloc, "alloc/logs/web.stdout.0"));
            log.unwrap_or_default().lines().count()
        };
        eventually(|| starts(wanted) == 2, || format!("{} starts", starts(wanted))).await;
        assert_eq!(starts(replaced), 1);
    });
}

/// The agent restarts once more before it reaches the servers, as when an operator mends the network.
fn confirmed_after_reboot() {
    block_on(async {
        let (host, alloc) = (Host::new(), id());
        let client = host.client().await;
        let mut job = shell("service", 9, "echo $$; exec sleep 900");
        job.task_groups[0].restart.as_mut().expect("a policy").delay = Nanos::from_millis(100);
        host.servers.assign(&Arc::new(job), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        let pid = host.pid(alloc).await;
        client.shutdown(DETACH).await;
        drop(client);
        stale_copies::end(pid).await;
        stale_copies::reboot(&host.config().state_dir).await;

        host.servers.set_down(true);
        let log = host.path(alloc, "alloc/logs/web.stdout.0");
        let starts = || std::fs::read_to_string(&log).expect("a log").lines().count();
        for agent in 1..=2 {
            let before = host.servers.attempts();
            let client = host.client().await;
            eventually(|| host.servers.attempts() > before, || "no registration".to_owned()).await;
            // Longer than the delay and a start.
            tokio::time::sleep(Duration::from_secs(1)).await;
            assert_eq!(starts(), 1, "agent {agent}");
            client.shutdown(DETACH).await;
        }

        host.servers.set_down(false);
        let _client = host.client().await;
        eventually(|| starts() == 2, || host.events(alloc)).await;
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
    });
}

fn tried_first() {
    for is_answer_pending in [true, false] {
        block_on(async {
            let host = Host::new();
            let (client, alloc) = (host.client().await, id());
            let mut job = shell("batch", 0, UNTIL_SIGNALLED);
            let tasks = &mut job.task_groups[0].tasks;
            tasks[0].lifecycle = Some(Lifecycle { hook: "prestart".into(), sidecar: false });
            let main = shell("batch", 0, "touch $NOMAD_ALLOC_DIR/ran").task_groups.remove(0).tasks.remove(0);
            tasks.push(Task { name: "main".to_owned(), ..main });
            host.servers.assign(&Arc::new(job), &[alloc]);
            eventually(|| host.servers.update_of(alloc).is_some(), String::new).await;
            eventually(|| host.events(alloc).contains("Started"), || host.events(alloc)).await;
            let pid = host.pid(alloc).await;
            client.shutdown(DETACH).await;
            drop(client);
            stale_copies::end(pid).await;

            let has_run = || host.path(alloc, "alloc/ran").exists();
            if is_answer_pending {
                host.servers.hang();
                let _client = host.client().await;
                // Long enough for a start that waits for nobody.
                tokio::time::sleep(Duration::from_secs(1)).await;
                assert!(!has_run(), "the servers may have stopped it");
            } else {
                host.servers.set_down(true);
                let _client = host.client().await;
                eventually(has_run, || "it waits for servers that are down".to_owned()).await;
            }
        });
    }
}

fn preempting() {
    block_on(async {
        let host = Host::new();
        let (victim, preemptor) = (id(), id());
        let mut slow = Job { id: "slow".to_owned(), ..Job::clone(&long_job("raw_exec")) };
        slow.task_groups[0].tasks[0].kill_signal = "SIGCONT".to_owned();
        slow.task_groups[0].tasks[0].kill_timeout = Nanos::from_mins(10);
        let config = client::Config { max_kill_timeout: Duration::from_mins(10), ..host.config() };
        let await_blocked = async |client: &Client| {
            let is_blocked =
                || client.allocations().iter().any(|alloc| alloc.wait == Some(AllocWait::Blocked));
            eventually(is_blocked, || "nothing waits".to_owned()).await;
        };

        let client = host.client_with(config.clone()).await;
        host.servers.assign(&Arc::new(slow), &[victim]);
        let pid = host.pid(victim).await;
        host.servers.change(victim, |assignment, _| assignment.desired = DesiredStatus::Evict);
        host.servers
            .assign_changed(&long_job("raw_exec"), preemptor, |assignment| assignment.victims = vec![victim]);
        await_blocked(&client).await;

        client.shutdown(DETACH).await;
        drop(client);
        let client = host.client_with(config).await;
        await_blocked(&client).await;

        std::fs::write(host.path(victim, "web/local/end"), "").expect("file");
        host.pid(preemptor).await;
        assert!(!alive(pid));
    });
}

fn rendered_service() {
    block_on(async {
        let (host, alloc) = (Host::new(), id());
        let mut job = Job::clone(&long_job("raw_exec"));
        let task = &mut job.task_groups[0].tasks[0];
        task.templates = vec![Template { env: true, ..template("NAME=shop", "local/env", "noop") }];
        task.services =
            vec![Service { tags: vec!["${NOMAD_MEMORY_LIMIT}".to_owned()], ..service("${NAME}") }];
        let registered = || -> Vec<String> {
            let services = host.servers.update_of(alloc).into_iter().flat_map(|update| update.services);
            services.map(|service| format!("{} {}", service.name, service.tags.join(","))).collect()
        };

        let client = host.client().await;
        host.servers.assign_with(&Arc::new(job), &[alloc], &port(8_080));
        eventually(|| registered() == ["shop 32"], || format!("{:?}", registered())).await;
        assert!(!host.events(alloc).contains("is not registered"));

        client.shutdown(DETACH).await;
        drop(client);
        let _client = host.client().await;
        host.servers.change(alloc, |_, job| {
            Arc::make_mut(job).task_groups[0].tasks[0].services[0].tags.push("${NAME}".to_owned())
        });
        eventually(|| registered() == ["shop 32,shop"], || format!("{:?}", registered())).await;
    });
}
