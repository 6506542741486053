//! A first cluster by the runbook, its ACLs, and new keys for all of it.

use std::process::Command;
use std::time::Duration;

use serde_json::Value;

use crate::chance::Chance;
use crate::cluster::{SETTLE, free_port};
use crate::process::{Finished, Running, binary, eventually, run};
use crate::trust::init;
use crate::work_dir::WorkDir;

/// Servers; the agent after them is the client.
const SERVERS: usize = 3;
const CLIENT: usize = SERVERS;
/// The first management token.
const ROOT: &str = "c0ffee00-1111-4222-8333-aaaabbbbcccc";
const PAUSE: Duration = Duration::from_millis(500);

struct World {
    dir: WorkDir,
    /// HTTP and RPC port of each agent.
    ports: Vec<(u16, u16)>,
    /// The `tls` block of each agent.
    tls: Vec<String>,
    /// The gossip key in the configurations.
    key: String,
    agents: Vec<Option<Running>>,
}

impl World {
    fn nomadctl(&self, asked: usize, token: &str, args: &[&str]) -> Finished {
        let address = format!("http://127.0.0.1:{}", self.ports[asked].0);
        let environment = [("NOMAD_ADDR", address.as_str()), ("NOMAD_TOKEN", token), ("NO_COLOR", "1")];
        run(Command::new(binary()).args(args).envs(environment))
    }

    fn start(&mut self, at: usize, more: &str) {
        let (http, rpc) = self.ports[at];
        let servers: Vec<String> =
            self.ports[..SERVERS].iter().map(|(_, rpc)| format!("\"127.0.0.1:{rpc}\"")).collect();
        let servers = servers.join(", ");
        let part = if at == CLIENT {
            format!("client {{ enabled = true servers = [{servers}] network_interface = \"lo\" }}")
        } else {
            format!(
                "server {{ enabled = true bootstrap_expect = {SERVERS} encrypt = \"{}\" server_join {{ retry_join = [{servers}] }} }}",
                self.key
            )
        };
        let text = format!(
            "name = \"host-{at}\"\ndata_dir = \"{}/data-{at}\"\nbind_addr = \"127.0.0.1\"\n\
             ports {{ http = {http} rpc = {rpc} }}\n{}\n{part}\n{more}\n",
            self.dir.path().display(),
            self.tls[at]
        );
        let config = self.dir.write(&format!("host-{at}.hcl"), &text);
        let mut agent = Running::start(self.dir.path(), &["agent", "-config", config.to_str().unwrap()]);
        agent.await_line("agent started", SETTLE);
        self.agents[at] = Some(agent);
    }

    fn restart(&mut self, at: usize, more: &str) {
        let mut agent = self.agents[at].take().unwrap();
        agent.signal("TERM");
        agent.wait(SETTLE);
        self.start(at, more);
    }

    /// Waits until every server counts every other as alive, and the client is ready.
    fn await_all(&self, token: &str) {
        for server in 0..SERVERS {
            eventually(SETTLE, || {
                let members = self.nomadctl(server, token, &["server", "members"]).stdout;
                (members.matches(" alive ").count() == SERVERS).then_some(())
            });
        }
        eventually(SETTLE, || {
            let health = self.nomadctl(0, token, &["operator", "autopilot", "health"]).stdout;
            let nodes = self.nomadctl(0, token, &["node", "status"]).stdout;
            (health.contains("FailureTolerance: 1\n") && nodes.contains(" ready")).then_some(())
        });
    }

    /// Changes the gossip keys at a server.
    fn gossip(&self, asked: usize, order: &str, key: &str) -> String {
        self.nomadctl(asked, ROOT, &["operator", "gossip", "keyring", order, key]).expect(0)
    }
}

/// Hosts join by tokens while ACLs are off, then all get them; gossip key, root key and a token are replaced, and whoever is
/// asked knows it.
pub(crate) fn first_cluster_and_its_keys() {
    let mut chance = Chance::new();
    let dir = WorkDir::new("keys");
    let first = init(&dir, "0", &[]);
    let made = || run(Command::new(binary()).args(["operator", "gossip", "keyring", "generate"])).expect(0);
    let (key, next) = (made().trim().to_owned(), made().trim().to_owned());
    let mut world = World {
        dir,
        ports: (0..=SERVERS).map(|_| (free_port(), free_port())).collect(),
        tls: vec![first; SERVERS + 1],
        key,
        agents: (0..=SERVERS).map(|_| None).collect(),
    };
    world.start(0, ACLS);
    // ACLs are on, and nobody can have a token of theirs yet: root on the server needs none.
    world.nomadctl(0, "", &["tls", "token", "-server"]).expect(0);
    world.restart(0, "");
    for at in chance.shuffled(1..=CLIENT) {
        let role: &[&str] = if at == CLIENT { &[] } else { &["-server"] };
        let token = world.nomadctl(0, "", &[&["tls", "token"], role].concat()).expect(0);
        world.tls[at] = init(&world.dir, &at.to_string(), &["-token", token.trim()]);
        chance.pause(PAUSE);
        world.start(at, "");
    }
    world.await_all("");
    for at in chance.shuffled(0..=CLIENT) {
        world.restart(at, ACLS);
        chance.pause(PAUSE);
    }
    let secret = world.dir.write("secret", ROOT);
    let bootstrap = ["acl", "bootstrap", secret.to_str().unwrap()];
    eventually(SETTLE, || (world.nomadctl(0, "", &bootstrap).code == 0).then_some(()));
    world.await_all(ROOT);
    let audit = world.nomadctl(chance.below(SERVERS), ROOT, &["operator", "audit"]);
    assert!(audit.stdout.contains(" 0 not checked"), "{audit:?}");

    renew_gossip_key(&mut world, &mut chance, &next);
    renew_root_key(&world, &mut chance);
    delete_a_token(&world, &mut chance);
}

const ACLS: &str = "acl { enabled = true }";

/// A server whose file still has the old key takes part with the new one.
fn renew_gossip_key(world: &mut World, chance: &mut Chance, next: &str) {
    world.gossip(chance.below(SERVERS), "install", next);
    chance.pause(PAUSE);
    world.gossip(chance.below(SERVERS), "use", next);
    chance.pause(PAUSE);
    let old = world.key.clone();
    world.gossip(chance.below(SERVERS), "remove", &old);
    world.restart(chance.below(SERVERS), ACLS);
    world.await_all(ROOT);
    for server in 0..SERVERS {
        let keys = world.nomadctl(server, ROOT, &["operator", "gossip", "keyring", "list"]).expect(0);
        assert!(keys.contains(next) && !keys.contains(&old), "{keys}");
    }
}

/// Checks that variables written before and after a rotation of the root key can be read everywhere.
fn renew_root_key(world: &World, chance: &mut Chance) {
    let put =
        |path: &str, asked: usize| world.nomadctl(asked, ROOT, &["var", "put", path, "x=s3cret"]).expect(0);
    put("before", chance.below(SERVERS));
    world
        .nomadctl(chance.below(SERVERS), ROOT, &["operator", "root", "keyring", "rotate", "-full"])
        .expect(0);
    put("after", chance.below(SERVERS));
    for server in 0..SERVERS {
        for path in ["before", "after"] {
            let path = format!("/v1/var/{path}?stale=true");
            let read = || world.nomadctl(server, ROOT, &["operator", "api", &path]).stdout;
            eventually(SETTLE, || read().contains("s3cret").then_some(()));
        }
    }
}

/// A deleted token is worth nothing at any server.
fn delete_a_token(world: &World, chance: &mut Chance) {
    let made = ["acl", "token", "create", "-type=management", "-json"];
    let made = world.nomadctl(chance.below(SERVERS), ROOT, &made).expect(0);
    let made: Value = serde_json::from_str(&made).unwrap();
    let (secret, accessor) = (made["SecretID"].as_str().unwrap(), made["AccessorID"].as_str().unwrap());
    let is_known = |server: usize| {
        let listed = world.nomadctl(server, secret, &["operator", "api", "/v1/jobs?stale=true"]);
        listed.stdout.starts_with('[')
    };
    (0..SERVERS).for_each(|server| eventually(SETTLE, || is_known(server).then_some(())));
    world.nomadctl(chance.below(SERVERS), ROOT, &["acl", "token", "delete", accessor]).expect(0);
    (0..SERVERS).for_each(|server| eventually(SETTLE, || (!is_known(server)).then_some(())));
}
