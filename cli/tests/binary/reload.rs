//! SIGHUP: an agent reads its configuration again, and its log says so each time.

use std::fs::File;
use std::process::Command;

use crate::cluster::{SETTLE, free_port};
use crate::process::{Running, run};
use crate::work_dir::WorkDir;

const RELOADED: &str = "the configuration was read again";

/// The configuration of a single server.
fn server(dir: &WorkDir) -> String {
    let (home, http, rpc) = (dir.path().display(), free_port(), free_port());
    format!(
        "data_dir = \"{home}/data\"\nbind_addr = \"127.0.0.1\"\nports {{ http = {http} rpc = {rpc} }}\n\
         server {{ enabled = true bootstrap_expect = 1 }}\n"
    )
}

/// Other lines that say the same are written once a minute.
pub(crate) fn every_reload_is_logged() {
    let dir = WorkDir::new("reloads");
    let tls = crate::trust::init(&dir, "own", &[]);
    let file = dir.write("agent.hcl", &(server(&dir) + &tls));
    let mut agent = Running::start(dir.path(), &["agent", "-config", file.to_str().unwrap()]);
    agent.await_line("agent started", SETTLE);
    let mut twice = |line: &str| {
        for _ in 0..2 {
            agent.signal("HUP");
            agent.await_line(line, SETTLE);
        }
    };
    twice(RELOADED);
    crate::trust::init(&dir, "other", &[]);
    std::fs::copy(dir.path().join("tls-other/ca.pem"), dir.path().join("tls-own/ca.pem")).unwrap();
    twice("is not signed by a CA of");
    dir.write("agent.hcl", "server {");
    twice("the configuration is wrong");
}

/// The file may have changed since the running reload read it. Here it is a named pipe, which holds the agent in the reload.
pub(crate) fn a_signal_during_a_reload_is_not_lost() {
    let dir = WorkDir::new("hangups");
    let (file, pipe) = (dir.write("agent.hcl", &server(&dir)), dir.path().join("more.hcl"));
    run(Command::new("mkfifo").arg(&pipe)).expect(0);
    let args = ["agent", "-config", file.to_str().unwrap(), "-config", pipe.to_str().unwrap()];
    let mut agent = Running::start(dir.path(), &args);
    std::fs::write(&pipe, "").unwrap();
    agent.await_line("agent started", SETTLE);

    agent.signal("HUP");
    let being_read = File::create(&pipe).unwrap();
    agent.signal("HUP");
    drop(being_read);
    agent.await_line(RELOADED, SETTLE);
    std::thread::spawn(move || std::fs::write(pipe, "log_level = \"DEBUG\""));
    assert!(agent.await_line(RELOADED, SETTLE).contains("DEBUG"));
}

pub(crate) fn changed_keys_and_broken_files_are_named() {
    let dir = WorkDir::new("changed-keys");
    let settings = server(&dir) + &crate::trust::init(&dir, "own", &[]);
    let file = dir.write("agent.hcl", &settings);
    let mut agent = Running::start(dir.path(), &["agent", "-config", file.to_str().unwrap()]);
    agent.await_line("agent started", SETTLE);

    let changes = "log_level = \"WARN\"\ndatacenter = \"east\"\nacl { replication_token = \"hunter2\" }";
    dir.write("agent.hcl", &format!("{settings}\n{changes}"));
    for _ in 0..2 {
        agent.signal("HUP");
        let line =
            agent.await_line("after a restart of the agent: acl.replication_token, datacenter", SETTLE);
        assert!(!line.contains("log_level") && !line.contains("hunter2"), "{line}");
    }

    for key in ["key_file", "cert_file", "ca_file"] {
        let line = settings.lines().find(|line| line.trim_start().starts_with(key)).unwrap();
        let path = line.split('"').nth(1).unwrap();
        File::options().write(true).open(path).unwrap().set_len(100).unwrap();

        agent.signal("HUP");
        let line = agent.await_line("the configuration is wrong", SETTLE);
        assert!(line.contains(path) && line.contains("truncated"), "{line}");
    }
}
