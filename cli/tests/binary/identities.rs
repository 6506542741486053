//! A task that proves who it is: its token, the API in its secrets, and what it may read there. Nothing secret gets into the
//! log, the metrics or the events.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::cluster::{SETTLE, free_port};
use crate::http::Request;
use crate::process::{Finished, Running, binary, eventually, run};
use crate::work_dir::WorkDir;

/// Stands in a variable that only its own job may read.
const CANARY: &str = "canary-51c8e2";

/// Stands in the job itself.
const MARK: &str = "mark-83ab17";

/// The task's script of requests; it prints each answer on its own line.
const SCRIPT: &str = r#"
ask() { curl -sS --unix-socket "$NOMAD_SECRETS_DIR/api.sock" "$@"; echo; }
ask -w '%{http_code}' -o /dev/null -H "X-Nomad-Token: $NOMAD_TOKEN" http://task/v1/var/nomad/jobs/who
ask -w '%{http_code}' -H "Authorization: Bearer $(cat "$NOMAD_SECRETS_DIR/nomad_token")" http://task/v1/var/nomad/jobs/other
ask -w '%{http_code}' -H "X-Nomad-Token: $NOMAD_TOKEN" http://task/v1/jobs
ask -w '%{http_code}' http://task/v1/status/leader
ask -w '%{http_code}' -H "X-Nomad-Token: $NOMAD_TOKEN_vault" http://task/v1/status/leader
login() { ask -H "X-Nomad-Token: $NOMAD_TOKEN" -d "{\"AuthMethodName\":\"self\",\"LoginToken\":\"$1\"}" http://task/v1/acl/login; }
secret=$(login "$NOMAD_TOKEN_vault" | grep -o '"SecretID":"[^"]*"' | cut -d'"' -f4)
ask -w '%{http_code}' -o /dev/null -H "X-Nomad-Token: $secret" http://task/v1/jobs
login "$NOMAD_TOKEN" | grep -o audience | head -1
test "$SECRET" = canary-51c8e2 && echo "$NOMAD_UNIX_ADDR" | sed "s|$NOMAD_SECRETS_DIR|SECRETS|"
exec sleep 900
"#;

const WANTED: &str = "200\nPermission denied403\nPermission denied403\nUnauthorized401\nForbidden403\n200\naudience\nunix://SECRETS/api.sock\n";

const JOB: &str = r#"job "who" {
  meta {
    mark = "mark-83ab17"
  }
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["SCRIPT"]
      }
      identity {
        env  = true
        file = true
      }
      identity {
        name = "vault"
        aud  = ["vault.io"]
        env  = true
        ttl  = "1h"
      }
      secret "own" {
        provider = "nomad"
        path     = "nomad/jobs/who"
      }
      env {
        SECRET = "${secret.own.word}"
      }
      resources {
        cpu    = 20
        memory = 16
      }
    }
  }
}
"#;

/// One agent that asks for tokens, and the first one.
struct Secured {
    agent: Running,
    address: String,
    token: String,
    dir: WorkDir,
}

impl Secured {
    fn new() -> Self {
        let dir = WorkDir::new("identities");
        let (http, rpc) = (free_port(), free_port());
        let config = format!(
            "ports {{ http = {http} rpc = {rpc} }}\nacl {{ enabled = true }}\n\
             server {{ oidc_issuer = \"http://127.0.0.1:{http}\" }}\n"
        );
        let config = dir.write("agent.hcl", &config);
        let mut agent = Running::start(dir.path(), &["agent", "-dev", "-config", config.to_str().unwrap()]);
        agent.await_line("agent started", SETTLE);
        let address = format!("http://127.0.0.1:{http}");
        let mut secured = Self { agent, address, token: String::new(), dir };
        secured.token = eventually(SETTLE, || {
            let made = secured.ask("PUT", "/v1/acl/bootstrap", &json!({}));
            Some(made["SecretID"].as_str()?.to_owned())
        });
        secured
    }

    fn ask(&self, method: &str, path: &str, body: &Value) -> Value {
        let header = format!("X-Nomad-Token: {}", self.token);
        let url = format!("{}{path}", self.address);
        let mut curl = Command::new("curl");
        curl.args(["-sS", "--max-time", "20", "-X", method, "-H", &header]);
        if !body.is_null() {
            curl.args(["-d", &body.to_string()]);
        }
        serde_json::from_str(&run(curl.arg(url)).stdout).unwrap_or(Value::Null)
    }

    fn nomadctl(&self, args: &[&str]) -> Finished {
        let env =
            [("NOMAD_ADDR", self.address.as_str()), ("NOMAD_TOKEN", self.token.as_str()), ("NO_COLOR", "1")];
        run(Command::new(binary()).args(args).envs(env))
    }
}

/// Lets tasks of the job log in with their identities: the cluster is the issuer that it trusts.
fn trust_itself(secured: &Secured) {
    let issuer = &secured.address;
    let policy = json!({ "Name": "jobs", "Rules": "namespace \"default\" { policy = \"read\" }" });
    let config = json!({
        "OIDCDiscoveryURL": issuer, "BoundIssuer": [issuer], "BoundAudiences": ["vault.io"],
        "ClaimMappings": { "nomad_job_id": "job" }, "VerboseLogging": true,
    });
    let method = json!({
        "Name": "self", "Type": "JWT", "TokenLocality": "local", "MaxTokenTTL": "5m", "Config": config,
    });
    let rule = json!({
        "AuthMethod": "self", "Selector": "value.job == who", "BindType": "policy", "BindName": "jobs",
    });
    secured.ask("PUT", "/v1/acl/policy/jobs", &policy);
    for (path, body) in [("/v1/acl/auth-method", method), ("/v1/acl/binding-rule", rule)] {
        let made = secured.ask("PUT", path, &body);
        assert!(made["CreateIndex"].is_u64(), "{path}: {made}");
    }
}

/// An agent that is both server and client says where the logs of a collected allocation went.
fn collected_logs_are_explained(secured: &Secured) {
    let allocs = secured.ask("GET", "/v1/job/who/allocations", &Value::Null);
    let id = allocs[0]["ID"].as_str().unwrap();
    secured.nomadctl(&["job", "stop", "-detach", "who"]).expect(0);
    eventually(SETTLE, || {
        secured.ask("GET", &format!("/v1/client/allocation/{id}/gc"), &Value::Null);
        let logs = secured.nomadctl(&["alloc", "logs", id]);
        logs.stderr.contains("gc_max_allocs").then_some(())
    });
}

/// The task asks the API by its own socket, and is answered what is its own and nothing else.
pub(crate) fn a_task_says_who_it_is() {
    let mut secured = Secured::new();
    for job in ["who", "other"] {
        let path = format!("nomad/jobs/{job}");
        let variable = json!({ "Path": path, "Items": { "word": CANARY } });
        let stored = eventually(SETTLE, || {
            Some(secured.ask("PUT", &format!("/v1/var/{path}"), &variable)).filter(|stored| !stored.is_null())
        });
        assert_eq!(stored["Path"], path.as_str());
    }
    trust_itself(&secured);
    let script = secured.dir.write("script.sh", SCRIPT);
    let job = secured.dir.write("who.nomad.hcl", &JOB.replace("SCRIPT", script.to_str().unwrap()));
    secured.nomadctl(&["job", "run", "-detach", job.to_str().unwrap()]).expect(0);
    let logs = || {
        let allocs = secured.ask("GET", "/v1/job/who/allocations", &Value::Null);
        let logs = secured.nomadctl(&["alloc", "logs", allocs[0]["ID"].as_str()?]).stdout;
        (logs.lines().count() >= WANTED.lines().count()).then_some(logs)
    };
    assert_eq!(eventually(SETTLE, logs), WANTED);
    assert!(secured.agent.await_line("the claims of a login", SETTLE).contains("nomad_job_id"));

    // Whoever may see everything about jobs, metrics and events sees no secret there.
    for path in ["/v1/job/who", "/v1/job/who/allocations", "/v1/metrics", "/v1/acl/tokens"] {
        let answer = secured.ask("GET", path, &Value::Null).to_string();
        assert!(
            answer.len() > 10 && !answer.contains(CANARY) && !answer.contains(&secured.token),
            "{path}: {answer}"
        );
    }
    assert!(!secured.ask("GET", "/v1/metrics", &Value::Null).to_string().contains(MARK));
    let url = format!("{}/v1/event/stream?index=1", secured.address);
    let header = format!("X-Nomad-Token: {}", secured.token);
    let events = run(Command::new("curl").args(["-sSN", "--max-time", "1", "-H", &header, &url])).stdout;
    assert!(events.contains("ACLTokenUpserted") && events.contains("VariableUpdated"), "{events}");
    assert!(!events.contains(CANARY) && !events.contains(&secured.token), "{events}");
    collected_logs_are_explained(&secured);
    secured.nomadctl(&["job", "stop", "-purge", "-detach", "who"]).expect(0);
    let follow = ["-sSN", "-H", &header, &url];
    let mut follower = Running::start_program("curl".as_ref(), Path::new("/"), &follow);
    follower.await_line("ACLTokenUpserted", SETTLE);
    secured.agent.signal("INT");
    assert_eq!(secured.agent.wait(SETTLE), 0);
    // Whoever follows events is told their end and takes it for no broken connection.
    assert_eq!(follower.wait(SETTLE), 0, "{}", follower.output());
    let log = secured.agent.output();
    assert!(!log.contains(MARK), "{log}");
    // A token of a task begins like every JSON object in base64.
    assert!(!log.contains(CANARY) && !log.contains(&secured.token) && !log.contains("eyJ"), "{log}");
}

/// The first token, which both regions know beforehand.
const ROOT: &str = "c0ffee00-1111-4222-8333-444455556666";

/// Servers of two regions, of which the first decides about ACLs.
struct Regions {
    servers: Vec<(Running, String)>,
    dir: WorkDir,
}

const EAST: usize = 0;
const WEST: usize = 1;

impl Regions {
    fn new() -> Self {
        let dir = WorkDir::new("acl-regions");
        let ports: Vec<(u16, u16)> = (0..2).map(|_| (free_port(), free_port())).collect();
        let server = |(at, region): (usize, &str)| {
            let ((http, rpc), other) = (ports[at], ports[1 - at].1);
            let config = format!(
                "name = \"{region}\"\nregion = \"{region}\"\ndata_dir = \"{dir}/{region}\"\nbind_addr = \"127.0.0.1\"\n\
                 ports {{ http = {http} rpc = {rpc} }}\ntls {{ insecure = true }}\n\
                 acl {{ enabled = true replication_token = \"{ROOT}\" }}\n\
                 server {{ enabled = true bootstrap_expect = 1 authoritative_region = \"east\" \
                 server_join {{ retry_join = [\"127.0.0.1:{other}\"] retry_interval = \"1s\" }} }}\n",
                dir = dir.path().display(),
            );
            let config = dir.write(&format!("{region}.hcl"), &config);
            let mut agent = Running::start(dir.path(), &["agent", "-config", config.to_str().unwrap()]);
            agent.await_line("agent started", SETTLE);
            (agent, format!("http://127.0.0.1:{http}"))
        };
        Self { servers: ["east", "west"].into_iter().enumerate().map(server).collect(), dir }
    }

    /// Asks a region, and tries again until the answer is what it should be.
    fn await_status(&self, region: usize, token: &str, request: (&str, &str, Value), status: &str) -> Value {
        let (method, path, body) = request;
        let url = format!("{}{path}", self.servers[region].1);
        let body = if body.is_null() { String::new() } else { body.to_string() };
        eventually(SETTLE, || {
            let response = Request::new(method, &url).token(token).body(&body).send().ok()?;
            (response.status.to_string() == status).then(|| response.json())
        })
    }

    /// Saves or restores a snapshot of a region.
    fn snapshot(&self, region: usize, verb: &str) {
        let environment = [("NOMAD_ADDR", self.servers[region].1.as_str()), ("NOMAD_TOKEN", ROOT)];
        run(Command::new(binary())
            .args(["operator", "snapshot", verb])
            .arg(self.dir.path().join("saved"))
            .envs(environment))
        .expect(0);
    }
}

/// Policies and global tokens are the same in all regions, wherever they are written; local tokens stay where they are.
pub(crate) fn acls_are_those_of_one_region() {
    let regions = Regions::new();
    let read = |path: &'static str| ("GET", path, Value::Null);
    let secret = |token: &Value| token["SecretID"].as_str().unwrap().to_owned();
    // Wherever the first token is asked for, the region that decides makes it.
    let first = ("PUT", "/v1/acl/bootstrap", json!({ "BootstrapSecret": ROOT }));
    regions.await_status(WEST, "", first, "200");
    let own = regions.await_status(WEST, ROOT, read("/v1/acl/token/self"), "200");
    assert_eq!(own["Name"], "Bootstrap Token");
    let policy = json!({ "Name": "jobs", "Rules": "namespace \"default\" { policy = \"read\" }" });
    regions.await_status(WEST, ROOT, ("PUT", "/v1/acl/policy/jobs", policy), "200");
    for region in [EAST, WEST] {
        regions.await_status(region, ROOT, read("/v1/acl/policy/jobs"), "200");
    }
    let token = |global| json!({ "Type": "client", "Policies": ["jobs"], "Global": global });
    let global = regions.await_status(WEST, ROOT, ("PUT", "/v1/acl/token", token(true)), "200");
    let local = regions.await_status(EAST, ROOT, ("PUT", "/v1/acl/token", token(false)), "200");
    for region in [EAST, WEST] {
        regions.await_status(region, &secret(&global), read("/v1/jobs"), "200");
    }
    regions.await_status(EAST, &secret(&local), read("/v1/jobs"), "200");
    regions.await_status(WEST, &secret(&local), read("/v1/jobs"), "403");
    let accessor = format!("/v1/acl/token/{}", global["AccessorID"].as_str().unwrap());
    regions.await_status(WEST, ROOT, ("DELETE", &accessor, Value::Null), "200");
    for region in [EAST, WEST] {
        regions.await_status(region, &secret(&global), read("/v1/jobs"), "403");
    }
}

/// A region keeps its copies while the authoritative one is rebuilt, and follows it again after the restore.
pub(crate) fn copies_outlast_a_rebuilt_authority() {
    let mut regions = Regions::new();
    let dir = regions.dir.path().to_owned();
    let bootstrap = || ("PUT", "/v1/acl/bootstrap", json!({ "BootstrapSecret": ROOT }));
    let team = |method: &'static str| (method, "/v1/namespace/team", Value::Null);
    regions.await_status(EAST, "", bootstrap(), "200");
    regions.await_status(EAST, ROOT, ("PUT", "/v1/namespace", json!({ "Name": "team" })), "200");
    regions.await_status(WEST, ROOT, team("GET"), "200");
    regions.snapshot(EAST, "save");

    regions.servers[EAST].0.kill();
    std::fs::remove_dir_all(dir.join("east")).unwrap();
    regions.servers[EAST].0 =
        Running::start(&dir, &["agent", "-config", dir.join("east.hcl").to_str().unwrap()]);
    regions.await_status(EAST, "", bootstrap(), "200");
    eventually(2 * SETTLE, || {
        let conditions =
            regions.await_status(WEST, ROOT, ("GET", "/v1/agent/conditions", Value::Null), "200");
        conditions.to_string().contains("authoritative_cluster_id").then_some(())
    });
    regions.await_status(WEST, ROOT, team("GET"), "200");

    regions.snapshot(EAST, "restore");
    regions.await_status(EAST, ROOT, team("DELETE"), "200");
    regions.await_status(WEST, ROOT, team("GET"), "404");
}

/// Neither a deletion nor a restore in the authoritative region costs another one a service with a count of 0.
pub(crate) fn idle_service() {
    let regions = Regions::new();
    let create = |name: &str| ("PUT", "/v1/namespace", json!({ "Name": name }));
    let get = |path: &'static str| ("GET", path, Value::Null);
    regions.await_status(EAST, "", ("PUT", "/v1/acl/bootstrap", json!({ "BootstrapSecret": ROOT })), "200");
    regions.snapshot(EAST, "save");
    regions.await_status(EAST, ROOT, create("team"), "200");

    let task = json!({ "Name": "t", "Driver": "raw_exec", "Config": { "command": "true" } });
    let job = json!({ "ID": "idle", "Namespace": "team", "TaskGroups": [{ "Name": "g", "Count": 0, "Tasks": [task] }] });
    let path = "/v1/job/idle?namespace=team";
    regions.await_status(WEST, ROOT, ("PUT", path, json!({ "Job": job })), "200");
    eventually(SETTLE, || {
        (regions.await_status(WEST, ROOT, get(path), "200")["Status"] == "dead").then_some(())
    });
    let delete_team = || ("DELETE", "/v1/namespace/team", Value::Null);
    regions.await_status(EAST, ROOT, delete_team(), "500");
    regions.await_status(EAST, ROOT, get("/v1/namespace/team"), "200");

    regions.snapshot(EAST, "restore");
    regions.await_status(EAST, ROOT, create("later"), "200");
    regions.await_status(WEST, ROOT, get("/v1/namespace/later"), "200");
    regions.await_status(WEST, ROOT, get(path), "200");

    regions.await_status(EAST, ROOT, create("team"), "200");
    regions.await_status(WEST, ROOT, ("DELETE", path, Value::Null), "200");
    regions.await_status(EAST, ROOT, delete_team(), "200");
    regions.await_status(WEST, ROOT, get("/v1/namespace/team"), "404");
}
