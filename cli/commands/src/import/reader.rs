//! Reading one of the two clusters.
//!
//! Limits: what a cluster does not know, such as quotas of Nomad's open edition, is no error; all answers together are
//! bounded ([`MAX_READ`]).

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use api::{ApiError, Client, Query, Request};
use serde_json::Value;

/// Most that is read of both clusters together, in bytes.
pub(super) const MAX_READ: usize = 1 << 30;

/// Entries of one page.
const PAGE: u32 = 500;

/// Lists that are read once and kept, since roles and tokens are checked against them.
const CACHED_LISTS: [&str; 2] = ["/v1/acl/policies", "/v1/acl/roles"];

/// The result of reading a list.
#[derive(Clone)]
pub(super) enum Listed {
    /// Its entries.
    Entries(Vec<Value>),
    /// The cluster has no such list, and says why.
    Unknown(String),
}

/// A cluster that is read.
pub(super) struct Reader<'a> {
    pub(super) client: Client,
    /// Bytes that may still be read.
    left: &'a Cell<usize>,
    /// Those of [`CACHED_LISTS`] that were read, by path.
    cache: RefCell<BTreeMap<String, Listed>>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(client: &Client, left: &'a Cell<usize>) -> Reader<'a> {
        // Lists are asked for all namespaces, whatever the environment says.
        Reader { client: client.scoped(None, Some("*")), left, cache: RefCell::default() }
    }

    /// Reads all pages of a list.
    pub(super) async fn list(&self, path: &str) -> Result<Listed, ApiError> {
        if let Some(listed) = self.cache.borrow().get(path) {
            return Ok(listed.clone());
        }

        let listed = self.read_pages(path).await?;
        if CACHED_LISTS.contains(&path) {
            self.cache.borrow_mut().insert(path.to_owned(), listed.clone());
        }
        Ok(listed)
    }

    async fn read_pages(&self, path: &str) -> Result<Listed, ApiError> {
        let mut entries = Vec::new();
        let mut next_token = None;
        loop {
            let query = Query { per_page: PAGE, next_token, ..Query::default() };
            let (page, next) = match self.read(&self.client, path, query).await {
                // Routes that are younger than the cluster, features that it does not have, and ACLs that are off.
                Err(ApiError::Status { status: 400 | 404 | 501, text, .. }) if entries.is_empty() => {
                    return Ok(Listed::Unknown(text));
                }
                answer => answer?,
            };
            let Value::Array(page) = page else { return Ok(Listed::Entries(entries)) };
            let is_last = page.is_empty() || next.is_empty();
            entries.extend(page);
            if is_last {
                return Ok(Listed::Entries(entries));
            }
            next_token = Some(next);
        }
    }

    /// Reads one thing of a namespace; none when it is not there.
    pub(super) async fn one(&self, path: &str, namespace: &str) -> Result<Option<Value>, ApiError> {
        let client = in_namespace(&self.client, namespace);
        match self.read(&client, path, Query::default()).await {
            Ok((value, _)) => Ok(Some(value)),
            Err(ApiError::Status { status: 404, .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Says which of the two clusters refuses.
    fn named(&self, error: ApiError) -> ApiError {
        match error {
            ApiError::Status { status, kind, text } => {
                let address = &self.client.config().address;
                ApiError::Status { status, kind, text: format!("{text}, says {address}") }
            }
            other => other,
        }
    }

    async fn read(&self, client: &Client, path: &str, query: Query) -> Result<(Value, String), ApiError> {
        let answer = async { client.send(Request::get(path, query)).await?.checked().await };
        let response = answer.await.map_err(|error| self.named(error))?;
        let (next, url) = (response.meta().next_token, response.url().to_owned());
        let bytes = response.collect(self.left.get()).await?;
        self.left.set(self.left.get().saturating_sub(bytes.len()));
        if bytes.is_empty() {
            return Ok((Value::Null, next));
        }
        let value = serde_json::from_slice(&bytes)
            .map_err(|error| ApiError::Decode { url, reason: error.to_string() })?;
        Ok((value, next))
    }
}

/// The same client for one namespace; `default` for what belongs to none.
pub(super) fn in_namespace(client: &Client, namespace: &str) -> Client {
    client.scoped(None, Some(if namespace.is_empty() { "default" } else { namespace }))
}

/// A text of an entry; empty when it has none.
pub(super) fn text<'a>(entry: &'a Value, field: &str) -> &'a str {
    entry.get(field).and_then(Value::as_str).unwrap_or_default()
}
