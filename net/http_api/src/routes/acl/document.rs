//! Shared code of ACL documents: decoding, ids, and writing.

use std::sync::Arc;

use control::request::acl::{AclError, Lifetimes};
use model::document::Document;
use serde::Serialize;
use state::apply::AclCommand;
use state::{Applied, ApplyError, Command};

use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::routes::errors::not_applied;
use crate::views::{Doc, Sent};
use crate::{ApiError, Call, ErrorKind, Json, Meta, Read, Reply};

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

/// Decodes the document of a request.
pub(super) fn decode<T: Document>(sent: &Sent<T>) -> Result<T, ApiError> {
    sent.draft().map(T::resolve).map_err(|error| ApiError::bad_request(error.to_string()))
}

/// Encodes a document as it is stored, secrets included, for the server of another region that copies it.
///
/// Only agents get this form, so the route's schema remains that of the public view `V`.
pub(super) fn for_replication<T: Document, V>(index: u64, document: &T) -> Result<Read<Json<V>>, ApiError> {
    Ok(Read { index, value: Json::assume(Json::new(&Doc::Borrowed(document))?.into()) })
}

/// Has the region agree on a change.
pub(super) async fn propose<C: Cluster>(
    call: &Call<C>,
    command: AclCommand,
) -> Result<Arc<Applied>, ApiError> {
    let applied = call.propose(Command::Acl(command)).await?;
    match &applied.reply {
        Ok(_) => Ok(applied),
        Err(error @ ApplyError::AclBootstrapped { .. }) => {
            Err(ApiError::bad_request(error.to_string()).with_kind(ErrorKind::Conflict))
        }
        Err(error @ ApplyError::AclTokensNotFound(_)) => {
            Err(ApiError::bad_request(error.to_string()).with_kind(ErrorKind::NotFound))
        }
        Err(ApplyError::OneTimeTokenNotFound) => Err(ApiError::permission_denied()),
        Err(error) => Err(not_applied(error)),
    }
}

/// Has the region agree on a change, whose answer is empty.
pub(super) async fn change<C: Cluster>(call: &Call<C>, command: AclCommand) -> Result<Reply, ApiError> {
    let applied = propose(call, command).await?;
    Ok(Reply::empty().with_meta(Meta::write(applied.index)))
}

/// Answers a change with what was stored.
pub(super) fn stored<T: Serialize>(view: Option<T>, index: u64) -> Result<Json<T>, ApiError> {
    let deleted = || ApiError::internal("it was deleted at the same time").with_kind(ErrorKind::Conflict);
    Ok(Json::new(&view.ok_or_else(deleted)?)?.with_meta(Meta::write(index)))
}

/// Refuses a body whose id is not the one of the path; `subject` names that id.
pub(super) fn check_path(given: &str, wanted: &str, subject: &str) -> Result<(), ApiError> {
    if given == wanted {
        Ok(())
    } else {
        Err(ApiError::bad_request(format!("{subject} does not match request path")))
    }
}
