//! Rules about nodes.

use std::collections::BTreeSet;

use super::facts::{names, text};
use super::rule::{Rule, unless, unless_any};

pub(super) const RULES: [Rule; 5] = [
    Rule {
        id: "spare-node",
        reason: "with one node nothing can be moved when it fails or is drained",
        fix: "start a client agent on another host",
        check: |facts| {
            let takes = |node: &&serde_json::Value| {
                text(node, "Status") == "ready" && text(node, "SchedulingEligibility") == "eligible"
            };
            let ready = facts.list("nodes")?.iter().filter(takes).count();
            Ok(unless(
                ready >= 2,
                format!("{} node takes allocations", if ready == 0 { "no" } else { "one" }),
            ))
        },
    },
    Rule {
        id: "nodes-are-there",
        reason: "a node that is down is either a fault that nobody mends or a record that nobody needs",
        fix: "mend it, or forget it: nomadctl system gc<target>",
        check: |facts| {
            let away = names(facts.list("nodes")?, "Name", |node| text(node, "Status") != "ready");
            Ok(unless_any(&away, "not ready"))
        },
    },
    Rule {
        id: "nodes-of-one-version",
        reason: "clients of another version than most are easily forgotten by an upgrade",
        fix: "finish the upgrade: restarting a client agent leaves its tasks alone",
        check: |facts| {
            let versions: BTreeSet<&str> =
                facts.list("nodes")?.iter().map(|node| text(node, "Version")).collect();
            let versions: Vec<String> = versions.into_iter().map(str::to_owned).collect();
            Ok(if versions.len() > 1 { unless_any(&versions, "versions") } else { Vec::new() })
        },
    },
    Rule {
        id: "no-raw-exec",
        reason: "raw_exec runs whatever a job says as the agent's user, without any isolation",
        fix: "remove plugin \"raw_exec\" { config { enabled = true } } and use exec, which isolates",
        check: |facts| {
            let raw = |node: &serde_json::Value| node["Drivers"]["raw_exec"]["Healthy"] == true;
            Ok(unless_any(&names(facts.list("nodes")?, "Name", raw), "it is enabled on"))
        },
    },
    Rule {
        id: "servers-run-no-tasks",
        reason: "a task that takes all memory or disk of a server harms the whole region",
        fix: "run servers with client { enabled = false }, on hosts of their own",
        check: |facts| {
            let config = facts.config()?;
            let both = config["Server"]["Enabled"] == true && config["Client"]["Enabled"] == true;
            Ok(unless(!both, "the agent is server and client"))
        },
    },
];
