//! Reads that search whole tables for some records, and sleep through changes to the others.

use state::{Snapshot, Table};

use super::blocking_query::{BlockingQuery, SelectionIndex, index_of};
use crate::cluster::Cluster;
use crate::{ApiError, Call, Json};

/// Answers with what `read` selects from whole `tables`, once that changes.
pub(crate) async fn scanned_selection<C: Cluster, T>(
    call: &Call<C>,
    tables: &[Table],
    read: impl Fn(&Snapshot) -> Result<Json<T>, ApiError>,
) -> Result<Json<T>, ApiError> {
    let mut query = BlockingQuery::new(call, tables)?;
    let mut selection = SelectionIndex::new(call.query.index);
    loop {
        let select =
            || Ok(selection.observe_reply(index_of(&query.state, tables), read(&query.state)?.into()));
        if let Some(answer) = query.answer_slowly(move || call.account.scan(select)).await {
            return answer.map(Json::assume);
        }
        query.sleep().await;
    }
}
