//! `/v1/connect/intentions`: which services may call which through the mesh.
//!
//! An intention belongs to the namespace of its destination. One for all namespaces takes a management token.

use std::convert::identity;

use acl::WRITE_INTENTIONS;
use http::StatusCode;
use model::{Decision, Intention, IntentionAction, ServiceKey};
use serde_json::{Value, json};
use state::apply::IntentionCommand;
use state::{ApplyError, Command, Table};

use super::body::field;
use super::derived::derived;
use super::errors::not_applied;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Handler, Method, Reach, handler};
use crate::{ApiError, Call, Meta, Reply, Route};

const READ_JOB: Capability = Capability::Namespace("read-job");
const READ: &[Capability] = &[READ_JOB];
const WRITE: &[Capability] = &[Capability::Namespace(WRITE_INTENTIONS)];
const PATH: &str = "/v1/connect/intentions";

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let read = |path, scope, handler: Handler<C>| Route {
        scope,
        ..Route::of_cluster(Method::Get, path, READ, Reach::Region, handler)
    };
    let write = |method, handler: Handler<C>| Route {
        scope: Scope::Object,
        ..Route::of_cluster(method, PATH, WRITE, Reach::Leader, handler)
    };
    vec![
        read(PATH, Scope::Namespace, handler(list::<C>)),
        read("/v1/connect/intentions/check", Scope::Object, handler(check::<C>)),
        write(Method::Write, handler(put::<C>)),
        write(Method::Delete, handler(delete::<C>)),
    ]
}

fn view(intention: &Intention) -> Value {
    json!({
        "Source": intention.source.to_string(), "Destination": intention.destination.to_string(),
        "Action": intention.action, "Description": intention.description, "Precedence": intention.precedence(),
    })
}

/// `GET /v1/connect/intentions`: those that cover the namespace, the highest precedence first.
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let is_listed = |intention: &&Intention| {
        let namespace = &*intention.destination.namespace;
        let is_wanted = call.query.all_namespaces() || namespace == call.query.namespace;
        namespace == ServiceKey::ANY
            || (is_wanted && call.authorized.allows(READ_JOB, On::Namespace(namespace)))
    };
    derived(&call, &[Table::Intentions], |state| {
        let mut intentions: Vec<&Intention> = state.intentions().filter(is_listed).collect();
        intentions.sort_by_key(|intention| std::cmp::Reverse(intention.precedence()));
        Ok(intentions.into_iter().map(view).collect())
    })
    .await
}

/// `GET /v1/connect/intentions/check?source=…&destination=…`
async fn check<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (source, destination) = pair(&call, |key| call.query.raw.text(key))?;
    call.authorized.require(On::Namespace(&destination.namespace))?;

    derived(&call, &[Table::Intentions], |state| {
        let decision = Decision::of(state.intentions_covering(&destination.namespace), &source, &destination);
        Ok(json!({
            "Source": source.to_string(), "Destination": destination.to_string(), "Allowed": decision.allowed,
            "Reason": decision.reason(), "Intention": decision.intention.map(view),
        }))
    })
    .await
}

/// `PUT /v1/connect/intentions`
async fn put<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    let text = |key: &str| field(&body, key).and_then(Value::as_str).unwrap_or_default();
    let (source, destination) = pair(&call, text)?;
    authorize(&call, &destination)?;

    let action: IntentionAction =
        text("Action").parse().map_err(|_| ApiError::bad_request("Action must be allow or deny"))?;
    let intention = Intention { source, destination, action, description: text("Description").into() };
    intention.check().map_err(|error| ApiError::bad_request(error.to_string()))?;

    let answer = view(&intention);
    let replace = field(&body, "Replace").and_then(Value::as_bool).is_some_and(identity);
    let index = commit(&call, IntentionCommand::Put { intention: Box::new(intention), replace }).await?;
    Ok(Reply::json(&answer)?.with_meta(Meta::write(index)))
}

/// `DELETE /v1/connect/intentions?source=…&destination=…`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (source, destination) = pair(&call, |key| call.query.raw.text(key))?;
    authorize(&call, &destination)?;

    // Also keeps a request that can change nothing from raising the cluster's feature level.
    if call.backend.snapshot().intention(&source, &destination).is_none() {
        return Err(ApiError::not_found(ApplyError::IntentionNotFound.to_string()));
    }
    let index = commit(&call, IntentionCommand::Delete { source, destination }).await?;
    Ok(Reply::empty().with_meta(Meta::write(index)))
}

/// Reads source and destination. A name without a namespace is in that of the request.
fn pair<'a, C: Cluster>(
    call: &Call<C>,
    text: impl Fn(&str) -> &'a str,
) -> Result<(ServiceKey, ServiceKey), ApiError> {
    let key = |name: &str| match text(name) {
        "" => Err(ApiError::bad_request(format!("the {name} is missing"))),
        // With NOMAD_NAMESPACE=*, a plain "*" would silently mean the whole cluster.
        given if call.query.all_namespaces() && !given.contains('/') => {
            Err(ApiError::bad_request(format!("the {name} needs a namespace: write NAMESPACE/{given}")))
        }
        given => Ok(ServiceKey::parse(given, &call.query.namespace)),
    };
    Ok((key("source")?, key("destination")?))
}

fn authorize<C: Cluster>(call: &Call<C>, destination: &ServiceKey) -> Result<(), ApiError> {
    call.authorized.require(On::Namespace(&destination.namespace))?;
    if &*destination.namespace == ServiceKey::ANY
        && !call.authorized.allows(Capability::Management, On::Cluster)
    {
        return Err(ApiError::permission_denied());
    }
    Ok(())
}

async fn commit<C: Cluster>(call: &Call<C>, command: IntentionCommand) -> Result<u64, ApiError> {
    let applied = call.propose(Command::Intention(command)).await?;
    let Err(error) = &applied.reply else { return Ok(applied.index) };

    let status = match error {
        ApplyError::IntentionNotFound | ApplyError::NamespaceNotFound(_) => StatusCode::NOT_FOUND,
        ApplyError::IntentionExists => StatusCode::CONFLICT,
        ApplyError::TooManyIntentions => StatusCode::BAD_REQUEST,
        other => return Err(not_applied(other)),
    };
    Err(ApiError::new(status, error.to_string()))
}
