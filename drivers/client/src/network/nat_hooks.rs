//! A rule that keeps open connections translated while a firewall is reloaded.
//!
//! The kernel removes its hooks for NAT and connection tracking with their last user, and the next packet of a forwarded connection
//! then draws a reset. A rule of legacy iptables holds both, is out of reach of `nft flush ruleset`, and outlives the agent.
//! A table with `flags owner` would survive a flush too, but a saved ruleset that includes it cannot be loaded.

use super::tools;
use crate::NetworkSettings;

/// Adds the rule, if the host has legacy iptables. Blocks for milliseconds.
pub(super) fn hold(settings: &NetworkSettings) {
    for program in programs(settings) {
        if !apply(program, "-C", &settings.bridge) {
            apply(program, "-A", &settings.bridge);
        }
    }
}

/// Removes the rule, if it is there. Blocks for milliseconds.
pub(super) fn release(settings: &NetworkSettings) {
    for program in programs(settings) {
        apply(program, "-D", &settings.bridge);
    }
}

fn programs(settings: &NetworkSettings) -> impl Iterator<Item = &'static str> {
    ["iptables-legacy"].into_iter().chain(settings.subnet_v6.map(|_| "ip6tables-legacy"))
}

/// Returns whether the command has succeeded. The rule has no target, so it changes no packet.
fn apply(program: &str, command: &str, bridge: &str) -> bool {
    let line = format!(
        "-w 5 -t nat {command} INPUT -m conntrack --ctstate DNAT -m comment --comment {bridge}-hooks"
    );
    let arguments: Vec<&str> = line.split(' ').collect();
    tools::find(program).is_some_and(|path| tools::run(&path, &arguments, "").is_ok())
}
