//! Rules about who may do what, and who could listen.

use serde_json::Value;

use super::facts::{Facts, names, text};
use super::rule::{Rule, unless, unless_any};

/// Management tokens that one still remembers.
const FEW: usize = 5;
/// Days before its end in which a certificate has to be replaced.
const LAST_DAYS: f64 = 30.0;
/// Longest age of a root key: three times that at which it is replaced by itself, in days.
const KEY_DAYS: i64 = 90;

pub(super) const RULES: [Rule; 12] = [
    Rule {
        id: "acl-enabled",
        reason: "without ACLs anybody who reaches the API can run anything on every node",
        fix: "acl { enabled = true } on every agent, then nomadctl acl bootstrap<target>",
        check: |facts| Ok(unless(facts.config()?["ACL"]["Enabled"] == true, "ACLs are off")),
    },
    Rule {
        id: "api-over-tls",
        reason: "tokens and variables cross the network readable for everybody on the way",
        fix: "tls { http = true } with certificates of nomadctl tls init, or bind the API to loopback only",
        check: |facts| {
            let config = facts.config()?;
            let address = text(&config["Addresses"], "HTTP");
            let local = address.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback());
            Ok(unless(local || config["TLSConfig"]["EnableHTTP"] == true, format!("plain HTTP on {address}")))
        },
    },
    Rule {
        id: "agents-have-certificates",
        reason: "agents without certificates of a common CA cannot tell friend from foe",
        fix: "nomadctl tls init on the first server, nomadctl tls token there, nomadctl tls init -token on the others",
        check: |facts| {
            let has_some = facts.config()?["TLSConfig"]["EnableRPC"] == true;
            Ok(unless(has_some, "the agent has no ca_file, cert_file and key_file"))
        },
    },
    Rule {
        id: "certificates-last",
        reason: "an agent whose certificate has expired drops out at its next restart, all of one day together",
        fix: "make new ones with nomadctl tls cert create, put them in place and send the agents SIGHUP; without a tls block, \
              nomadctl tls ca rotate<target> gives the region a new CA",
        check: |facts| {
            let gauges = facts.get("metrics")?["Gauges"].as_array().map(Vec::as_slice).unwrap_or_default();
            let days = |gauge: &Value| gauge["Value"].as_f64().unwrap_or(f64::MAX) / 86_400.0;
            let ends_soon = |gauge: &&Value| {
                text(gauge, "Name") == "nomad.tls.certificate_expires_in" && days(gauge) < LAST_DAYS
            };
            let found = gauges.iter().filter(ends_soon);
            Ok(found
                .map(|one| format!("{}: {:.0} days left", text(&one["Labels"], "file"), days(one)))
                .collect())
        },
    },
    Rule {
        id: "no-debug-endpoints",
        reason: "profiles and stacks tell attackers what the process does, and taking them slows it down",
        fix: "remove enable_debug; a token with agent:write may read them all the same",
        check: |facts| Ok(unless(facts.config()?["EnableDebug"] != true, "enable_debug is on")),
    },
    Rule {
        id: "anonymous-only-reads",
        reason: "what the policy \"anonymous\" allows is allowed to everybody without a token",
        fix: "take write rights out of it: nomadctl acl policy apply<target> anonymous <file>",
        check: |facts| {
            tokens(facts)?;
            let rules = facts.get("anonymous").map_or("", |policy| text(policy, "Rules"));
            let writes = ["\"write\"", "submit-job", "alloc-exec", "dispatch-job", "alloc-lifecycle"];
            let found = writes.into_iter().find(|word| rules.contains(word));
            Ok(found.map(|word| format!("its rules hold {word}")).into_iter().collect())
        },
    },
    Rule {
        id: "few-management-tokens",
        reason: "a management token can do everything, and nobody keeps track of many",
        fix: "give people tokens with policies or roles: nomadctl acl token create<target> -policy …",
        check: |facts| {
            let many = token_labels(tokens(facts)?, |token| token["Type"] == "management");
            Ok(if many.len() > FEW { unless_any(&many, "management tokens") } else { Vec::new() })
        },
    },
    Rule {
        id: "tokens-end",
        reason: "a token that never expires is still valid when its owner has left",
        fix: "create tokens with -ttl, or have people log in: nomadctl acl auth-method create<target>",
        check: |facts| {
            let endless = token_labels(tokens(facts)?, |token| {
                token["Type"] == "client"
                    && matches!(text(token, "ExpirationTime"), "" | "0001-01-01T00:00:00Z")
            });
            Ok(unless_any(&endless, "never expiring"))
        },
    },
    Rule {
        id: "no-bootstrap-token",
        reason: "the first token is nobody's in particular: its use cannot be traced to a person",
        fix: "make a management token for each operator, then delete it: nomadctl acl token delete<target>",
        check: |facts| {
            let first = names(tokens(facts)?, "AccessorID", |token| text(token, "Name") == "Bootstrap Token");
            Ok(unless_any(&first, "still there"))
        },
    },
    Rule {
        id: "young-root-key",
        reason: "the longer a key encrypts variables and signs identities, the more is lost with it",
        fix: "nomadctl operator root keyring rotate<target> -full",
        check: |facts| {
            let active = facts.list("keys")?.iter().find(|key| text(key, "State") == "active");
            let age = active.and_then(|key| key["CreateTime"].as_i64()).map(days_since).unwrap_or(0);
            Ok(unless(age <= KEY_DAYS, format!("the active key is {age} days old")))
        },
    },
    Rule {
        id: "secrets-are-private",
        reason: "whoever has an account on the host can read keys and tokens, and use them from elsewhere",
        fix: "chmod o= these files",
        check: |facts| {
            let files = facts.config()?["FilesWithOpenSecrets"].as_array();
            let names = files.into_iter().flatten().filter_map(Value::as_str).map(str::to_owned);
            Ok(unless_any(&names.collect::<Vec<String>>(), "every user of the host can read"))
        },
    },
    Rule {
        id: "requests-are-audited",
        reason: "without an audit log nobody can tell afterwards who changed what",
        fix: "audit { enabled = true } on every agent",
        check: |facts| Ok(unless(facts.config()?["Audit"]["Enabled"] == true, "there is no audit log")),
    },
];

/// The tokens; nothing of them can be said while ACLs are off.
fn tokens(facts: &Facts) -> Result<&[Value], String> {
    if facts.config()?["ACL"]["Enabled"] == true {
        facts.list("tokens")
    } else {
        Err("ACLs are off".to_owned())
    }
}

/// Whole days since a time in nanoseconds.
fn days_since(nanos: i64) -> i64 {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
    (now - nanos / 1_000_000_000) / 86_400
}

/// Returns the name of each matching token, or its accessor ID if it has no name.
fn token_labels(tokens: &[Value], matches: impl Fn(&Value) -> bool) -> Vec<String> {
    let label = |token: &Value| match text(token, "Name").trim() {
        "" => text(token, "AccessorID").to_owned(),
        name => name.to_owned(),
    };
    tokens.iter().filter(|token| matches(token)).map(label).collect()
}
