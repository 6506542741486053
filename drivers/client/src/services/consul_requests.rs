//! Requests to the Consul agent on behalf of one service, with that service's token.

use hyper::StatusCode;
use integrations::{ConsulSettings, RemoteError};
use model::AllocId;
use serde_json::Value;
use text::percent_encode;

use super::consul_format::{definition, own_checks, remove_newer_fields};
use crate::shared::Shared;
use crate::shared::consul::{ConsulService, Status};

const REGISTER: &str = "/v1/agent/service/register";

/// Registers a service, and removes the checks that it no longer has. `is_update` says that Consul has it already.
pub(super) async fn register(
    shared: &Shared,
    settings: &ConsulSettings,
    alloc: AllocId,
    service: &ConsulService,
    is_update: bool,
) -> Result<(), RemoteError> {
    let id = &service.instance.id;
    if let Some(identity) = &service.rest.identity
        && let Err(error) =
            shared.consul.tokens.login(&*shared.link, &shared.db, settings, alloc, id, identity).await
    {
        return Err(isolated(settings, error).await);
    }

    // Unlike the id, the name has no characters that a filter would have to escape.
    let filter = percent_encode(&format!("ServiceName == \"{}\"", service.instance.name));
    let listed = get(shared, settings, id, &format!("/v1/agent/checks?filter={filter}")).await?;
    let existing = own_checks(id, &listed);

    // In-place updates reach all instances at once: checks that started as critical would take them all out.
    let worst = existing.iter().map(|(_, status)| *status).max();
    let inherited = worst.or(is_update.then_some(Status::Passing));
    let mut body = definition(service, &shared.node.current().id.to_string(), inherited);
    if let Err(error) = put(shared, settings, id, REGISTER, &body).await {
        if error.status() != Some(StatusCode::BAD_REQUEST) || !remove_newer_fields(&mut body) {
            return Err(error);
        }
        put(shared, settings, id, REGISTER, &body).await?;
        tracing::warn!(service = %id, "failures_before_warning and tls_server_name are ignored: they need Consul 1.11");
    }

    // Consul's option `replace-existing-checks` would also end an operator's maintenance mode, which is a check too.
    for (check, _) in existing {
        if service.checks.iter().all(|wanted| *wanted.id != *check) {
            put(shared, settings, id, &format!("/v1/agent/check/deregister/{check}"), &Value::Null).await?;
        }
    }
    Ok(())
}

pub(super) async fn get(
    shared: &Shared,
    settings: &ConsulSettings,
    service: &str,
    path: &str,
) -> Result<Value, RemoteError> {
    match shared.consul.tokens.session(settings, service).get(path).await {
        Ok(response) => Ok(response),
        Err(error) => Err(failed(shared, settings, service, error).await),
    }
}

pub(super) async fn put(
    shared: &Shared,
    settings: &ConsulSettings,
    service: &str,
    path: &str,
    body: &Value,
) -> Result<(), RemoteError> {
    match shared.consul.tokens.session(settings, service).put(path, body).await {
        Ok(()) => Ok(()),
        Err(error) => Err(failed(shared, settings, service, error).await),
    }
}

/// Gives up a token that Consul rejects, so that the next registration logs in again.
async fn failed(
    shared: &Shared,
    settings: &ConsulSettings,
    service: &str,
    error: RemoteError,
) -> RemoteError {
    if error.status() == Some(StatusCode::FORBIDDEN) {
        shared.consul.tokens.retire_service(&shared.db, service);
    }
    isolated(settings, error).await
}

/// Consul answers some bad requests with 500. Unless it is out altogether that is a refusal, and holds up no other service.
async fn isolated(settings: &ConsulSettings, error: RemoteError) -> RemoteError {
    match error {
        RemoteError::Unavailable(message) if settings.outage().await.is_none() => {
            RemoteError::Refused { status: StatusCode::INTERNAL_SERVER_ERROR, message }
        }
        other => other,
    }
}
