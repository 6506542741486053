//! Changes between two readings of the configuration, and those among them that need a restart.
//!
//! Limits: compares what the files say, so a key that is newly set to its default counts as changed. Values may be secrets; only
//! their hashes are kept.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use hcl1::{Item, Value};

use crate::AgentConfig;

/// The keys that configuration files set, as paths such as `client.meta.rack`, each with a hash of its values.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WrittenKeys(BTreeMap<String, u64>);

impl WrittenKeys {
    /// Tells whether a file has this key or block.
    #[must_use]
    pub fn contains(&self, key: &str) -> bool {
        self.0.keys().any(|written| written.eq_ignore_ascii_case(key))
    }

    /// Adds the keys of a file, or of the block whose path is `prefix`.
    pub(crate) fn record(&mut self, prefix: &str, items: &[Item]) {
        for item in items {
            self.record_value(&format!("{prefix}{}", item.key), &item.value);
        }
    }

    fn record_value(&mut self, key: &str, value: &Value) {
        match value {
            Value::Object(items) => {
                // Even an empty block can switch something on.
                self.0.entry(key.to_owned()).or_default();
                self.record(&format!("{key}."), items);
            }
            Value::List(blocks) if matches!(blocks.first(), Some(Value::Object(_))) => {
                blocks.iter().for_each(|block| self.record_value(key, block));
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::Text(_) | Value::List(_) => {
                let hash = self.0.entry(key.to_owned()).or_default();
                let mut hasher = DefaultHasher::new();
                (*hash, value.to_json().to_string()).hash(&mut hasher);
                *hash = hasher.finish();
            }
        }
    }

    /// Lists the keys that were added, changed or removed, without the blocks around them.
    fn changed<'a>(&'a self, other: &'a Self) -> Vec<&'a str> {
        let keys = self.0.keys().chain(other.0.keys()).map(String::as_str);
        let changed: BTreeSet<&str> = keys.filter(|key| self.0.get(*key) != other.0.get(*key)).collect();

        let blocks_around = |key: &'a str| key.match_indices('.').map(move |(dot, _)| &key[..dot]);
        let blocks: BTreeSet<&str> = changed.iter().copied().flat_map(blocks_around).collect();
        changed.difference(&blocks).copied().collect()
    }
}

impl AgentConfig {
    /// Lists the keys that differ in `reloaded` and that an agent which started with this configuration cannot apply.
    #[must_use]
    pub fn keys_needing_restart<'a>(&'a self, reloaded: &'a Self) -> Vec<&'a str> {
        let mut keys = self.written.changed(&reloaded.written);
        keys.retain(|key| !self.can_reload(key, reloaded));
        keys
    }

    fn can_reload(&self, key: &str, reloaded: &Self) -> bool {
        match key.to_ascii_lowercase().split('.').collect::<Vec<_>>().as_slice() {
            ["log_level"] => true,
            ["tls", "ca_file" | "cert_file" | "key_file" | "region", ..] => {
                self.has_certificates() && reloaded.has_certificates()
            }
            ["tls", "verify_https_client" | "tls_min_version"] => self.tls.http && reloaded.tls.http,
            ["vault", "enabled" | "default_identity", ..] => false,
            ["vault", ..] => self.vault.enabled == reloaded.vault.enabled,
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(before: &str, after: &str, expected: &[&str]) {
        let [before, after] = [before, after].map(|text| {
            let mut config = AgentConfig::default();
            crate::apply("agent.hcl".as_ref(), text, &mut config).unwrap();
            config
        });
        assert_eq!(before.keys_needing_restart(&after), expected);
    }

    #[test]
    fn added_changed_and_removed_keys_are_named() {
        check(
            r#"datacenter = "a" region = "eu" client { servers = ["x"] }"#,
            r#"region = "eu" client { servers = ["y"] meta { rack = "r1" } } consul {}"#,
            &["client.meta.rack", "client.servers", "consul", "datacenter"],
        );
    }

    #[test]
    fn layout_and_syntax_are_no_change() {
        check("ports { http = 1 }\nports { rpc = 2 }", r#"{"ports": [{"rpc": 2, "http": 1}]}"#, &[]);
    }

    #[test]
    fn keys_that_are_reloaded_need_no_restart() {
        let vault = r#"vault { enabled = true address = "http://vault" }"#;
        check("", r#"log_level = "WARN""#, &[]);
        check("vault { enabled = true }", vault, &[]);
        check("", vault, &["vault.address", "vault.enabled"]);
    }
}
