//! Logins to Vault, renewals and revocation.

use std::os::unix::fs::PermissionsExt;

use serde_json::json;

use crate::agent::{Agent, VAULT, template};
use crate::servers::{Bao, LOGINS};
use crate::until;

pub(crate) fn a_token_lives_as_long_as_its_task() {
    let (bao, mut agent) = Bao::with_agent("");
    bao.write("default/web/db", "own");
    bao.write("default/other/db", "foreign");
    let web = agent.run("web", &["vault { namespace = \"root\" }"]);
    let hidden = agent.run("hidden", &["vault {\n env = false\n disable_file = true\n}"]);
    let named = agent.run("named", &[VAULT]);
    let token = web.await_start(1);
    assert_eq!(web.read("secrets/vault_token"), token);
    assert!(web.read("local/env").contains("VAULT_NAMESPACE=root\n"));
    assert_eq!(web.dir.join("secrets/vault_token").metadata().unwrap().permissions().mode() & 0o777, 0o600);
    let read = |job| bao.api.with_token(&token).status(&format!("secret/data/default/{job}/db"));
    assert_eq!(["web", "other"].map(read), [200, 403]);
    let list = |job| bao.api.with_token(&token).status(&format!("secret/metadata/default/{job}?list=true"));
    assert_eq!(["web", "other"].map(list), [200, 403]);
    assert_eq!(bao.token(&named.await_start(1))["meta"]["who"], "named/t@default");
    assert_eq!(hidden.await_start(1) + &hidden.read("secrets/vault_token"), "");
    assert!(!hidden.read("local/env").contains("of-the-agent"));

    for task in [&web, &hidden, &named] {
        until(|| task.status(), |status| status == "running");
    }
    let again = json!({ "Job": agent.api.get("job/web"), "Diff": true });
    assert_eq!(agent.api.put("job/web/plan", again)["Diff"]["Type"], "None");
    bao.api.put("auth/token/revoke", json!({ "token": named.await_start(1) }));
    agent.kill_and_restart();
    assert!(bao.token(&named.await_start(2)).is_object());
    agent.cli(&["alloc", "restart", &web.alloc]).expect(0);
    assert_eq!((web.await_start(2), bao.leases(LOGINS).len()), (token.clone(), 3));

    bao.api.put("auth/token/revoke", json!({ "token": named.await_start(2) }));
    agent.cli(&["alloc", "restart", &named.alloc]).expect(0);
    assert!(bao.token(&named.await_start(3)).is_object());

    ["web", "hidden", "named"].into_iter().for_each(|job| agent.stop(job));
    until(|| bao.leases(LOGINS), Vec::is_empty);
    assert!(bao.token(&token).is_null());
}

pub(crate) fn each_change_mode_follows_a_new_login() {
    let (bao, agent) = Bao::with_agent("");
    bao.role("periodic", &json!({ "token_period": crate::sized("20s", "10s") }));
    bao.role("capped", &json!({ "token_period": "10s", "token_explicit_max_ttl": "30s" }));
    bao.role("batch", &json!({ "token_type": "batch", "token_ttl": "20s" }));
    let run = |job, role: &str, key: &str| {
        agent.run(
            job,
            &[
                &format!("vault {{\n role = {role:?}\n {key}\n}}"),
                &template("token", "noop", "{{ env `VAULT_TOKEN` }}"),
            ],
        )
    };
    let renewed = run("renewed", "periodic", "");
    let expiring = run("expiring", "periodic", "allow_token_expiration = true");
    let [restart, signal, noop] =
        ["restart", "signal", "noop"].map(|mode| run(mode, "capped", &format!("change_mode = {mode:?}")));
    let once =
        "template {\n destination = \"local/once\"\n once = true\n data = \"{{ env `VAULT_TOKEN` }}\"\n}";
    let batch = agent.run("batch", &["vault { role = \"batch\" }", once]);

    for task in [&batch, &restart] {
        assert_ne!(task.await_start(2), task.await_start(1));
        task.await_event("new Vault token acquired");
    }
    assert_ne!(batch.read("local/once"), batch.await_start(1));
    batch.await_event("local/once keeps credentials from Vault");
    let signals = until(|| signal.read("local/signals"), |signals| signals.ends_with('\n'));
    let (in_file, in_template) = signals.lines().next().unwrap().split_once(' ').unwrap();
    assert!(in_file == in_template && in_file != signal.await_start(1), "{signals}");
    let first = noop.await_start(1);
    until(|| noop.read("secrets/vault_token"), |token| *token != first && bao.token(token).is_object());
    until(|| bao.token(&expiring.read("secrets/vault_token")), serde_json::Value::is_null);
    assert!(bao.token(&renewed.await_start(1))["last_renewal_time"].is_number());
    assert_eq!([&renewed, &expiring, &signal, &noop].map(|task| task.starts().len()), [1; 4]);
    assert_eq!(noop.read("local/signals"), "");
}

pub(crate) fn mistakes_are_named() {
    let (bao, agent) = Bao::with_agent("");
    let without_identity = Agent::new(&format!("vault {{ enabled = true address = {:?} }}", bao.api.url()));
    for (agent, blocks, code, message) in [
        (&agent, "vault { policies = [\"old\"] }", 0, "set vault.role"),
        (&agent, "vault { cluster = \"west\" }", 1, "Vault \"west\" not enabled"),
        (&agent, "vault { change_mode = \"script\" }", 1, "vault.change_mode must be"),
        (&without_identity, "vault {}", 1, "needs an identity named \"vault_default\""),
    ] {
        let ran = agent.submit("job", 1, blocks);
        assert!(
            ran.code == code && (ran.stdout.contains(message) || ran.stderr.contains(message)),
            "{ran:?}"
        );
    }
    agent.run("role", &["vault { role = \"typo\" }"]).await_failure("role \"typo\" could not be found");
    agent
        .run("block", &[&template("a", "noop", "{{ secret `kv/a` }}")])
        .await_failure("the task has no vault block");

    let missing = || bao.setup(&agent, &["-check"]).expect(0).matches("is missing").count();
    assert_eq!(missing(), 0);
    bao.setup(&agent, &["-destroy", "-y"]).expect(0);
    assert!(bao.setup(&agent, &[]).expect(0).contains("token_period = \"30m\""));
    assert_eq!(missing(), 3);
    assert!(bao.setup(&agent, &["-check"]).expect(0).contains("Tasks cannot log in yet"));
    bao.setup(&agent, &["-y", &format!("-jwks-url={}/v1/typo", agent.api.url())]).expect(1);
    bao.setup(&agent, &["-y"]).expect(0);
    assert_eq!(missing(), 0);
}
