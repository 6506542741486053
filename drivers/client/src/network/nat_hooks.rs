//! A rule that keeps open connections translated while a firewall is reloaded.
//!
//! The kernel removes its hooks for NAT and connection tracking with their last user, and the next packet of a forwarded connection
//! then draws a reset. A rule of legacy iptables holds both, is out of reach of `nft flush ruleset`, and outlives the agent.
//! A table with `flags owner` would survive a flush too, but a saved ruleset that includes it cannot be loaded.
//!
//! The program comes first, since it can edit a table that has other rules. Without it, such rules are trusted to hold the hooks.

use std::io;

use sandbox::network::{IpVersion, add_idle_nat_rule, remove_idle_nat_rule};

use super::tools;
use crate::NetworkSettings;

/// The error from [`hold`].
#[derive(Debug, thiserror::Error)]
#[error(
    "a flush of the ruleset resets open connections, since legacy iptables is unavailable ({0}); add to your ruleset: \
     table inet keep_nat {{ chain input {{ type nat hook input priority 100; ct state new; }}; }}"
)]
pub(super) struct HoldError(io::Error);

/// Adds the rule. Blocks for milliseconds.
pub(super) fn hold(settings: &NetworkSettings) -> Result<(), HoldError> {
    let comment = comment(settings);
    let held = programs(settings)
        .filter(|(program, _)| !apply(program, "-C", &comment) && !apply(program, "-A", &comment))
        .try_for_each(|(_, version)| add_idle_nat_rule(version, &comment));
    held.or_else(|error| if has_operators_table() { Ok(()) } else { Err(HoldError(error)) })
}

/// Removes the rule, if it is there. Blocks for milliseconds.
pub(super) fn release(settings: &NetworkSettings) {
    let comment = comment(settings);
    for (program, version) in programs(settings) {
        if !apply(program, "-D", &comment) {
            // A rule that stays changes no packet.
            remove_idle_nat_rule(version, &comment).ok();
        }
    }
}

/// Whether the operator has followed the advice of [`HoldError`].
fn has_operators_table() -> bool {
    tools::find("nft").is_some_and(|nft| tools::run(&nft, &["list", "table", "inet", "keep_nat"], "").is_ok())
}

fn comment(settings: &NetworkSettings) -> String {
    format!("{}-hooks", settings.bridge)
}

fn programs(settings: &NetworkSettings) -> impl Iterator<Item = (&'static str, IpVersion)> {
    [("iptables-legacy", IpVersion::V4)]
        .into_iter()
        .chain(settings.subnet_v6.map(|_| ("ip6tables-legacy", IpVersion::V6)))
}

/// Returns whether the command has succeeded. The rule has no target, so it changes no packet.
fn apply(program: &str, command: &str, comment: &str) -> bool {
    let line =
        format!("-w 5 -t nat {command} INPUT -m conntrack --ctstate DNAT -m comment --comment {comment}");
    let arguments: Vec<&str> = line.split(' ').collect();
    tools::find(program).is_some_and(|path| tools::run(&path, &arguments, "").is_ok())
}
