//! Hosts in network namespaces of their own: a switch for each region, and a cable between them that can be pulled.
//!
//! ```text
//!   host ─┐                        ┌─ host
//!   host ─┼─ switch 0 ══cable══ switch 1 ─┼─ host
//!   host ─┘     │                          └─ host
//!              NAT ── host that can only call out
//! ```
//!
//! Limits: everything is made by `ip` and `nft`, named after this process, and removed at the end.

use std::path::Path;
use std::process::Command;

use crate::process::{Finished, Running, binary, run};

/// The network of one test.
pub(crate) struct Wires {
    tag: String,
    spaces: Vec<String>,
}

impl Wires {
    /// Makes two switches that are connected.
    pub(crate) fn new() -> Self {
        let mut wires = Self { tag: format!("nomad-test-{}", std::process::id()), spaces: Vec::new() };
        let switch = wires.space("switch");
        for side in [0, 1] {
            ip(&format!("-n {switch} link add br{side} type bridge"));
            ip(&format!("-n {switch} link set br{side} up"));
        }
        ip(&format!("-n {switch} link add cable0 type veth peer name cable1"));
        for side in [0, 1] {
            ip(&format!("-n {switch} link set cable{side} master br{side} up"));
        }
        wires
    }

    fn space(&mut self, name: &str) -> String {
        let space = format!("{}-{name}", self.tag);
        ip(&format!("netns add {space}"));
        ip(&format!("-n {space} link set lo up"));
        self.spaces.push(space.clone());
        space
    }

    /// Connects a host to a switch; its address is 10.77.0.`last`.
    pub(crate) fn host(&mut self, name: &str, side: u8, last: u8) {
        let (space, switch) = (self.space(name), format!("{}-switch", self.tag));
        ip(&format!("-n {switch} link add port{last} type veth peer name eth0 netns {space}"));
        ip(&format!("-n {switch} link set port{last} master br{side} up"));
        ip(&format!("-n {space} addr add 10.77.0.{last}/16 dev eth0"));
        ip(&format!("-n {space} link set eth0 up"));
    }

    /// Connects a host by a gateway that translates addresses: nobody can call it.
    pub(crate) fn hidden_host(&mut self, name: &str, side: u8, last: u8) {
        let gateway = format!("{name}-nat");
        self.host(&gateway, side, last);
        let (gateway, space) = (format!("{}-{gateway}", self.tag), self.space(name));
        ip(&format!("-n {gateway} link add inside type veth peer name eth0 netns {space}"));
        ip(&format!("-n {gateway} addr add 192.168.77.1/24 dev inside"));
        ip(&format!("-n {gateway} link set inside up"));
        ip(&format!("-n {space} addr add 192.168.77.2/24 dev eth0"));
        ip(&format!("-n {space} link set eth0 up"));
        ip(&format!("-n {space} route add default via 192.168.77.1"));
        let rules = "add table ip nat\n\
                     add chain ip nat post { type nat hook postrouting priority 100; }\n\
                     add rule ip nat post oifname eth0 masquerade\n";
        let script = format!(
            "echo 1 > /proc/sys/net/ipv4/ip_forward; printf '{}' | nft -f -",
            rules.replace('\n', "\\n")
        );
        run(enter(&gateway, Path::new("sh")).args(["-c", &script])).expect(0);
    }

    /// Pulls the cable between the switches, or plugs it in again.
    pub(crate) fn connect(&self, connected: bool) {
        let state = if connected { "up" } else { "down" };
        ip(&format!("-n {}-switch link set cable0 {state}", self.tag));
    }

    /// Returns the path of a host's network namespace.
    pub(crate) fn namespace(&self, host: &str) -> String {
        format!("/run/netns/{}-{host}", self.tag)
    }

    /// Starts the binary on a host.
    pub(crate) fn start(&self, host: &str, dir: &Path, args: &[&str]) -> Running {
        let space = format!("--net={}", self.namespace(host));
        let binary = binary();
        let words: Vec<&str> =
            [space.as_str(), binary.to_str().unwrap()].into_iter().chain(args.iter().copied()).collect();
        Running::start_group(Path::new("nsenter"), dir, &words)
    }

    /// Runs a program on a host to its end.
    pub(crate) fn run(&self, host: &str, program: &Path, args: &[&str], env: &[(&str, &str)]) -> Finished {
        run(enter(&format!("{}-{host}", self.tag), program)
            .args(args)
            .envs(env.iter().copied())
            .env("NO_COLOR", "1"))
    }
}

impl Drop for Wires {
    fn drop(&mut self) {
        for space in &self.spaces {
            // Cables go with the spaces at their ends.
            let _ = Command::new("ip").args(["netns", "del", space]).status();
        }
    }
}

fn enter(space: &str, program: &Path) -> Command {
    let mut command = Command::new("nsenter");
    command.arg(format!("--net=/run/netns/{space}")).arg(program);
    command
}

fn ip(words: &str) {
    run(Command::new("ip").args(words.split(' '))).expect(0);
}
