//! `/v1/vars` and `/v1/var`.

use serde_json::Value;

use super::jobs::list;
use crate::call::{Query, segment};
use crate::view::VariableView;
use crate::{ApiError, Client, Method, Reply, Request};

/// Requests about variables.
#[derive(Clone, Copy, Debug)]
pub struct VariablesApi<'a> {
    client: &'a Client,
}

/// The action of a write on the lock of a variable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockAction {
    /// Takes it.
    Acquire,
    /// Keeps it.
    Renew,
    /// Gives it back.
    Release,
}

impl Client {
    /// Returns the requests about variables.
    #[must_use]
    pub fn variables(&self) -> VariablesApi<'_> {
        VariablesApi { client: self }
    }
}

impl VariablesApi<'_> {
    /// Lists variables, without their items.
    pub async fn list(&self, query: Query) -> Result<Reply<Vec<VariableView>>, ApiError> {
        list(self.client, "/v1/vars".to_owned(), query).await
    }

    /// Reads a variable.
    pub async fn get(&self, name: &str, query: Query) -> Result<Reply<VariableView>, ApiError> {
        self.client.json(Request::get(path(name), query)).await
    }

    /// Creates or replaces a variable; with an index only if nobody changed it since, with 0 only if it is new.
    pub async fn put(
        &self,
        name: &str,
        variable: Value,
        check: Option<u64>,
    ) -> Result<Reply<VariableView>, ApiError> {
        self.client.json(Request::put(path(name), checked(check), variable)).await
    }

    /// Takes, keeps or gives back the lock of a variable.
    pub async fn lock(
        &self,
        name: &str,
        action: LockAction,
        variable: Value,
    ) -> Result<Reply<VariableView>, ApiError> {
        let action = match action {
            LockAction::Acquire => "lock-acquire",
            LockAction::Renew => "lock-renew",
            LockAction::Release => "lock-release",
        };
        self.client.json(Request::put(path(name), Query::default().with(action, ""), variable)).await
    }

    /// Forgets a variable; with an index only if nobody changed it since.
    pub async fn delete(&self, name: &str, check: Option<u64>) -> Result<Reply<Value>, ApiError> {
        self.client.json(Request::new(Method::DELETE, path(name), checked(check))).await
    }
}

fn checked(index: Option<u64>) -> Query {
    match index {
        Some(index) => Query::default().with("cas", index.to_string()),
        None => Query::default(),
    }
}

fn path(name: &str) -> String {
    let parts: Vec<String> = name.trim_start_matches('/').split('/').map(segment).collect();
    format!("/v1/var/{}", parts.join("/"))
}
