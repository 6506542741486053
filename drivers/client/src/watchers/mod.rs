//! Watchers of what a task's templates read from Consul and Vault: one for each distinct need, shared by all templates.
//!
//! A watcher keeps its last response when a request fails, so that an outage changes no file. Limits: [`MAX_WATCHERS`]
//! for a task; their responses count against a memory [`Budget`].

mod certificate;
mod consul;
mod kv;
mod registry;
#[cfg(test)]
mod tests;
mod vault;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use integrations::{Backoff, Budget, LimitError, RemoteError, Reservation};
use render::{Need, NeedValue};
use serde_json::Value;
pub(crate) use vault::read as read_secret;

use crate::background::Background;
use crate::shared::Shared;
use crate::shared::access::Access;
use crate::shared::watchers::{Entry, Problem, Table, certificate_file};

const MAX_WATCHERS: usize = 1_000;
/// The pause after a response that did not fit. A quick retry could hide that error from the task behind another.
const OVER_LIMIT_PAUSE: Duration = Duration::from_mins(1);

/// All that the watchers knew at one moment.
#[derive(Default)]
pub(crate) struct Snapshot {
    pub(crate) answers: BTreeMap<Need, NeedValue>,
    pub(crate) problems: BTreeMap<Need, Problem>,
    pub(crate) version: u64,
    /// Covers the answers.
    pub(crate) memory: Vec<Arc<Reservation>>,
}

/// A need whose response has exceeded a memory limit.
pub(crate) struct OverLimit {
    pub(crate) need: Need,
    pub(crate) limit: LimitError,
}

/// Whether a need is answered by a watcher.
pub(crate) const fn is_watched(need: &Need) -> bool {
    matches!(need, Need::Consul(_) | Need::Vault(_))
}

/// Starts the watchers that are missing, and waits until each has made its first attempt or one exceeds a limit.
/// `rendered` has the present content of the files that certificates are for.
pub(crate) async fn observe(
    shared: &Arc<Shared>,
    access: &Arc<Access>,
    needs: &BTreeSet<Need>,
    rendered: &BTreeMap<Need, String>,
) -> Result<Snapshot, OverLimit> {
    let mut snapshot = Snapshot::default();
    access.watchers.0.send_if_modified(|table| {
        for need in needs.iter().filter(|need| is_watched(need)) {
            if table.entries.contains_key(need) {
                continue;
            }
            if let Some(reason) = refusal(shared, access, table, need) {
                snapshot.answers.insert(need.clone(), NeedValue::Refused(reason));
                continue;
            }
            // Beside another watcher for the same file, the certificate in it was issued for other arguments.
            let is_first = |_: &&String| {
                table.entries.keys().all(|other| certificate_file(other) != certificate_file(need))
            };
            let existing = rendered.get(need).filter(is_first).cloned();
            let watcher =
                Watcher { shared: Arc::clone(shared), access: Arc::clone(access), need: need.clone() };
            let watcher = Background::spawn(watcher.run(existing));
            table.entries.insert(need.clone(), Entry { answer: None, memory: None, problem: None, watcher });
        }
        false
    });
    let attempted = |table: &Table| {
        needs.iter().filter_map(|need| table.entries.get(need)).all(|entry| entry.answer.is_some())
            || table.entries.values().any(|entry| entry.exceeded_limit().is_some())
    };
    let mut over_limit = None;
    if let Ok(table) = access.watchers.0.subscribe().wait_for(attempted).await {
        snapshot.version = table.version;
        for (need, entry) in &table.entries {
            snapshot.answers.extend(entry.answer.clone().map(|answer| (need.clone(), answer)));
            snapshot.problems.extend(entry.problem.clone().map(|problem| (need.clone(), problem)));
            snapshot.memory.extend(entry.memory.clone());
            if let Some(limit) = entry.exceeded_limit() {
                over_limit = Some(OverLimit { need: need.clone(), limit });
            }
        }
    }

    let Some(over_limit) = over_limit else { return Ok(snapshot) };
    release_memory(access);
    Err(over_limit)
}

/// Stops the watchers of a task that is over a limit, so that its next attempt fetches only what it still needs. Those
/// of secrets that fit stay, since they renew leases.
fn release_memory(access: &Access) {
    access.watchers.0.send_if_modified(|table| {
        table
            .entries
            .retain(|need, entry| matches!(need, Need::Vault(_)) && entry.exceeded_limit().is_none());
        false
    });
}

fn budget(shared: &Shared, access: &Access) -> Budget {
    Budget { task: access.response_memory.clone(), node: shared.throttles.response_memory.clone() }
}

/// Goes on renewing the leases of an earlier agent. That cannot wait for a rendering, which may be held up by an outage
/// of something else.
pub(crate) async fn resume(shared: &Arc<Shared>, access: &Arc<Access>) {
    // The next rendering reports an exceeded limit.
    let _ = observe(shared, access, &vault::recorded(access), &BTreeMap::new()).await;
}

/// Returns the reason why a need cannot be watched, if any.
fn refusal(shared: &Shared, access: &Access, table: &Table, need: &Need) -> Option<String> {
    Some(match (need, &shared.vault) {
        _ if table.closed => "the task has ended".to_owned(),
        _ if table.entries.len() >= MAX_WATCHERS => {
            format!("a task may make at most {MAX_WATCHERS} different queries")
        }
        (Need::Consul(query), _) if shared.config.consul.is_none() && !registry::can_answer(query) => {
            registry::NO_CONSUL.to_owned()
        }
        (Need::Vault(_), None) => "this client has no Vault".to_owned(),
        (Need::Vault(_), Some(vault)) if access.vault(vault).is_none() => {
            "the task has no vault block".to_owned()
        }
        _ => return None,
    })
}

/// Stops the watchers that a pass over all templates did not use. Secrets are kept unless the pass was complete: they
/// may be in a branch that it did not reach.
pub(crate) fn prune(access: &Access, needs: &BTreeSet<Need>, complete: bool) {
    access.watchers.0.send_if_modified(|table| {
        let may_return = |need: &Need, entry: &Entry| {
            !complete && matches!(need, Need::Vault(_)) && entry.problem.is_none()
        };
        table.entries.retain(|need, entry| needs.contains(need) || may_return(need, entry));
        false
    });
    if complete {
        vault::forget_others(access, needs);
    }
}

/// The watcher of one need.
struct Watcher {
    shared: Arc<Shared>,
    access: Arc<Access>,
    need: Need,
}

impl Watcher {
    async fn run(self, rendered: Option<String>) {
        if let Need::Consul(query) = &self.need {
            match self.shared.config.consul {
                Some(_) => consul::watch(&self, query).await,
                None => registry::watch(&self, query).await,
            }
        } else if let Need::Vault(query) = &self.need {
            vault::watch(&self, query, rendered).await;
        }
    }

    /// Changes this watcher's entry, unless it was stopped a moment ago; `change` says whether there is news.
    fn update(&self, change: impl FnOnce(&mut Entry) -> bool) {
        self.access.watchers.0.send_if_modified(|table| {
            let own =
                table.entries.get_mut(&self.need).filter(|entry| entry.watcher.0.id() == tokio::task::id());
            let changed = own.is_some_and(change);
            table.version += u64::from(changed);
            changed
        });
    }

    fn publish(&self, response: Arc<Value>, memory: Option<Arc<Reservation>>) {
        let answer = Some(NeedValue::Json(response));
        self.update(|entry| {
            // An equal answer is dropped, so that the task's snapshot goes on sharing the old one.
            let is_new = entry.answer != answer;
            if is_new {
                (entry.answer, entry.memory) = (answer, memory);
            }
            entry.problem.take().is_some() || is_new
        });
    }

    /// Reports the first error of a kind and the last attempt, then waits until the next attempt is due.
    async fn failed(&self, backoff: &mut Backoff, error: RemoteError) {
        let pause = match error {
            RemoteError::TooLarge(_) => OVER_LIMIT_PAUSE,
            RemoteError::Unavailable(_) | RemoteError::Refused { .. } => backoff.failed(&error),
        };
        let problem = Problem { error, is_final: backoff.is_exhausted() };
        let kind = |problem: &Problem| {
            (std::mem::discriminant(&problem.error), problem.error.status(), problem.is_final)
        };
        self.update(|entry| {
            entry.answer.get_or_insert(NeedValue::Missing);
            let is_new = entry.problem.as_ref().map(kind) != Some(kind(&problem));
            if is_new {
                entry.problem = Some(problem);
            }
            is_new
        });
        tokio::time::sleep(pause).await;
    }
}
