//! Unsupported parts of jobs: the [`Gap`]s that keep an allocation from starting.
//!
//! Such a job is parsed, validated, stored and returned; registering it warns with these texts, and an allocation of it
//! fails with the same text before anything of it starts. Limits: what only a server would do is refused at
//! registration instead, see `validate/admission.rs`; a feature leaves the table with the change that builds it.

use std::fmt;

use crate::{ConsulBlock, Gap, Job, SecretBlock, Service, ServiceProvider, Task, TaskGroup};

/// Something that a group or a task asks for and does not get.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unsupported {
    /// The group.
    pub group: String,
    /// The task; none when the whole group asks for it.
    pub task: Option<String>,
    /// The requested feature, as a sentence without its location.
    pub what: String,
}

impl fmt::Display for Unsupported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "group {:?}", self.group)?;
        if let Some(task) = &self.task {
            write!(f, " task {task:?}")?;
        }
        write!(f, ": {}", self.what)
    }
}

impl Job {
    /// Everything that the job asks for and does not get, in the order of its groups and tasks.
    #[must_use]
    pub fn unsupported(&self) -> Vec<Unsupported> {
        let mut found = Vec::new();
        for group in &self.task_groups {
            let place = |task: Option<&Task>, what| Unsupported {
                group: group.name.clone(),
                task: task.map(|task| task.name.clone()),
                what,
            };
            found.extend(group.unsupported().into_iter().map(|what| place(None, what)));
            for task in &group.tasks {
                found.extend(task.unsupported().into_iter().map(|what| place(Some(task), what)));
            }
        }
        found
    }
}

impl TaskGroup {
    /// Returns the unsupported features that the group itself requests, ignoring its tasks.
    #[must_use]
    pub fn unsupported(&self) -> Vec<String> {
        let rows = [
            (Gap::CONSUL_CLUSTERS, other_consul(self.consul.as_ref(), &self.services)),
            (Gap::CONSUL_NAMESPACES, part_of_consul(self.consul.as_ref())),
        ];
        rows.into_iter().filter(|(_, is_used)| *is_used).map(|(gap, _)| gap.to_string()).collect()
    }
}

impl Task {
    /// Returns the unsupported features that the task requests.
    #[must_use]
    pub fn unsupported(&self) -> Vec<String> {
        let mut identities = self.identity.iter().chain(&self.identities);
        let rows = [
            (Gap::TASK_SCHEDULES, self.schedule.is_some()),
            (Gap::CONSUL_CLUSTERS, other_consul(self.consul.as_ref(), &self.services)),
            (Gap::CONSUL_NAMESPACES, part_of_consul(self.consul.as_ref())),
            (Gap::EXTRA_CLAIMS, identities.any(|identity| !identity.extra_claims.is_empty())),
        ];
        let gaps = rows.into_iter().filter(|(_, is_used)| *is_used).map(|(gap, _)| gap.to_string());
        gaps.chain(self.secrets.iter().filter_map(SecretBlock::unsupported)).collect()
    }
}

impl SecretBlock {
    /// The namespace of its variable, if it names one.
    #[must_use]
    pub fn namespace(&self) -> Option<&str> {
        self.config.as_ref()?.entries()?.get("namespace")?.as_str().filter(|name| !name.is_empty())
    }

    /// The secrets engine of Vault that it names.
    #[must_use]
    pub fn engine(&self) -> Option<&str> {
        self.config.as_ref()?.entries()?.get("engine")?.as_str()
    }

    fn unsupported(&self) -> Option<String> {
        let name = &self.name;
        let known = if self.provider == "vault" { "engine" } else { "namespace" };
        let keys = self.config.iter().filter_map(|config| config.entries()).flat_map(|config| config.keys());
        let mut others = keys.filter(|key| *key != known);
        others.next().map(|key| format!("secret {name:?}: config.{key} is not supported yet"))
    }
}

/// Says whether a block or a service names a Consul cluster besides the one that an agent may be configured with.
fn other_consul(block: Option<&ConsulBlock>, services: &[Service]) -> bool {
    let of_services =
        services.iter().filter(|service| service.provider != ServiceProvider::Nomad).map(|s| &s.cluster);
    let mut named = block.map(|block| &block.cluster).into_iter().chain(of_services);
    named.any(|cluster| !matches!(cluster.as_str(), "" | "default"))
}

/// Says whether a block names a part of Consul.
fn part_of_consul(block: Option<&ConsulBlock>) -> bool {
    block.is_some_and(|block| {
        !matches!(block.namespace.as_str(), "" | "default") || !block.partition.is_empty()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::SecretBlock;

    #[test]
    fn what_is_not_obeyed_is_named_with_its_place() {
        let mut task = Task { name: "t".to_owned(), ..Task::default() };
        assert_eq!(task.unsupported(), Vec::<String>::new());
        let secret = |provider: &str, config| SecretBlock {
            name: "s".to_owned(),
            provider: provider.to_owned(),
            config: Some(crate::document::Any(config)),
            ..SecretBlock::default()
        };
        task.secrets.push(secret("nomad", serde_json::json!({ "namespace": "x" })));
        assert_eq!((task.unsupported().len(), task.secrets[0].namespace()), (0, Some("x")));
        task.secrets = vec![secret("vault", serde_json::json!({ "engine": "kv", "x": 1 }))];
        let mut group = TaskGroup { name: "g".to_owned(), tasks: vec![task], ..TaskGroup::default() };
        assert_eq!(group.unsupported(), Vec::<String>::new());
        group.services.push(Service { cluster: "west".to_owned(), ..Service::default() });
        group.consul = Some(ConsulBlock { partition: "p".to_owned(), ..ConsulBlock::default() });
        let job = Job { task_groups: vec![group].into(), ..Job::default() };
        let texts: Vec<String> = job.unsupported().iter().map(ToString::to_string).collect();
        let wanted = [
            "group \"g\": Consul clusters other than \"default\" are not supported yet",
            "group \"g\": namespaces and partitions of Consul are not supported yet",
            "group \"g\" task \"t\": secret \"s\": config.x is not supported yet",
        ];
        assert_eq!(texts, wanted);
    }
}
