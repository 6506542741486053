//! Shared code of ACL documents: durations as text, hashes, ids, and writing.

use std::sync::Arc;

use control::request::acl::{AclError, Lifetimes};
use http::StatusCode;
use model::Nanos;
use serde_json::Value;
use state::apply::AclCommand;
use state::{Applied, ApplyError, Command};

use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::routes::field;
pub(super) use crate::routes::reading::read_durations;
pub(super) use crate::views::hash;
use crate::{ApiError, Call, Meta, Reply};

/// Turns durations into the text that clients are shown; nothing is an empty text.
pub(super) fn show_durations(view: &mut Value, names: &[&str]) {
    for name in names {
        if let Some(nanos) = view.get(name).and_then(Value::as_i64) {
            view[*name] = if nanos == 0 { "".into() } else { Nanos(nanos).to_string().into() };
        }
    }
}

/// Shows only some fields of a document.
pub(super) fn stub(view: &Value, names: &[&str]) -> Value {
    names
        .iter()
        .map(|name| ((*name).to_owned(), view[*name].clone()))
        .collect::<serde_json::Map<_, _>>()
        .into()
}

/// A fresh random id.
pub(super) fn new_id<C: Cluster>(call: &Call<C>) -> String {
    model::EvalId(call.backend.random_id()).to_string()
}

/// Returns the shortest and longest lifetimes allowed for documents that expire.
pub(super) fn lifetimes<C: Cluster>(call: &Call<C>) -> Lifetimes {
    let settings = call.backend.acl();
    Lifetimes { shortest: settings.shortest, longest: settings.longest }
}

/// Says why a document is not accepted.
pub(super) fn refused(error: AclError) -> ApiError {
    ApiError::bad_request(error.0)
}

/// Says why a body is no document.
pub(super) fn undecodable(error: model::document::DecodeError) -> ApiError {
    ApiError::bad_request(error.to_string())
}

/// Has the region agree on a change.
pub(super) async fn propose<C: Cluster>(
    call: &Call<C>,
    command: AclCommand,
) -> Result<Arc<Applied>, ApiError> {
    let applied = call.propose(Command::Acl(command)).await?;
    match &applied.reply {
        Ok(_) => Ok(applied),
        Err(error @ (ApplyError::AclBootstrapped { .. } | ApplyError::AclTokensNotFound(_))) => {
            Err(ApiError::new(StatusCode::BAD_REQUEST, error.to_string()))
        }
        Err(ApplyError::OneTimeTokenNotFound) => Err(ApiError::permission_denied()),
        Err(error) => Err(ApiError::internal(error.to_string())),
    }
}

/// Has the region agree on a change, whose answer is empty.
pub(super) async fn change<C: Cluster>(call: &Call<C>, command: AclCommand) -> Result<Reply, ApiError> {
    let applied = propose(call, command).await?;
    Ok(Reply::empty().with_meta(Meta::write(applied.index)))
}

/// Answers a change with what was stored.
pub(super) fn stored(view: Option<Value>, index: u64) -> Result<Reply, ApiError> {
    let view = view.ok_or_else(|| ApiError::internal("it was deleted at the same time"))?;
    Ok(Reply::json(&view)?.with_meta(Meta::write(index)))
}

/// Refuses a body whose id is not the one of the path.
pub(super) fn check_path(body: &Value, name: &str, wanted: &str, text: &str) -> Result<(), ApiError> {
    let given = field(body, name).and_then(Value::as_str).unwrap_or_default();
    if given == wanted { Ok(()) } else { Err(ApiError::bad_request(text)) }
}
