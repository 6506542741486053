//! Facts about the cluster that the rules are checked against.
//!
//! Limits: of at most [`MAX_JOBS`] services the whole job is read. Settings are those of the agent that is asked.

use std::collections::BTreeMap;

use api::{Client, Query, Request};
use serde_json::Value;

/// Services of which the whole job is read.
const MAX_JOBS: usize = 200;

/// The endpoints that are read, by the name that rules use.
const SOURCES: [(&str, &str); 10] = [
    ("self", "/v1/agent/self"),
    ("members", "/v1/agent/members"),
    ("autopilot", "/v1/operator/autopilot/configuration"),
    ("scheduler", "/v1/operator/scheduler/configuration"),
    ("keys", "/v1/operator/keyring/keys"),
    ("metrics", "/v1/metrics"),
    ("nodes", "/v1/nodes"),
    ("jobs", "/v1/jobs?namespace=*"),
    ("tokens", "/v1/acl/tokens"),
    ("anonymous", "/v1/acl/policy/anonymous"),
];

/// Answers of the cluster, or why there is none.
#[derive(Debug, Default)]
pub(super) struct Facts(BTreeMap<&'static str, Result<Value, String>>);

impl Facts {
    /// Reads everything that rules ask for.
    pub(super) async fn read(client: &Client) -> Facts {
        let mut facts = Facts::default();
        for (name, path) in SOURCES {
            let asked = client.json::<Value>(Request::get(path, Query::default())).await;
            let answer = asked.map(|reply| reply.value).map_err(|error| format!("{path}: {error}"));
            facts.0.insert(name, answer);
        }
        let health = client.operator().health().await;
        facts.0.insert("health", health.map(|reply| reply.raw).map_err(|error| error.to_string()));
        let services = facts.services(client).await;
        facts.0.insert("services", services);
        facts
    }

    /// The whole jobs of services that run.
    async fn services(&self, client: &Client) -> Result<Value, String> {
        let mut services = Vec::new();
        let is_service = |job: &&Value| job["Type"] == "service" && job["Stop"] != true;
        for job in self.list("jobs")?.iter().filter(is_service).take(MAX_JOBS) {
            let (id, namespace) = (text(job, "ID"), text(job, "Namespace"));
            let job = client.scoped(None, Some(namespace)).jobs().info(id, Query::default()).await;
            services.push(job.map_err(|error| format!("job {id}: {error}"))?.raw);
        }
        Ok(services.into())
    }

    /// An answer.
    pub(super) fn get(&self, name: &str) -> Result<&Value, String> {
        match self.0.get(name) {
            Some(Ok(value)) => Ok(value),
            Some(Err(problem)) => Err(problem.clone()),
            None => Err(format!("{name} was not read")),
        }
    }

    /// An answer that is a list; `null` is an empty one.
    pub(super) fn list(&self, name: &str) -> Result<&[Value], String> {
        Ok(self.get(name)?.as_array().map(Vec::as_slice).unwrap_or_default())
    }

    /// The settings of the agent that was asked.
    pub(super) fn config(&self) -> Result<&Value, String> {
        Ok(&self.get("self")?["config"])
    }

    #[cfg(test)]
    pub(super) fn of(answers: &[(&'static str, Value)]) -> Facts {
        Facts(answers.iter().map(|(name, value)| (*name, Ok(value.clone()))).collect())
    }
}

/// A text of an object; empty without one.
pub(super) fn text<'a>(value: &'a Value, key: &str) -> &'a str {
    value[key].as_str().unwrap_or_default()
}

/// Texts of objects that a condition picks.
pub(super) fn names(values: &[Value], key: &str, wanted: impl Fn(&Value) -> bool) -> Vec<String> {
    values.iter().filter(|value| wanted(value)).map(|value| text(value, key).to_owned()).collect()
}
