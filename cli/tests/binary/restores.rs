//! A saved state comes back on new servers while the old cluster's clients run on.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use serde_json::Value;

use crate::chance::Chance;
use crate::cluster::{SETTLE, free_port, sleep_job, task_pids};
use crate::process::{Finished, Running, binary, eventually, run};
use crate::work_dir::WorkDir;

/// Servers of the new cluster; the first takes the place of the old cluster's only one.
const SERVERS: usize = 3;
/// The management token of the old cluster.
const OLD_ROOT: &str = "c0ffee00-1111-4222-8333-444455556666";
/// The one of the new cluster, before the restore.
const NEW_ROOT: &str = "c0ffee00-1111-4222-8333-777788889999";
/// Longest time between two steps.
const PAUSE: Duration = Duration::from_millis(800);

struct World {
    dir: WorkDir,
    /// HTTP and RPC port of each server.
    ports: Vec<(u16, u16)>,
}

impl World {
    fn start(&self, name: &str, (http, rpc): (u16, u16), part: &str) -> Running {
        let config = format!(
            "name = \"{name}\"\ndata_dir = \"{dir}/{name}\"\nbind_addr = \"127.0.0.1\"\n\
             ports {{ http = {http} rpc = {rpc} }}\ntls {{ insecure = true }}\nacl {{ enabled = true }}\n{part}\n",
            dir = self.dir.path().display(),
        );
        let config = self.dir.write(&format!("{name}.hcl"), &config);
        Running::start(self.dir.path(), &["agent", "-config", config.to_str().unwrap()])
    }

    /// Runs the command line against a server.
    fn nomadctl(&self, server: usize, token: &str, args: &[&str]) -> Finished {
        let address = format!("http://127.0.0.1:{}", self.ports[server].0);
        let environment = [("NOMAD_ADDR", address.as_str()), ("NOMAD_TOKEN", token), ("NO_COLOR", "1")];
        run(Command::new(binary()).args(args).envs(environment))
    }

    /// Makes the first token of a cluster as soon as there is one.
    fn bootstrap(&self, secret: &str) {
        let file = self.dir.write("secret", secret);
        let made = || self.nomadctl(0, "", &["acl", "bootstrap", file.to_str().unwrap()]).code == 0;
        eventually(SETTLE, || made().then_some(()));
    }

    fn path(&self, name: &str) -> String {
        self.dir.path().join(name).to_str().unwrap().to_owned()
    }

    /// The running allocations of the job, as a server knows them.
    fn running(&self, token: &str) -> Vec<String> {
        let told = self.nomadctl(0, token, &["operator", "api", "/v1/job/sleep/allocations"]).stdout;
        let allocs: Value = serde_json::from_str(&told).unwrap_or_default();
        let running = allocs.as_array().into_iter().flatten().filter(|one| one["ClientStatus"] == "running");
        running.filter_map(|one| one["ID"].as_str().map(str::to_owned)).collect()
    }
}

/// New servers take over from a snapshot what clients ran all the time, with variables and tokens; then the management
/// token is lost.
pub(crate) fn new_servers_find_everything() {
    let world = World {
        dir: WorkDir::new("restores"),
        ports: (0..SERVERS).map(|_| (free_port(), free_port())).collect(),
    };
    let mut old = world.start("old", world.ports[0], "server { enabled = true bootstrap_expect = 1 }");
    let servers = format!("client {{ enabled = true servers = [\"127.0.0.1:{}\"]", world.ports[0].1);
    let client = format!(
        "{servers} network_interface = \"lo\" }}\nplugin \"raw_exec\" {{ config {{ enabled = true }} }}"
    );
    let _client = world.start("client", (free_port(), free_port()), &client);
    world.bootstrap(OLD_ROOT);
    let job = world.dir.write("sleep.nomad.hcl", &sleep_job(2));
    world.nomadctl(0, OLD_ROOT, &["job", "run", "-detach", job.to_str().unwrap()]).expect(0);
    let put = || world.nomadctl(0, OLD_ROOT, &["var", "put", "app/db", "password=s3cret"]).code == 0;
    eventually(SETTLE, || put().then_some(()));
    let allocs = eventually(SETTLE, || Some(world.running(OLD_ROOT)).filter(|allocs| allocs.len() == 2));
    let pids = || -> BTreeSet<u32> { allocs.iter().flat_map(|alloc| task_pids(alloc)).collect() };
    let before = pids();
    assert!(before.len() >= 2, "{before:?}");

    let (key, other, whole, bare) =
        (world.path("key"), world.path("other"), world.path("whole"), world.path("bare"));
    let saved = world.nomadctl(0, OLD_ROOT, &["operator", "snapshot", "save", &bare]);
    assert!(saved.stderr.contains("its variables (1) cannot be read"), "{saved:?}");
    for file in [&key, &other] {
        world.nomadctl(0, "", &["operator", "snapshot", "key", file]).expect(0);
    }
    let key_file = format!("-key-file={key}");
    let refused = world.nomadctl(0, OLD_ROOT, &["operator", "snapshot", "save", &key_file, &key]);
    assert!(refused.stderr.contains("would overwrite its key"), "{refused:?}");
    let saved = world.nomadctl(0, OLD_ROOT, &["operator", "snapshot", "save", &key_file, &whole]);
    assert_eq!((saved.code, saved.stderr.as_str()), (0, ""));
    assert_better_backup_is_kept(&world, &key_file);

    // All servers are gone for good, and new ones found a cluster while the client runs.
    let mut chance = Chance::new();
    chance.pause(PAUSE);
    old.kill();
    chance.pause(PAUSE);
    let addresses: Vec<String> = world.ports.iter().map(|(_, rpc)| format!("\"127.0.0.1:{rpc}\"")).collect();
    let part = format!(
        "server {{ enabled = true bootstrap_expect = {SERVERS} server_join {{ retry_join = [{}] }} }}",
        addresses.join(", ")
    );
    let mut servers = Vec::new();
    for at in chance.shuffled(0..SERVERS) {
        servers.push(world.start(&format!("new-{at}"), world.ports[at], &part));
        chance.pause(PAUSE);
    }
    world.bootstrap(NEW_ROOT);
    let listed = eventually(SETTLE, || {
        let nodes = world.nomadctl(0, NEW_ROOT, &["node", "status", "-quiet"]).stdout;
        let node = world.nomadctl(0, NEW_ROOT, &["node", "status", nodes.lines().next()?]).stdout;
        node.contains("Allocations of Another Cluster").then_some(node)
    });
    assert!(allocs.iter().all(|alloc| listed.contains(&alloc[..8])), "{listed}");
    assert!(listed.contains("nomadctl node stop-foreign "), "{listed}");

    let asked = chance.below(SERVERS);
    let restore = |args: &[&str]| {
        let args = [&["operator", "snapshot", "restore"], args].concat();
        world.nomadctl(asked, NEW_ROOT, &args)
    };
    let refused = restore(&[&whole]);
    assert!(
        refused.code == 1 && refused.stderr.contains("name that key's file with -key-file"),
        "{refused:?}"
    );
    let refused = restore(&[&format!("-key-file={other}"), &whole]);
    assert!(refused.code == 1 && refused.stderr.contains("nothing was changed"), "{refused:?}");
    assert_eq!(restore(&[&key_file, &whole]).expect(0), "Snapshot Restored\n");
    for server in 0..SERVERS {
        let read = || world.nomadctl(server, OLD_ROOT, &["operator", "api", "/v1/var/app/db?stale"]).stdout;
        eventually(SETTLE, || read().contains("s3cret").then_some(()));
    }
    eventually(SETTLE, || {
        let nodes = world.nomadctl(0, OLD_ROOT, &["node", "status", "-quiet"]).stdout;
        let node = world.nomadctl(0, OLD_ROOT, &["node", "status", nodes.lines().next()?]).stdout;
        (node.contains("Status") && !node.contains("Another Cluster")).then_some(())
    });
    assert_eq!(pids(), before, "every task goes on");
    let known: BTreeSet<String> = world.running(OLD_ROOT).into_iter().collect();
    assert_eq!(known, allocs.iter().cloned().collect());

    lose_the_token(&world);
    world.nomadctl(0, OLD_ROOT, &["job", "stop", "-purge", "-detach", "sleep"]).expect(0);
    eventually(SETTLE, || pids().is_empty().then_some(()));
}

/// A system job that was stopped after the backup runs again after the restore.
pub(crate) fn a_stopped_system_job_comes_back() {
    let world = World { dir: WorkDir::new("revived"), ports: vec![(free_port(), free_port())] };
    let part = "server { enabled = true bootstrap_expect = 1 }\nclient { enabled = true network_interface = \"lo\" }\n\
                plugin \"raw_exec\" { config { enabled = true } }";
    let _agent = world.start("both", world.ports[0], part);
    world.bootstrap(OLD_ROOT);
    let nomadctl = |args: &[&str]| world.nomadctl(0, OLD_ROOT, args).expect(0);
    let system = "type = \"system\"\n  update { min_healthy_time = \"100ms\" }\n  group";
    let job = world.dir.write("sleep.nomad.hcl", &sleep_job(1).replace("group", system));
    nomadctl(&["job", "run", "-detach", job.to_str().unwrap()]);
    // While it lasts, the deployment would have the job evaluated.
    eventually(SETTLE, || nomadctl(&["job", "deployments", "sleep"]).contains("successful").then_some(()));
    let (first, backup) = (world.running(OLD_ROOT), world.path("backup"));
    nomadctl(&["operator", "snapshot", "save", &backup]);
    nomadctl(&["job", "stop", "-detach", "sleep"]);
    eventually(SETTLE, || world.running(OLD_ROOT).is_empty().then_some(()));

    nomadctl(&["operator", "snapshot", "restore", &backup]);
    let second = eventually(SETTLE, || world.running(OLD_ROOT).into_iter().find(|id| !first.contains(id)));
    let evals = nomadctl(&["eval", "list"]);
    assert!(evals.contains("alloc-stop"), "it did not wait for some change of the node: {evals}");
    nomadctl(&["job", "stop", "-purge", "-detach", "sleep"]);
    eventually(SETTLE, || task_pids(&second).is_empty().then_some(()));
}

/// Checks that the error message gives an operator all that is needed after losing the token.
fn lose_the_token(world: &World) {
    let refused = world.nomadctl(0, "", &["acl", "bootstrap"]);
    let told = refused.stderr.split_once("write ").and_then(|(_, rest)| rest.split_once(" on server "));
    let (index, file) = told.and_then(|(told, _)| told.split_once(" into ")).expect(&refused.stderr);
    std::fs::write(file, index).unwrap();
    world.nomadctl(0, "", &["acl", "bootstrap"]).expect(0);
    assert!(!PathBuf::from(file).exists(), "{file} works once");
}

/// Saving over a backup leaves a copy of it only if the new one is worse.
fn assert_better_backup_is_kept(world: &World, key_file: &str) {
    let path = world.path("nightly");
    let save = |flag: &str| world.nomadctl(0, OLD_ROOT, &["operator", "snapshot", "save", flag, &path]);
    save(key_file).expect(0);
    save(key_file).expect(0);
    let with_keys = std::fs::read(&path).unwrap();

    let worse = save("-redact");
    assert!(worse.code == 0 && worse.stderr.contains("root keys that the new snapshot lacks"), "{worse:?}");
    assert_ne!(std::fs::read(&path).unwrap(), with_keys);
    save("-redact").expect(0);

    let files = std::fs::read_dir(world.path(".")).unwrap().map(|entry| entry.unwrap().path());
    let kept = files.filter(|file| file.extension().is_some_and(|extension| extension == "kept"));
    assert_eq!(kept.map(|file| std::fs::read(file).unwrap()).collect::<Vec<_>>(), [with_keys]);
}
