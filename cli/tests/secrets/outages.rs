//! A Vault that is stopped, sealed or emptied.

use std::time::{Duration, Instant};

use serde_json::json;

use crate::agent::{Agent, VAULT, template};
use crate::http::text;
use crate::servers::{Bao, LOGINS};
use crate::{sized, until};

pub(crate) fn tasks_outlive_a_stopped_sealed_and_emptied_server() {
    let (mut bao, mut agent) = Bao::with_agent("client { template { vault_retry { attempts = 4 } } }");
    bao.write("a", "one");
    bao.role("brief", &json!({ "token_period": "10s" }));
    let reads = template("a", "noop", "{{ (secret `secret/a`).Data.data.value }}");
    let old = agent.run("old", &[VAULT, &reads]);
    let brief = agent.run("brief", &["vault {\n role = \"brief\"\n change_mode = \"noop\"\n}"]);
    let ending = agent.run("ending", &[VAULT]);
    let leftover = ending.await_start(1);
    for task in [&old, &brief, &ending] {
        until(|| task.status(), |status| status == "running");
    }

    bao.stop();
    let stopped = Instant::now();
    old.await_event("Missing: vault.read(secret/a): Vault at 127.0.0.1");
    agent.kill_and_restart();
    agent.stop("ending");
    until(|| ending.status(), |status| status == "complete");
    let new = agent.run("new", &[VAULT, &reads]);
    new.await_event("Waiting for a Vault token: Vault at 127.0.0.1");
    brief.await_event("Waiting for a Vault token");
    until(|| stopped.elapsed(), |time| time.as_secs() >= sized(0, 60));
    bao.start_sealed();
    new.await_event("Waiting for a Vault token: Vault is sealed");
    assert_eq!(
        (old.status(), old.read("local/a"), new.status()),
        (json!("running"), "one".to_owned(), json!("pending"))
    );
    let conditions = || agent.api.get("agent/conditions").to_string();
    until(conditions, |listed| listed.contains("no tokens or secrets from Vault"));

    bao.unseal();
    bao.write("a", "two");
    old.await_file("local/a", "two");
    new.await_file("local/a", "two");
    until(|| bao.token(&brief.read("secrets/vault_token")), serde_json::Value::is_object);
    assert_eq!(old.starts().len(), 1);
    until(|| bao.token(&leftover), serde_json::Value::is_null);

    bao.start_empty();
    agent.run("late", &[VAULT]).await_failure("cannot log in to Vault");
    old.await_event("vault.read(secret/a): the task is waiting for a new Vault token");
    // This takes a second round of logins.
    until(conditions, |listed| sized(true, listed.contains("cannot log in to Vault")));
    bao.write("a", "three");
    bao.trust(&agent);
    bao.role("brief", &json!({ "token_period": "10s" }));
    until(|| bao.token(&brief.read("secrets/vault_token")), serde_json::Value::is_object);
    assert_eq!(brief.starts().len(), 1);
    old.await_file("local/a", "three");
    old.await_start(2);
    until(conditions, |listed| !listed.contains("Vault"));
}

pub(crate) fn a_backlog_logs_in_at_a_steady_pace() {
    let (tasks, clients) = sized((10, 1), (500, 5));
    let (bao, agent) = Bao::with_agent("");
    let config = format!(
        "{}\nclient {{ enabled = true servers = [{}] }}",
        bao.block(),
        agent.api.get("status/leader")
    );
    let _others: Vec<Agent> = (1..clients).map(|_| Agent::start(&config)).collect();
    until(
        || agent.api.list("nodes").iter().filter(|node| node["Status"] == "ready").count(),
        |ready| *ready == clients,
    );
    bao.api.put("kv/a", json!({ "value": "one" }));
    bao.api.put("sys/seal", "");
    agent
        .submit(
            "many",
            tasks,
            &format!("{VAULT}\n{}", template("a", "noop", "{{ (secret `kv/a`).Data.value }}")),
        )
        .expect(0);
    let waiting = || {
        agent
            .api
            .list("job/many/allocations")
            .iter()
            .filter(|alloc| alloc.to_string().contains("Vault is sealed"))
            .count()
    };
    until(waiting, |waiting| *waiting == tasks);

    let back = Instant::now();
    bao.unseal();
    until(|| agent.api.get("job/many/summary"), |summary| summary["Summary"]["g"]["Running"] == tasks);
    let took = back.elapsed();
    let second = |id: &String| {
        let lease = bao.api.put("sys/leases/lookup", json!({ "lease_id": id }));
        text(&lease["data"]["issue_time"]).parse::<jiff::Timestamp>().unwrap().as_second()
    };
    let mut seconds: Vec<i64> = bao.leases(LOGINS).iter().map(second).collect();
    seconds.sort_unstable();
    let peak = seconds.chunk_by(|a, b| a == b).map(<[_]>::len).max().unwrap();
    println!(
        "{tasks} tasks on {clients} clients ran after {took:.1?}: {} logins, at most {peak} in a second",
        seconds.len()
    );
    assert_eq!(seconds.len(), tasks);
    assert!(
        took > Duration::from_secs(5) && sized(true, peak <= 4 * clients && took < Duration::from_mins(1))
    );
    agent.stop("many");
    until(|| bao.leases(LOGINS).len(), |tokens| *tokens == 0);
}
