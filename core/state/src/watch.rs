//! Watchers and the changes that they wait for. Pure bookkeeping: the shell owns the tasks and wakes them.
//!
//! To wait without missing anything: read the state, [`Watches::register`], ask [`is_newer`] of the newest state, then
//! sleep until the ticket fires or the deadline passes, and [`Watches::cancel`] in the latter case. A ticket fires once
//! and is gone.
//!
//! Bounds: [`Watches::new`] sets how many tickets there may be; a ticket has at most [`MAX_KEYS`] keys.

use std::collections::{BTreeMap, BTreeSet};

use model::{EvalId, VariableKey};

use crate::{Change, Indexes, News, State, Table};

/// Keys of one ticket at most; whoever needs more waits for the table.
pub const MAX_KEYS: usize = 64;

/// A part of the state that can be watched.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum WatchKey {
    /// Any change of a table.
    Table(Table),
    /// An evaluation.
    Eval(EvalId),
    /// A variable.
    Variable(VariableKey),
}

impl From<Table> for WatchKey {
    fn from(table: Table) -> Self {
        Self::Table(table)
    }
}

/// One who waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(u64);

/// The reason for refusing a new watch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RegisterError {
    /// There are too many tickets.
    #[error("{limit} watches are registered already")]
    Full {
        /// The maximum number of watches.
        limit: usize,
    },
    /// The ticket would have too many keys.
    #[error("a watch has at most {MAX_KEYS} keys")]
    TooManyKeys,
}

/// The registry of waiters and the keys that they watch.
#[derive(Debug, Clone)]
pub struct Watches {
    limit: usize,
    next: u64,
    tickets: BTreeMap<Ticket, Vec<WatchKey>>,
    waiting: BTreeMap<WatchKey, BTreeSet<Ticket>>,
    /// The tables as of the last call of [`Watches::catch_up`].
    indexes: Indexes,
}

impl Watches {
    /// Nobody waits; at most `limit` may.
    #[must_use]
    pub fn new(limit: usize) -> Self {
        let (tickets, waiting) = (BTreeMap::new(), BTreeMap::new());
        Self { limit, next: 0, tickets, waiting, indexes: Indexes::default() }
    }

    /// Returns the number of waiters.
    #[must_use]
    pub fn len(&self) -> usize {
        self.tickets.len()
    }

    /// Whether nobody waits.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.tickets.is_empty()
    }

    /// Waits for a change of any of `keys`.
    ///
    /// # Errors
    /// [`RegisterError`] when a bound is reached; nothing is registered then.
    pub fn register(&mut self, keys: Vec<WatchKey>) -> Result<Ticket, RegisterError> {
        if self.tickets.len() >= self.limit {
            return Err(RegisterError::Full { limit: self.limit });
        }
        if keys.len() > MAX_KEYS {
            return Err(RegisterError::TooManyKeys);
        }
        let ticket = Ticket(self.next);
        self.next += 1;
        for key in &keys {
            self.waiting.entry(key.clone()).or_default().insert(ticket);
        }
        self.tickets.insert(ticket, keys);
        Ok(ticket)
    }

    /// Waits no longer. Does nothing if the ticket fired.
    pub fn cancel(&mut self, ticket: Ticket) {
        for key in self.tickets.remove(&ticket).unwrap_or_default() {
            if let Some(tickets) = self.waiting.get_mut(&key) {
                tickets.remove(&ticket);
                if tickets.is_empty() {
                    self.waiting.remove(&key);
                }
            }
        }
    }

    /// Fires the tickets that wait for anything that is new in `state`, all where it is not known what that is, and
    /// forgets them.
    pub fn catch_up(&mut self, state: &State, news: &News) -> Vec<Ticket> {
        let before = std::mem::replace(&mut self.indexes, state.indexes);
        if news.incomplete {
            self.waiting.clear();
            return std::mem::take(&mut self.tickets).into_keys().collect();
        }
        let mut fired: Vec<Ticket> =
            news.applied.iter().flat_map(|applied| self.notify(&applied.changes)).collect();
        // A table's index says for certain that it changed.
        let tables = Table::ALL.into_iter().filter(|&table| self.indexes.of(table) != before.of(table));
        let tables: Vec<Change> = tables.map(Change::Table).collect();
        fired.extend(self.notify(&tables));
        fired
    }

    /// Fires the tickets that wait for any of the changes, in order of registration, and forgets them.
    pub fn notify(&mut self, changes: &[Change]) -> Vec<Ticket> {
        let mut fired = BTreeSet::new();
        for change in changes {
            if self.waiting.is_empty() {
                break;
            }
            each_key(change, |key| {
                let Some(tickets) = self.waiting.remove(&key) else { return };
                fired.extend(tickets);
            });
        }
        for ticket in &fired {
            self.cancel(*ticket);
        }
        fired.into_iter().collect()
    }
}

/// Whether one of `keys` may be newer in `newest` than in `seen`.
#[must_use]
pub fn is_newer(newest: &State, seen: &State, keys: &[WatchKey]) -> bool {
    newest.restored != seen.restored
        || keys.iter().any(|key| {
            if let WatchKey::Table(table) = key {
                newest.indexes.of(*table) > seen.indexes.of(*table)
            } else {
                newest.index > seen.index
            }
        })
}

/// Every key that a change concerns.
fn each_key(change: &Change, mut found: impl FnMut(WatchKey)) {
    let table = match change {
        Change::Table(table) => *table,
        Change::Job(_) | Change::JobRemoved(_) => Table::Jobs,
        Change::Summary(_) => Table::JobSummaries,
        Change::Node(_) | Change::NodeRemoved(_) => Table::Nodes,
        Change::Eval(id) | Change::EvalRemoved(id) => {
            found(WatchKey::Eval(*id));
            Table::Evals
        }
        Change::Alloc { .. } | Change::AllocRemoved { .. } | Change::Rebalance => Table::Allocs,
        Change::Deployment(_) | Change::DeploymentRemoved(_) => Table::Deployments,
        Change::Service(_) => Table::Services,
        Change::Namespace(_) => Table::Namespaces,
        Change::NodePool(_) => Table::NodePools,
        Change::Variable(key) => {
            found(WatchKey::Variable(key.clone()));
            Table::Variables
        }
        Change::LockRenewed(_) | Change::RestartDue(_) => return,
        Change::Config => Table::Config,
        Change::Acl(change) => change.table(),
        Change::Volume(_) => Table::Volumes,
        Change::Quota(_) => Table::Quotas,
        Change::CsiVolume(_) => Table::CsiVolumes,
    };
    found(WatchKey::Table(table));
}
