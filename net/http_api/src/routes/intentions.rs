//! `/v1/connect/intentions`: which services may call which through the mesh.
//!
//! An intention belongs to the namespace of its destination. One for all namespaces takes a management token.

use std::cmp::Reverse;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use acl::WRITE_INTENTIONS;
use api::request::IntentionRequest;
use api::view::{IntentionCheckView, IntentionView};
use http::StatusCode;
use model::{Decision, Intention, IntentionAction, Name, ServiceKey};
use state::apply::IntentionCommand;
use state::{ApplyError, Command, State, Table};

use super::errors::not_applied;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::read::{self, List, Records, Seek};
use crate::route::{Handler, Method, Reach, handler};
use crate::{ApiError, Call, Json, Meta, Reply, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];
const WRITE: &[Capability] = &[Capability::Namespace(WRITE_INTENTIONS)];
const PATH: &str = "/v1/connect/intentions";
const PAIR: [&str; 2] = ["source", "destination"];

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
        read("/v1/connect/intentions/check", Scope::Object, handler(check::<C>).texts(&PAIR)),
        write(Method::Write, handler(put::<C>).takes::<IntentionRequest>()),
        write(Method::Delete, handler(delete::<C>).texts(&PAIR)),
    ]
}

fn view(intention: &Intention) -> IntentionView {
    IntentionView {
        source: intention.source.to_string(),
        destination: intention.destination.to_string(),
        action: intention.action.as_str().to_owned(),
        description: intention.description.to_string(),
        precedence: intention.precedence(),
    }
}

/// `GET /v1/connect/intentions`: those that cover the namespace, the highest precedence first.
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<IntentionView>>, ApiError> {
    read::whole(&call, Intentions).await
}

struct Intentions;

struct Listed {
    intention: Intention,
    /// The namespace that the caller must be allowed to read. For an intention that covers all, it is the query's.
    namespace: Name,
}

impl List for Intentions {
    type Record = Listed;
    type Entry<'a> = IntentionView;
    const TABLES: &'static [Table] = &[Table::Intentions];
    const IS_SELECTION: bool = true;

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Listed>, ApiError> {
        let wanted = Name::from(seek.query.namespace.as_str());
        let listed = |intention: &Intention| {
            let own = &intention.destination.namespace;
            let namespace = Name::clone(if &**own == ServiceKey::ANY { &wanted } else { own });
            Listed { intention: intention.clone(), namespace }
        };
        let mut records: Vec<Listed> = if seek.query.all_namespaces() {
            state.intentions().map(listed).collect()
        } else {
            state.intentions_covering(&wanted).map(listed).collect()
        };
        records.sort_by_cached_key(|listed| Reverse(listed.intention.precedence()));
        Ok(Box::new(records.into_iter()))
    }

    /// The intentions of one namespace are limited in number.
    fn needs_scan(&self, seek: Seek<'_>) -> bool {
        seek.query.all_namespaces()
    }

    fn revision(&self, _: &State, listed: &Listed) -> u64 {
        let Intention { source, destination, action, description } = &listed.intention;
        let mut hasher = DefaultHasher::new();
        [source, destination].map(|key| (&key.namespace, &key.name)).hash(&mut hasher);
        (action, description).hash(&mut hasher);
        hasher.finish()
    }

    fn scope(listed: &Listed) -> On<'_> {
        match &*listed.namespace {
            ServiceKey::ANY => On::AnyNamespace,
            namespace => On::Namespace(namespace),
        }
    }

    fn entry(&self, _: &State, listed: &Listed) -> IntentionView {
        view(&listed.intention)
    }
}

/// `GET /v1/connect/intentions/check?source=…&destination=…`
async fn check<C: Cluster>(call: Call<C>) -> Result<Json<IntentionCheckView>, ApiError> {
    let (source, destination) = pair(&call, PAIR.map(|key| call.query.raw.text(key)))?;
    call.authorized.require(On::Namespace(&destination.namespace))?;

    read::derived(&call, &[Table::Intentions], |state| {
        let decision = Decision::of(state.intentions_covering(&destination.namespace), &source, &destination);
        Json::new(&IntentionCheckView {
            source: source.to_string(),
            destination: destination.to_string(),
            allowed: decision.allowed,
            reason: decision.reason(),
            intention: decision.intention.map(view),
        })
    })
    .await
}

/// `PUT /v1/connect/intentions`
async fn put<C: Cluster>(mut call: Call<C>) -> Result<Json<IntentionView>, ApiError> {
    let request: IntentionRequest = call.take().await?;
    let (source, destination) = pair(&call, [&request.source, &request.destination])?;
    authorize(&call, &destination)?;

    let action: IntentionAction =
        request.action.parse().map_err(|_| ApiError::bad_request("Action must be allow or deny"))?;
    let intention = Intention { source, destination, action, description: request.description.into() };
    intention.check().map_err(|error| ApiError::bad_request(error.to_string()))?;

    let answer = view(&intention);
    let replace = request.replace;
    let index = commit(&call, IntentionCommand::Put { intention: Box::new(intention), replace }).await?;
    Ok(Json::new(&answer)?.with_meta(Meta::write(index)))
}

/// `DELETE /v1/connect/intentions?source=…&destination=…`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (source, destination) = pair(&call, PAIR.map(|key| call.query.raw.text(key)))?;
    authorize(&call, &destination)?;

    // Also keeps a request that can change nothing from raising the cluster's feature level.
    if call.backend.snapshot().intention(&source, &destination).is_none() {
        return Err(ApiError::not_found(ApplyError::IntentionNotFound.to_string()));
    }
    let index = commit(&call, IntentionCommand::Delete { source, destination }).await?;
    Ok(Reply::empty().with_meta(Meta::write(index)))
}

/// Reads source and destination. A name without a namespace is in that of the request.
fn pair<C: Cluster>(
    call: &Call<C>,
    [source, destination]: [&str; 2],
) -> Result<(ServiceKey, ServiceKey), ApiError> {
    let key = |name: &str, text: &str| match text {
        "" => Err(ApiError::bad_request(format!("the {name} is missing"))),
        // With NOMAD_NAMESPACE=*, a plain "*" would silently mean the whole cluster.
        given if call.query.all_namespaces() && !given.contains('/') => {
            Err(ApiError::bad_request(format!("the {name} needs a namespace: write NAMESPACE/{given}")))
        }
        given => Ok(ServiceKey::parse(given, &call.query.namespace)),
    };
    Ok((key("source", source)?, key("destination", destination)?))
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
