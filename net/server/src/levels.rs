//! Feature levels of the other servers: a leader asks them before it proposes what older versions do not know.
//!
//! ```text
//!  a command of a level that the state has used ──▶ proposed: no server of a lower level is in the group
//!  the first command of a level ──▶ every member is asked ──▶ all know it: proposed │ refused, naming who does not
//!  a member of a lower level than the state has used ──▶ taken out: it would go on with another state
//! ```
//! Limits: one round of questions at a time, at least every [`LOOK`] while this server leads; [`QUESTIONS`] may wait for
//! the next one. A member has [`ANSWER`] to answer.

use std::sync::Arc;
use std::time::Duration;

use control::levels::{self, LevelError, Member};
use futures::future::join_all;
use raft::{MemberStatus, ServerId};
use state::FEATURE_LEVEL;
use tokio::sync::{mpsc, oneshot, watch};

use crate::leader_call::Calls;
use crate::protocol::{PeerRequest, PeerResponse};
use crate::store::Store;

/// Longest time between two looks at the members.
const LOOK: Duration = Duration::from_secs(5);
/// The timeout for a member's answer.
const ANSWER: Duration = Duration::from_secs(1);
/// Questions that may wait; a further one waits for its place.
const QUESTIONS: usize = 64;

type Question = oneshot::Sender<Vec<Member>>;

/// Asks what every server of the group knows.
#[derive(Clone)]
pub(crate) struct Levels {
    store: Arc<Store>,
    questions: mpsc::Sender<Question>,
    common: watch::Receiver<u8>,
}

/// The questions that [`run`] answers, and the channel on which it publishes the level that all members know.
pub(crate) struct LevelRequests {
    questions: mpsc::Receiver<Question>,
    common: watch::Sender<u8>,
}

impl Levels {
    /// Creates the handle for asking, and the requests that [`run`] answers.
    pub(crate) fn new(store: Arc<Store>) -> (Self, LevelRequests) {
        let (questions, asked) = mpsc::channel(QUESTIONS);
        let (common, known) = watch::channel(0);
        (Self { store, questions, common: known }, LevelRequests { questions: asked, common })
    }

    /// Follows the feature level that every server of the group knows, as far as this server leads.
    pub(crate) fn watch(&self) -> watch::Receiver<u8> {
        self.common.clone()
    }

    /// Has the members asked soon: one of them was put back to an older version.
    pub(crate) fn look(&self) {
        // Where questions wait, a look is about to come anyway.
        let _ = self.questions.try_send(oneshot::channel().0);
    }

    /// Waits until every server of the group has said whether it knows `level`.
    ///
    /// # Errors
    /// Names one that does not, or that does not answer.
    pub(crate) async fn permit(&self, level: u8) -> Result<(), LevelError> {
        if level == 0 || level <= self.store.snapshot().level {
            return Ok(());
        }
        let (question, answer) = oneshot::channel();
        // Whoever does not take the question any more gives no answer either.
        let _ = self.questions.send(question).await;
        // Without an answer this server is about to end.
        let members = answer.await.map_err(|_| LevelError::Silent("this server".into()))?;
        levels::check(&members, level)
    }
}

/// Answers questions; ends with the server.
pub(crate) async fn run(calls: Calls, mut asked: LevelRequests) {
    let store = Arc::clone(&calls.local.store);
    let mut leading = calls.local.leading.clone();
    let mut saved = store.snapshot().level;
    loop {
        let mut questions = Vec::new();
        tokio::select! {
            Some(question) = asked.questions.recv() => questions.push(question),
            Ok(()) = leading.changed() => {}
            () = tokio::time::sleep(LOOK) => {}
        }
        while let Ok(question) = asked.questions.try_recv() {
            questions.push(question);
        }
        let used = store.snapshot().level;
        if saved < used {
            saved = used;
            keep_older_versions_out(&calls).await;
        }
        calls.local.review_conditions();
        let leads = *leading.borrow_and_update();
        let members = if leads || !questions.is_empty() { ask_all(&calls).await } else { Vec::new() };
        asked.common.send_if_modified(|known| std::mem::replace(known, levels::common(&members)) != *known);
        for question in questions {
            // Who asked may be gone.
            let _ = question.send(members.clone());
        }
        if leads {
            calls.local.report_clocks(members.len()).await;
        }
    }
}

/// Has a snapshot written that names its level: an older version that is started on this directory refuses it, instead of
/// leaving out what it does not know.
async fn keep_older_versions_out(calls: &Calls) {
    if let Err(error) = calls.consensus.trigger_snapshot().await {
        tracing::debug!(%error, "no snapshot follows the first use of a new feature");
    }
}

/// Asks every server of the group, this one included, and takes out who is too old for the state.
async fn ask_all(calls: &Calls) -> Vec<Member> {
    let members = calls.consensus.status().members;
    let answers = join_all(members.iter().map(|one| ask(calls, one))).await;
    let used = calls.local.store.snapshot().level;
    for (one, level) in members.iter().zip(&answers) {
        if level.is_some_and(|level| level < used) && *calls.local.leading.borrow() {
            take_out(calls, one.member.id, &one.member.info.name).await;
        }
    }
    let names = members.iter().map(|one| one.member.info.name.as_str().into());
    names.zip(answers).map(|(name, level)| Member { name, level }).collect()
}

/// Returns the level that a server knows; none if it does not answer.
pub(crate) async fn ask(calls: &Calls, one: &MemberStatus) -> Option<u8> {
    if one.member.id == calls.consensus.id() {
        return Some(FEATURE_LEVEL);
    }
    let hello = PeerRequest::Hello(calls.local.introduce());
    let address = calls.local.book.address_of(&one.member);
    let asked = calls.peer(&address, &hello);
    match tokio::time::timeout(ANSWER, asked).await {
        Ok(Ok(PeerResponse::Hello { this, .. })) if this.id == one.member.id.0 => {
            calls.local.hear(&this);
            Some(this.level)
        }
        _ => None,
    }
}

async fn take_out(calls: &Calls, id: ServerId, name: &str) {
    match calls.consensus.remove_server(id).await {
        Ok(()) => tracing::error!(
            server = name,
            "taken out of the group: its version of nomadctl is older than what this cluster uses; install the newer \
             version there again, and it joins by itself"
        ),
        Err(error) => {
            tracing::warn!(server = name, %error, "a server that is too old for this cluster cannot be taken out");
        }
    }
}
