//! The conditions and clocks of the other servers, which they tell whenever they introduce themselves.
//!
//! Limits: the leader hears from all of them every few seconds, and a follower from the leader.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use conditions::{AgentCondition, ConditionKind, Conditions};
use parking_lot::Mutex;

use crate::Server;
use crate::peers::Local;
use crate::protocol::Introduction;
use crate::seed::now;
use crate::shell::Input;

/// The time for which a server's word counts.
const FRESH_FOR: Duration = Duration::from_secs(20);

/// By the server's name.
#[derive(Default)]
pub(crate) struct PeerConditions(Mutex<BTreeMap<String, Heard>>);

struct Heard {
    at: Instant,
    conditions: Vec<AgentCondition>,
    has_other_date: bool,
}

impl Local {
    /// Takes note of an introduction that has just arrived.
    pub(crate) fn hear(&self, other: &Introduction) {
        let is_member = self.consensus.status().members.iter().any(|known| known.member.id.0 == other.id);
        if !is_member || other.id == self.this.id {
            return;
        }

        let has_other_date =
            self.conditions.compare_clocks(&clock_subject(&other.name), other.now.unwrap_or_default());
        if has_other_date {
            telemetry::metrics::count("nomad.server.clock_mismatch", 1);
        }
        let heard = Heard { at: Instant::now(), conditions: other.conditions.clone(), has_other_date };
        self.peer_conditions.0.lock().insert(other.name.clone(), heard);
    }

    /// Tells the control loop whether half of a group of so many servers have another date than this one.
    pub(crate) async fn report_clocks(&self, servers: usize) {
        let against = self.peer_conditions.0.lock().values().filter(|heard| heard.has_other_date).count();
        self.inputs.send(Input::ClocksCompared { is_outvoted: 2 * against >= servers }).await;
    }

    /// Forgets the servers that have not been heard lately, and compares the state's date with this host's.
    pub(crate) fn review_conditions(&self) {
        for (name, _) in
            self.peer_conditions.0.lock().extract_if(.., |_, heard| heard.at.elapsed() > FRESH_FOR)
        {
            self.conditions.retain(ConditionKind::Clock, |subject| subject != clock_subject(&name));
        }

        let date = self.store.snapshot().now;
        let failure = (date.since(now()) > model::CLOCK_SKEW).then(|| {
            format!("the cluster has writes dated {date}, so deadlines wait; its leader corrects that if its own clock is right and all servers run 0.4 or later")
        });
        self.conditions.report(ConditionKind::Clock, "state", failure);
    }
}

fn clock_subject(name: &str) -> String {
    format!("server {name}")
}

impl Server {
    /// Returns the registry of its lasting failures.
    #[must_use]
    pub fn conditions(&self) -> &Conditions {
        &self.inner.calls.local.conditions
    }

    /// Returns the conditions that other servers have told it of, each with that server's name.
    #[must_use]
    pub fn peer_conditions(&self) -> Vec<(String, AgentCondition)> {
        let heard = self.inner.calls.local.peer_conditions.0.lock();
        heard
            .iter()
            .flat_map(|(name, heard)| {
                heard.conditions.iter().map(|condition| (name.clone(), condition.clone()))
            })
            .collect()
    }
}
