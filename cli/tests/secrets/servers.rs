//! OpenBao, Consul and PostgreSQL, each in a directory and on ports of its own.

use std::os::unix::fs::chown;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

use crate::agent::Agent;
use crate::http::{Api, free_port, text};
use crate::process::{Finished, Running, run};
use crate::work_dir::WorkDir;
use crate::{PATIENCE, until};

pub(crate) fn program(name: &str) -> PathBuf {
    let installed = || Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/secret-servers");
    std::env::var_os("NOMADCTL_SECRET_SERVERS").map_or_else(installed, PathBuf::from).join(name)
}

/// An OpenBao with its data on disk, so that it can be stopped and sealed.
pub(crate) struct Bao {
    pub(crate) api: Api,
    process: Option<Running>,
    unseal_key: String,
    cluster_port: u16,
    dir: WorkDir,
}

impl Bao {
    pub(crate) fn new() -> Self {
        let mut bao = Self {
            api: Api::new(""),
            process: None,
            unseal_key: String::new(),
            cluster_port: free_port(),
            dir: WorkDir::new("bao"),
        };
        bao.start_empty();
        bao
    }

    /// One that trusts an agent, with that agent.
    pub(crate) fn with_agent(config: &str) -> (Self, Agent) {
        let bao = Self::new();
        let agent = Agent::new(&format!("{}\n{config}", bao.block()));
        bao.trust(&agent);
        (bao, agent)
    }

    /// The configuration of agents. Identities expire long before a test ends, so each login needs a new one.
    pub(crate) fn block(&self) -> String {
        let identity =
            r#"aud = ["vault.io"] ttl = "10s" extra_claims { who = "${job.id}/${task.name}@${node.pool}" }"#;
        format!("vault {{ enabled = true address = {:?} default_identity {{ {identity} }} }}", self.api.url())
    }

    pub(crate) fn start_empty(&mut self) {
        self.stop();
        self.dir = WorkDir::new("bao");
        self.start_sealed();
        let keys = self.api.put("sys/init", json!({ "secret_shares": 1, "secret_threshold": 1 }));
        (self.unseal_key, self.api.token) = (text(&keys["keys"][0]), text(&keys["root_token"]));
        self.unseal();
        self.api.put("sys/mounts/secret", json!({ "type": "kv", "options": { "version": "2" } }));
        self.api.put("sys/mounts/kv", json!({ "type": "kv" }));
        until(|| self.api.status("secret/config"), |status| *status == 200);
    }

    pub(crate) fn start_sealed(&mut self) {
        let (port, cluster, url, dir) =
            (self.api.port, self.cluster_port, self.api.url(), self.dir.path().display());
        let config = format!(
            r#"api_addr = "{url}" cluster_addr = "https://127.0.0.1:{cluster}" log_level = "error"
            storage "raft" {{ path = "{dir}" performance_multiplier = 1 }}
            listener "tcp" {{ address = "127.0.0.1:{port}" cluster_address = "127.0.0.1:{cluster}" tls_disable = true }}"#
        );
        self.dir.write("bao.hcl", &config);
        self.process =
            Some(Running::start_program(&program("bao"), self.dir.path(), &["server", "-config=bao.hcl"]));
        until(|| self.api.status("sys/seal-status"), |status| *status == 200);
    }

    pub(crate) fn stop(&mut self) {
        self.process = None;
    }

    pub(crate) fn unseal(&self) {
        self.api.put("sys/unseal", json!({ "key": self.unseal_key }));
        until(|| self.api.status("sys/health"), |status| *status == 200);
    }

    pub(crate) fn setup(&self, agent: &Agent, args: &[&str]) -> Finished {
        run(agent
            .setup("vault")
            .args(args)
            .env("VAULT_ADDR", self.api.url())
            .env("VAULT_TOKEN", &self.api.token))
    }

    /// Runs `setup vault`, and adds the role `all`, which may use every engine.
    pub(crate) fn trust(&self, agent: &Agent) {
        self.setup(agent, &["-y"]).expect(0);
        let rule = |mount| {
            format!("path \"{mount}/*\" {{ capabilities = [\"create\", \"read\", \"update\", \"list\"] }}\n")
        };
        self.api.put(
            "sys/policies/acl/all",
            json!({ "policy": (["secret", "kv", "pki", "database", "transit"].map(rule).concat()) }),
        );
        self.role("all", &json!({ "token_period": "30m" }));
    }

    pub(crate) fn role(&self, name: &str, token: &Value) {
        let mut role = json!({
            "role_type": "jwt", "bound_audiences": ["vault.io"], "user_claim": "nomad_job_id", "token_policies": ["all"],
            "bound_claims": { "vault_role": name }, "claim_mappings": { "/extra_claims/who": "who" },
            "clock_skew_leeway": "1s",
        });
        role.as_object_mut().unwrap().extend(token.as_object().unwrap().clone());
        self.api.put(&format!("auth/jwt-nomad/role/{name}"), role);
    }

    /// Writes a secret of KV version 2 with the one key `value`.
    pub(crate) fn write(&self, path: &str, value: &str) {
        self.api.put(&format!("secret/data/{path}"), json!({ "data": { "value": value } }));
    }

    /// Returns its data on a token; null if the token is invalid.
    pub(crate) fn token(&self, token: &str) -> Value {
        self.api.with_token(token).get("auth/token/lookup-self")["data"].clone()
    }

    pub(crate) fn keys(&self, path: &str) -> Vec<String> {
        self.api.get(&format!("{path}?list=true"))["data"]["keys"]
            .as_array()
            .into_iter()
            .flatten()
            .map(text)
            .collect()
    }

    /// The leases below a path; those of [`LOGINS`] are the tokens of tasks.
    pub(crate) fn leases(&self, path: &str) -> Vec<String> {
        self.keys(&format!("sys/leases/lookup/{path}")).iter().map(|id| format!("{path}/{id}")).collect()
    }

    /// Issues certificates at `pki/issue/web`.
    pub(crate) fn enable_pki(&self) {
        self.api.put("sys/mounts/pki", json!({ "type": "pki" }));
        self.api.put(
            "pki/root/generate/internal",
            json!({ "common_name": "root", "key_type": "ec", "ttl": "48h" }),
        );
        self.api.put("pki/roles/web", json!({ "allow_any_name": true, "key_type": "ec", "ttl": "2h" }));
    }

    /// Issues users of a new PostgreSQL at [`DATABASE`].
    pub(crate) fn enable_database(&self, ttl: &str, max_ttl: &str) -> Postgres {
        let postgres = Postgres::new();
        self.api.put("sys/mounts/database", json!({ "type": "database" }));
        let url = postgres.url("admin:admin");
        self.api.put("database/config/main", json!({ "plugin_name": "postgresql-database-plugin", "allowed_roles": "*", "connection_url": url }));
        let create = r#"CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';"#;
        self.api.put("database/roles/app", json!({ "db_name": "main", "creation_statements": create, "default_ttl": ttl, "max_ttl": max_ttl }));
        postgres
    }
}

pub(crate) const LOGINS: &str = "auth/jwt-nomad/login";
pub(crate) const DATABASE: &str = "database/creds/app";
/// A template for `user:password`.
pub(crate) const DATABASE_USER: &str =
    r#"{{ with secret "database/creds/app" }}{{ .Data.username }}:{{ .Data.password }}{{ end }}"#;

pub(crate) struct Postgres {
    process: Running,
    port: u16,
    programs: PathBuf,
    _dir: WorkDir,
}

impl Postgres {
    fn new() -> Self {
        let versions = std::fs::read_dir("/usr/lib/postgresql").unwrap().flatten();
        let programs = versions
            .map(|version| version.path().join("bin"))
            .find(|bin| bin.join("initdb").exists())
            .unwrap();
        let (dir, port, bin) = (WorkDir::new("postgres"), free_port(), programs.display());
        chown(dir.path(), Some(65_534), None).unwrap();
        let script = format!(
            "echo admin > password && {bin}/initdb -N --no-locale -D data -U admin -A md5 --pwfile password && \
             exec {bin}/postgres -D data -F -h 127.0.0.1 -p {port} -k ''"
        );
        let args = ["--reuid=65534", "--regid=65534", "--clear-groups", "sh", "-c", &script];
        let mut process = Running::start_program(Path::new("setpriv"), dir.path(), &args);
        process.await_line("ready to accept connections", PATIENCE);
        Self { process, port, programs, _dir: dir }
    }

    fn url(&self, user: &str) -> String {
        format!("postgresql://{user}@127.0.0.1:{}/postgres?sslmode=disable", self.port)
    }

    /// Whether `user:password` can log in.
    pub(crate) fn admits(&self, user: &str) -> bool {
        run(Command::new(self.programs.join("psql")).args(["-wc", "select 1", &self.url(user)])).code == 0
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        // Killed, it would leave its shared memory behind.
        self.process.signal("QUIT");
        self.process.ends_within(PATIENCE);
    }
}

/// A Consul server that denies what no policy allows.
pub(crate) struct Consul {
    pub(crate) api: Api,
    process: Option<Running>,
    dir: WorkDir,
}

impl Consul {
    pub(crate) fn new() -> Self {
        let mut consul = Self {
            api: Api::new("0b5c7e52-52f1-4b6e-8c0a-7d1f3f0e9a11"),
            process: None,
            dir: WorkDir::new("consul"),
        };
        let Api { port, token } = &consul.api;
        let config = json!({
            "server": true, "bootstrap": true, "data_dir": "data", "node_name": "one", "bind_addr": "127.0.0.1",
            "log_level": "error", "disable_update_check": true, "performance": { "raft_multiplier": 1 },
            "ports": { "http": port, "server": free_port(), "serf_lan": free_port(), "serf_wan": -1, "dns": -1, "grpc": -1, "grpc_tls": -1 },
            "acl": { "enabled": true, "default_policy": "deny", "tokens": { "initial_management": token, "agent": token } },
        });
        consul.dir.write("consul.json", &config.to_string());
        consul.start();
        consul
    }

    pub(crate) fn start(&mut self) {
        self.process = Some(Running::start_program(
            &program("consul"),
            self.dir.path(),
            &["agent", "-config-file=consul.json"],
        ));
        until(|| self.api.get("catalog/node/one"), |found| found["Node"]["TaggedAddresses"].is_object());
    }

    pub(crate) fn stop(&mut self) {
        self.process = None;
    }

    /// The configuration of agents, with a token that can neither read keys nor see the services of jobs. Call it once.
    pub(crate) fn block(&self) -> String {
        let rules = r#"agent_prefix "" { policy = "read" } node_prefix "" { policy = "read" } service_prefix "nomad" { policy = "write" }"#;
        self.api.put("acl/policy", json!({ "Name": "agents", "Rules": rules }));
        let token = &self.api.put("acl/token", json!({ "Policies": [{ "Name": "agents" }] }))["SecretID"];
        let (url, identity) = (self.api.url(), r#"{ aud = ["consul.io"] ttl = "1h" }"#);
        format!(
            "consul {{ address = {url:?} token = {token} service_identity {identity} task_identity {identity} }}"
        )
    }

    pub(crate) fn setup(&self, agent: &Agent, args: &[&str]) -> Finished {
        run(agent
            .setup("consul")
            .args(args)
            .env("CONSUL_HTTP_ADDR", self.api.url())
            .env("CONSUL_HTTP_TOKEN", &self.api.token))
    }

    /// Replaces what tasks may do.
    pub(crate) fn allow_tasks(&self, rules: &str) {
        let id = text(&self.api.get("acl/policy/name/nomad-tasks")["ID"]);
        self.api.put(&format!("acl/policy/{id}"), json!({ "Name": "nomad-tasks", "Rules": rules }));
    }

    /// Registers the instance `web<number>` with a check in the given state.
    pub(crate) fn web(&self, number: u16, status: &str) {
        let (id, zone) = (format!("web{number}"), ["east", "west side"][usize::from(number % 2)]);
        let registration = json!({
            "Node": format!("host{}", 9 - number), "Address": format!("127.0.1.{number}"), "NodeMeta": { "rack": "r1" },
            "Service": {
                "ID": id, "Service": "web", "Port": 8_000 + number, "Tags": [format!("v1.{number}"), "http"],
                "Address": if number == 1 { "127.0.2.1" } else { "" }, "Meta": { "zone": zone, "rank": number.to_string() },
                "TaggedAddresses": { "wan": { "Address": "127.0.3.1", "Port": 80 } }, "Connect": { "Native": number == 2 },
            },
            "Check": { "Name": "alive", "Status": status, "ServiceID": id },
        });
        self.api.put("catalog/register", registration);
    }

    /// The accessors of the tokens that workloads have.
    pub(crate) fn logins(&self) -> Vec<String> {
        self.api
            .list("acl/tokens?authmethod=nomad-workloads")
            .iter()
            .map(|token| text(&token["AccessorID"]))
            .collect()
    }
}
