//! Uses of a shared document in other regions, which would keep it with no way to delete it.

use std::time::Duration;

use crate::cluster::Cluster;
use crate::{ApiError, Call, ErrorKind};

/// The timeout for a list that may be skipped.
const SKIP_AFTER: Duration = Duration::from_secs(5);

/// The treatment of a list that the caller may not read, or whose region does not answer.
#[derive(Clone, Copy)]
pub(super) enum IfUnknown {
    Fail,
    Skip,
}

/// Describes the uses of `subject`. Each list is a URI that ends in `?` or `&`, and the meaning of an entry in it.
pub(super) async fn uses<C: Cluster>(
    call: &Call<C>,
    subject: &str,
    lists: &[(String, &'static str)],
    if_unknown: IfUnknown,
) -> Result<Vec<String>, ApiError> {
    let mut regions = call.backend.regions();
    regions.retain(|region| !region.eq_ignore_ascii_case(call.backend.region()));
    let mut checks = Vec::new();
    for region in &regions {
        for (list, what) in lists {
            checks.push(async move {
                let uri = format!("{list}per_page=1&stale");
                let is_used = decide(has_entries(call, region, &uri), if_unknown).await.map_err(|error| {
                    let text =
                        format!("cannot tell whether region {region} uses {subject}: {}", error.text());
                    ApiError::internal(text).with_kind(ErrorKind::Unavailable)
                })?;
                Ok::<_, ApiError>(is_used.then(|| format!("{subject} {what} in regions: [{region}]")))
            });
        }
    }
    let uses = futures::future::try_join_all(checks).await?;
    Ok(uses.into_iter().flatten().collect())
}

/// Returns whether a region's answer counts as a use.
async fn decide(
    answer: impl Future<Output = Result<bool, ApiError>>,
    if_unknown: IfUnknown,
) -> Result<bool, ApiError> {
    match if_unknown {
        IfUnknown::Fail => answer.await,
        IfUnknown::Skip => Ok(matches!(tokio::time::timeout(SKIP_AFTER, answer).await, Ok(Ok(true)))),
    }
}

/// Reads a list of another region, with the caller's token.
async fn has_entries<C: Cluster>(call: &Call<C>, region: &str, uri: &str) -> Result<bool, ApiError> {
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
        return Err(failed(&"that takes a global management token"));
    }
    // The document has not reached that region.
    if head.status == http::StatusCode::NOT_FOUND {
        return Ok(false);
    }
    let entries = serde_json::from_slice::<Option<Vec<serde::de::IgnoredAny>>>(&body);
    Ok(!entries.map_err(|_| failed(&String::from_utf8_lossy(&body)))?.unwrap_or_default().is_empty())
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_unreachable_or_silent_region_can_be_skipped() {
        let unreachable = || ready(Err(ApiError::no_region()));
        assert!(!decide(unreachable(), IfUnknown::Skip).await.unwrap());
        assert!(!decide(pending(), IfUnknown::Skip).await.unwrap());
        assert!(decide(ready(Ok(true)), IfUnknown::Skip).await.unwrap());
        decide(unreachable(), IfUnknown::Fail).await.unwrap_err();
    }
}
