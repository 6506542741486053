//! Somebody who follows a part of the state by blocking queries, through one server after another.
//!
//! Limits: looks only when it is woken, or when its server is switched off; what it knows in the end is therefore what it
//! was told.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;
use state::watch::{WatchKey, is_newer};
use state::{State, Table};

use super::call::LeaderClient;
use super::job;
use super::machine::ControlPlane;
use crate::subject::Site;

/// The interval at which it checks whether its server is still up.
const PERIOD: Duration = Duration::from_secs(1);
/// The number of those intervals for which a change may go untold. Only those with new entries count, since a server may be paused.
const MAX_UNTOLD: usize = 2;
/// The delay between an answer and the next query, in microseconds.
const PAUSE: std::ops::Range<u64> = 0..3_000;
/// The time it waits for a server that lags behind the previous one.
const BEHIND: Duration = Duration::from_millis(100);

/// A part of the state that can be followed.
#[derive(Clone, Copy)]
pub(crate) struct Part {
    pub(crate) name: &'static str,
    key: fn() -> WatchKey,
    /// The index of its newest record.
    pub(crate) newest: fn(&State) -> u64,
}

/// The parts of the state that are followed, each by one reader.
pub(crate) const PARTS: [Part; 5] = [
    Part {
        name: "the jobs",
        key: || WatchKey::Table(Table::Jobs),
        newest: |state| state.indexes.of(Table::Jobs),
    },
    Part {
        name: "the allocations",
        key: || WatchKey::Table(Table::Allocs),
        newest: |state| state.indexes.of(Table::Allocs),
    },
    Part {
        name: "the deployments",
        key: || WatchKey::Table(Table::Deployments),
        newest: |state| state.indexes.of(Table::Deployments),
    },
    Part {
        name: "one job",
        key: || WatchKey::Table(Table::Jobs),
        newest: |state| state.job(&job::key(0, 0)).map_or(0, |job| job.modify_index),
    },
    Part {
        name: "one node",
        key: || WatchKey::Table(Table::Nodes),
        newest: |state| state.node(testkit::node_id(0)).map_or(0, |node| node.modify_index),
    },
];

/// One reader.
pub(super) struct Reader {
    site: Arc<Site<ControlPlane>>,
    part: Part,
    /// The newest index that any server showed it.
    seen: u64,
}

impl Reader {
    pub(super) const fn new(site: Arc<Site<ControlPlane>>, part: Part) -> Self {
        Self { site, part, seen: 0 }
    }

    /// Reads until the virtual time `end`.
    pub(super) async fn run(mut self, end: Duration) {
        while self.goes_on(end) {
            let server = self.site.stage.random(|random| random.pick(0..self.site.hosts.len() as u64));
            if let Some(leader) = LeaderClient::to(&self.site, server as usize) {
                self.follow(&leader, end).await;
            }
            SimRuntime::sleep(BEHIND).await;
        }
    }

    fn goes_on(&self, end: Duration) -> bool {
        self.site.stage.now() < end && !self.site.stage.oracle().failed()
    }

    /// Asks one server again and again, until it is switched off or turns out to be behind.
    async fn follow(&mut self, leader: &LeaderClient, end: Duration) {
        let Some(machine) = self.site.hosts[leader.server].machine() else { return };
        let keys = [(self.part.key)()];
        while leader.is_open() && self.goes_on(end) {
            let state = machine.subject().snapshot();
            if state.index < self.seen {
                return;
            }
            self.seen = state.index;
            self.site.ledger.saw(self.part.name, (self.part.newest)(&state));
            let pause = self.site.stage.random(|random| random.micros(PAUSE));
            SimRuntime::sleep(pause).await;
            let mut woken = machine.subject().watching.register(&keys);
            if is_newer(&machine.subject().snapshot(), &state, &keys) {
                continue;
            }

            let mut untold = BTreeSet::new();
            while SimRuntime::timeout(PERIOD, &mut woken).await.is_err() {
                if !leader.is_open() || !self.goes_on(end) {
                    return;
                }
                let newest = machine.subject().snapshot();
                untold.extend(is_newer(&newest, &state, &keys).then_some(newest.index));
                if untold.len() > MAX_UNTOLD {
                    self.site.stage.oracle().violation(format!(
                        "server {} does not wake a query for {} that waits at index {}",
                        leader.server, self.part.name, state.index
                    ));
                }
            }
        }
    }
}
