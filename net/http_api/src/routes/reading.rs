//! Shared code of reads: blocking, ids in paths, lists.

use std::str::FromStr;
use std::sync::Arc;

use futures::future::Either;
use model::{JobKey, Nanos};
use serde_json::Value;
use state::watch::WatchKey;
use state::{Snapshot, Table};

use crate::Order;
use crate::answer::ResponseFormat;
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::{ApiError, Call, PageKey, Read, Reply, blocking, paginate};

/// Answers with one object at its index.
pub(super) async fn object<C: Cluster>(
    call: &Call<C>,
    topics: &[impl Clone + Into<WatchKey>],
    read: impl FnMut(&Snapshot) -> Result<Read<Value>, ApiError>,
) -> Result<Reply, ApiError> {
    let encode = |found: Read<Value>| -> Result<Reply, ApiError> {
        Ok(Reply::json(&found.value)?.with_meta(call.read_meta(found.index)))
    };
    answer_once(call, topics, read, encode).await
}

/// Answers a query that may block. Of those that ask the same and are woken together, only the first reads and encodes.
pub(super) async fn answer_once<C: Cluster, T>(
    call: &Call<C>,
    topics: &[impl Clone + Into<WatchKey>],
    mut read: impl FnMut(&Snapshot) -> Result<Read<T>, ApiError>,
    encode: impl FnOnce(Read<T>) -> Result<Reply, ApiError>,
) -> Result<Reply, ApiError> {
    let asker = call.asker();
    // Before the wait, while the headers are in the processor's cache.
    let format = ResponseFormat { pretty: call.query.pretty, ..ResponseFormat::of(&call.parts.headers) };
    let mut arrival: Option<u64> = None;
    let found = blocking(&*call.backend, &call.query, topics, |state: &Snapshot| {
        let since = *arrival.get_or_insert(state.index);
        if let Some(shared) = asker.as_ref().and_then(|asker| asker.find(since)) {
            return Ok(Read { index: shared.index(), value: Either::Left(shared) });
        }
        let Read { index, value } = read(state)?;
        Ok(Read { index, value: Either::Right((state.index, value)) })
    })
    .await?;
    let Read { index, value } = found;
    match value {
        Either::Left(shared) => Ok(shared.reply(format).await),
        Either::Right((state, value)) => {
            let reply = encode(Read { index, value })?;
            // One whose time was up has nothing that others wait for.
            if let Some(asker) = asker.as_ref().filter(|_| index > call.query.index) {
                asker.offer(state, &reply);
            }
            Ok(reply)
        }
    }
}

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
    })
}

/// The job that a path names, in the query's namespace.
pub(super) fn job_key<C: Cluster>(call: &Call<C>) -> JobKey {
    JobKey::new(call.query.namespace.as_str(), call.param("id"))
}

/// The index of some tables. It is not 0, so that clients can wait, but for evaluations and allocations: clients expect
/// 0 before the first of those.
pub(super) fn index_of(state: &Snapshot, tables: &[Table]) -> u64 {
    let least = u64::from(!matches!(tables, [Table::Evals | Table::Allocs] | [Table::Allocs, Table::Jobs]));
    state.indexes.newest(tables).max(least)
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
    Err(ApiError::internal(format!("{noun} lookup failed: index error: {problem}")))
}

/// A list that is filtered, paged and shown: what all list endpoints do.
pub(super) struct Listing<'a, C: Cluster> {
    /// The request.
    pub(super) call: &'a Call<C>,
    /// Tables whose changes wake a blocking query.
    pub(super) tables: &'a [Table],
    /// The order of the list.
    pub(super) order: Order,
}

/// An entry of a list on its way out.
pub(super) struct Entry {
    /// Namespace that the caller must be allowed to read; none for what belongs to no namespace.
    pub(super) namespace: Option<String>,
    /// Its place in the order.
    pub(super) key: PageKey,
    /// The object that filters see.
    pub(super) document: Value,
    /// The form that the list shows.
    pub(super) stub: Value,
}

impl<C: Cluster> Listing<'_, C> {
    /// Answers with the entries that `collect` finds in a snapshot, in order.
    pub(super) async fn answer(
        &self,
        collect: impl Fn(&Snapshot) -> Result<Vec<Entry>, ApiError>,
    ) -> Result<Reply, ApiError> {
        let read = |state: &Snapshot| -> Result<Read<Vec<Entry>>, ApiError> {
            Ok(Read { index: index_of(state, self.tables), value: collect(state)? })
        };
        answer_once(self.call, self.tables, read, |found: Read<Vec<Entry>>| self.encode(found)).await
    }

    /// Filters and pages the entries that were found.
    fn encode(&self, found: Read<Vec<Entry>>) -> Result<Reply, ApiError> {
        let call = self.call;
        let mut entries = found.value;
        if self.order == Order::Falling {
            entries.reverse();
        }
        let seen = call
            .authorized
            .filter(entries, |entry| entry.namespace.as_deref().map_or(On::Cluster, On::Namespace));
        let page = paginate(
            seen,
            &call.query,
            self.order,
            |entry| entry.key.clone(),
            |entry| entry.document.clone(),
        )?;
        let meta = call.read_meta(found.index).with_next_token(page.next_token);
        Ok(Reply::list(&page.entries.map(|entry| entry.stub))?.with_meta(meta))
    }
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
