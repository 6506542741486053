//! The services that the Consul agent of this host is to have, and those that it was told of.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::{Duration, Instant};

use integrations::KeptConnection;
use model::{AllocId, IdentityName, Name, ServiceInstance};
use parking_lot::Mutex;
use serde_json::{Map, Value};
use tokio::sync::{Notify, watch};

use super::consul_queries::SharedQueries;
use super::consul_tokens::ConsulTokens;
use crate::state_db::StateDb;

/// The shortest time after which an unchanged result of a script is sent again.
const MIN_REFRESH: Duration = Duration::from_secs(15);
/// How long a script's last result outlives the agent. Consul notices a dead host by itself.
const AGENT_DOWNTIME: Duration = Duration::from_mins(10);

/// The services that the Consul agent should have, and those already registered with it.
#[derive(Debug, Default)]
pub(crate) struct Consul {
    pub(crate) wanted: Mutex<HashMap<AllocId, Vec<ConsulService>>>,
    pub(crate) changed: Notify,
    /// The revisions of services that Consul has accepted, and for whose script checks it has good results.
    pub(crate) served: watch::Sender<HashSet<Name>>,
    /// The results of the checks that Consul runs, by their ids there. Empty while it is unreachable.
    pub(crate) results: watch::Sender<HashMap<Name, ProbeResult>>,
    /// Carries registrations and results, so that templates cannot crowd them out.
    pub(crate) connection: KeptConnection,
    pub(crate) queries: SharedQueries,
    pub(crate) tokens: ConsulTokens,
    pub(crate) told: tokio::sync::Mutex<RegisteredState>,
}

/// The parts of a service that only Consul stores.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct OfConsul {
    /// A digest of the whole service with its checks.
    pub(crate) revision: Name,
    /// The task that hears of problems.
    pub(crate) task: Name,
    /// Metadata.
    pub(crate) meta: BTreeMap<String, String>,
    /// Further addresses by name, with their ports.
    pub(crate) addresses: BTreeMap<String, (String, u16)>,
    /// Weights in the answers of its DNS: while passing, and while warning.
    pub(crate) weights: Option<(i64, i64)>,
    /// Lets others change the tags.
    pub(crate) enable_tag_override: bool,
    /// Its role in the mesh; empty for a plain service.
    pub(crate) kind: String,
    /// The identity that it logs in with; without one the agent's token is used.
    pub(crate) identity: Option<IdentityName>,
}

/// A service with its checks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ConsulService {
    pub(crate) instance: ServiceInstance,
    pub(crate) rest: OfConsul,
    pub(crate) checks: Vec<WantedCheck>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct WantedCheck {
    pub(crate) id: Name,
    pub(crate) name: Name,
    /// Whether the health of the allocation depends on it.
    pub(crate) counts: bool,
    /// Its status before its first run.
    pub(crate) initial: Status,
    pub(crate) notes: Name,
    /// The longest time between two results.
    pub(crate) period: Duration,
    /// The fields that have Consul run it; none for a script, whose results go to a TTL check.
    pub(crate) probe: Option<Map<String, Value>>,
}

impl WantedCheck {
    /// Returns the time for which Consul considers a script's result valid.
    pub(crate) fn ttl(&self) -> Duration {
        self.refresh_interval().saturating_mul(3).saturating_add(AGENT_DOWNTIME)
    }

    /// Returns the time after which an unchanged result is sent again.
    pub(crate) fn refresh_interval(&self) -> Duration {
        self.period.max(MIN_REFRESH)
    }
}

/// The status of a check in Consul, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Status {
    Passing,
    Warning,
    Critical,
}

impl Status {
    /// Takes any unknown word for critical.
    pub(crate) fn from_word(word: &str) -> Self {
        [Self::Passing, Self::Warning]
            .into_iter()
            .find(|status| status.as_str() == word)
            .unwrap_or(Self::Critical)
    }

    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Passing => "passing",
            Self::Warning => "warning",
            Self::Critical => "critical",
        }
    }
}

/// The latest result of a check that Consul runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ProbeResult {
    pub(crate) status: Status,
    pub(crate) output: String,
}

/// A service that the agent refuses.
#[derive(Debug)]
pub(crate) struct Refusal {
    /// The refused registration; none for a refused deregistration.
    pub(crate) wanted: Option<ConsulService>,
    pub(crate) wait: Duration,
    pub(crate) next: Instant,
}

#[derive(Debug, Default)]
pub(crate) struct RegisteredState {
    /// By the ids of services; none of what an earlier client registered.
    pub(crate) services: BTreeMap<Name, Option<ConsulService>>,
    pub(crate) refused: HashMap<Name, Refusal>,
    /// The time at which Consul last began to run each service's checks: at its registration, or after a restart.
    pub(crate) checked_since: HashMap<Name, Instant>,
    /// The last report to each TTL check.
    pub(crate) checks: HashMap<Name, (Status, Instant)>,
    pub(crate) looked: Option<Instant>,
    /// The time at which this client first reached the agent.
    pub(crate) first_look: Option<Instant>,
}

impl Consul {
    /// Starts with the tokens that an earlier agent has recorded.
    pub(crate) fn new(db: &StateDb) -> Self {
        Self { tokens: ConsulTokens::load(db), ..Self::default() }
    }
}
