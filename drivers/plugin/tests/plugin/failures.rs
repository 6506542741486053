//! Plugins that crash, do not start or lose their tasks.

use std::time::Duration;

use driver::conformance::{Fixture, Script, eventually, run_to_end, stdout};
use driver::signal::Signal;
use driver::{Driver, Health, RecoverError, StartError, StopRequest};
use futures::FutureExt as _;
use plugin::PluginConfig;
use sandbox::pidfd::PidFd;
use serde_json::json;

use crate::fixture::{Node, block, healthy};

fn script(name: &str, text: &str) -> PluginConfig {
    PluginConfig {
        path: "/bin/sh".into(),
        args: vec!["-c".to_owned(), text.to_owned()],
        ..block(name, json!({}))
    }
}

/// Kills the plugin's process and waits for the next one.
async fn crash(driver: &dyn Driver) {
    let pid = async || driver.fingerprint().await.attributes.get("driver.shell.pid")?.parse::<i32>().ok();
    let old = eventually(async || pid().await).await;
    PidFd::open(old).and_then(|process| process.signal(Signal::KILL.number())).expect("kill");
    eventually(async || pid().await.filter(|new| *new != old)).await;
}

pub(crate) async fn a_task_and_its_output_outlive_plugin_and_agent(node: &Node) {
    let mut driver = node.driver_with(&[]).await;
    let task = node.shell("trap 'exit 4' HUP; i=0; while :; do echo $i; i=$((i+1)); sleep 0.02; done");
    let handle = driver.start(task.clone()).await.expect("start");
    // Output shows that the trap is set.
    eventually(async || (!stdout(&task).is_empty()).then_some(())).await;
    for _ in 0..3 {
        crash(&*driver).await;
        driver = node.driver_with(&[]).await;
        driver.recover(&handle).await.expect("recovered");
    }
    crash(&*driver).await;
    driver.signal(&task.id, "HUP".parse().expect("signal")).await.expect("sent");
    assert_eq!(driver.wait(&task.id).await.expect("exit").exit_code, 4);
    let output = stdout(&task);
    assert!(
        !output.is_empty() && output.lines().zip(0..).all(|(line, number)| line.parse() == Ok(number)),
        "{output}"
    );
}

pub(crate) async fn the_exit_of_a_task_that_ended_without_an_agent_is_known_on_recovery(node: &Node) {
    let driver = node.driver_with(&[]).await;
    let task = node.shell("echo $$; exec sleep 60");
    let handle = driver.start(task.clone()).await.expect("start");
    let pid = eventually(async || stdout(&task).trim().parse().ok()).await;
    drop(driver);
    PidFd::open(pid).and_then(|process| process.signal(Signal::KILL.number())).expect("kill");
    eventually(async || PidFd::open(pid).err()).await;
    let driver = node.driver_with(&[]).await;
    driver.recover(&handle).await.expect("recovered");
    let exit = driver.wait(&task.id).now_or_never().expect("known at once").expect("exit");
    assert_eq!(exit.signal, Signal::KILL.number());
}

pub(crate) async fn a_stop_is_repeated_to_the_next_process(node: &Node) {
    let driver = node.driver_with(&[]).await;
    let task = node.task(&Script::Stubborn).expect("task");
    let handle = driver.start(task.clone()).await.expect("start");
    eventually(async || stdout(&task).find("ready")).await;
    driver.stop(&task.id, StopRequest { signal: None, timeout: Duration::from_secs(2) }).await.expect("stop");
    drop(driver);
    let driver = node.driver_with(&[]).await;
    driver.recover(&handle).await.expect("recovered");
    assert_eq!(driver.wait(&task.id).await.expect("exit").signal, Signal::KILL.number());
}

pub(crate) async fn tasks_are_kept_while_their_plugin_is_broken(node: &Node) {
    let driver = node.driver_with(&[]).await;
    let (kept, unwanted) = (node.shell("exec sleep 600"), node.shell("exec sleep 600"));
    let handle = driver.start(kept.clone()).await.expect("start");
    driver.start(unwanted.clone()).await.expect("start");
    drop(driver);

    let driver =
        node.restart(vec![script("shell", "exit 1")]).await.drivers().pop().expect("known by its tasks");
    assert_eq!(driver.fingerprint().await.health, Health::Unhealthy);
    driver.recover(&handle).await.expect("held");
    assert!(driver.destroy(&unwanted.id).await.is_err());
    drop(driver);

    let driver = node.driver_with(&[]).await;
    driver.recover(&handle).await.expect("recovered");
    eventually(async || node.leftovers(&unwanted).is_empty().then_some(())).await;
    assert!(!unwanted.dirs.task.join("run").exists(), "the plugin has destroyed it");
    assert!(kept.dirs.task.join("run/pid").exists(), "it still runs");
}

pub(crate) async fn a_task_that_cannot_be_recovered_is_killed(node: &Node) {
    let driver = node.driver_with(&["forgetful"]).await;
    let task = node.shell("echo $$; exec sleep 600");
    driver.start(task.clone()).await.expect("start");
    let process = PidFd::open(eventually(async || stdout(&task).trim().parse().ok()).await).expect("running");
    crash(&*driver).await;
    let exit = driver.wait(&task.id).await.expect("exit");
    assert_eq!(exit.err.as_deref(), Some("the driver cannot recover the task: invalid handle"));
    assert_eq!(exit.exit_code, -1);
    assert!(process.wait_ended(Duration::from_secs(30)).expect("poll"));
    driver.destroy(&task.id).await.expect("destroy");
    assert_eq!(node.leftovers(&task), [""; 0]);
}

pub(crate) async fn an_interrupted_start_leaves_nothing(node: &Node) {
    let driver = node.driver_with(&["slow"]).await;
    let task = node.shell("echo up; exec sleep 600");
    tokio::select! {
        started = driver.start(task.clone()) => panic!("{started:?}"),
        _ = eventually(async || stdout(&task).find("up")) => {}
    }
    let driver = node.driver_with(&[]).await;
    let handle = driver.find(&task.id).expect("readable").expect("recorded before the start");
    assert!(matches!(driver.recover(&handle).await, Err(RecoverError::Lost { .. })));
    assert_eq!(node.leftovers(&task), [""; 0]);
}

pub(crate) async fn a_plugin_can_ask_for_another_try(node: &Node) {
    let task = node.shell("true");
    let refused = node.driver_with(&["busy"]).await.start(task.clone()).await;
    assert!(matches!(&refused, Err(StartError::Recoverable(text)) if text == "try later"), "{refused:?}");
    assert_eq!(node.leftovers(&task), [""; 0]);
}

pub(crate) async fn broken_plugins_say_why_and_harm_no_other(node: &Node) {
    let broken = [
        (
            script("chatty", "echo hello ${HOME-stranger}"),
            "it printed \"hello stranger\" instead of a handshake",
        ),
        (script("crashing", "echo no libfoo >&2; exit 3"), "it ended with exit status: 3: no libfoo"),
        (script("silent", "exec sleep 600"), "is starting"),
        (
            block("misspelled", json!({ "shel": "sh" })),
            "config.shel: unknown key \"shel\", did you mean \"shell\"?",
        ),
        (block("refusing", json!({ "shell": "/no/such" })), "it refused its config: stat /no/such"),
        (block("panicking", json!({ "quirks": ["panic"] })), "panic: as configured"),
        (block("remote", json!({ "quirks": ["remote"] })), "remote tasks, which are not supported"),
    ];
    let twins = ["shell", "twin"].map(|name| block(name, json!({})));
    let plugins = node.restart(broken.iter().map(|(config, _)| config.clone()).chain(twins).collect()).await;
    for (config, reason) in broken {
        eventually(async || plugins.unusable()[&config.name].find(reason)).await;
    }
    eventually(async || {
        plugins.unusable().into_values().find(|why| why == "another plugin provides the driver shell")
    })
    .await;
    assert_eq!(run_to_end(&*healthy(&plugins).await, node.shell("echo fine")).await, "fine\n");
    assert_eq!(plugins.next_event().await.expect("event").message, "Running /bin/sh");
}
