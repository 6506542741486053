//! Permits: the rules of all policies of a token together.

use std::collections::BTreeSet;

use crate::Level;
use crate::pattern::{Closeness, Patterns};
use crate::rules::{PathRule, Rules, intended_names};

/// The capabilities listed under one pattern.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Grants(BTreeSet<&'static str>);

impl Grants {
    fn add(&mut self, capabilities: &[&'static str]) {
        self.0.extend(capabilities);
    }

    fn denies(&self) -> bool {
        self.0.contains("deny")
    }

    fn allows(&self, capability: &str) -> bool {
        !self.denies() && self.0.contains(capability)
    }

    fn allows_something(&self) -> bool {
        !self.denies() && !self.0.is_empty()
    }
}

impl Patterns<Grants> {
    /// Adds a rule. One with a malformed name grants nothing, but denies what it was meant to.
    fn add(&mut self, name: &str, capabilities: &[&'static str]) {
        self.entry(name).add(capabilities);
        if capabilities.contains(&"deny") {
            intended_names(name).for_each(|name| self.entry(name).add(&["deny"]));
        }
    }
}

/// The task that an identity token belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Workload {
    /// Namespace of its job.
    pub namespace: String,
    /// Its job; the parent of a child that was launched or dispatched.
    pub job: String,
    /// Its group.
    pub group: String,
    /// Its task; empty for the identity of a service of the group.
    pub task: String,
}

impl Workload {
    /// Whether a variable is its own: that of all jobs, of its job, its group or its task.
    fn owns(&self, namespace: &str, path: &str) -> bool {
        if namespace != self.namespace {
            return false;
        }
        let Some(rest) = path.strip_prefix("nomad/jobs") else { return false };
        let mut own = String::new();
        rest.is_empty()
            || [&self.job, &self.group, &self.task].into_iter().take_while(|name| !name.is_empty()).any(
                |name| {
                    own = format!("{own}/{name}");
                    rest == own
                },
            )
    }
}

/// Everything that a token allows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Permit {
    management: bool,
    namespaces: Patterns<Grants>,
    variables: Patterns<Patterns<Grants>>,
    /// The namespaces and paths that rules under a malformed name were meant to deny. In `variables` they would hide other patterns.
    intended_denials: Vec<(String, String)>,
    node_pools: Patterns<Grants>,
    host_volumes: Patterns<Grants>,
    agent: Level,
    node: Level,
    operator: Level,
    operator_rights: Grants,
    plugin: Level,
    quota: Level,
    workload: Option<Workload>,
}

impl Permit {
    /// Allows everything.
    #[must_use]
    pub fn management() -> Permit {
        Permit { management: true, ..Permit::default() }
    }

    /// Allows what the rules of several policies say together.
    #[must_use]
    pub fn of<'a>(policies: impl IntoIterator<Item = &'a Rules>) -> Permit {
        let mut permit = Permit::default();
        for rules in policies {
            permit.add(rules);
        }
        permit
    }

    /// Adds what every workload may do with its own things.
    #[must_use]
    pub fn for_workload(self, workload: Workload) -> Permit {
        Permit { workload: Some(workload), ..self }
    }

    fn add(&mut self, rules: &Rules) {
        for rule in &rules.namespaces {
            self.namespaces.add(&rule.name, &rule.capabilities);
            for PathRule { path, capabilities } in rule.variables.iter().flatten() {
                let paths = self.variables.entry(&rule.name);
                paths.add(path, capabilities);
                // Policies written for Nomad rely on this.
                if capabilities.contains(&"read") {
                    paths.add(path, &["list"]);
                }
                for namespace in intended_names(&rule.name).filter(|_| capabilities.contains(&"deny")) {
                    let paths = intended_names(path).chain([path.as_str()]);
                    self.intended_denials.extend(paths.map(|path| (namespace.to_owned(), path.to_owned())));
                }
            }
        }
        for rule in &rules.node_pools {
            self.node_pools.add(&rule.name, &rule.capabilities);
        }
        for rule in &rules.host_volumes {
            self.host_volumes.entry(&rule.name).add(&rule.capabilities);
        }
        self.agent = self.agent.max(rules.agent);
        self.node = self.node.max(rules.node);
        self.plugin = self.plugin.max(rules.plugin);
        self.quota = self.quota.max(rules.quota);
        if let Some(rule) = &rules.operator {
            self.operator = self.operator.max(rule.level);
            self.operator_rights.add(&rule.capabilities);
        }
    }

    /// Whether everything is allowed.
    #[must_use]
    pub fn is_management(&self) -> bool {
        self.management
    }

    /// The workload whose identity this is.
    #[must_use]
    pub fn workload(&self) -> Option<&Workload> {
        self.workload.as_ref()
    }

    /// Whether a capability is allowed in a namespace.
    #[must_use]
    pub fn in_namespace(&self, namespace: &str, capability: &str) -> bool {
        self.management || self.namespaces.closest(namespace).is_some_and(|grants| grants.allows(capability))
    }

    /// Whether a capability is allowed in at least one namespace.
    #[must_use]
    pub fn in_any_namespace(&self, capability: &str) -> bool {
        self.management || self.namespaces.values().any(|grants| grants.allows(capability))
    }

    /// Whether anything is allowed in a namespace, so that its name is no secret.
    #[must_use]
    pub fn sees_namespace(&self, namespace: &str) -> bool {
        match self.namespaces.closest(namespace) {
            _ if self.management => true,
            Some(grants) if grants.denies() => false,
            Some(grants) if grants.allows_something() => true,
            _ => self.variables.closest(namespace).is_some(),
        }
    }

    /// Whether `list`, `read`, `write` or `destroy` is allowed on the variable of a path.
    #[must_use]
    pub fn on_variable(&self, namespace: &str, path: &str, capability: &str) -> bool {
        if self.management {
            return true;
        }
        if self.namespaces.closest(namespace).is_some_and(Grants::denies)
            || self.is_meant_to_be_denied(namespace, path)
        {
            return false;
        }
        if let Some(grants) = self.variables.closest(namespace).and_then(|paths| paths.closest(path))
            && (grants.denies() || grants.allows(capability))
        {
            return !grants.denies();
        }
        let reads = matches!(capability, "list" | "read");
        reads && self.workload.as_ref().is_some_and(|workload| workload.owns(namespace, path))
    }

    /// Whether one of the intended denials matches a variable at least as closely as the well-formed rules do.
    fn is_meant_to_be_denied(&self, namespace: &str, path: &str) -> bool {
        let of_well_formed = || {
            let (of_namespace, paths) = self.variables.closest_match(namespace)?;
            Some((of_namespace, paths.closest_match(path)?.0))
        };
        let denials = self.intended_denials.iter();
        let closest = denials
            .filter_map(|denial| Closeness::of(&denial.0, namespace).zip(Closeness::of(&denial.1, path)))
            .max();
        closest.is_some() && closest >= of_well_formed()
    }

    /// Whether a policy grants a capability on at least one path of variables.
    #[must_use]
    pub fn on_any_variable(&self, capability: &str) -> bool {
        self.management
            || self.variables.values().flat_map(Patterns::values).any(|grants| grants.allows(capability))
    }

    /// Whether a capability is allowed on at least one node pool.
    #[must_use]
    pub fn on_any_node_pool(&self, capability: &str) -> bool {
        self.management || self.node_pools.values().any(|grants| grants.allows(capability))
    }

    /// Whether `read`, `write` or `delete` is allowed on a node pool.
    #[must_use]
    pub fn on_node_pool(&self, pool: &str, capability: &str) -> bool {
        self.management || self.node_pools.closest(pool).is_some_and(|grants| grants.allows(capability))
    }

    /// Whether `mount-readonly` or `mount-readwrite` is allowed on a volume of hosts.
    #[must_use]
    pub fn on_host_volume(&self, volume: &str, capability: &str) -> bool {
        self.management || self.host_volumes.closest(volume).is_some_and(|grants| grants.allows(capability))
    }

    /// Whether agents may be read or changed.
    #[must_use]
    pub fn on_agent(&self, wanted: Level) -> bool {
        self.management || self.agent.allows(wanted)
    }

    /// Whether nodes may be read or changed.
    #[must_use]
    pub fn on_node(&self, wanted: Level) -> bool {
        self.management || self.node.allows(wanted)
    }

    /// Whether settings of the cluster may be read or changed.
    #[must_use]
    pub fn on_operator(&self, wanted: Level) -> bool {
        self.management || self.operator.allows(wanted)
    }

    /// Whether an operator has a single right, such as `snapshot-save`.
    #[must_use]
    pub fn as_operator(&self, capability: &str) -> bool {
        self.management || self.operator_rights.allows(capability)
    }

    /// Whether quotas may be read or changed.
    #[must_use]
    pub fn on_quota(&self, wanted: Level) -> bool {
        self.management || self.quota.allows(wanted)
    }

    /// Whether plugins of storage may be listed or read.
    #[must_use]
    pub fn on_plugin(&self, wanted: Level) -> bool {
        self.management || self.plugin.allows(wanted)
    }
}
