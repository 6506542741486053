//! Shared answers of blocking queries.
//!
//! Purpose: when one change wakes thousands who ask the same, the first makes the answer and the others send its bytes,
//! which are compressed once.
//! Limits: an answer is shared only between requests with the same path, query, token and rights, is never older than the
//! state that a request found when it came, and is forgotten with the last of them. There is one at most for each request
//! that waits.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderValue, header};
use parking_lot::Mutex;
use tokio::sync::{OnceCell, OwnedMutexGuard};

use super::render::JSON;
use super::{Meta, Reply, ReplyBody, ResponseFormat, compress};
use crate::authorize::{Caller, Permit, Token};

/// Everything about a request that its answer may depend on, but for its rights.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Question {
    /// Path and query.
    target: String,
    token: Option<Token>,
    /// Servers that ask for themselves are shown secrets.
    by_agent: bool,
}

/// The state shared by all callers that ask the same question; it is dropped with the last of them.
struct Slot {
    all: Arc<Questions>,
    question: Question,
    /// The newest answer.
    answer: Mutex<Option<Arc<SharedAnswer>>>,
    turn: Arc<tokio::sync::Mutex<()>>,
}

type Questions = Mutex<HashMap<Question, Weak<Slot>>>;

/// The questions of the blocking queries that wait.
#[derive(Default)]
pub(crate) struct SharedAnswers(Arc<Questions>);

/// An answer that was made for one request and serves others.
pub struct SharedAnswer {
    /// Index of the state that it was made of.
    state: u64,
    /// The permit of the request that it was made for.
    permit: Arc<dyn Permit>,
    json: Bytes,
    /// The same for those who take gzip; `None` inside when that is not worth it.
    packed: OnceCell<Option<Bytes>>,
    meta: Meta,
    filtered: bool,
}

/// One request among those that ask the same.
pub struct Asker {
    permit: Arc<dyn Permit>,
    slot: Arc<Slot>,
}

impl SharedAnswers {
    /// Counts a request among those that ask the same, until the result is dropped.
    pub(crate) fn join(&self, target: &str, caller: &Caller, permit: Arc<dyn Permit>) -> Asker {
        let question =
            Question { target: target.to_owned(), token: caller.token.clone(), by_agent: caller.is_agent() };
        let mut waiting = self.0.lock();
        if let Some(slot) = waiting.get(&question).and_then(Weak::upgrade) {
            return Asker { permit, slot };
        }
        let all = Arc::clone(&self.0);
        let slot = Arc::new(Slot {
            all,
            question: question.clone(),
            answer: Mutex::new(None),
            turn: Arc::default(),
        });
        waiting.insert(question, Arc::downgrade(&slot));
        Asker { permit, slot }
    }
}

impl std::fmt::Debug for SharedAnswers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SharedAnswers").finish_non_exhaustive()
    }
}

impl Asker {
    /// Returns the answer that another got, if it was made of the state of index `since` or a newer one.
    pub fn find(&self, since: u64) -> Option<Arc<SharedAnswer>> {
        let answer = Arc::clone(self.slot.answer.lock().as_ref()?);
        // The same token may be worth less now than when the other was checked.
        let same_rights = answer.permit.access() == self.permit.access()
            && answer.permit.is_management() == self.permit.is_management();
        (same_rights && answer.state >= since).then_some(answer)
    }

    /// Waits until none of the others is making an answer, and keeps them from beginning one. The wait is short, since
    /// not every answer can be shared.
    pub async fn turn(&self) -> Option<OwnedMutexGuard<()>> {
        const TURN_TIMEOUT: Duration = Duration::from_secs(1);
        tokio::time::timeout(TURN_TIMEOUT, Arc::clone(&self.slot.turn).lock_owned()).await.ok()
    }

    /// Offers a reply that was made of the state of index `state` to the others.
    pub fn offer(&self, state: u64, reply: &Reply) {
        let is_alone = Arc::strong_count(&self.slot) == 1;
        if !is_alone && let (ReplyBody::Json(json), Some(meta)) = (&reply.body, &reply.meta) {
            let (permit, filtered) = (Arc::clone(&self.permit), reply.filtered);
            let (json, packed) = (Bytes::copy_from_slice(json), OnceCell::new());
            let answer = SharedAnswer { state, permit, json, packed, meta: meta.clone(), filtered };
            *self.slot.answer.lock() = Some(Arc::new(answer));
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut waiting = self.all.lock();
        // Somebody may have asked anew in the meantime.
        if waiting.get(&self.question).is_some_and(|slot| slot.strong_count() == 0) {
            waiting.remove(&self.question);
        }
    }
}

impl SharedAnswer {
    /// Returns the index of what was read.
    pub fn index(&self) -> u64 {
        self.meta.index
    }

    /// Makes a reply of it.
    pub async fn reply(&self, format: ResponseFormat) -> Reply {
        let reply = if format.pretty {
            Reply::new(ReplyBody::Json(self.json.to_vec()))
        } else if format.gzip
            && let Some(packed) = self.packed.get_or_init(|| compress::gzip(&self.json)).await
        {
            Reply::new(ReplyBody::Bytes(JSON, packed.clone()))
                .with_header(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"))
        } else {
            Reply::new(ReplyBody::Bytes(JSON, self.json.clone()))
        };
        Reply { filtered: self.filtered, ..reply.with_meta(self.meta.clone()) }
    }
}

#[cfg(test)]
mod tests {
    use wire::http::ListenerKind;

    use super::*;
    use crate::authorize::{Management, Nothing};

    const TARGET: &str = "/v1/jobs?index=3";

    fn caller(secret: &str) -> Caller {
        Caller { token: Token::new(secret), via: ListenerKind::Unix, forwarded: None }
    }

    fn reply() -> Reply {
        Reply::json("web").unwrap().with_meta(Meta::write(5))
    }

    #[tokio::test]
    async fn an_answer_is_compressed_once_for_all_who_take_it_so() {
        let all = SharedAnswers::default();
        let first = all.join(TARGET, &caller("a"), Arc::new(Management));
        let second = all.join(TARGET, &caller("a"), Arc::new(Management));
        first.offer(7, &Reply::json(&"x".repeat(5000)).unwrap().with_meta(Meta::write(5)));
        let answer = second.find(3).unwrap();
        let gzip = ResponseFormat { pretty: false, gzip: true };
        let (one, other) = (answer.reply(gzip).await, answer.reply(gzip).await);
        assert_eq!(one.headers, [(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"))]);
        let (ReplyBody::Bytes(_, one), ReplyBody::Bytes(_, other)) = (one.body, other.body) else {
            panic!("the replies are not bytes");
        };
        assert!(one.len() < 1000 && std::ptr::eq(one.as_ptr(), other.as_ptr()));
        let pretty = answer.reply(ResponseFormat { pretty: true, gzip: true }).await;
        assert!(pretty.headers.is_empty() && matches!(pretty.body, ReplyBody::Json(_)));
    }

    #[tokio::test]
    async fn only_who_asks_the_same_with_the_same_rights_gets_the_answer_of_another() {
        let all = SharedAnswers::default();
        let first = all.join(TARGET, &caller("a"), Arc::new(Management));
        let same = all.join(TARGET, &caller("a"), Arc::new(Management));
        let others = [
            all.join("/v1/jobs?index=3&prefix=w", &caller("a"), Arc::new(Management)),
            all.join(TARGET, &caller("b"), Arc::new(Management)),
            all.join(TARGET, &caller(""), Arc::new(Management)),
            all.join(TARGET, &caller("a"), Arc::new(Nothing)),
        ];
        assert!(same.find(3).is_none());
        first.offer(7, &reply());
        let copy = same.find(3).unwrap().reply(ResponseFormat::default()).await;
        assert!(matches!(&copy.body, ReplyBody::Bytes(JSON, json) if json.starts_with(b"\"web\"")));
        assert_eq!(copy.meta, Some(Meta::write(5)));
        assert!(others.iter().all(|other| other.find(3).is_none()));
    }

    #[test]
    fn an_answer_serves_nobody_who_came_later_and_goes_with_the_last_who_asks() {
        let all = SharedAnswers::default();
        let first = all.join(TARGET, &caller("a"), Arc::new(Management));
        let second = all.join(TARGET, &caller("a"), Arc::new(Management));
        first.offer(7, &reply());
        drop(first);
        assert!(second.find(7).is_some());
        assert!(second.find(8).is_none());
        drop(second);
        assert!(all.0.lock().is_empty());
    }
}
