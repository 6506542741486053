//! Paths of variables as people type them.
//!
//! `var lock` takes its path literally: commands of all releases must contend for the same variable.

use api::{Client, Query};

/// Drops a final slash, unless a variable may be stored with it, as the API and releases before 0.4 allow.
pub(super) async fn resolve<'a>(client: &Client, typed: &'a str) -> &'a str {
    let Some(trimmed) = typed.strip_suffix('/').filter(|rest| !rest.is_empty()) else { return typed };
    let found = client.variables().get(typed, Query::default()).await;
    if found.is_err_and(|error| error.status() == Some(404)) { trimmed } else { typed }
}
