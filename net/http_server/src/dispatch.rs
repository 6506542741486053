//! The choice of the agent that answers a request.
//!
//! Limits: a request is passed on once. Only a plain read whose leader does not answer is sent a second time.

use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;

use crate::authorize::Scope;
use crate::forward::{self, Forwarded};
use crate::query::Consistency;
use crate::route::{Reach, Route};
use crate::{ApiError, Backend, Destination, ErrorKind, Position, Query};

pub(crate) enum Dispatched {
    /// This agent has to answer.
    Here(Request),
    /// Another agent has answered.
    Answered(Response),
}

/// Passes a request on, unless this agent can answer it.
pub(crate) async fn dispatch<B: Backend + ?Sized>(
    backend: &B,
    route: &Route<B>,
    query: &Query,
    forwarded: Option<&Forwarded>,
    mut request: Request,
) -> Result<Dispatched, ApiError> {
    let unchecked = route.scope == Scope::Object && forwarded.is_none() && backend.delegates_authorization();
    let mut may_repeat = true;
    loop {
        let elsewhere = destination(backend, route, query).await?;
        let Some(to) = elsewhere.or_else(|| unchecked.then_some(Destination::Server)) else {
            return Ok(Dispatched::Here(request));
        };

        // A dead leader is named until the others have elected its successor.
        let is_repeatable = may_repeat && matches!(to, Destination::Leader(_));
        let spare = is_repeatable.then(|| forward::copy_of_plain_read(&request)).flatten();
        if let Some(forwarded) = forwarded {
            request.extensions_mut().insert(forwarded.clone());
        }
        if let (Destination::Region(region), Reach::AuthoritativeRegion) = (&to, route.reach) {
            forward::name_region(&mut request, region);
        }
        match (backend.forward(to, request).await, spare) {
            (Err(_), Some(spare)) => (request, may_repeat) = (*spare, false),
            (answer, _) => return answer.map(Dispatched::Answered),
        }
    }
}

/// Passes on a leader's refusal once it is sure that it leads. One that was replaced without knowing it lacks the newest tokens,
/// rights and objects, so its caller is told to try again.
pub(crate) async fn confirm_refusal<B: Backend + ?Sized, T>(
    leader: Arc<B>,
    refusal: ApiError,
) -> Result<T, ApiError> {
    if matches!(refusal.kind(), ErrorKind::PermissionDenied | ErrorKind::NotFound) {
        leader.prepare_read(Consistency::Default).await?;
        if leader.position() != Position::Leader {
            return Err(ApiError::no_leader());
        }
    }
    Err(refusal)
}

/// Returns where a request has to be answered; none if here. One that needs the leader waits for the end of an election.
async fn destination<B: Backend + ?Sized>(
    backend: &B,
    route: &Route<B>,
    query: &Query,
) -> Result<Option<Destination>, ApiError> {
    let authority = Some(backend.authoritative_region()).filter(|authority| *authority != backend.region());
    let wanted = match route.reach {
        Reach::AuthoritativeRegion => authority.or(query.region.as_deref()),
        Reach::Agent | Reach::Server | Reach::Region | Reach::Leader => query.region.as_deref(),
    };
    let is_other = |region: &&str| !region.eq_ignore_ascii_case(backend.region());
    if let Some(region) = wanted.filter(|region| is_other(region) && route.minds_region(query)) {
        return Ok(Some(Destination::Region(region.to_owned())));
    }

    let needs_leader = match route.reach {
        Reach::Agent => return Ok(None),
        Reach::Server => false,
        Reach::Region => query.consistency != Consistency::Stale,
        Reach::Leader | Reach::AuthoritativeRegion => true,
    };
    Ok(match backend.position() {
        Position::Follower if needs_leader => backend.find_leader().await?.map(Destination::Leader),
        Position::Leader | Position::Follower => None,
        Position::Client => Some(Destination::Server),
    })
}
