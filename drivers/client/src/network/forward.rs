//! Exceptions for the bridge in the host's own firewall: a packet passes only when every table lets it, so that an
//! accept in the client's table does not outvote a drop elsewhere.
//!
//! ```text
//!  iptables (dockerd, ufw, by hand) ─▶ two rules in DOCKER-USER where dockerd has one, else first in FORWARD
//!  firewalld                        ─▶ the bridge is in zone "trusted"
//!  other tables that drop           ─▶ named to the operator, and left alone
//! ```

use std::io;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::{nat_hooks, tools};
use crate::NetworkSettings;

const FORWARD: &str = "FORWARD";
const INPUT: &str = "INPUT";
/// The chain that dockerd provides for exceptions: its own rules come right after, before all others of the host.
const DOCKER_USER: &str = "DOCKER-USER";
const FIREWALLD: &str = "firewalld";
/// The chains that are read behind one of the operator's.
const MAX_CHAINS: usize = 64;

/// Has the host's firewall let packets from and to the bridge pass; what does so already stays as it is. Returns what
/// only an operator can change, as text, also for the bridges of container engines. Blocks, for milliseconds with most firewalls.
pub(super) fn open(settings: &NetworkSettings, resolves: bool, engine_bridges: &[&str]) -> Vec<String> {
    let mut obstacles = Vec::from_iter(nat_hooks::hold(settings).err().map(|error| error.to_string()));
    if resolves {
        obstacles.extend(open_resolver(settings).err().map(|error| error.to_string()));
    }
    for (program, chains) in iptables(settings) {
        for arguments in missing(&settings.bridge, &chains) {
            obstacles.extend(change(&program, &arguments).err().map(|error| error.to_string()));
        }
    }
    let quoted = format!("\"{}\"", settings.bridge);
    for chain in forward_chains() {
        let Chain { family, table, name, drops } = &chain;
        if table == FIREWALLD {
            let trusted = if chain.table_names(&quoted) { Ok(()) } else { trust(&settings.bridge, "change") };
            obstacles.extend(trusted.err().map(|error| error.to_string()));
        } else if !chain.is_of_iptables() && (*drops || chain.has_final_drop()) {
            let rules = chain.reachable_rules();
            let bridges = std::iter::once(settings.bridge.as_str()).chain(engine_bridges.iter().copied());
            let lacking: Vec<String> = bridges.flat_map(|bridge| lacking_accepts(&rules, bridge)).collect();
            obstacles.extend((!lacking.is_empty()).then(|| {
                format!(
                    "chain {name} of table {family} {table} drops what it does not know; add to it: {}",
                    lacking.join("; ")
                )
            }));
        }
    }
    obstacles
}

/// Takes the exceptions back. Returns what could not be removed. Blocks, for milliseconds with most firewalls.
pub(super) fn close(settings: &NetworkSettings) -> io::Result<()> {
    nat_hooks::release(settings);
    let mut results = vec![close_resolver(settings)];
    for (program, chains) in iptables(settings) {
        for chain in &chains {
            let there = accepts(&settings.bridge).into_iter().filter(|rule| chain.rules.contains(rule));
            results.extend(there.map(|rule| change(&program, &format!("-D {} {rule}", chain.name))));
        }
    }
    let quoted = format!("\"{}\"", settings.bridge);
    if forward_chains().iter().any(|chain| chain.table == FIREWALLD && chain.table_names(&quoted)) {
        results.push(trust(&settings.bridge, "remove"));
    }
    results.into_iter().collect()
}

/// Lets queries reach the DNS server where iptables filters what comes to the host, as ufw does.
fn open_resolver(settings: &NetworkSettings) -> io::Result<()> {
    let Some((program, printed)) = input_chain() else { return Ok(()) };
    let there = Rules::of(INPUT, &printed).rules;
    if there.is_empty() && !printed.contains("-P INPUT DROP") {
        return Ok(());
    }

    let accept = |protocol| {
        let (server, mark) = (settings.resolver(), resolver_mark(settings));
        format!("-d {server}/32 -p {protocol} -m {protocol} --dport {} {mark}", crate::dns::PORT)
    };
    let mut missing = ["udp", "tcp"].map(accept).into_iter().filter(|rule| !there.contains(rule));
    missing.try_for_each(|rule| change(&program, &format!("-I {INPUT} 1 {rule}")))
}

fn close_resolver(settings: &NetworkSettings) -> io::Result<()> {
    let Some((program, printed)) = input_chain() else { return Ok(()) };
    let mut own =
        Rules::of(INPUT, &printed).rules.into_iter().filter(|rule| rule.ends_with(&resolver_mark(settings)));
    own.try_for_each(|rule| change(&program, &format!("-D {INPUT} {rule}")))
}

/// Returns the end of the rules for a bridge's DNS server, by which they are found without knowing its address.
fn resolver_mark(settings: &NetworkSettings) -> String {
    format!("-m comment --comment {}-dns -j ACCEPT", settings.bridge)
}

fn input_chain() -> Option<(PathBuf, String)> {
    let program = tools::find("iptables")?;
    let printed = tools::run(&program, &["-w", "5", "-S", INPUT], "").ok()?;
    Some((program, printed))
}

/// Has firewalld trust a bridge (`change`), or forget it (`remove`).
fn trust(bridge: &str, what: &str) -> io::Result<()> {
    let Some(program) = tools::find("firewall-cmd") else { return Ok(()) };
    tools::run(&program, &["--quiet", "--zone=trusted", &format!("--{what}-interface={bridge}")], "")
        .map(drop)
}

/// The rules that let packets of a bridge pass, as `iptables -S` prints them.
fn accepts(bridge: &str) -> [String; 2] {
    ["-i", "-o"].map(|way| format!("{way} {bridge} -j ACCEPT"))
}

/// A chain as `iptables -S` prints it.
#[derive(Debug, PartialEq, Eq)]
struct Rules {
    name: &'static str,
    rules: Vec<String>,
}

impl Rules {
    fn of(name: &'static str, printed: &str) -> Self {
        let start = format!("-A {name} ");
        let rules = printed.lines().filter_map(|line| Some(line.strip_prefix(&start)?.trim_end().to_owned()));
        Self { name, rules: rules.collect() }
    }

    /// The number that a new rule gets: in the chain for exceptions it comes after those of the operator, and before the
    /// one that ends the chain for everything.
    fn place(&self) -> usize {
        let ends = |rule: &String| {
            let target = rule.strip_prefix("-j ").and_then(|rest| rest.split(' ').next());
            target.is_some_and(|target| ["RETURN", "DROP", "REJECT", "ACCEPT"].contains(&target))
        };
        let end = self.rules.iter().position(ends).unwrap_or(self.rules.len());
        if self.name == DOCKER_USER { end + 1 } else { 1 }
    }
}

/// The programs that speak for this bridge, each with the chains that forwarded packets pass. One whose tables the
/// kernel does not have drops nothing.
fn iptables(settings: &NetworkSettings) -> Vec<(PathBuf, Vec<Rules>)> {
    let names = ["iptables"].into_iter().chain(settings.subnet_v6.map(|_| "ip6tables"));
    let read = |program: &Path, chain: &'static str| {
        let printed = tools::run(program, &["-w", "5", "-S", chain], "").ok()?;
        Some(Rules::of(chain, &printed))
    };
    let chains = |program: &Path| {
        let forward = read(program, FORWARD)?;
        let asked = forward.rules.iter().any(|rule| *rule == format!("-j {DOCKER_USER}"));
        let user = asked.then(|| read(program, DOCKER_USER)).flatten();
        Some(std::iter::once(forward).chain(user).collect())
    };
    names
        .filter_map(tools::find)
        .filter_map(|program| chains(&program).map(|chains| (program, chains)))
        .collect()
}

/// Returns the arguments that add what a bridge lacks, to the last of the chains.
fn missing(bridge: &str, chains: &[Rules]) -> Vec<String> {
    let Some(last) = chains.last() else { return Vec::new() };
    let lacks = |rule: &String| !chains.iter().any(|chain| chain.rules.contains(rule));
    let add = |rule: String| format!("-I {} {} {rule}", last.name, last.place());
    accepts(bridge).into_iter().filter(lacks).map(add).collect()
}

fn change(program: &Path, arguments: &str) -> io::Result<()> {
    let words: Vec<&str> = ["-w", "5"].into_iter().chain(arguments.split(' ')).collect();
    tools::run(program, &words, "").map(drop)
}

/// A chain of any table.
#[derive(Debug, PartialEq, Eq)]
struct Chain {
    family: String,
    table: String,
    name: String,
    drops: bool,
}

impl Chain {
    fn is_of_iptables(&self) -> bool {
        matches!(&*self.family, "ip" | "ip6") && self.table == "filter" && self.name == FORWARD
    }

    fn has_final_drop(&self) -> bool {
        drops_the_rest(&nft(&["-j", "list", "chain", &self.family, &self.table, &self.name]))
    }

    /// Whether its table has a rule with such a text; firewalld spreads its rules over many chains.
    fn table_names(&self, text: &str) -> bool {
        nft(&["list", "table", &self.family, &self.table]).contains(text)
    }

    /// Lists its rules, and those of the chains that it jumps to.
    fn reachable_rules(&self) -> String {
        let (mut chains, mut rules) = (vec![self.name.clone()], String::new());
        for next in 0..MAX_CHAINS {
            let Some(chain) = chains.get(next) else { break };
            let listed = nft(&["list", "chain", &self.family, &self.table, chain]);
            for (verb, target) in words(&listed).zip(words(&listed).skip(1)) {
                if matches!(verb, "jump" | "goto") && !chains.iter().any(|known| known == target) {
                    chains.push(target.to_owned());
                }
            }
            rules += &listed;
        }
        rules
    }
}

/// Returns a rule for each direction in which none of `rules` mentions a bridge.
fn lacking_accepts(rules: &str, bridge: &str) -> Vec<String> {
    // Published ports are all that has to come in.
    let (mut from, mut to) = (false, rules.contains("ct status dnat"));
    for rule in rules.lines() {
        let mut direction = None;
        for word in words(rule) {
            match (word, &mut direction) {
                ("iif" | "iifname", _) => direction = Some(&mut from),
                ("oif" | "oifname", _) => direction = Some(&mut to),
                (name, Some(is_open)) => **is_open |= text::matches_wildcard(name, bridge),
                (_, None) => {}
            }
        }
    }
    let closed = [("iifname", from), ("oifname", to)].into_iter().filter(|(_, is_open)| !is_open);
    closed.map(|(direction, _)| format!("{direction} {bridge:?} accept")).collect()
}

fn words(rules: &str) -> impl Iterator<Item = &str> {
    rules.split_whitespace().map(|word| word.trim_matches(['"', ',']))
}

/// Whether the answer to `nft -j list chain` has a rule that drops or rejects without any condition.
fn drops_the_rest(listed: &str) -> bool {
    let listed: Value = serde_json::from_str(listed).unwrap_or_default();
    let is_one_of =
        |statement: &Value, kinds: [&str; 2]| kinds.iter().any(|kind| statement.get(kind).is_some());
    let mut rules = listed["nftables"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|item| item["rule"]["expr"].as_array());
    rules.any(|rule| {
        let first = rule.iter().find(|statement| !is_one_of(statement, ["counter", "log"]));
        first.is_some_and(|statement| is_one_of(statement, ["drop", "reject"]))
    })
}

/// Runs `nft` and returns its output; empty when it fails.
fn nft(arguments: &[&str]) -> String {
    tools::find("nft").and_then(|program| tools::run(&program, arguments, "").ok()).unwrap_or_default()
}

fn forward_chains() -> Vec<Chain> {
    read_chains(&nft(&["-j", "list", "chains"]), "forward")
}

/// Names the chains that may drop what tasks send to the host.
pub(super) fn input_suspects(bridge: &str) -> String {
    let mut chains = read_chains(&nft(&["-j", "list", "chains"]), "input");
    let any_drops = chains.iter().any(|chain| chain.drops);
    chains.retain(|chain| chain.table != bridge && chain.drops == any_drops);

    let name = |Chain { family, table, name, .. }: &Chain| format!("chain {name} of table {family} {table}");
    if chains.is_empty() {
        "its input chain".to_owned()
    } else {
        Vec::from_iter(chains.iter().map(name)).join(" or ")
    }
}

/// Reads the answer to `nft -j list chains`.
fn read_chains(listed: &str, hook: &str) -> Vec<Chain> {
    let listed: Value = serde_json::from_str(listed).unwrap_or_default();
    let text = |chain: &Value, key: &str| chain[key].as_str().unwrap_or_default().to_owned();
    let items = listed["nftables"].as_array().into_iter().flatten().map(|item| &item["chain"]);
    let hooked = items.filter(|chain| chain["hook"] == hook);
    let read = |chain: &Value| Chain {
        family: text(chain, "family"),
        table: text(chain, "table"),
        name: text(chain, "name"),
        drops: chain["policy"] == "drop",
    };
    hooked.map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exceptions_come_where_the_firewall_has_them() {
        let forward = Rules::of(
            FORWARD,
            "-P FORWARD DROP\n-A FORWARD -j DOCKER-USER\n-A FORWARD -o docker0 -j DOCKER\n",
        );
        let of_operator =
            "-N DOCKER-USER\n-A DOCKER-USER -s 192.0.2.0/24 -j DROP\n-A DOCKER-USER -j RETURN\n";
        let plain = missing("nomad", std::slice::from_ref(&forward));
        assert_eq!(plain, ["-I FORWARD 1 -i nomad -j ACCEPT", "-I FORWARD 1 -o nomad -j ACCEPT"]);
        let beside_docker = [forward, Rules::of(DOCKER_USER, of_operator)];
        let expected = ["-I DOCKER-USER 2 -i nomad -j ACCEPT", "-I DOCKER-USER 2 -o nomad -j ACCEPT"];
        assert_eq!(missing("nomad", &beside_docker), expected);
        let done = Rules::of(FORWARD, "-A FORWARD -o nomad -j ACCEPT\n-A FORWARD -i nomad -j ACCEPT\n");
        assert!(missing("nomad", &[done]).is_empty());
    }

    #[test]
    fn a_rule_without_a_condition_is_as_good_as_a_policy() {
        let check = |statements: &str| {
            drops_the_rest(&format!(r#"{{"nftables": [{{"rule": {{"expr": [{statements}]}}}}]}}"#))
        };
        assert!(check(r#"{"drop": null}"#));
        assert!(check(r#"{"counter": {}}, {"reject": {"type": "icmpx"}}"#));
        assert!(!check(r#"{"match": {}}, {"drop": null}"#));
    }

    #[test]
    fn a_bridge_needs_a_rule_for_each_direction() {
        let outward = r#"iifname { "docker0", "nomad" } oifname "eth0" accept"#;
        assert_eq!(lacking_accepts(outward, "nomad"), [r#"oifname "nomad" accept"#]);
        for inward in [r#"oif "nomad" accept"#, r#"oifname "nom*" accept"#, "ct status dnat accept"] {
            assert!(lacking_accepts(&format!("{outward}\n{inward}"), "nomad").is_empty(), "{inward}");
        }
    }

    #[test]
    fn tables_that_drop_forwarded_packets_are_found() {
        let listed = r#"{"nftables": [{"metainfo": {"version": "1.0.6"}},
            {"chain": {"family": "inet", "table": "own", "name": "f", "handle": 1, "type": "filter", "hook": "forward", "prio": 0, "policy": "drop"}},
            {"chain": {"family": "inet", "table": "own", "name": "i", "handle": 2, "type": "filter", "hook": "input", "prio": 0, "policy": "drop"}},
            {"chain": {"family": "ip", "table": "filter", "name": "FORWARD", "handle": 3, "type": "filter", "hook": "forward", "prio": 0, "policy": "accept"}}]}"#;
        let found = read_chains(listed, "forward");
        let told: Vec<_> = found.iter().map(|one| (&*one.table, one.drops, one.is_of_iptables())).collect();
        assert_eq!(told, [("own", true, false), ("filter", false, true)]);
    }
}
