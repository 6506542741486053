//! Uses of a shared document in other regions, which would keep it with no way to delete it.

use crate::cluster::Cluster;
use crate::{ApiError, Call, ErrorKind};

/// The treatment of a list that the caller may not read.
#[derive(Clone, Copy)]
pub(super) enum IfForbidden {
    Fail,
    Skip,
}

/// Describes the uses of `subject`. Each list is a URI that ends in `?` or `&`, and the meaning of an entry in it.
pub(super) async fn uses<C: Cluster>(
    call: &Call<C>,
    subject: &str,
    lists: &[(String, &'static str)],
    if_forbidden: IfForbidden,
) -> Result<Vec<String>, ApiError> {
    let mut regions = call.backend.regions();
    regions.retain(|region| !region.eq_ignore_ascii_case(call.backend.region()));
    let mut uses = Vec::new();
    for region in regions {
        for (list, what) in lists {
            let uri = format!("{list}per_page=1&stale");
            let is_used = has_entries(call, &region, &uri, if_forbidden).await.map_err(|error| {
                let text = format!("cannot tell whether region {region} uses {subject}: {}", error.text());
                ApiError::internal(text).with_kind(ErrorKind::Unavailable)
            })?;
            uses.extend(is_used.then(|| format!("{subject} {what} in regions: [{region}]")));
        }
    }
    Ok(uses)
}

/// Reads a list of another region, with the caller's token.
async fn has_entries<C: Cluster>(
    call: &Call<C>,
    region: &str,
    uri: &str,
    if_forbidden: IfForbidden,
) -> Result<bool, ApiError> {
    const MAX_PAGE: usize = 4 << 20;
    let failed = |error: &dyn std::fmt::Display| ApiError::internal(error.to_string());
    let mut request = http::Request::get(uri);
    for (header, value) in call
        .parts
        .headers
        .iter()
        .filter(|(header, _)| matches!(header.as_str(), "x-nomad-token" | "authorization"))
    {
        request = request.header(header, value);
    }

    let request = request.body(axum::body::Body::empty()).map_err(|error| failed(&error))?;
    let (head, body) =
        call.backend.forward(crate::Destination::Region(region.to_lowercase()), request).await?.into_parts();
    let body = axum::body::to_bytes(body, MAX_PAGE).await.map_err(|error| failed(&error))?;
    if head.status == http::StatusCode::FORBIDDEN {
        return match if_forbidden {
            IfForbidden::Fail => Err(failed(&"that takes a global management token")),
            IfForbidden::Skip => Ok(false),
        };
    }
    // The document has not reached that region.
    if head.status == http::StatusCode::NOT_FOUND {
        return Ok(false);
    }
    let entries = serde_json::from_slice::<Option<Vec<serde::de::IgnoredAny>>>(&body);
    Ok(!entries.map_err(|_| failed(&String::from_utf8_lossy(&body)))?.unwrap_or_default().is_empty())
}
