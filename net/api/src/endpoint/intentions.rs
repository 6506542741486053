//! `/v1/connect/intentions`.

use serde_json::Value;

use super::jobs::list;
use crate::call::Query;
use crate::view::{IntentionCheckView, IntentionView};
use crate::{ApiError, Client, Method, Reply, Request};

const PATH: &str = "/v1/connect/intentions";

/// Requests about the intentions of the service mesh.
#[derive(Clone, Copy, Debug)]
pub struct IntentionsApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests about intentions.
    #[must_use]
    pub fn intentions(&self) -> IntentionsApi<'_> {
        IntentionsApi { client: self }
    }
}

impl IntentionsApi<'_> {
    /// Lists the intentions that cover the client's namespace.
    pub async fn list(&self) -> Result<Reply<Vec<IntentionView>>, ApiError> {
        list(self.client, PATH.to_owned(), Query::default()).await
    }

    /// Asks whether one service may call another.
    pub async fn check(
        &self,
        source: &str,
        destination: &str,
    ) -> Result<Reply<IntentionCheckView>, ApiError> {
        self.client.json(Request::get(format!("{PATH}/check"), pair(source, destination))).await
    }

    /// Stores an intention.
    pub async fn put(&self, intention: Value) -> Result<Reply<IntentionView>, ApiError> {
        self.client.json(Request::put(PATH, Query::default(), intention)).await
    }

    /// Deletes an intention.
    pub async fn delete(&self, source: &str, destination: &str) -> Result<(), ApiError> {
        let request = Request::new(Method::DELETE, PATH, pair(source, destination));
        self.client.send(request).await?.checked().await.map(drop)
    }
}

fn pair(source: &str, destination: &str) -> Query {
    Query::default().with("source", source).with("destination", destination)
}
