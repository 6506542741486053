//! Rules of one policy, before they are combined with others.

use crate::Level;

/// Everything that a policy says.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rules {
    /// Rights in namespaces.
    pub namespaces: Vec<NamespaceRule>,
    /// Rights on node pools.
    pub node_pools: Vec<NamedRule>,
    /// Rights on volumes of hosts.
    pub host_volumes: Vec<NamedRule>,
    /// Rights on agents.
    pub agent: Level,
    /// Rights on nodes.
    pub node: Level,
    /// Rights of operators.
    pub operator: Option<OperatorRule>,
    /// Rights on quotas.
    pub quota: Level,
    /// Rights on plugins of storage.
    pub plugin: Level,
}

impl Rules {
    /// Describes the rules whose names, as they are written, can match nothing. Stored policies may have such rules.
    pub fn misnamed(&self) -> impl Iterator<Item = String> {
        let namespaces = self.namespaces.iter().map(|rule| ("namespace", &rule.name));
        let pools = self.node_pools.iter().map(|rule| ("node pool", &rule.name));
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_*".contains(&byte);
        let names = namespaces.chain(pools).filter(move |(_, name)| !name.bytes().all(is_allowed));
        let names = names.map(|(kind, name)| {
            format!("invalid {kind} name {name:?}: a rule has one name, or a pattern with *")
        });

        let paths = self.namespaces.iter().flat_map(|rule| rule.variables.iter().flatten());
        let paths = paths.map(|rule| &rule.path).filter(|path| intended_names(path).next().is_some());
        names.chain(paths.map(|path| {
            format!("invalid variable path {path:?}: a rule has one path or pattern, without a leading '/'")
        }))
    }
}

/// Returns the names that a rule was meant for if it lists several, or has a leading `/`. A well-formed name yields none.
pub(crate) fn intended_names(written: &str) -> impl Iterator<Item = &str> {
    let parts = written.split(|letter: char| letter == ',' || letter.is_whitespace());
    parts.map(|part| part.trim_start_matches('/')).filter(move |name| *name != written)
}

/// A policy's rule for the namespaces that match a name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NamespaceRule {
    /// The name, or a pattern.
    pub name: String,
    /// The short form; may be empty.
    pub policy: String,
    /// Capabilities: those that are listed, then those that the short form stands for.
    pub capabilities: Vec<&'static str>,
    /// Rights on variables, by path.
    pub variables: Option<Vec<PathRule>>,
}

/// A policy's rule for the variables below a path.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PathRule {
    /// The path, or a pattern.
    pub path: String,
    /// Capabilities.
    pub capabilities: Vec<&'static str>,
}

/// A policy's rule for the node pools or host volumes that match a name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NamedRule {
    /// The name, or a pattern.
    pub name: String,
    /// The short form; may be empty.
    pub policy: String,
    /// Capabilities.
    pub capabilities: Vec<&'static str>,
}

/// A policy's rule for operating the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OperatorRule {
    /// The level of access.
    pub level: Level,
    /// Single rights.
    pub capabilities: Vec<&'static str>,
}

/// An error from parsing a policy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RulesError {
    /// It is no HCL.
    #[error("Failed to parse ACL Policy: {0}")]
    Syntax(#[from] hcl1::SyntaxError),
    /// A key or a value is none that policies have.
    #[error("line {line}: {problem}")]
    Unknown {
        /// Line, from 1.
        line: usize,
        /// A description of the problem.
        problem: String,
    },
    /// A rule has a word that does not exist.
    #[error("{0}")]
    Invalid(String),
}
