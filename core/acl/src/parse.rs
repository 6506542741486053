//! The text of a policy into rules.
//!
//! Unknown keys are refused with their line: a rule that is misspelt must not silently allow less, or more.

use hcl1::{Item, Value};

use crate::Level;
use crate::rules::{NamedRule, NamespaceRule, OperatorRule, PathRule, Rules, RulesError};
use crate::words::{HOST_VOLUME, NAMESPACE, NODE_POOL, OPERATOR, VARIABLES, Vocabulary};

/// Longest text of a policy, in bytes.
const MAX_TEXT: usize = 1 << 20;

impl Rules {
    /// Reads the text of a policy, HCL or JSON.
    ///
    /// # Errors
    /// [`RulesError`] names the first thing that is wrong.
    pub fn parse(text: &str) -> Result<Rules, RulesError> {
        if text.len() > MAX_TEXT {
            return Err(RulesError::Invalid(format!("the policy is longer than {MAX_TEXT} bytes")));
        }
        let mut rules = Rules::default();
        for item in hcl1::parse(text)? {
            match item.key.as_str() {
                "namespace" => {
                    for (name, body) in named(&item)? {
                        rules.namespaces.push(namespace(name, &body)?);
                    }
                }
                "node_pool" => {
                    for (name, body) in named(&item)? {
                        rules.node_pools.push(named_rule(
                            name,
                            &body,
                            &NODE_POOL,
                            "NodePoolPolicy",
                            "node pool",
                        )?);
                    }
                }
                "host_volume" => {
                    for (name, body) in named(&item)? {
                        let rule = named_rule(name, &body, &HOST_VOLUME, "HostVolumePolicy", "host volume")?;
                        rules.host_volumes.push(rule);
                    }
                }
                "agent" => rules.agent = level(&item, "agent", "AgentPolicy")?,
                "node" => rules.node = level(&item, "node", "NodePolicy")?,
                "quota" => rules.quota = level(&item, "quota", "QuotaPolicy")?,
                "plugin" => rules.plugin = level(&item, "plugin", "PluginPolicy")?,
                "operator" => rules.operator = Some(operator(&item)?),
                other => return Err(unknown(item.line, format!("unknown rule {other:?}"))),
            }
        }
        Ok(rules)
    }
}

fn unknown(line: usize, problem: String) -> RulesError {
    RulesError::Unknown { line, problem }
}

/// The body of a block that has no name; JSON may put it into a list.
fn bodies(item: &Item) -> Result<Vec<&[Item]>, RulesError> {
    let wrong = || unknown(item.line, format!("{} must be a block", item.key));
    match &item.value {
        Value::Object(items) => Ok(vec![items]),
        Value::List(values) => values
            .iter()
            .map(|value| if let Value::Object(items) = value { Ok(items.as_slice()) } else { Err(wrong()) })
            .collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::Text(_) => Err(wrong()),
    }
}

/// The bodies of blocks with a name, such as `namespace "web" { … }`.
fn named(item: &Item) -> Result<Vec<(&str, Vec<Item>)>, RulesError> {
    let mut found = Vec::new();
    for entries in bodies(item)? {
        for entry in entries {
            // A rule without a name would be taken for one about everything.
            if !matches!(entry.value, Value::Object(_) | Value::List(_)) {
                return Err(unknown(
                    entry.line,
                    format!("{} needs a name: {} \"…\" {{ }}", item.key, item.key),
                ));
            }
            for body in bodies(entry)? {
                found.push((entry.key.as_str(), body.to_vec()));
            }
        }
    }
    Ok(found)
}

fn text(item: &Item) -> Result<String, RulesError> {
    match &item.value {
        Value::Text(text) => Ok(text.clone()),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::List(_) | Value::Object(_) => {
            Err(unknown(item.line, format!("{} must be a string", item.key)))
        }
    }
}

fn texts(item: &Item) -> Result<Vec<String>, RulesError> {
    let wrong = || unknown(item.line, format!("{} must be a list of strings", item.key));
    let Value::List(values) = &item.value else { return Err(wrong()) };
    values
        .iter()
        .map(|value| if let Value::Text(text) = value { Ok(text.clone()) } else { Err(wrong()) })
        .collect()
}

/// `policy` and `capabilities` of a rule, and what else is in it.
#[derive(Default)]
struct Body<'a> {
    policy: String,
    capabilities: Option<Vec<String>>,
    rest: Vec<&'a Item>,
}

impl<'a> Body<'a> {
    fn of(items: &'a [Item]) -> Result<Body<'a>, RulesError> {
        let mut body = Body::default();
        for item in items {
            match item.key.as_str() {
                "policy" => body.policy = text(item)?,
                "capabilities" => body.capabilities = Some(texts(item)?),
                _ => body.rest.push(item),
            }
        }
        Ok(body)
    }

    fn nothing_else(&self) -> Result<(), RulesError> {
        match self.rest.first() {
            Some(item) => Err(unknown(item.line, format!("unknown key {:?}", item.key))),
            None => Ok(()),
        }
    }

    /// The capabilities that the body stands for; the first unknown word of it otherwise.
    fn resolve(&self, words: &Vocabulary) -> Result<Vec<&'static str>, Wrong> {
        let mut found = Vec::new();
        for name in self.capabilities.iter().flatten() {
            found.push(words.find(name).ok_or_else(|| Wrong::Capability(name.clone()))?);
        }
        found.extend((words.short)(&self.policy).ok_or(Wrong::Policy)?);
        Ok(found)
    }

    /// The fields that all rules have, as clients are shown them: Go's notation.
    fn shown(&self, name: &str) -> String {
        let capabilities = match &self.capabilities {
            None => "[]string(nil)".to_owned(),
            Some(names) => {
                let names: Vec<String> = names.iter().map(|name| format!("{name:?}")).collect();
                format!("[]string{{{}}}", names.join(", "))
            }
        };
        format!("Name:{name:?}, Policy:{:?}, Capabilities:{capabilities}", self.policy)
    }
}

/// The unknown word in a rule.
enum Wrong {
    Policy,
    Capability(String),
}

impl Wrong {
    fn explain(&self, what: &str, shown: &str) -> RulesError {
        RulesError::Invalid(match self {
            Wrong::Policy => format!("Invalid {what} policy: {shown}"),
            Wrong::Capability(name) => format!("Invalid {what} capability '{name}': {shown}"),
        })
    }
}

fn namespace(name: &str, items: &[Item]) -> Result<NamespaceRule, RulesError> {
    let mut body = Body::of(items)?;
    let mut variables = None;
    let (blocks, rest) = std::mem::take(&mut body.rest).into_iter().partition(|item| item.key == "variables");
    body.rest = rest;
    body.nothing_else()?;
    let blocks: Vec<&Item> = blocks;
    for block in blocks {
        let paths = variables.get_or_insert_with(Vec::new);
        for body in bodies(block)? {
            for item in body {
                if item.key != "path" {
                    return Err(unknown(item.line, format!("unknown key {:?}", item.key)));
                }
                for (path, body) in named(item)? {
                    paths.push(path_rule(path, &body)?);
                }
            }
        }
    }
    let capabilities = body.resolve(&NAMESPACE).map_err(|wrong| {
        let variables = if variables.is_some() { "…" } else { "nil" };
        let shown = format!(
            "&acl.NamespacePolicy{{{}, Variables:(*acl.VariablesPolicy)({variables})}}",
            body.shown(name)
        );
        wrong.explain("namespace", &shown)
    })?;
    Ok(NamespaceRule { name: name.to_owned(), policy: body.policy, capabilities, variables })
}

fn path_rule(path: &str, items: &[Item]) -> Result<PathRule, RulesError> {
    let body = Body::of(items)?;
    body.nothing_else()?;
    if path.is_empty() {
        return Err(RulesError::Invalid("Invalid missing variable path in namespace policy".to_owned()));
    }
    let capabilities = body.resolve(&VARIABLES).map_err(|wrong| match wrong {
        Wrong::Policy => RulesError::Invalid("variables have capabilities, no policy".to_owned()),
        Wrong::Capability(name) => {
            RulesError::Invalid(format!("Invalid variable capability '{name}' in path {path:?}"))
        }
    })?;
    Ok(PathRule { path: path.to_owned(), capabilities })
}

fn named_rule(
    name: &str,
    items: &[Item],
    words: &Vocabulary,
    go: &str,
    what: &str,
) -> Result<NamedRule, RulesError> {
    let body = Body::of(items)?;
    body.nothing_else()?;
    let capabilities = body
        .resolve(words)
        .map_err(|wrong| wrong.explain(what, &format!("&acl.{go}{{{}}}", body.shown(name))))?;
    Ok(NamedRule { name: name.to_owned(), policy: body.policy, capabilities })
}

fn level(item: &Item, what: &str, go: &str) -> Result<Level, RulesError> {
    let mut found = Level::None;
    for items in bodies(item)? {
        let body = Body::of(items)?;
        body.nothing_else()?;
        let level = Level::parse(&body.policy).filter(|level| *level != Level::List || what == "plugin");
        let wrong =
            || RulesError::Invalid(format!("Invalid {what} policy: &acl.{go}{{Policy:{:?}}}", body.policy));
        found = found.max(level.ok_or_else(wrong)?);
    }
    Ok(found)
}

fn operator(item: &Item) -> Result<OperatorRule, RulesError> {
    let mut rule = OperatorRule::default();
    for items in bodies(item)? {
        let body = Body::of(items)?;
        body.nothing_else()?;
        let capabilities = body.resolve(&OPERATOR);
        let shown = || format!("&acl.OperatorPolicy{{Policy:{:?}}}", body.policy);
        rule.capabilities.extend(capabilities.map_err(|wrong| wrong.explain("operator", &shown()))?);
        rule.level = rule.level.max(Level::parse(&body.policy).unwrap_or_default());
    }
    Ok(rule)
}
