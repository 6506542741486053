//! Secrets in templates and `secret` blocks.

use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use serde_json::json;

use crate::agent::{VAULT, template};
use crate::process::run;
use crate::servers::{Bao, DATABASE, DATABASE_USER};
use crate::until;
use crate::work_dir::WorkDir;

pub(crate) fn credentials_are_shared_and_survive_restarts() {
    let (bao, mut agent) = Bao::with_agent("");
    bao.enable_pki();
    let postgres = bao.enable_database("30s", "1h");
    bao.api.put("kv/name", json!({ "value": "web" }));
    bao.write("app/a", "one");
    bao.write("app/a", "two");
    // The name is not known in the first pass, which must issue nothing.
    let part = |field: &str| {
        let issue = "secret `pki/issue/web` (print `common_name=a` (or (secret `kv/name`).Data.value ``))";
        template(field, "restart", &format!("{{{{ ({issue}).Data.{field} }}}}"))
    };
    let bundle = |file| {
        template(
            file,
            "restart",
            "{{ with pkiCert `pki/issue/web` `common_name=b` }}{{ .Cert }}{{ .Key }}{{ .CA }}{{ end }}",
        )
    };
    let kv = "{{ (secret `secret/app/a`).Data.data.value }} {{ (secret `secret/data/app/a?version=1`).Data.data.value }} {{ secrets `secret/app` }}";
    let task = agent.run(
        "web",
        &[
            VAULT,
            &template("kv", "restart", kv),
            &["certificate", "private_key", "issuing_ca"].map(part).concat(),
            &["first", "second"].map(bundle).concat(),
            &["user", "same"].map(|file| template(file, "restart", DATABASE_USER)).concat(),
        ],
    );
    task.await_event("Task started");
    assert_eq!(task.read("local/kv"), "two one [a]");
    let openssl = |args: &str| {
        run(Command::new("openssl").args(args.split(' ')).current_dir(task.dir.join("local"))).expect(0)
    };
    assert_eq!(openssl("x509 -in certificate -noout -pubkey"), openssl("pkey -in private_key -pubout"));
    assert_eq!(openssl("x509 -in first -noout -pubkey"), openssl("pkey -in first -pubout"));
    openssl("verify -CAfile issuing_ca certificate first second");
    let files =
        || ["user", "same", "first", "second", "certificate"].map(|file| task.read(&format!("local/{file}")));
    let before = files();
    assert!(before[0] == before[1] && before[2] != before[3]);

    agent.kill_and_restart();
    bao.write("app/a", "three");
    task.await_start(2);
    assert_eq!(task.read("local/kv"), "three one [a]");
    let lease = json!({ "lease_id": bao.leases(DATABASE)[0] });
    until(|| bao.api.put("sys/leases/lookup", &lease), |lease| lease["data"]["last_renewal"].is_string());
    assert_eq!(files(), before);
    assert!(postgres.admits(&before[0]));
    // The root, the shared certificate, and one for each file of `pkiCert`.
    assert_eq!((bao.keys("pki/certs").len(), bao.leases(DATABASE).len(), task.starts().len()), (4, 1, 2));
    agent.stop("web");
    until(|| postgres.admits(&before[0]), |admitted| !admitted);
}

const PLUGIN: &str = r#"#!/bin/sh
case "$1 $2" in
  fingerprint*) echo '{"type":"secrets","version":"0.1.0"}' ;;
  *locked) echo '{"error":"the safe is locked"}' ;;
  *noisy) echo hunter2; echo hunter2 >&2 ;;
  *slow) sleep 600 ;;
  *) echo "{\"result\":{\"value\":\"$CPI_OPERATION,$2,$NOMAD_NAMESPACE,$NOMAD_JOB_ID,$HINT\"},\"error\":\"\"}" ;;
esac
"#;

fn secret(name: &str, provider: &str, path: &str, more: &str) -> String {
    format!("secret {name:?} {{\n provider = {provider:?}\n path = {path:?}\n {more}\n}}")
}

pub(crate) fn secret_blocks_read_each_provider() {
    let plugins = WorkDir::new("plugins");
    std::fs::create_dir(plugins.path().join("secrets")).unwrap();
    std::fs::set_permissions(plugins.write("secrets/safe", PLUGIN), PermissionsExt::from_mode(0o755))
        .unwrap();
    let (bao, mut agent) = Bao::with_agent(&format!("client {{ common_plugin_dir = {:?} }}", plugins.path()));
    let failing = [
        ("slow", "", "timed out after 10s"),
        ("locked", "", "the safe is locked"),
        ("noisy", "", "did not print the expected JSON"),
        ("reserved", "env { PATH = \"/nowhere\" }", "may not set PATH"),
    ];
    let failing =
        failing.map(|(path, more, message)| (agent.run(path, &[&secret("a", "safe", path, more)]), message));
    agent.cli(&["var", "put", "nomad/jobs/web", "value=variable"]).expect(0);
    bao.api.put("kv/a", json!({ "value": 1 }));
    let task = agent.run(
        "web",
        &[
            VAULT,
            &secret("a", "nomad", "nomad/jobs/web", ""),
            &secret("b", "vault", "kv/a", "config { engine = \"kv\" }"),
            &secret("c", "vault", "secret/data/late", "config { engine = \"kv_v2\" }"),
            &secret("d", "safe", "drawer", "env { HINT = \"left\" }"),
            "env { ALL = \"${secret.a.value} ${secret.b.value} ${secret.c.value} ${secret.d.value}\" }",
            &template("all", "noop", "{{ env `ALL` }} {{ secrets `kv` }}"),
            &template("unrelated", "noop", "{{ secrets `kv` }}"),
        ],
    );
    task.await_event("Missing: vault.read(secret/data/late)");
    bao.write("late", "two");
    task.await_start(1);
    let expected = "variable 1 two fetch,drawer,default,web,left";
    assert!(task.read("local/env").contains(&format!("ALL={expected}\n")));
    for (task, message) in failing {
        task.await_failure(message);
        assert!(!task.events().contains("hunter2"));
    }

    bao.api.must("DELETE", "secret/data/late", b"");
    agent.kill_and_restart();
    bao.api.put("kv/b", json!({ "value": 1 }));
    task.await_file("local/unrelated", "[a b]");
    task.await_event("Missing: env(ALL)");
    assert_eq!(task.read("local/all"), format!("{expected} [a]"));
    bao.write("late", "two");
    task.await_file("local/all", &format!("{expected} [a b]"));
}

pub(crate) fn a_vanished_key_leaves_templates_alone_after_a_restart_of_the_agent() {
    let (bao, mut agent) = Bao::with_agent("");
    bao.write("db", "one");
    let task = agent.run(
        "web",
        &[
            VAULT,
            "secret \"db\" {\nprovider = \"vault\"\npath = \"secret/data/db\"\n}",
            "env {\nPW = \"${secret.db.value}\"\nTYPO = \"${secret.db.never}\"\n}",
            &template("pw", "noop", "{{ env `PW` }}"),
        ],
    );
    task.await_start(1);

    bao.api.put("secret/data/db", json!({ "data": { "renamed": "one" } }));
    agent.kill_and_restart();
    task.await_event("${secret.db.value} no longer exists");
    task.await_event("Missing: env(PW)");
    assert_eq!(task.read("local/pw"), "one");
    bao.write("db", "two");
    task.await_file("local/pw", "two");
}

pub(crate) fn failures_show_no_secret() {
    let (bao, mut agent) =
        Bao::with_agent("log_level = \"debug\"\nclient { template { vault_retry { attempts = 2 } } }");
    bao.enable_pki();
    bao.write("a", "hunter2(");
    let with = |action: &str| {
        template(
            "a",
            "noop",
            &format!("{{{{ with (secret `secret/a`).Data.data.value }}}}{{{{ {action} }}}}{{{{ end }}}}"),
        )
    };
    let good = agent.run("good", &[VAULT, &with(".")]);
    let token = good.await_start(1);
    for (job, action, message) in [
        ("regex", "regexMatch (toUpper .) `x`", "line 1: regexMatch failed"),
        ("fail", "sprig_fail .", "details are withheld"),
        (
            "echo",
            "secret `pki/issue/web` (print `ttl=` .)",
            "vault.write(pki/issue/web): Vault responded with 400",
        ),
        ("path", "secret (print `kv/` (env `VAULT_TOKEN`))", "failed: vault.read(kv/${VAULT_TOKEN})"),
        ("field", "(secret `secret/a`).data", "can't evaluate field data"),
    ] {
        agent.run(job, &[VAULT, &with(action)]).await_failure(message);
    }
    let command =
        ["config { command = \"${secret.a.value}\" }", VAULT, &secret("a", "vault", "secret/a", "")];
    agent.run("command", &command).await_failure("${secret.a.value}");
    bao.api.must("DELETE", "secret/data/a", b"");
    good.await_failure("vault.read(secret/a): no secret exists at this path");

    let bundle = agent.dir.path().join("bundle");
    agent.cli(&["operator", "debug", "-duration=1s", "-interval=1s", "-output", bundle.to_str().unwrap()]);
    let bundle = run(Command::new("find").arg(bundle).args(["-type", "f", "-exec", "zcat", "-f", "{}", "+"]))
        .expect(0);
    assert!(bundle.contains("details are withheld"));
    for shown in [bundle, agent.process.output(), agent.api.get("allocations").to_string()] {
        assert!(!shown.to_lowercase().contains("hunter2") && !shown.contains(&token));
    }
}

pub(crate) fn a_lease_is_renewed_while_its_template_is_held_up() {
    let (bao, mut agent) = Bao::with_agent("");
    let _postgres = bao.enable_database("30s", "1h");
    agent.cli(&["var", "put", "nomad/jobs/web", "host=db"]).expect(0);
    let data = format!("{{{{ (nomadVar `nomad/jobs/web`).host }}}} {DATABASE_USER}");
    let task = agent.run("web", &[VAULT, &template("url", "restart", &data)]);
    task.await_event("Task started");
    agent.api.must("DELETE", "var/nomad/jobs/web", b"");
    agent.kill_and_restart();
    let lease = json!({ "lease_id": bao.leases(DATABASE)[0] });
    until(|| bao.api.put("sys/leases/lookup", &lease), |lease| lease["data"]["last_renewal"].is_string());
    task.await_event("Missing: nomad.var.block(nomad/jobs/web)");
}
