//! Jobs that name a region.
//!
//! Purpose: a job may be sent to any server; it is passed on to the region that it names. The region of the query wins
//! over the job's own, and `global` means the region that was asked unless there is one of that name.
//! Limits: the body has been read to know the region, so it is sent anew.

use axum::body::Body;
use model::JobDraft;
use serde::Serialize;

use super::locate::request;
use crate::answer::ReplyBody;
use crate::cluster::Cluster;
use crate::{ApiError, Call, Destination, Reply};

/// Answers with what the job's region says, if that is another one.
pub(super) async fn elsewhere<C: Cluster>(
    call: &mut Call<C>,
    draft: &mut JobDraft,
    body: &impl Serialize,
) -> Result<Option<Reply>, ApiError> {
    let here = call.backend.region().to_owned();
    if call.query.region.is_some() {
        draft.region = Some(here);
        return Ok(None);
    }
    let wanted = draft.region.clone().unwrap_or_default();
    if wanted.eq_ignore_ascii_case(&here) {
        draft.region = Some(here);
        return Ok(None);
    }
    let is_default = wanted == "global"
        && !call.backend.regions().iter().any(|region| region.eq_ignore_ascii_case(&wanted));
    if wanted.is_empty() || is_default {
        return Ok(None);
    }
    let body = serde_json::to_vec(body).map_err(|error| ApiError::internal(error.to_string()))?;
    let mut request = request(call);
    *request.body_mut() = Body::from(body);
    let headers = request.headers_mut();
    headers.remove(http::header::CONTENT_LENGTH);
    headers.remove(http::header::CONTENT_ENCODING);
    let response = call.backend.forward(Destination::Region(wanted), request).await?;
    Ok(Some(Reply::new(ReplyBody::Response(Box::new(response)))))
}
