//! Watching Consul, logging in to it, and finding agents there.

use serde_json::json;

use crate::agent::{Agent, template};
use crate::servers::Consul;
use crate::until;

fn cluster() -> (Consul, Agent) {
    let consul = Consul::new();
    let settings = "client { template { block_query_wait = \"3s\" consul_retry { attempts = 3 } } }";
    let agent = Agent::new(&format!("{}\n{settings}", consul.block()));
    consul.setup(&agent, &["-check"]).expect(1);
    consul.setup(&agent, &["-y"]).expect(0);
    consul.setup(&agent, &["-check"]).expect(0);
    (consul, agent)
}

pub(crate) fn templates_follow_keys_health_snapshots_and_acls() {
    let (mut consul, agent) = cluster();
    consul.web(1, "passing");
    consul.web(2, "passing");
    let key = template("key", "noop", "{{ key `app/late` }}");
    let task = agent.run(
        "app",
        &["consul {}", &key, &template("web", "restart", "{{ range service `web` }}{{ .ID }} {{ end }}")],
    );
    task.await_event("Missing: kv.block(app/late)");
    consul.api.put("kv/app/late", "one");
    task.await_start(1);
    assert_eq!(task.read("local/web") + &task.read("local/key"), "web2 web1 one");
    consul.web(2, "critical");
    task.await_start(2);
    assert_eq!(task.read("local/web"), "web1 ");

    let (_, snapshot) = consul.api.raw("GET", "snapshot", b"");
    consul.api.put("kv/app/late", "two");
    task.await_file("local/key", "two");
    consul.api.must("PUT", "snapshot", &snapshot);
    task.await_file("local/key", "one");

    consul.stop();
    task.await_event("is unreachable");
    let new = agent.run("new", &["consul {}", &key]);
    new.await_event("Waiting for a Consul token");
    consul.start();
    consul.api.put("kv/app/late", "three");
    task.await_file("local/key", "three");
    new.await_file("local/key", "three");
    assert_eq!(task.starts().len(), 2);

    agent.run("anonymous", &[&key]).await_failure("Consul responded with 403");
    consul.allow_tasks("");
    new.await_failure("Template failed: kv.block(app/late): Consul responded with 403");
    assert_eq!(new.read("local/key"), "three");
}

const SERVICE: &str = r#"service {
  name = "${NOMAD_JOB_NAME}-api"
  tags = ["blue"]
  meta { zone = "east" }
  check {
    type     = "script"
    command  = "sh"
    args     = ["-c", "test ! -e $NOMAD_TASK_DIR/ill || exit 2"]
    interval = "1s"
    timeout  = "10s"
    notes    = "asks the shell"

    failures_before_warning  = 1
    failures_before_critical = 6
  }
}"#;

pub(crate) fn workloads_have_tokens_of_their_own() {
    let (mut consul, mut agent) = cluster();
    let task = agent.run("shop", &["consul {}", SERVICE]);
    let api = consul.api.clone();
    let await_check = |status: &str| {
        until(|| api.get("health/checks/shop-api")[0].clone(), |check| check["Status"] == status)
    };
    let check = await_check("passing");
    assert_eq!((&check["Notes"], &check["ServiceTags"]), (&json!("asks the shell"), &json!(["blue"])));
    let token = task.read("secrets/consul_token");
    assert_eq!(api.with_token(&token).get("acl/token/self")["Roles"][0]["Name"], "nomad-tasks-default");
    assert!(task.read("local/env").contains(&format!("CONSUL_HTTP_TOKEN={token}\n")));
    let logins = consul.logins();
    assert_eq!(logins.len(), 2);
    std::fs::write(task.dir.join("local/ill"), "").unwrap();
    await_check("warning");
    await_check("critical");

    agent.kill_and_restart();
    std::fs::remove_file(task.dir.join("local/ill")).unwrap();
    await_check("passing");
    assert_eq!(consul.logins(), logins);
    consul.stop();
    agent.stop("shop");
    until(|| task.status(), |status| status == "complete");
    agent.kill_and_restart();
    consul.start();
    until(|| (consul.logins().len(), api.list("catalog/service/shop-api").len()), |left| *left == (0, 0));
    consul.setup(&agent, &["-destroy", "-y"]).expect(0);
    assert_eq!(consul.setup(&agent, &["-check"]).expect(1).matches("is missing").count(), 5);
}

pub(crate) fn agents_find_each_other() {
    let consul = Consul::new();
    let block = consul.block();
    let client = Agent::start(&format!("{block}\nclient {{ enabled = true }}"));
    let server = |expect: u8| {
        Agent::start(&format!("{block}\nserver {{ enabled = true bootstrap_expect = {expect} }}"))
    };
    let founders = [3; 3].map(server);
    until(|| founders[0].api.get("nodes"), |nodes| nodes[0]["Status"] == "ready");
    let later = server(3);
    until(|| later.api.list("status/peers"), |peers| peers.len() == 4);
    let passing = |name: &str| consul.api.list(&format!("health/service/{name}?passing&tag=http")).len();
    until(|| ["nomad", "nomad-client"].map(passing), |found| *found == [4, 1]);
    client.process.signal("INT");
    until(|| consul.api.list("catalog/service/nomad-client"), Vec::is_empty);
}

pub(crate) fn a_task_that_lists_its_own_service_restarts_with_it() {
    let (_consul, agent) = cluster();
    let slow_stop = "config {\n command = \"sh\"\n args = [\"-c\", \"trap '' INT; echo $(cat local/peers) >> local/starts; exec sleep 600\"]\n}";
    let peers = template("peers", "restart", "{{ len (service `peer`) }}");
    let task = agent.run("peer", &[slow_stop, "consul {}", "service { name = \"peer\" }", &peers]);
    task.await_event("health.service(peer) is empty: it belongs to this group");
    assert_eq!([1, 2].map(|start| task.await_start(start)), ["0", "1"]);
}
