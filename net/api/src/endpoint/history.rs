//! `/v1/history`.

use super::jobs::list;
use crate::call::Query;
use crate::view::HistoryRecord;
use crate::{ApiError, Client, Reply};

impl Client {
    /// Returns a page of the history, the newest record first.
    pub async fn history(&self, query: Query) -> Result<Reply<Vec<HistoryRecord>>, ApiError> {
        list(self, "/v1/history".to_owned(), query).await
    }
}
