//! Shared code of reads: IDs in paths, prefixes, and records that are missing.

use std::str::FromStr;
use std::sync::Arc;

use model::{JobKey, Nanos};
use serde_json::Value;

use crate::cluster::Cluster;
use crate::{ApiError, Call, ErrorKind};

/// Returns the record, or 404 with the table's index.
pub(super) fn found<'a, C: Cluster, T>(
    call: &Call<C>,
    record: Option<&'a Arc<T>>,
    index: u64,
    missing: &str,
) -> Result<&'a Arc<T>, ApiError> {
    record.ok_or_else(|| ApiError::not_found(missing).with_meta(call.read_meta(index)))
}

/// Reads an id out of the path, with the words of a Go server for one that is none.
pub(super) fn id<T: FromStr>(text: &str, noun: &str) -> Result<T, ApiError> {
    text.parse().map_err(|_| {
        ApiError::internal(format!("{noun} lookup failed: index error: UUID must be 36 characters"))
            .with_kind(ErrorKind::Invalid)
    })
}

/// The job that a path names, in the query's namespace.
pub(super) fn job_key<C: Cluster>(call: &Call<C>) -> JobKey {
    JobKey::new(call.query.namespace.as_str(), call.param("id"))
}

/// A prefix as ids are written, in small letters and with dashes; what is no beginning of an id stays as it is.
pub(super) fn as_id(prefix: &str) -> String {
    const DASHES_BEFORE: [usize; 4] = [8, 12, 16, 20];
    if !prefix.chars().all(|c| c == '-' || c.is_ascii_hexdigit()) {
        return prefix.to_owned();
    }
    let mut id = String::with_capacity(36);
    for (at, digit) in prefix.chars().filter(|c| *c != '-').enumerate() {
        if DASHES_BEFORE.contains(&at) {
            id.push('-');
        }
        id.push(digit.to_ascii_lowercase());
    }
    id
}

/// Checks the prefix of a UUID as Go's index does, which wants an even number of hexadecimal digits, and returns it as
/// ids are written.
pub(super) fn uuid_prefix(prefix: &str, noun: &str) -> Result<String, ApiError> {
    let digits = prefix.chars().filter(|&c| c != '-').count();
    let problem = if digits % 2 == 1 {
        "Input (without hyphens) must be even length".to_owned()
    } else if let Some(bad) = prefix.chars().find(|c| *c != '-' && !c.is_ascii_hexdigit()) {
        format!("Invalid UUID: encoding/hex: invalid byte: U+{:04X} '{bad}'", u32::from(bad))
    } else if prefix.len() > 36 {
        "Invalid UUID length".to_owned()
    } else {
        return Ok(as_id(prefix));
    };
    Err(ApiError::internal(format!("{noun} lookup failed: index error: {problem}"))
        .with_kind(ErrorKind::Invalid))
}

/// Whether a namespace is the wanted one, or all are.
pub(super) fn in_namespace<C: Cluster>(call: &Call<C>, namespace: &str) -> bool {
    call.query.all_namespaces() || call.query.namespace == namespace
}

/// Turns durations that are text into nanoseconds, which documents are read from.
pub(in crate::routes) fn read_durations(body: &mut Value, names: &[&str]) -> Result<(), ApiError> {
    let Some(object) = body.as_object_mut() else { return Ok(()) };
    for (key, value) in object.iter_mut() {
        let Some(text) = value.as_str().filter(|_| names.iter().any(|name| name.eq_ignore_ascii_case(key)))
        else {
            continue;
        };
        let invalid = |_| ApiError::bad_request(format!("time: invalid duration {text:?}"));
        let nanos = if text.is_empty() { Nanos::ZERO } else { text.parse().map_err(invalid)? };
        *value = nanos.0.into();
    }
    Ok(())
}
