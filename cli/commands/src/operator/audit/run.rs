//! Reading the facts, asking every rule, and saying what came of it.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Exit, Hints};
use serde_json::Value;

use super::facts::Facts;
use super::rule::{Checked, Rule};
use super::{agents, jobs, nodes, servers, trust};

/// Check a running cluster against rules of good practice
///
/// Each broken rule is shown with its reason and a fix. Rules about settings check the agent that the command connects
/// to; the others check the whole region. The exit code is 2 if a rule is broken.
#[derive(clap::Args, Debug)]
pub(crate) struct AuditArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
}

impl AuditArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        // An agent that does not answer at all is an error, and not so many unknown rules.
        let asked = client.status().leader(None).await;
        asked.map_err(|error| CommandError::request("asking the agent", &error))?;
        let checked = check(&Facts::read(&client).await);
        let broken = checked.iter().any(|one| one.status() == "fail");
        let all: Value = checked.iter().map(|rule| rule.to_json(context.hints)).collect();
        self.output.print(context.ui, &all, || report(context.hints, &checked))?;
        Ok(if broken { Exit::RULE_BROKEN } else { Exit::OK })
    }
}

fn rules() -> impl Iterator<Item = &'static Rule> {
    const ALL: [&[Rule]; 5] = [&servers::RULES, &trust::RULES, &agents::RULES, &nodes::RULES, &jobs::RULES];
    ALL.into_iter().flatten()
}

fn check(facts: &Facts) -> Vec<Checked> {
    rules().map(|rule| Checked { rule, findings: (rule.check)(facts) }).collect()
}

/// Broken rules first, then those that could not be checked, then the number of the others.
fn report(hints: &Hints, checked: &[Checked]) -> String {
    let of = |status: &'static str| checked.iter().filter(move |one| one.status() == status);
    let mut text = String::new();
    for one in of("fail") {
        let Rule { id, reason, .. } = one.rule;
        let fix = one.fix(hints);
        text.push_str(&format!("{id}: {}\n    Why: {reason}\n    Fix: {fix}\n\n", one.details().join("; ")));
    }
    for one in of("unknown") {
        text.push_str(&format!("{}: not checked: {}\n", one.rule.id, one.details().join("; ")));
    }
    if of("unknown").next().is_some() {
        text.push('\n');
    }
    let [kept, broken, unknown] = ["pass", "fail", "unknown"].map(|status| of(status).count());
    text + &format!("{} rules: {kept} kept, {broken} broken, {unknown} not checked", checked.len())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use expect_test::expect;
    use serde_json::json;

    use super::*;

    /// A cluster that keeps every rule.
    fn good() -> Vec<(&'static str, Value)> {
        let config = json!({
            "ACL": { "Enabled": true }, "Addresses": { "HTTP": "10.0.0.1" }, "Audit": { "Enabled": true },
            "DataDir": "/var/lib/nomad", "Limits": { "HTTPMaxConnsPerClient": 100 }, "LogLevel": "INFO",
            "Server": { "Enabled": true }, "TLSConfig": { "EnableHTTP": true, "EnableRPC": true },
            "Telemetry": { "PrometheusMetrics": true },
        });
        let server = |number: u8| json!({ "Name": format!("s{number}"), "Address": format!("10.0.0.{number}:4647"), "Healthy": true, "Voter": true });
        let node = |name: &str| json!({ "Name": name, "Status": "ready", "SchedulingEligibility": "eligible", "Version": "1" });
        let group = json!({ "Name": "g", "Count": 2, "Update": { "AutoRevert": true } });
        vec![
            ("self", json!({ "config": config })),
            ("members", json!({ "Members": [{ "Tags": { "build": "1" } }] })),
            ("health", json!({ "Servers": [server(1), server(2), server(3)] })),
            ("autopilot", json!({ "CleanupDeadServers": true })),
            ("scheduler", json!({ "SchedulerConfig": {} })),
            ("keys", json!([])),
            ("metrics", json!({ "Gauges": [] })),
            ("nodes", json!([node("a"), node("b")])),
            ("jobs", json!([{ "ID": "web", "JobSummary": { "Summary": { "g": { "Queued": 0 } } } }])),
            ("tokens", json!([{ "Name": "ann", "Type": "management" }])),
            ("services", json!([{ "ID": "web", "TaskGroups": [group] }])),
        ]
    }

    #[test]
    fn every_rule_has_a_name_of_its_own() {
        let ids: BTreeSet<&str> = rules().map(|rule| rule.id).collect();
        assert_eq!((rules().count(), ids.len()), (32, 32));
    }

    #[test]
    fn a_good_cluster_keeps_every_rule() {
        assert_eq!(
            report(&Hints::default(), &check(&Facts::of(&good()))),
            "32 rules: 32 kept, 0 broken, 0 not checked"
        );
    }

    #[test]
    fn unnamed_tokens_are_listed_by_accessor() {
        let token = |name: &str| json!({ "Name": name, "AccessorID": "3b540e77", "Type": "client" });
        let mut facts = good();
        facts.retain(|fact| fact.0 != "tokens");
        facts.push(("tokens", json!([token("ann"), token("")])));

        let report = report(&Hints::default(), &check(&Facts::of(&facts)));
        assert!(report.contains("never expiring: ann, 3b540e77\n"), "{report}");
    }

    #[test]
    fn every_rule_can_be_broken() {
        let config = json!({
            "ACL": { "Enabled": true }, "Addresses": { "HTTP": "10.0.0.1" }, "DataDir": "/tmp/x",
            "EnableDebug": true, "LeaveOnTerm": true, "Limits": { "HTTPMaxConnsPerClient": 0 },
            "LogLevel": "debug", "Server": { "Enabled": true }, "Client": { "Enabled": true },
            "FilesWithOpenSecrets": ["/etc/nomadctl.d/a.hcl"],
        });
        let server = json!({ "Name": "s", "Address": "10.0.0.1:4647", "Healthy": false, "Voter": true });
        let node = |name: &str| json!({ "Name": name, "Status": "down", "Version": name, "Drivers": { "raw_exec": { "Healthy": true } } });
        let token = |kind: &str| json!({ "Name": "Bootstrap Token", "AccessorID": "1", "Type": kind });
        let ends = json!({ "Name": "nomad.tls.certificate_expires_in", "Labels": { "file": "tls.cert_file" }, "Value": 86_400.0 });
        let bad = Facts::of(&[
            ("self", json!({ "config": config })),
            ("members", json!({ "Members": [{ "Tags": { "build": "1" } }, { "Tags": { "build": "2" } }] })),
            ("health", json!({ "Servers": [server, server] })),
            ("autopilot", json!({})),
            ("scheduler", json!({ "SchedulerConfig": { "PauseEvalBroker": true } })),
            ("keys", json!([{ "State": "active", "CreateTime": 1 }])),
            ("metrics", json!({ "Gauges": [ends] })),
            ("nodes", json!([node("a"), node("b")])),
            ("jobs", json!([{ "ID": "web", "JobSummary": { "Summary": { "g": { "Queued": 1 } } } }])),
            ("tokens", vec![token("management"); 6].into_iter().chain([token("client")]).collect()),
            ("anonymous", json!({ "Rules": "namespace \"*\" { policy = \"write\" }" })),
            ("services", json!([{ "ID": "web", "TaskGroups": [{ "Name": "g", "Count": 1 }] }])),
        ]);
        let kept: Vec<&str> =
            check(&bad).iter().filter(|one| one.status() != "fail").map(|one| one.rule.id).collect();
        // Without ACLs there would be no tokens to look at.
        assert_eq!(kept, ["acl-enabled"]);
        let open = Facts::of(&[("self", json!({ "config": {} }))]);
        assert!(check(&open).iter().any(|one| one.rule.id == "acl-enabled" && one.status() == "fail"));
    }

    #[test]
    fn a_broken_rule_is_shown_with_reason_and_fix() {
        let mut facts = good();
        facts.retain(|fact| !matches!(fact.0, "autopilot" | "services"));
        facts.push(("autopilot", json!({ "CleanupDeadServers": false })));
        expect![[r#"
            dead-servers-are-removed: cleanup_dead_servers is off
                Why: a dead server that still counts as a voter makes the next failure worse
                Fix: nomadctl operator autopilot set-config -cleanup-dead-servers=true

            services-have-two-instances: not checked: services was not read
            bad-versions-are-taken-back: not checked: services was not read

            32 rules: 29 kept, 1 broken, 2 not checked"#]]
        .assert_eq(&report(&Hints::default(), &check(&Facts::of(&facts))));
    }
}
