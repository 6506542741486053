//! Reads whose answer is encoded in one piece.

use serde::Serialize;
use state::watch::WatchKey;
use state::{Snapshot, Table};

use super::blocking_query::{BlockingQuery, SelectionIndex, index_of};
use crate::cluster::Cluster;
use crate::{ApiError, Call, Json, Read};

/// Encodes the view of something that last changed at `index`.
pub(crate) fn at_index<T: Serialize>(index: u64, view: &T) -> Result<Read<Json<T>>, ApiError> {
    Ok(Read { index, value: Json::new(view)? })
}

/// Answers with one object, once its index has passed the query's.
pub(crate) async fn object<C: Cluster, T>(
    call: &Call<C>,
    topics: &[impl Clone + Into<WatchKey>],
    mut read: impl FnMut(&Snapshot) -> Result<Read<Json<T>>, ApiError>,
) -> Result<Json<T>, ApiError> {
    let mut query = BlockingQuery::new(call, topics)?;
    loop {
        let found =
            async { read(&query.state).map(|found| Read { index: found.index, value: found.value.into() }) };
        if let Some(answer) = query.answer(found).await {
            return answer.map(Json::assume);
        }
        query.sleep().await;
    }
}

/// Answers with what `read` derives from a few records of `tables`, once that changes.
pub(crate) async fn derived<C: Cluster, T>(
    call: &Call<C>,
    tables: &[Table],
    mut read: impl FnMut(&Snapshot) -> Result<Json<T>, ApiError>,
) -> Result<Json<T>, ApiError> {
    let mut selection = SelectionIndex::new(call.query.index);
    object(call, tables, |state| {
        let Read { index, value } = selection.observe_reply(index_of(state, tables), read(state)?.into());
        Ok(Read { index, value: Json::assume(value) })
    })
    .await
}

/// Answers with what `read` makes of whole `tables`, once one of them changes. It is given their index.
pub(crate) async fn scanned<C: Cluster, T>(
    call: &Call<C>,
    tables: &[Table],
    read: impl Fn(&Snapshot, u64) -> Result<Json<T>, ApiError>,
) -> Result<Json<T>, ApiError> {
    let mut query = BlockingQuery::new(call, tables)?;
    loop {
        let index = index_of(&query.state, tables);
        let scan = || call.account.scan(|| Ok(Read { index, value: read(&query.state, index)?.into() }));
        if query.ends_at(index)
            && let Some(answer) = query.answer_slowly(scan).await
        {
            return answer.map(Json::assume);
        }
        query.sleep().await;
    }
}
