//! The gauges that alarms are made of: is there a leader, who answers, which certificate ends.
//!
//! `nomadctl help production` lists them with the limits to alarm on.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use conditions::Conditions;
use model::{DeploymentStatus, NodeStatus};
use server::Server;
use telemetry::metrics::Gauges;
use wire::ca::Expiry;

use crate::contact::contact_of;

/// The group of servers as this one sees it, and the clients.
pub(crate) fn of_server(server: &Server, all: &mut Gauges) {
    let status = server.view().status;
    all.count("nomad.raft.has_leader", usize::from(contact_of(server).known_leader));
    // A leader counts the time since a majority answered, any other server the time since it heard the leader.
    if let Some(ago) = status.quorum_acked.or(status.leader_heard) {
        all.add("nomad.raft.leader.lastContact", milliseconds(ago));
    }
    if let Some(health) = server.health() {
        all.count("nomad.autopilot.healthy", usize::from(health.healthy));
        all.count("nomad.autopilot.failure_tolerance", health.failure_tolerance);
        // Dashboards know both spellings.
        all.count("nomad.nomad.autopilot.healthy", usize::from(health.healthy));
        all.count("nomad.nomad.autopilot.failure_tolerance", health.failure_tolerance);
    }
    let state = server.snapshot();
    let mut nodes: Vec<(NodeStatus, u32)> = NodeStatus::ALL.iter().map(|status| (*status, 0)).collect();
    for node in state.nodes() {
        if let Some((_, count)) = nodes.iter_mut().find(|(status, _)| *status == node.status) {
            *count += 1;
        }
    }
    for (status, count) in nodes {
        all.add_of("nomad.nomad.nodes", &[("status", status.as_str())], f64::from(count));
    }
    let failed = state.deployments().filter(|one| one.status == DeploymentStatus::Failed).count();
    all.count("nomad.nomad.deployment.failed", failed);
}

/// Seconds until each certificate of the `tls` block ends; negative for one that has.
pub(crate) fn of_certificates(certificates: &[Expiry], all: &mut Gauges) {
    let now = SystemTime::now().into();
    for expiry in certificates {
        let seconds = expiry.at.since(now).0 / 1_000_000_000;
        let seconds = i32::try_from(seconds).unwrap_or(i32::MAX);
        all.add_of("nomad.tls.certificate_expires_in", &[("file", expiry.setting)], f64::from(seconds));
    }
}

/// Adds the number of lasting failures, in all and by kind.
pub(crate) fn of_conditions<'a>(registries: impl Iterator<Item = &'a Conditions>, all: &mut Gauges) {
    let mut by_kind: BTreeMap<&str, u32> = BTreeMap::new();
    for condition in registries.flat_map(Conditions::list) {
        *by_kind.entry(condition.kind.as_str()).or_default() += 1;
    }

    all.add("nomad.agent.conditions", f64::from(by_kind.values().sum::<u32>()));
    for (kind, count) in by_kind {
        all.add_of("nomad.agent.condition", &[("kind", kind)], f64::from(count));
    }
}

fn milliseconds(time: Duration) -> f64 {
    time.as_secs_f64() * 1_000.0
}
