//! Blocking queries of Consul.
//!
//! Of the watchers with the same query and token, one leads and the others follow. When the leader ends or fails, the
//! next takes over, so each task has its own errors and retries.

use std::sync::Arc;
use std::time::Duration;

use integrations::{Backoff, Budget, ConsulSettings, Document, RemoteError, chance, encode_path};
use render::{ConsulEndpoint, ConsulQuery, NeedValue};
use serde_json::Value;
use text::percent_encode;

use super::{Watcher, budget};
use crate::TemplateSettings;
use crate::shared::consul_queries::{Answer, Leadership, SharedQuery};

/// Shortest time between two queries.
const PAUSE: Duration = Duration::from_millis(100);
/// Time between two queries of an endpoint that cannot block.
const POLL: Duration = Duration::from_secs(15);

/// Follows a query until it is dropped.
pub(super) async fn watch(watcher: &Watcher, query: &ConsulQuery) {
    let (Some(agent), settings) = (&watcher.shared.config.consul, &watcher.shared.config.templates) else {
        return;
    };
    let own = watcher.access.get(|tokens| tokens.consul.clone());
    let token = own.or_else(|| settings.use_client_consul_token.then(|| agent.token.clone()));
    let consul = agent.with_token(token.unwrap_or_default());
    let shared_query = watcher.shared.consul.queries.join(&consul.token, query);
    let mut backoff = Backoff::new(settings.consul_retry);

    loop {
        let Err(error) = tokio::select! {
            biased;
            leadership = shared_query.lead() => lead(watcher, &consul, query, leadership, &mut backoff).await,
            failure = follow(watcher, &shared_query, &mut backoff) => failure,
        };
        watcher.failed(&mut backoff, error).await;
        pause().await;

        // When Consul comes back, registrations get their connection before queries can use up its limit.
        let connection = &watcher.shared.consul.connection;
        if connection.is_closed() {
            agent.with_connection(connection.clone()).outage().await;
        }
    }
}

/// Repeats the query for all its watchers, until a request fails.
async fn lead(
    watcher: &Watcher,
    consul: &ConsulSettings,
    query: &ConsulQuery,
    leadership: Leadership<'_>,
    backoff: &mut Backoff,
) -> Result<!, RemoteError> {
    let budget = budget(&watcher.shared, &watcher.access);
    let mut index = 0;
    loop {
        let path = path(&watcher.shared, consul, query).await?;
        match fetch(consul, &watcher.shared.config.templates, &path, index, &budget).await? {
            // A restored snapshot, or a server that is behind.
            (_, Some(newest)) if newest < index => index = 0,
            (mut response, newest) => {
                if query.endpoint == ConsulEndpoint::ReachableDatacenters {
                    response.json = reachable(consul, &response.json, &budget).await;
                }
                watcher.publish(response.json.into(), response.memory);
                leadership.share(published(watcher));
                backoff.reset();
                match newest {
                    Some(newest) => index = newest,
                    None => tokio::time::sleep(POLL).await,
                }
            }
        }
        pause().await;
    }
}

/// Copies the answers of the leading watcher, until one exceeds this task's memory limit.
async fn follow(watcher: &Watcher, query: &SharedQuery, backoff: &mut Backoff) -> Result<!, RemoteError> {
    let budget = budget(&watcher.shared, &watcher.access);
    let mut answers = query.subscribe();
    loop {
        let latest = answers.borrow_and_update().clone();
        if let Some(Answer { json, bytes }) = latest {
            watcher.publish(json, Some(budget.reserve(bytes)?.into()));
            backoff.reset();
        }
        answers.changed().await.expect("the query owns the sender");
    }
}

/// Returns the answer that a watcher's task holds, so that sharing it takes no further memory.
fn published(watcher: &Watcher) -> Option<Answer> {
    let table = watcher.access.watchers.0.borrow();
    let entry = table.entries.get(&watcher.need)?;
    let Some(NeedValue::Json(json)) = &entry.answer else { return None };
    Some(Answer { json: Arc::clone(json), bytes: entry.memory.as_ref().map_or(0, |memory| memory.bytes()) })
}

async fn pause() {
    tokio::time::sleep(PAUSE.mul_f64(1.0 + 0.2 * chance())).await;
}

/// Returns the response with its index, which is at least 1: a query for 0 does not block.
async fn fetch(
    consul: &ConsulSettings,
    settings: &TemplateSettings,
    path: &str,
    index: u64,
    budget: &Budget,
) -> Result<(Document, Option<u64>), RemoteError> {
    let wait = if index == 0 { Duration::ZERO } else { settings.block_query_wait };
    let stale = if settings.max_stale.is_zero() { "" } else { "&stale" };
    let mut found = consul
        .query(&format!("{path}index={index}&wait={}ms{stale}", wait.as_millis()), wait, budget)
        .await?;
    if found.staleness > settings.max_stale {
        found = consul.query(path, Duration::ZERO, budget).await?;
    }
    Ok((found.body, found.index.map(|index| index.max(1))))
}

/// The path of a query, ready for more parameters to be appended.
async fn path(
    shared: &crate::shared::Shared,
    consul: &ConsulSettings,
    query: &ConsulQuery,
) -> Result<String, RemoteError> {
    let mut name = query.name.clone();
    if query.endpoint == ConsulEndpoint::Node && name.is_empty() {
        // Tasks are rarely allowed to ask the agent for its name.
        name = match shared.node.current().attributes.get("unique.consul.name") {
            Some(name) => name.to_string(),
            None => consul.get("/v1/agent/self").await?["Config"]["NodeName"]
                .as_str()
                .unwrap_or_default()
                .to_owned(),
        };
    }
    let endpoint = match query.endpoint {
        ConsulEndpoint::Key | ConsulEndpoint::Keys => "kv/",
        ConsulEndpoint::Service => "health/service/",
        ConsulEndpoint::Connect => "health/connect/",
        ConsulEndpoint::Services => "catalog/services",
        ConsulEndpoint::Node => "catalog/node/",
        ConsulEndpoint::Nodes => "catalog/nodes",
        ConsulEndpoint::Datacenters | ConsulEndpoint::ReachableDatacenters => "catalog/datacenters",
        ConsulEndpoint::CaRoots => "agent/connect/ca/roots",
        ConsulEndpoint::CaLeaf => "agent/connect/ca/leaf/",
    };
    let recurse = if query.endpoint == ConsulEndpoint::Keys { "recurse&" } else { "" };
    let parameters: String =
        query.parameters.iter().map(|(key, value)| format!("{key}={}&", percent_encode(value))).collect();
    Ok(format!("/v1/{endpoint}{}?{recurse}{parameters}", encode_path(&name)))
}

async fn reachable(consul: &ConsulSettings, datacenters: &Value, budget: &Budget) -> Value {
    let mut reachable = Vec::new();
    for name in datacenters.as_array().map_or(&[][..], Vec::as_slice) {
        let path = format!("/v1/catalog/services?dc={}", percent_encode(name.as_str().unwrap_or_default()));
        if let Ok(_) | Err(RemoteError::TooLarge(_)) = consul.query(&path, Duration::ZERO, budget).await {
            reachable.push(name.clone());
        }
    }
    reachable.into()
}
