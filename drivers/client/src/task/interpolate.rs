//! `${…}` in the strings of a job, replaced where the task runs.
//!
//! References are names of environment variables, `env["NAME"]`, `node.*`, `attr.*`, `meta.*` and `secret.*`. An unknown one is
//! left as it is. A name may have letters that its variable cannot have: `${NOMAD_PORT_a-b}` is `NOMAD_PORT_a_b`. What
//! is put in is not looked at again. A driver's `config` has expressions as well: see `driver_config.rs`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use model::Node;

/// Bytes that references may add in one scope, such as all services of a task; further ones are left as they are.
const MAX_INSERTED: usize = 4 << 20;

/// The empty set of secrets, for what is shown to everybody, such as services.
pub(crate) static NO_SECRETS: BTreeMap<String, String> = BTreeMap::new();

/// The values that references resolve to.
#[derive(Clone)]
pub(crate) struct Scope<'a> {
    /// The node that the task runs on.
    pub(crate) node: &'a Node,
    /// The region of the node.
    pub(crate) region: &'a str,
    /// The environment of the task, as far as it is known.
    pub(crate) env: &'a BTreeMap<String, String>,
    /// The secrets of the task, as `name.key`.
    pub(crate) secrets: &'a BTreeMap<String, String>,
    /// Bytes inserted so far, by this scope and by those derived from it.
    pub(crate) inserted: Arc<AtomicUsize>,
}

impl<'a> Scope<'a> {
    pub(crate) fn new(
        node: &'a Node,
        region: &'a str,
        env: &'a BTreeMap<String, String>,
        secrets: &'a BTreeMap<String, String>,
    ) -> Self {
        Self { node, region, env, secrets, inserted: Arc::default() }
    }

    /// Replaces every reference in the keys and values of a block.
    pub(crate) fn block(
        &self,
        entries: impl IntoIterator<Item = (impl AsRef<str>, impl AsRef<str>)>,
    ) -> BTreeMap<String, String> {
        entries.into_iter().map(|(key, value)| (self.text(key.as_ref()), self.text(value.as_ref()))).collect()
    }

    /// Replaces every reference in `text`.
    pub(crate) fn text(&self, text: &str) -> String {
        let mut out = String::with_capacity(text.len());
        let mut rest = text;
        while let Some(start) =
            rest.find("${").filter(|_| self.inserted.load(Ordering::Relaxed) < MAX_INSERTED)
        {
            out.push_str(&rest[..start]);
            let inner = &rest[start + 2..];
            // The search ends at the next reference, so that many unclosed ones take linear time.
            let end = inner.find(['{', '}']).filter(|end| inner[*end..].starts_with('}'));
            let found = end.and_then(|end| Some((self.lookup(inner[..end].trim())?, end)));
            match found {
                Some((value, end)) => {
                    self.inserted.fetch_add(value.len(), Ordering::Relaxed);
                    out.push_str(&value);
                    rest = &inner[end + 1..];
                }
                None => {
                    out.push_str("${");
                    rest = inner;
                }
            }
        }
        out.push_str(rest);
        out
    }

    pub(super) fn lookup(&self, reference: &str) -> Option<String> {
        let quoted = reference.strip_prefix("env[").and_then(|rest| rest.strip_suffix(']'));
        if let Some(name) = quoted.and_then(|name| name.trim().strip_prefix('"')?.strip_suffix('"')) {
            return self.env.get(name).cloned();
        }
        let plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.');
        if reference.is_empty() || !reference.bytes().all(plain) {
            return None;
        }
        if let Some(value) = self.env.get(reference).or_else(|| self.env.get(&clean(reference))) {
            return Some(value.clone());
        }
        match reference.split_once('.') {
            Some(("secret", key)) => self.secrets.get(key).cloned(),
            _ => self.of_node(reference),
        }
    }

    fn of_node(&self, reference: &str) -> Option<String> {
        let node = self.node;
        if let Some((_, value)) = self.node_names().into_iter().find(|(name, _)| *name == reference) {
            return Some(value);
        }
        match reference.split_once('.')? {
            ("attr", key) => node.attributes.get(key).map(ToString::to_string),
            ("meta", key) => node.meta.get(key).map(ToString::to_string),
            _ => None,
        }
    }

    fn node_names(&self) -> [(&'static str, String); 6] {
        let node = self.node;
        [
            ("node.unique.id", node.id.to_string()),
            ("node.unique.name", node.name.to_string()),
            ("node.datacenter", node.datacenter.to_string()),
            ("node.class", node.class.to_string()),
            ("node.pool", node.pool.to_string()),
            ("node.region", self.region.to_owned()),
        ]
    }

    /// Adds what is known of the node to an environment: templates read it by `env "attr.cpu.arch"`.
    pub(crate) fn with_node(&self, mut env: BTreeMap<String, String>) -> BTreeMap<String, String> {
        let of = |kind: &str, key: &dyn std::fmt::Display| format!("{kind}.{key}");
        env.extend(self.node_names().map(|(name, value)| (name.to_owned(), value)));
        env.extend(self.node.attributes.iter().map(|(key, value)| (of("attr", key), value.to_string())));
        env.extend(self.node.meta.iter().map(|(key, value)| (of("meta", key), value.to_string())));
        env
    }
}

/// Replaces what may not be part of a variable's name.
pub(super) fn clean(key: &str) -> String {
    key.chars().map(|c| if c.is_ascii_alphanumeric() || matches!(c, '_' | '.') { c } else { '_' }).collect()
}

#[cfg(test)]
mod tests {
    use model::{Name, NodeId, SecretId};

    use super::*;

    #[test]
    fn references_are_replaced_and_unknown_ones_stay() {
        let mut node = Node::new(NodeId(1), SecretId(2), "n1");
        node.class = Name::from("big");
        node.attributes.insert(Name::from("cpu.arch"), Name::from("amd64"));
        node.meta.insert(Name::from("rack"), Name::from("r1"));
        let env = [("A", "${B}"), ("odd name", "x"), ("NOMAD_PORT_a_b", "1")];
        let env = BTreeMap::from(env.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let secrets = BTreeMap::from([("db.user".to_owned(), "u".to_owned())]);
        let scope = Scope::new(&node, "global", &env, &secrets);
        for (text, expected) in [
            ("plain", "plain"),
            ("${A}-${ node.class }", "${B}-big"),
            ("${env[\"odd name\"]}${env[\"no\"]}", "x${env[\"no\"]}"),
            ("${attr.cpu.arch}/${meta.rack}/${meta.no}", "amd64/r1/${meta.no}"),
            ("${node.region}${node.unique.name}", "globaln1"),
            ("${NOMAD_PORT_a-b}${NOMAD_PORT_a_b}${NOMAD_META_x-y}", "11${NOMAD_META_x-y}"),
            ("${secret.db.user}${secret.db.no}${secret.db}", "u${secret.db.no}${secret.db}"),
            ("${", "${"),
            ("${A", "${A"),
            ("${${A}}", "${${B}}"),
            ("$A {A} ${}", "$A {A} ${}"),
        ] {
            assert_eq!(scope.text(text), expected, "{text}");
        }
        let all = scope.with_node(env.clone());
        assert_eq!(
            [&all["attr.cpu.arch"], &all["meta.rack"], &all["node.class"], &all["A"]],
            ["amd64", "r1", "big", "${B}"]
        );
    }

    #[test]
    fn the_texts_of_a_scope_share_one_limit() {
        let node = Node::new(NodeId(1), SecretId(2), "n1");
        let env = BTreeMap::from([("A".to_owned(), "x".repeat(MAX_INSERTED))]);
        let scope = Scope::new(&node, "global", &env, &NO_SECRETS);

        let block = scope.block([("first", "${A}"), ("second", "${A}")]);
        assert_eq!((block["first"].len(), block["second"].as_str()), (MAX_INSERTED, "${A}"));
        assert_eq!(scope.clone().text("${A}"), "${A}");
    }
}
