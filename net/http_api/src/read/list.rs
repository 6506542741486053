//! Lists. Their records are chosen first, so that a filter's error and the next token precede the body, and encoded afterwards.

use std::hash::{DefaultHasher, Hasher as _};
use std::sync::Arc;

use serde::Serialize;
use state::{State, Table};

use super::Seek;
use super::blocking_query::{BlockingQuery, SelectionIndex, index_of};
use crate::answer::Pace;
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::filter::{EvaluateError, Filter};
use crate::{ApiError, Call, Filtered, Json, Meta, Order, PageKey, Pager, Paging, Query, Read, Reply};

/// Records in the order of their list.
pub(crate) type Records<'a, R> = Box<dyn Iterator<Item = R> + Send + 'a>;

/// A list of the API. A value of the type has the parameters of one request.
pub(crate) trait List: Send + Sync + 'static {
    /// A handle of a record, cheap to make and small.
    type Record: Send + Sync + 'static;
    /// The view of a record in the answer.
    type Entry<'a>: Serialize;
    /// The tables whose changes wake a blocking query.
    const TABLES: &'static [Table];
    /// Whether a blocking query sleeps on while [`Self::revision`] stays the same for each record.
    const IS_SELECTION: bool = false;

    /// Returns the candidates from where `seek` points. Nothing can pause within the iterator, so [`Self::includes`] does the skipping.
    fn records<'a>(&'a self, state: &'a State, seek: Seek<'_>)
    -> Result<Records<'a, Self::Record>, ApiError>;

    /// Whether no index has the list's order, so that [`Self::records`] has to sort a whole table.
    fn needs_scan(&self, _seek: Seek<'_>) -> bool {
        false
    }

    /// Whether a candidate belongs to the list.
    fn includes(&self, _state: &State, _seek: Seek<'_>, _record: &Self::Record) -> bool {
        true
    }

    /// Returns where the caller needs the route's capability to see a record.
    fn scope(record: &Self::Record) -> On<'_>;

    /// Returns a number that changes with a record's entry.
    fn revision(&self, _state: &State, _record: &Self::Record) -> u64 {
        0
    }

    fn entry<'a>(&'a self, state: &'a State, record: &'a Self::Record) -> Self::Entry<'a>;
}

/// A list that has pages and filters.
pub(crate) trait Paged: List {
    fn order(query: &Query) -> Order {
        Order::of(query)
    }

    /// Returns a record's place in the order.
    fn key(seek: Seek<'_>, record: &Self::Record) -> PageKey;

    /// Applies a filter. In most of Nomad's lists it sees more of a record than the entry has.
    fn matches(&self, state: &State, record: &Self::Record, filter: &Filter) -> Result<bool, EvaluateError> {
        filter.matches(&self.entry(state, record))
    }
}

/// Answers with the query's page of a list.
pub(crate) async fn page<C: Cluster, L: Paged>(
    call: &Call<C>,
    list: L,
) -> Result<Json<Vec<L::Entry<'static>>>, ApiError> {
    let seek = Seek { query: &call.query, order: L::order(&call.query) };
    let pages = Some(Pages { key: L::key, matches: L::matches });
    Listing { call, list: Arc::new(list), seek, pages }.answer().await.map(Json::assume)
}

/// Answers with a list that has neither pages nor filters.
pub(crate) async fn whole<C: Cluster, L: List>(
    call: &Call<C>,
    list: L,
) -> Result<Json<Vec<L::Entry<'static>>>, ApiError> {
    let seek = Seek { query: &call.query, order: Order::Rising };
    Listing { call, list: Arc::new(list), seek, pages: None }.answer().await.map(Json::assume)
}

/// One request for a list.
struct Listing<'a, C: Cluster, L: List> {
    call: &'a Call<C>,
    list: Arc<L>,
    seek: Seek<'a>,
    pages: Option<Pages<L, L::Record>>,
}

/// The methods of [`Paged`].
struct Pages<L, R> {
    key: fn(Seek<'_>, &R) -> PageKey,
    matches: fn(&L, &State, &R, &Filter) -> Result<bool, EvaluateError>,
}

impl<C: Cluster, L: List> Listing<'_, C, L> {
    async fn answer(&self) -> Result<Reply, ApiError> {
        let mut query = BlockingQuery::new(self.call, L::TABLES)?;
        let mut selection = SelectionIndex::new(self.call.query.index);
        loop {
            if (L::IS_SELECTION || query.ends_at(index_of(&query.state, L::TABLES)))
                && let Some(answer) = query.answer_slowly(|| self.read(&query, &mut selection)).await
            {
                return answer;
            }
            query.sleep().await;
        }
    }

    async fn read(
        &self,
        query: &BlockingQuery<'_, C>,
        selection: &mut SelectionIndex,
    ) -> Result<Read<Reply>, ApiError> {
        let (list, state) = (Arc::clone(&self.list), Arc::clone(&query.state));
        let candidates = || self.list.records(&query.state, self.seek);
        let mut pace = self.call.account.pace();
        // One change wakes any number of queries.
        if query.was_woken() {
            pace.pause().await;
        }
        let candidates = if list.needs_scan(self.seek) {
            pace.admit().await?;
            self.call.account.scan(candidates).await?
        } else {
            candidates()?
        };

        let mut examined = 0;
        let candidates = Box::new(candidates.inspect(|_| examined += 1));
        let chosen = self.choose(&state, candidates, &mut pace).await;
        self.call.backend.count_examined(examined);

        let (records, next_token) = chosen?;
        let mut index = index_of(&state, L::TABLES);
        if L::IS_SELECTION && self.call.query.index > 0 {
            index = selection.observe(index, self.hash(&state, records.as_slice(), &mut pace).await?);
        }
        if !query.ends_at(index) {
            return Ok(Read { index, value: Reply::empty() });
        }

        let write = move |record: &L::Record, out: &mut Vec<u8>| {
            serde_json::to_writer(out, &list.entry(&state, record))
        };
        let reply = Reply::paced_list(pace, records, write).await?;
        Ok(Read { index, value: reply.with_meta(Meta::default().with_next_token(next_token)) })
    }

    /// Returns the records of the answer, and the token of the next page.
    async fn choose(
        &self,
        state: &State,
        candidates: Records<'_, L::Record>,
        pace: &mut Pace<'_>,
    ) -> Result<(Filtered<L::Record>, String), ApiError> {
        let Self { call, list, seek, pages } = self;
        let pager = pages.as_ref().map(|_| Pager::new(seek.query, seek.order)).transpose()?;
        let mut chosen = Filtered::default();
        for record in candidates {
            pace.step().await?;
            if !list.includes(state, *seek, &record) {
                continue;
            }
            // A filter must not see what the caller may not, whose fields it could spell out.
            let Some(visible) = call.authorized.visible(record, L::scope) else { continue };

            if let Some((pager, Pages { key, matches })) = pager.as_ref().zip(pages.as_ref()) {
                let record = visible.as_ref();
                let fits = |filter: &Filter| matches(list, state, record, filter);
                match pager.place(chosen.as_slice(), record, |record| key(*seek, record), fits)? {
                    Paging::Take => {}
                    Paging::Skip => continue,
                    Paging::Next(token) => return Ok((chosen, token)),
                }
            }
            chosen.push(visible);
        }
        Ok((chosen, String::new()))
    }

    async fn hash(&self, state: &State, records: &[L::Record], pace: &mut Pace<'_>) -> Result<u64, ApiError> {
        let mut hasher = DefaultHasher::new();
        for record in records {
            pace.step().await?;
            hasher.write_u64(self.list.revision(state, record));
        }
        Ok(hasher.finish())
    }
}
