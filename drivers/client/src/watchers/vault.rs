//! Secrets of Vault: read, renewed for as long as that works, then read again.

use std::collections::BTreeSet;
use std::time::Duration;

use hyper::StatusCode;
use integrations::{Backoff, Document, Lease, RemoteError, Vault, canonical_path, chance};
use model::Secret;
use render::{Need, VaultOperation, VaultQuery};
use serde_json::{Value, json};

use super::kv::versioned_path;
use super::{Watcher, budget, certificate};
use crate::clock;
use crate::shared::Shared;
use crate::shared::access::{Access, Issued};

/// The timeout for Vault to renew a lease.
const RENEW_TIMEOUT: Duration = Duration::from_secs(15);

/// Follows a secret until it is dropped. `rendered` is a file that may have its certificate already.
pub(super) async fn watch(watcher: &Watcher, query: &VaultQuery, rendered: Option<String>) {
    let recorded = watcher.access.get(|tokens| tokens.issued.get(&key(query)).cloned());
    let in_file = || {
        let found = certificate::from_text(&rendered?, query.data.get("common_name").map(String::as_str));
        let issued = found.filter(|issued| clock::now() < issued.lease.due)?;

        // The task can pad the blocks in its file.
        let bytes = integrations::strings(&issued.response).iter().map(|block| block.len()).sum();
        let memory = budget(&watcher.shared, &watcher.access).reserve(bytes).ok()?;
        Some(Issued { memory: Some(memory.into()), ..issued })
    };
    let mut inherited = recorded.filter(|issued| clock::now() < issued.lease.expires).or_else(in_file);
    let mut backoff = Backoff::new(watcher.shared.config.templates.vault_retry);
    loop {
        let issued = match inherited.take() {
            Some(issued) => Ok(issued),
            None => issue(watcher, query).await,
        };
        match issued {
            Ok(issued) => {
                backoff.reset();
                record(watcher, query, &issued).await;
                watcher.publish(issued.response.clone(), issued.memory.clone());
                keep(watcher, query, issued).await;
            }
            Err(error) => watcher.failed(&mut backoff, error).await,
        }
    }
}

async fn issue(watcher: &Watcher, query: &VaultQuery) -> Result<Issued, RemoteError> {
    let Document { json: response, memory } = read(&watcher.shared, &watcher.access, query).await?;
    if matches!(query.operation, VaultOperation::Certificate(_)) {
        let issued = certificate::from_response(&response, clock::now());
        return issued
            .map(|issued| Issued { memory, ..issued })
            .ok_or_else(|| RemoteError::not_found("the response has no valid certificate in PEM format"));
    }
    let lease =
        Lease::of_secret(clock::now(), &response, watcher.shared.config.templates.default_lease, chance());
    let lease = lease.ok_or_else(|| RemoteError::not_found("its rotation is overdue"))?;
    Ok(Issued { response: response.into(), memory, lease })
}

/// Makes the request of a query once.
pub(crate) async fn read(
    shared: &Shared,
    access: &Access,
    query: &VaultQuery,
) -> Result<Document, RemoteError> {
    let _permit = shared.throttles.vault_reads.acquire().await;
    let vault = session(shared, access)?.with_budget(budget(shared, access));
    let (path, data) = (&canonical_path(&query.path), json!(query.data));
    let response = match query.operation {
        VaultOperation::Read => {
            let versioned = versioned_path(&vault, path, "data").await?;
            vault.fetch("GET", versioned.as_ref().unwrap_or(path), &Value::Null).await
        }
        VaultOperation::List => {
            let versioned = versioned_path(&vault, path, "metadata").await?;
            vault
                .fetch("GET", &format!("{}?list=true", versioned.as_ref().unwrap_or(path)), &Value::Null)
                .await
        }
        VaultOperation::Write => match versioned_path(&vault, path, "data").await? {
            Some(path) => vault.fetch("PUT", &path, &json!({ "data": data })).await,
            None => vault.fetch("PUT", path, &data).await,
        },
        VaultOperation::Certificate(_) => vault.fetch("PUT", path, &data).await,
    };
    match (response.as_ref().err().and_then(RemoteError::status), &query.operation) {
        (Some(StatusCode::NOT_FOUND), VaultOperation::List) => return Ok(Document::default()),
        (Some(StatusCode::NOT_FOUND), VaultOperation::Read) => {
            return Err(RemoteError::not_found("no secret exists at this path"));
        }
        // That says nothing about the secret, so it must not use up its retries.
        (Some(StatusCode::FORBIDDEN), _) if access.awaits_login() => {
            return Err(RemoteError::Unavailable("the task is waiting for a new Vault token".to_owned()));
        }
        (Some(StatusCode::FORBIDDEN), _) => access.denied.notify_one(),
        _ => {}
    }
    response
}

fn session<'a>(shared: &'a Shared, access: &Access) -> Result<Vault<'a>, RemoteError> {
    let vault = shared.vault.as_ref().and_then(|server| access.vault(server));
    vault.ok_or_else(|| RemoteError::not_found("the task has no Vault token"))
}

/// Renews a secret until it has to be read again.
async fn keep(watcher: &Watcher, query: &VaultQuery, mut issued: Issued) {
    let mut backoff = Backoff::default();
    let reporter = watcher.shared.conditions.reporter(model::ConditionKind::Credentials, "vault-leases");
    loop {
        clock::sleep_until(issued.lease.due).await;
        let now = clock::now();
        let Some(increment) = issued.lease.renewal(now) else { return };
        match renew(watcher, &issued.response, increment).await {
            Ok(response) => {
                backoff.reset();
                reporter.succeeded();
                issued.lease =
                    issued.lease.renewed(now, Lease::grant_in(&response).unwrap_or(&response), chance());
                record(watcher, query, &issued).await;
            }
            Err(outage @ (RemoteError::Unavailable(_) | RemoteError::TooLarge(_))) => {
                reporter.failed("Vault does not answer, so the leases of secrets cannot be renewed");
                issued.lease = issued.lease.postponed(clock::now(), backoff.failed(&outage))
            }
            Err(RemoteError::Refused { .. }) => return,
        }
    }
}

async fn renew(watcher: &Watcher, response: &Value, increment: u64) -> Result<Value, RemoteError> {
    let vault = session(&watcher.shared, &watcher.access)?.within(RENEW_TIMEOUT);
    match response["auth"]["client_token"].as_str() {
        Some(token) => vault.with_token(Secret::new(token.to_owned())).renew_self(increment).await,
        None => {
            vault
                .request(
                    "PUT",
                    "sys/leases/renew",
                    &json!({ "lease_id": response["lease_id"], "increment": increment }),
                )
                .await
        }
    }
}

/// Records a credential for the next agent. What can simply be read again stays off the disk.
async fn record(watcher: &Watcher, query: &VaultQuery, issued: &Issued) {
    if query.operation == VaultOperation::Write || Lease::grant_in(&issued.response).is_some() {
        watcher.update(|_| {
            watcher.access.update(|tokens| drop(tokens.issued.insert(key(query), issued.clone())));
            false
        });
        // The log says why if it fails; the next agent then reads the secret again.
        let _ = watcher.shared.db.synced().await;
    }
}

/// Forgets the recorded credentials that are not among `needs`. Their leases run out.
pub(super) fn forget_others(access: &Access, needs: &BTreeSet<Need>) {
    let of_vault = |need: &Need| if let Need::Vault(query) = need { Some(key(query)) } else { None };
    let used: BTreeSet<String> = needs.iter().filter_map(of_vault).collect();
    if access.get(|tokens| tokens.issued.keys().find(|key| !used.contains(*key)).cloned()).is_some() {
        access.update(|tokens| tokens.issued.retain(|key, _| used.contains(key)));
    }
}

/// The needs whose credentials are recorded.
pub(super) fn recorded(access: &Access) -> BTreeSet<Need> {
    let need = |key: &String| {
        let (verb, path, data): (String, _, _) = serde_json::from_str(key).ok()?;
        let operation = if verb == "write" { VaultOperation::Write } else { VaultOperation::Read };
        Some(Need::Vault(VaultQuery { operation, path, data }))
    };
    access.get(|tokens| Some(tokens.issued.keys().filter_map(need).collect())).unwrap_or_default()
}

fn key(query: &VaultQuery) -> String {
    json!([query.operation.verb(), query.path, query.data]).to_string()
}
