//! Following the region that decides about what all regions share.
//!
//! Purpose: the leader of every other region reads those documents there, as a blocking query, and has its own region
//! agree on what differs. Writes are passed on there, so nobody changes them here.
//! Limits: one list of at most [`MAX_LIST`] bytes for each kind at a time, and [`WHOLE`] documents that it does not have
//! whole; while the other region does not answer, what was read last stays.

mod kind;
mod source;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt as _, StreamExt, TryStreamExt};
use http::StatusCode;
use http::response::Parts;
use http_api::{Backend as _, Destination, Watch as _, namespace_purge};
use model::{ConditionKind, Quota, ReplicationSource};
use serde_json::Value;
use state::apply::QuotaCommand;
use state::{ApplyError, Command, State};
use tokio::task::JoinSet;

use self::kind::Kind;
use crate::backend::AgentBackend;

/// Largest list in bytes.
const MAX_LIST: usize = 64 << 20;
/// Pause while this server does not lead, and after a failure.
const PAUSE: Duration = Duration::from_secs(1);
/// The longest wait of a blocking query.
const WAIT: &str = "60s";
/// Documents that are read one by one and stored together.
const WHOLE: usize = 256;
/// The number of those documents that are read at a time.
const AT_ONCE: usize = 16;
/// The subject of the condition about a rebuilt region. Those of the lists go on telling of its outage for minutes.
const CLUSTER: &str = "cluster";
/// The reason for not following a region without a known cluster ID that has lost its state, which would erase the copies here.
const REBUILT: &str = "that region was bootstrapped again with the secret of acl.replication_token. Restore its snapshot, \
    or set a new token to replace this region's ACLs, namespaces, node pools and quotas with its present ones";

/// Follows all kinds until the agent stops.
pub(crate) fn run(backend: Arc<AgentBackend>) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let mut following = JoinSet::new();
        let acls = kind::ACLS.into_iter().filter(|_| backend.config.acl.enabled);
        for kind in [kind::QUOTAS, kind::NAMESPACES, kind::NODE_POOLS].into_iter().chain(acls) {
            following.spawn(follow(Arc::clone(&backend), kind).boxed());
        }
        while following.join_next().await.is_some() {}
    })
}

async fn follow(backend: Arc<AgentBackend>, kind: Kind) {
    let mut index = 0;
    let list = kind.path.split('?').next().unwrap_or_default();
    let report = |failure| backend.report(ConditionKind::Replication, list, failure);
    loop {
        if !backend.server.as_ref().is_some_and(server::Server::is_leader) {
            report(None);
            backend.report(ConditionKind::Replication, CLUSTER, None);
            index = 0;
            tokio::time::sleep(PAUSE).await;
            continue;
        }
        match round(&backend, &kind, index).await {
            Ok(seen) => {
                report(None);
                index = seen;
            }
            Err(problem) => {
                report(Some(format!(
                    "{list} is not replicated from the authoritative region, so changes and revocations do not arrive: {problem}"
                )));
                index = 0;
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}

/// Reads a list once it is newer than `index` and takes over what differs; returns its index.
fn round<'a>(backend: &'a AgentBackend, kind: &'a Kind, index: u64) -> BoxFuture<'a, Result<u64, String>> {
    Box::pin(async move {
        let source = identify(backend).await?;
        let (head, body) = ask(backend, &format!("{}index={index}&wait={WAIT}", kind.path)).await?;
        if !head.status.is_success() {
            return Err(String::from_utf8_lossy(&body).into_owned());
        }
        let there: Vec<Value> = serde_json::from_slice(&body).map_err(|error| error.to_string())?;
        let seen = head.headers.get("x-nomad-index").and_then(|value| value.to_str().ok()?.parse().ok());
        // With ACLs a list holds what its reader may see, and what is missing in it would be removed here.
        let (head, body) = ask(backend, "/v1/acl/permit").await?;
        if !sees_everything(head.status, &body) {
            return Err(
                "acl.replication_token must be a management token of the authoritative region".to_owned()
            );
        }
        // A restore in between must not lend its ID to a list of the empty cluster.
        if identify(backend).await? != source {
            return Err("that region was replaced while it was read".to_owned());
        }
        let accepted = &backend.config.server.authoritative_cluster_id;
        if !source::is_verified(backend.snapshot().replication_source.as_deref(), source.as_ref(), accepted) {
            check_accessor(backend).await?;
        }
        if let Some(source) = source {
            remember(backend, kind, source).await?;
        }
        let Differences { removed, stored } = differences(kind, &backend.snapshot(), &there);
        // What is gone first: something else may have its name.
        for id in removed {
            propose(backend, kind, (kind.remove)(&id)).await?;
        }
        let mut namespaces = Ok(());
        for some in stored.chunks(WHOLE) {
            let documents = match kind.one {
                None => some.to_vec(),
                Some(path) => whole(backend, kind, path, some).await?,
            };
            for command in (kind.store)(&documents) {
                if matches!(command, Command::UpsertNamespace(_)) {
                    // One that waits for old tasks or for its quota must not hold up the others.
                    let outcome = propose(backend, kind, command).await;
                    namespaces = namespaces.and(outcome);
                } else {
                    propose(backend, kind, command).await?;
                }
            }
        }
        namespaces?;
        // Without an index the next query would not wait.
        seen.ok_or_else(|| "the list has no index".to_owned())
    })
}

/// Returns the cluster of the authoritative region, if it may be followed. Releases before 0.4 name none.
async fn identify(backend: &AgentBackend) -> Result<Option<ReplicationSource>, String> {
    let (head, body) = ask(backend, "/v1/status/cluster-id").await?;
    let id: String = match head.status {
        StatusCode::OK => serde_json::from_slice(&body).map_err(|error| error.to_string())?,
        StatusCode::NOT_FOUND => {
            backend.report(ConditionKind::Replication, CLUSTER, None);
            return Ok(None);
        }
        _ => return Err(String::from_utf8_lossy(&body).into_owned()),
    };

    let found = ReplicationSource { region: backend.authoritative_region().into(), cluster_id: id.into() };
    let accepted = &backend.config.server.authoritative_cluster_id;
    let refusal = source::check(backend.snapshot().replication_source.as_deref(), &found, accepted)
        .err()
        .map(|error| error.to_string());
    backend.report(ConditionKind::Replication, CLUSTER, refusal.clone());
    refusal.map_or(Ok(Some(found)), Err)
}

/// Stores the source before anything is copied from it, so that every later leader knows it.
async fn remember(backend: &AgentBackend, kind: &Kind, source: ReplicationSource) -> Result<(), String> {
    if backend.snapshot().replication_source.as_deref() == Some(&source) {
        return Ok(());
    }
    let id = Arc::clone(&backend.snapshot().cluster_id);
    propose(backend, kind, Command::InitCluster { id, holds: false, source: Some(Box::new(source)) }).await
}

/// Recognizes a rebuilt region whose cluster ID tells nothing, if it has reused the secret of the replication token.
async fn check_accessor(backend: &AgentBackend) -> Result<(), String> {
    let known = replicated_accessor(&backend.snapshot(), backend.config.acl.replication_token.reveal());
    let Some(known) = known else { return Ok(()) };
    let (_, body) = ask(backend, "/v1/acl/token/self").await?;
    if is_other_token(&known, &body) { Err(REBUILT.to_owned()) } else { Ok(()) }
}

async fn propose(backend: &AgentBackend, kind: &Kind, mut command: Command) -> Result<(), String> {
    if let Command::Quota(QuotaCommand::Upsert(quota)) = &mut command {
        **quota = Quota::in_region(std::mem::take(&mut quota.spec), backend.region());
    }
    if let Command::DeleteNamespace(namespace) = &command
        && namespace_purge::has_idle_jobs(&backend.snapshot(), namespace)
    {
        tracing::warn!(%namespace, "a namespace that the authoritative region lacks is kept until its jobs are stopped");
        return Ok(());
    }
    let applied = namespace_purge::replicate(backend, command).await.map_err(|error| error.to_string())?;
    if let Err(missing @ ApplyError::QuotaNotFound(_)) = &applied.reply {
        // Quotas are followed apart from the namespaces that are held to them, and come soon.
        return Err(missing.to_string());
    }
    if let Err(problem) = &applied.reply {
        tracing::warn!(path = kind.path, %problem, "a document of the authoritative region was not taken over");
    }
    Ok(())
}

/// Reads documents of which the list has not everything. One that is gone meanwhile is left out.
async fn whole(
    backend: &AgentBackend,
    kind: &Kind,
    path: &str,
    some: &[Value],
) -> Result<Vec<Value>, String> {
    let read = |listed: &Value| {
        let uri = format!("{path}{}", listed[kind.id].as_str().unwrap_or_default());
        async move {
            let (head, body) = ask(backend, &uri).await?;
            match head.status {
                StatusCode::OK => serde_json::from_slice(&body).map(Some).map_err(|error| error.to_string()),
                StatusCode::NOT_FOUND => Ok(None),
                _ => Err(String::from_utf8_lossy(&body).into_owned()),
            }
        }
    };
    let documents = futures::stream::iter(some.iter().map(read)).buffered(AT_ONCE);
    documents.try_filter_map(|found| async move { Ok(found) }).try_collect().await
}

/// Asks the authoritative region, with the token that is there for it.
async fn ask(backend: &AgentBackend, uri: &str) -> Result<(Parts, Bytes), String> {
    let token = backend.config.acl.replication_token.reveal();
    let request = Request::builder().uri(uri).header("x-nomad-token", token).body(Body::empty());
    let authority = Destination::Region(backend.authoritative_region().to_owned());
    let response = backend.forward(authority, request.map_err(|error| error.to_string())?).await;
    let (head, body) = response.map_err(|error| error.to_string())?.into_parts();
    Ok((head, to_bytes(body, MAX_LIST).await.map_err(|error| error.to_string())?))
}

/// Tells by the answer to `/v1/acl/permit` whether lists are whole: everybody sees all, or the token does.
fn sees_everything(status: StatusCode, body: &[u8]) -> bool {
    let is_management =
        || serde_json::from_slice::<Value>(body).is_ok_and(|permit| permit["Management"] == true);
    (status == StatusCode::BAD_REQUEST && body.starts_with(b"ACL support disabled"))
        || (status == StatusCode::OK && is_management())
}

/// Returns the accessor of the token with this secret, if it came here by replication.
fn replicated_accessor(state: &State, secret: &str) -> Option<String> {
    let token = state.acl_token_of_secret(secret)?;
    (token.global && token.create_index != state.acl_bootstrapped()).then(|| token.accessor_id.clone())
}

/// Tells by the answer to `/v1/acl/token/self` whether a secret now belongs to another token. A restore keeps accessors.
fn is_other_token(accessor: &str, body: &[u8]) -> bool {
    serde_json::from_slice::<Value>(body).is_ok_and(|token| token["AccessorID"] != accessor)
}

/// The changes that make this region's documents equal to those of the other region.
struct Differences {
    /// Ids of those that are gone there.
    removed: Vec<String>,
    /// Those that are new there or other than here, as they are listed.
    stored: Vec<Value>,
}

fn differences(kind: &Kind, state: &State, there: &[Value]) -> Differences {
    let here = by_id(kind, &(kind.here)(state));
    let there_as_here: Vec<Value> = there.iter().map(kind.listed).collect();
    let listed = by_id(kind, &there_as_here);
    let differs = |one: &&Value| {
        let id = one[kind.id].as_str().unwrap_or_default();
        !id.is_empty() && here.get(id) != listed.get(id)
    };
    Differences {
        removed: here.keys().filter(|id| !listed.contains_key(*id)).cloned().collect(),
        stored: there.iter().filter(differs).cloned().collect(),
    }
}

/// Returns the values to compare, by document id: the hash, or everything but the indexes, which differ between regions.
fn by_id(kind: &Kind, documents: &[Value]) -> BTreeMap<String, Value> {
    let compared = |one: &Value| {
        let id = one[kind.id].as_str()?.to_owned();
        if kind.one.is_some() {
            return Some((id, one["Hash"].clone()));
        }
        let mut one = one.clone();
        let fields = one.as_object_mut()?;
        fields.remove("CreateIndex");
        fields.remove("ModifyIndex");
        fields.remove("Hash");
        Some((id, one))
    };
    documents.iter().filter_map(compared).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use state::Entry;

    use super::kind::{NAMESPACES, NODE_POOLS};
    use super::*;

    #[test]
    fn a_list_that_may_lack_something_is_not_followed() {
        let seen =
            |status: u16, body: &str| sees_everything(StatusCode::from_u16(status).unwrap(), body.as_bytes());
        assert!(seen(400, "ACL support disabled"));
        assert!(seen(200, r#"{"Management":true}"#));
        assert!(!seen(200, r#"{"Management":false}"#));
        assert!(!seen(403, "Permission denied"));
        assert!(!seen(400, "something else"));
        assert!(!seen(404, ""));
    }

    fn shown(kind: &Kind, state: &State, there: &[Value]) -> Vec<String> {
        let Differences { removed, stored } = differences(kind, state, there);
        let word = |command: Command| match command {
            Command::UpsertNamespace(one) => format!("store {}", one.name),
            Command::UpsertNodePool(one) => format!("store {}", one.name),
            other => format!("{other:?}"),
        };
        let removed = removed.iter().map(|id| format!("remove {id}"));
        removed.chain((kind.store)(&stored).into_iter().map(word)).collect()
    }

    fn apply(state: &mut State, command: Command) {
        let index = state.index + 1;
        assert!(state.apply(index, &Entry::new(model::Timestamp(1), command)).reply.is_ok());
    }

    #[test]
    fn only_what_differs_is_taken_over_and_what_is_gone_there_is_removed() {
        let mut state = State::new();
        for name in ["kept", "gone"] {
            let json = json!({ "Name": name, "Description": "old" });
            apply(&mut state, (NAMESPACES.store)(&[json]).remove(0));
        }
        let mut there: Vec<Value> = (NAMESPACES.here)(&state);
        there.retain(|one| one["Name"] != "gone");
        there.iter_mut().for_each(|one| one["ModifyIndex"] = 77.into());
        assert_eq!(shown(&NAMESPACES, &state, &there), ["remove gone"]);
        there.push(json!({ "Name": "new" }));
        there.iter_mut().filter(|one| one["Name"] == "kept").for_each(|one| one["Description"] = "x".into());
        assert_eq!(shown(&NAMESPACES, &state, &there), ["remove gone", "store kept", "store new"]);
    }

    #[test]
    fn pools_that_every_region_has_are_left_alone() {
        let state = State::new();
        let there = [
            json!({ "Name": "all", "Description": "x" }),
            json!({ "Name": "default" }),
            json!({ "Name": "gpu" }),
        ];
        assert_eq!(shown(&NODE_POOLS, &state, &there), ["store gpu"]);
    }

    #[test]
    fn a_default_that_only_lists_show_is_no_difference() {
        let mut state = State::new();
        apply(&mut state, (NODE_POOLS.store)(&[json!({ "Name": "gpu" })]).remove(0));
        let pool = |ttl: model::Nanos| {
            let mut all: Vec<Value> = state.node_pools().map(|one| one.to_json()).collect();
            all.iter_mut().for_each(|one| one["NodeIdentityTTL"] = ttl.0.into());
            all
        };
        assert_eq!(shown(&NODE_POOLS, &state, &pool(model::NodePool::IDENTITY_TTL)), Vec::<String>::new());
        assert_eq!(shown(&NODE_POOLS, &state, &pool(model::Nanos(1))), ["store gpu"]);
    }

    #[test]
    fn a_pool_of_an_older_region_keeps_its_algorithm_and_is_stored_once() {
        for (algorithm, stored) in [("pack", "pack"), ("binpack", "binpack"), ("spread", "spread"), ("", "")]
        {
            let scheduler = json!({ "SchedulerAlgorithm": algorithm, "MemoryOversubscriptionEnabled": null });
            let mut there = State::new().node_pools().map(|one| one.to_json()).collect::<Vec<Value>>();
            there.push(json!({ "Name": "gpu", "SchedulerConfiguration": scheduler }));
            let mut state = State::new();
            assert_eq!(shown(&NODE_POOLS, &state, &there), ["store gpu"]);
            (NODE_POOLS.store)(&there).into_iter().for_each(|command| apply(&mut state, command));
            let pool = state.node_pool("gpu").unwrap();
            assert_eq!(pool.scheduler.as_ref().unwrap().algorithm, stored);
            assert_eq!(shown(&NODE_POOLS, &state, &there), Vec::<String>::new());
            let of_this_version: Vec<Value> = (NODE_POOLS.here)(&state);
            assert_eq!(shown(&NODE_POOLS, &state, &of_this_version), Vec::<String>::new());
        }
    }

    #[test]
    fn tokens_are_compared_by_their_hash_and_local_ones_stay() {
        let tokens = &kind::ACLS[2];
        let token = |accessor: &str, global: bool, hash: &str| {
            json!({ "AccessorID": accessor, "SecretID": format!("s-{accessor}"), "Type": "management",
                    "Global": global, "Hash": hash })
        };
        let mut state = State::new();
        let stored = [
            token("same", true, "1"),
            token("old", true, "1"),
            token("gone", true, "1"),
            token("own", false, "1"),
        ];
        (tokens.store)(&stored).into_iter().for_each(|command| apply(&mut state, command));
        let there = [token("same", true, "1"), token("old", true, "2"), token("new", true, "1")];
        let Differences { removed, stored } = differences(tokens, &state, &there);
        let ids: Vec<&str> = stored.iter().filter_map(|one| one["AccessorID"].as_str()).collect();
        assert_eq!((removed, ids), (vec!["gone".to_owned()], vec!["old", "new"]));
    }

    #[test]
    fn a_region_that_was_bootstrapped_again_with_the_old_secret_is_recognized() {
        let mut state = State::new();
        assert_eq!(replicated_accessor(&state, "secret"), None);
        let token =
            json!({ "AccessorID": "old", "SecretID": "secret", "Type": "management", "Global": true });
        apply(&mut state, (kind::ACLS[2].store)(&[token]).remove(0));
        let known = replicated_accessor(&state, "secret").unwrap();
        assert!(is_other_token(&known, br#"{"AccessorID":"new"}"#));
        assert!(!is_other_token(&known, br#"{"AccessorID":"old"}"#));
    }
}
