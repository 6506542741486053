//! The disk of one of three servers is full, and has room again.

use std::fs::File;
use std::io::Write as _;
use std::process::Command;
use std::time::Duration;

use super::{await_written, put_variable, while_writing};
use crate::chance::Chance;
use crate::cluster::SETTLE;
use crate::crash::put;
use crate::process::{eventually, nomadctl, run};
use crate::separate::Hosts;

/// Text of a job that nearly fills an entry, so that the room which the log has reserved is soon used up.
const LARGE: usize = 900_000;

/// The others go on, the server says what is wrong, and takes part again by itself.
pub(crate) fn full_disk_of_a_server() {
    let (mut hosts, mut chance) = (Hosts::new("server-disk", 3, 0), Chance::new());
    let addresses: Vec<String> = (0..3).map(|server| hosts.http(server)).collect();
    let full = chance.below(3);
    hosts.kill_server(full);
    let (data, moved) = (hosts.dir().join(format!("server-{full}")), hosts.dir().join("moved"));
    std::fs::rename(&data, &moved).unwrap();
    std::fs::create_dir(&data).unwrap();
    // Removed with the directory.
    run(Command::new("mount").args(["-t", "tmpfs", "-o", "size=200m", "small"]).arg(&data)).expect(0);
    run(Command::new("cp").arg("-a").arg(moved.join(".")).arg(&data)).expect(0);
    hosts.start_server(full);
    hosts.await_health(full);
    if chance.below(2) == 0 && hosts.await_leader() != full {
        let to = hosts.id(full);
        nomadctl(&addresses[full], &["operator", "raft", "transfer-leadership", "-peer-id", &to]).expect(0);
    }

    let written = while_writing(&addresses, || {
        chance.pause(Duration::from_secs(1));
        let mut filler = File::create(data.join("filler")).unwrap();
        while filler.write_all(&[1; 65_536]).is_ok() {}
        let asked = &addresses[(full + 1 + chance.below(2)) % 3];
        eventually(SETTLE, || {
            write_much(asked);
            hosts.server_log(full).contains("the disk of this server is full").then_some(())
        });
        eventually(SETTLE, || put_variable(asked, "others", "go on").then_some(()));
        chance.pause(Duration::from_secs(2));
        std::fs::remove_file(data.join("filler")).unwrap();
        drop(filler);
        eventually(SETTLE, || hosts.server_log(full).contains("has free space again").then_some(()));
        assert!(!hosts.server_log(full).contains("raft recover"), "the others are well");
        hosts.await_health(full);
    });
    await_written(&addresses, &written);
    hosts.stop();
}

/// Registers a large job that nobody runs.
fn write_much(address: &str) {
    let meta = "x".repeat(LARGE);
    let body = format!(
        r#"{{"Job": {{"ID": "large", "Type": "batch", "Datacenters": ["nowhere"], "Meta": {{"x": "{meta}"}}, "TaskGroups": [{{"Name": "g", "Tasks": [{{"Name": "t", "Driver": "raw_exec", "Config": {{"command": "/bin/true"}}}}]}}]}}}}"#
    );
    // While another server begins to lead nothing is acknowledged.
    let _ = put(address.trim_start_matches("http://"), "/v1/jobs", &body);
}
