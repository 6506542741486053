//! Blocking queries.
//!
//! Purpose: answer a read once what it reads is newer than the index that the client has, or when its time is
//! up, with whatever is there then.
//! Limits: 300 s and up to a sixteenth more, so that waiters which started together do not end together. Between
//! two reads it sleeps in [`Watch::changed`]; it never polls, and keeps nothing of what it read.

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::time::Duration;

use http::StatusCode;
use smallvec::SmallVec;
use tokio::time::Instant;

use crate::{ApiError, Query, Watch};

/// The result of a query, with its index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Read<T> {
    /// Index of the newest thing that was read.
    pub index: u64,
    /// The result.
    pub value: T,
}

/// The wait of one query.
pub struct Wait<'a, W: Watch + ?Sized> {
    watch: &'a W,
    topics: SmallVec<W::Topic, 2>,
    /// The index that the caller has already seen.
    seen: u64,
    /// None if the query does not block, or its time is up.
    deadline: Option<Instant>,
}

impl<'a, W: Watch + ?Sized> Wait<'a, W> {
    /// Begins to wait for changes of `topics`.
    pub fn new(
        watch: &'a W,
        query: &Query,
        topics: &[impl Clone + Into<W::Topic>],
    ) -> Result<Self, ApiError> {
        if query.bad_index {
            return Err(ApiError::bad_request("Invalid index"));
        }
        let deadline = (query.index > 0).then(|| Instant::now() + query.wait + jitter(query.wait));
        Ok(Self {
            watch,
            topics: topics.iter().cloned().map(Into::into).collect(),
            seen: query.index,
            deadline,
        })
    }

    /// Whether something of this index in `snapshot` is to be the answer.
    pub fn ends_at(&self, snapshot: &W::Snapshot, index: u64) -> bool {
        self.deadline.is_none() || index.max(self.watch.floor(snapshot)) > self.seen
    }

    /// Returns what was read from `snapshot` if it is to be the answer. What is not there is waited for like what does not change.
    pub fn settle<T>(
        &self,
        snapshot: &W::Snapshot,
        found: Result<Read<T>, ApiError>,
    ) -> Option<Result<Read<T>, ApiError>> {
        // Records of a restored state keep their indexes, which may be below what clients saw before.
        let found = found.map(|found| Read { index: found.index.max(self.watch.floor(snapshot)), ..found });
        index_of(&found).is_none_or(|index| self.ends_at(snapshot, index)).then_some(found)
    }

    /// Sleeps until a topic is newer than in `snapshot`, or the time is up.
    pub async fn sleep(&mut self, snapshot: &W::Snapshot) {
        let Some(deadline) = self.deadline else { return };
        let changed = self.watch.changed(snapshot, self.topics.as_slice());
        // A topic that changes during every read would otherwise keep the query going.
        if Instant::now() >= deadline || tokio::time::timeout_at(deadline, changed).await.is_err() {
            self.deadline = None;
        }
    }
}

/// Runs `read` on the newest state until its index passes the query's, or its time is up.
pub async fn blocking<W, T, K>(
    watch: &W,
    query: &Query,
    topics: &[K],
    mut read: impl FnMut(&W::Snapshot) -> Result<Read<T>, ApiError>,
) -> Result<Read<T>, ApiError>
where
    W: Watch + ?Sized,
    K: Clone + Into<W::Topic>,
{
    let mut wait = Wait::new(watch, query, topics)?;
    loop {
        let snapshot = watch.snapshot();
        if let Some(found) = wait.settle(&snapshot, read(&snapshot)) {
            return found;
        }
        wait.sleep(&snapshot).await;
    }
}

/// Returns the index of what was found, or found missing; `None` for any other error.
fn index_of<T>(found: &Result<Read<T>, ApiError>) -> Option<u64> {
    match found {
        Ok(found) => Some(found.index),
        Err(error) => {
            let missing = error.meta().filter(|_| error.status() == StatusCode::NOT_FOUND);
            missing.map(|meta| meta.index)
        }
    }
}

/// Returns a random time of up to a sixteenth of the wait.
fn jitter(wait: Duration) -> Duration {
    // A fresh hasher is keyed at random: enough to spread waiters, and no secret.
    let random = RandomState::new().build_hasher().finish();
    let sixteenth = u64::try_from(wait.as_nanos() / 16).unwrap_or(u64::MAX);
    Duration::from_nanos(random % sixteenth.max(1))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures::FutureExt as _;
    use futures::future::BoxFuture;
    use tokio::sync::watch;

    use super::*;

    /// A state that is nothing but its index.
    struct Counter(watch::Sender<u64>);

    impl Watch for Counter {
        type Snapshot = u64;
        type Topic = ();

        fn snapshot(&self) -> u64 {
            *self.0.borrow()
        }

        fn changed<'a>(&'a self, seen: &'a u64, _: &'a [()]) -> BoxFuture<'a, ()> {
            Box::pin(async move {
                let mut receiver = self.0.subscribe();
                let _ = receiver.wait_for(|index| index > seen).await;
            })
        }
    }

    async fn ask(counter: &Counter, query: &str) -> (u64, Duration) {
        let started = Instant::now();
        let query = Query::parse(query).unwrap();
        let read =
            blocking(counter, &query, &[()], |index| Ok(Read { index: *index, value: () })).await.unwrap();
        (read.index, started.elapsed())
    }

    #[tokio::test(start_paused = true)]
    async fn without_an_index_or_with_an_old_one_the_answer_comes_at_once() {
        let counter = Counter(watch::Sender::new(7));
        assert_eq!(ask(&counter, "").await, (7, Duration::ZERO));
        assert_eq!(ask(&counter, "index=6").await, (7, Duration::ZERO));
    }

    #[tokio::test(start_paused = true)]
    async fn the_same_answer_comes_when_the_time_is_up() {
        let counter = Counter(watch::Sender::new(7));
        let (index, waited) = ask(&counter, "index=7&wait=16s").await;
        assert_eq!(index, 7);
        assert!((Duration::from_secs(16)..=Duration::from_secs(17)).contains(&waited), "{waited:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn what_is_not_there_is_waited_for() {
        let counter = Counter(watch::Sender::new(7));
        let query = Query::parse("index=7&wait=16s").unwrap();
        let started = Instant::now();
        let missing = |index: &u64| -> Result<Read<()>, ApiError> {
            Err(ApiError::not_found("no such thing").with_meta(crate::Meta::write(*index)))
        };
        assert!(blocking(&counter, &query, &[()], missing).await.is_err());
        assert!(started.elapsed() >= Duration::from_secs(16));
    }

    #[tokio::test(start_paused = true)]
    async fn nothing_that_was_read_is_kept_while_waiting() {
        let counter = Counter(watch::Sender::new(7));
        let query = Query::parse("index=7&wait=16s").unwrap();
        let document = Arc::new("web");
        let read = |index: &u64| Ok(Read { index: *index, value: Arc::clone(&document) });
        let topics = [()];
        let mut waiting = Box::pin(blocking(&counter, &query, &topics, read));
        assert!(waiting.as_mut().now_or_never().is_none());
        assert_eq!(Arc::strong_count(&document), 1);
        assert_eq!(*waiting.await.unwrap().value, "web");
    }

    /// A state that was restored at index 9 and whose records are older.
    struct Restored;

    impl Watch for Restored {
        type Snapshot = ();
        type Topic = ();

        fn snapshot(&self) {}

        fn floor(&self, _: &()) -> u64 {
            9
        }

        fn changed<'a>(&'a self, _: &'a (), _: &'a [()]) -> BoxFuture<'a, ()> {
            Box::pin(std::future::pending())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_restored_state_answers_whoever_waits_for_more_than_its_records_have() {
        let query = Query::parse("index=8").unwrap();
        let read = blocking(&Restored, &query, &[()], |()| Ok(Read { index: 3, value: () })).await.unwrap();
        assert_eq!(read.index, 9);
    }

    #[tokio::test(start_paused = true)]
    async fn a_newer_index_wakes_the_query_but_an_equal_one_does_not() {
        let counter = Arc::new(Counter(watch::Sender::new(5)));
        let waiting = tokio::spawn({
            let counter = counter.clone();
            async move { ask(&counter, "index=7").await }
        });
        tokio::time::advance(Duration::from_secs(10)).await;
        counter.0.send_replace(7);
        tokio::time::advance(Duration::from_secs(10)).await;
        assert!(!waiting.is_finished());
        counter.0.send_replace(8);
        assert_eq!(waiting.await.unwrap().0, 8);
    }
}
