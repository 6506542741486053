//! Forwarding of requests about documents that all regions share: global tokens, and logins that give such.
//!
//! Limits: the body has been read to know it, so it is sent anew.

use axum::body::Body;
use serde::Serialize;

use crate::answer::ReplyBody;
use crate::cluster::Cluster;
use crate::routes::locate::request;
use crate::{ApiError, Call, Destination, Reply, forward};

/// Has the region that decides about what all regions share answer; nothing if it is this one.
pub(super) async fn ask_authority<C: Cluster>(
    call: &mut Call<C>,
    body: Option<&impl Serialize>,
) -> Result<Option<Reply>, ApiError> {
    let authority = call.backend.authoritative_region().to_owned();
    if authority == call.backend.region() {
        return Ok(None);
    }
    let mut request = request(call);
    let body =
        body.map(serde_json::to_vec).transpose().map_err(|error| ApiError::internal(error.to_string()))?;
    *request.body_mut() = body.map_or_else(Body::empty, Body::from);
    let headers = request.headers_mut();
    headers.remove(http::header::CONTENT_LENGTH);
    headers.remove(http::header::CONTENT_ENCODING);
    forward::name_region(&mut request, &authority);
    let response = call.backend.forward(Destination::Region(authority), request).await?;
    Ok(Some(Reply::new(ReplyBody::Response(Box::new(response)))))
}
