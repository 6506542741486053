//! Rules about the servers of the region.

use std::collections::BTreeSet;

use super::facts::{Facts, names, text};
use super::rule::{Rule, unless, unless_any};

pub(super) const RULES: [Rule; 6] = [
    Rule {
        id: "three-servers",
        reason: "fewer than three voting servers do not survive the loss of one",
        fix: "start further servers with the same bootstrap_expect, or join them: nomadctl server join<target>",
        check: |facts| {
            let voters = voters(facts)?;
            Ok(unless(voters >= 3, format!("{voters} servers vote")))
        },
    },
    Rule {
        id: "odd-number-of-servers",
        reason: "an even number of voters survives no more failures than one less, and takes longer to agree",
        fix: "add a server or take one away: nomadctl operator raft remove-peer<target>",
        check: |facts| {
            let voters = voters(facts)?;
            Ok(unless(voters % 2 == 1, format!("{voters} servers vote")))
        },
    },
    Rule {
        id: "healthy-servers",
        reason: "a server that is down or behind is missing when the next one fails",
        fix: "look at nomadctl operator autopilot health<target> and at the log of that server",
        check: |facts| {
            let ill = names(servers(facts)?, "Name", |server| server["Healthy"] != true);
            Ok(unless_any(&ill, "not healthy"))
        },
    },
    Rule {
        id: "servers-of-one-version",
        reason: "servers of different versions are meant for the time of an upgrade",
        fix: "finish the upgrade, one server at a time",
        check: |facts| {
            // Older servers have their own version as the build, and no revision.
            let build = |member: &serde_json::Value| match text(&member["Tags"], "revision") {
                "" => text(&member["Tags"], "build").to_owned(),
                own => own.to_owned(),
            };
            let members = facts.get("members")?["Members"].as_array().map(Vec::as_slice).unwrap_or_default();
            let builds: BTreeSet<String> = members.iter().map(build).collect();
            let builds: Vec<String> = builds.into_iter().collect();
            Ok(if builds.len() > 1 { unless_any(&builds, "versions") } else { Vec::new() })
        },
    },
    Rule {
        id: "servers-apart",
        reason: "servers on one host fail together",
        fix: "run every server on a host of its own, best in different racks or zones",
        check: |facts| {
            let servers = servers(facts)?;
            let host = |server| text(server, "Address").rsplit_once(':').map_or("", |(host, _)| host);
            let hosts: BTreeSet<&str> = servers.iter().map(host).collect();
            let (count, hosts) = (servers.len(), hosts.len());
            Ok(unless(hosts == count, format!("{count} servers on {hosts} hosts")))
        },
    },
    Rule {
        id: "dead-servers-are-removed",
        reason: "a dead server that still counts as a voter makes the next failure worse",
        fix: "nomadctl operator autopilot set-config<target> -cleanup-dead-servers=true",
        check: |facts| {
            let cleans = facts.get("autopilot")?["CleanupDeadServers"] == true;
            Ok(unless(cleans, "cleanup_dead_servers is off"))
        },
    },
];

fn servers(facts: &Facts) -> Result<&[serde_json::Value], String> {
    Ok(facts.get("health")?["Servers"].as_array().map(Vec::as_slice).unwrap_or_default())
}

fn voters(facts: &Facts) -> Result<usize, String> {
    Ok(servers(facts)?.iter().filter(|server| server["Voter"] == true).count())
}
