//! The gauges of an agent, by Nomad's names: what its process uses and what its state says.

use std::collections::BTreeMap;

use agent_config::{AgentConfig, TelemetrySection};
use client::Client;
use model::{EvalStatus, GroupAsk, ServiceHealth};
use server::Server;
use state::State;
use telemetry::metrics::{Gauge, Gauges};
use wire::ca::Expiry;

use crate::{alarm_gauges, client_gauges, queue_gauges};

/// Jobs without room that have gauges of their own; the sums cover all.
const MAX_BLOCKED_JOBS: usize = 1_000;

/// Reads the wanted gauges of the process and its running parts.
pub(crate) async fn live(
    config: &AgentConfig,
    certificates: &[Expiry],
    server: Option<&Server>,
    client: Option<&Client>,
) -> Vec<Gauge> {
    let telemetry = &config.telemetry;
    let host = host_label(config);
    let mut all = Gauges::with_labels(host.clone());
    process(&mut all);
    alarm_gauges::of_certificates(certificates, &mut all);
    alarm_gauges::of_conditions(
        server.map(Server::conditions).into_iter().chain(client.map(Client::conditions)),
        &mut all,
    );
    if let Some(server) = server {
        of_server(server, &mut all).await;
    }
    let mut found = all.into_vec();
    if let Some(client) = client {
        found.extend(client_gauges::gauges(client, server, telemetry, &host).await);
    }
    found.retain(|gauge| telemetry.shows(&gauge.series.name));
    found
}

/// Reads the wanted gauges that take a scan of the state.
pub(crate) fn of_state(config: &AgentConfig, server: &Server) -> Vec<Gauge> {
    let mut all = Gauges::with_labels(host_label(config));
    alarm_gauges::of_server(server, &mut all);
    // Dashboards add these up over all servers, so only one may show them.
    if server.view().leading {
        of_jobs(&server.snapshot(), &config.telemetry, &mut all);
    }

    let mut found = all.into_vec();
    found.retain(|gauge| config.telemetry.shows(&gauge.series.name));
    found
}

/// The label that names the host, unless the configuration leaves it out.
pub(crate) fn host_label(config: &AgentConfig) -> Vec<(&'static str, String)> {
    let telemetry = &config.telemetry;
    match (telemetry.disable_hostname, telemetry.use_node_name) {
        (true, _) => Vec::new(),
        (false, true) => vec![("host", config.name.clone())],
        (false, false) => vec![("host", crate::host::names::host_name())],
    }
}

#[expect(clippy::cast_precision_loss, reason = "a gauge is a float; these are far below 2^53")]
pub(crate) fn float(number: u64) -> f64 {
    number as f64
}

/// Adds the resource usage of this process.
fn process(all: &mut Gauges) {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let field = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().next()?.parse::<u64>().ok()
    };
    all.add("nomad.runtime.sys_bytes", float(field("VmRSS:").unwrap_or(0) * 1024));
    all.add("nomad.runtime.alloc_bytes", float(field("RssAnon:").unwrap_or(0) * 1024));
    all.add("nomad.runtime.num_threads", float(field("Threads:").unwrap_or(0)));
    // What is for this runtime what a goroutine is for Go's.
    all.count("nomad.runtime.num_goroutines", tokio::runtime::Handle::current().metrics().num_alive_tasks());
    all.count("nomad.runtime.num_fds", std::fs::read_dir("/proc/self/fd").map_or(0, Iterator::count));
}

/// Consensus and, on the leader, what waits.
async fn of_server(server: &Server, all: &mut Gauges) {
    let view = server.view();
    let number = |number: Option<u64>| float(number.unwrap_or(0));
    all.add("nomad.raft.appliedIndex", number(view.status.applied));
    all.add("nomad.raft.commitIndex", number(view.status.committed));
    all.add("nomad.raft.lastIndex", number(view.status.last_log));
    all.add("nomad.raft.last_index", number(view.status.last_log));
    all.add("nomad.state.snapshotIndex", float(server.snapshot().index));
    all.add("nomad.raft.term", float(view.status.term));
    all.count("nomad.raft.peers", view.status.members.len());
    all.add("nomad.raft.is_leader", f64::from(u8::from(view.leading)));
    let busy = server.stats().await;
    all.count("nomad.nomad.broker.total_ready", busy.ready_evals);
    all.count("nomad.nomad.broker.total_pending", busy.tracked_evals.saturating_sub(busy.ready_evals));
    all.count("nomad.nomad.broker.total_unacked", busy.outstanding_evals);
    let waiting = busy.tracked_evals.saturating_sub(busy.ready_evals + busy.outstanding_evals);
    all.count("nomad.nomad.broker.total_waiting", waiting);
    all.count("nomad.nomad.blocked_evals.total_blocked", busy.blocked_evals);
    all.count("nomad.nomad.plan.queue_depth", busy.queued_plans);
    all.count("nomad.nomad.heartbeat.active", busy.alive_nodes);
    all.count("nomad.nomad.deployment.active", busy.deployments);
    queue_gauges::of_accounts(&server.accounts().await, all);
}

/// Adds the resources requested by allocations that cannot be placed.
fn of_blocked(state: &State, all: &mut Gauges) {
    let mut asks: BTreeMap<(&str, &str), (u64, u64)> = BTreeMap::new();
    let (mut escaped, mut over_quota) = (0, 0);
    for eval in state.evals().filter(|eval| eval.status == EvalStatus::Blocked) {
        escaped += usize::from(eval.escaped);
        over_quota += usize::from(!eval.quota.is_empty());
        let Some(job) = state.job(&eval.job) else { continue };
        let (cpu, memory) = asks.entry((job.namespace.as_str(), job.id.as_str())).or_default();
        for (group, metric) in &eval.failed {
            let Some(ask) = job.group(group).map(GroupAsk::of) else { continue };
            let count = u64::from(metric.coalesced_failures) + 1;
            *cpu += count * ask.cpu_mhz;
            *memory += count * ask.memory_mb;
        }
    }
    all.count("nomad.nomad.blocked_evals.total_escaped", escaped);
    all.count("nomad.nomad.blocked_evals.total_quota_limit", over_quota);
    all.add("nomad.nomad.blocked_evals.cpu", float(asks.values().map(|(cpu, _)| cpu).sum()));
    all.add("nomad.nomad.blocked_evals.memory", float(asks.values().map(|(_, memory)| memory).sum()));
    for ((namespace, job), (cpu, memory)) in asks.into_iter().take(MAX_BLOCKED_JOBS) {
        let labels = [("namespace", namespace), ("job", job)];
        all.add_of("nomad.nomad.blocked_evals.job.cpu", &labels, float(cpu));
        all.add_of("nomad.nomad.blocked_evals.job.memory", &labels, float(memory));
    }
}

/// Adds the instances of each service by health.
fn of_services(state: &State, all: &mut Gauges) {
    let mut counts: BTreeMap<(&str, &str), BTreeMap<ServiceHealth, u64>> = BTreeMap::new();
    for (namespace, name, id) in state.service_names() {
        let Some(alloc) = state.alloc(id) else { continue };
        for service in state.services_of_alloc(id).iter().filter(|service| service.instance.name == *name) {
            let health = state.service_health(alloc, &service.instance);
            *counts.entry((namespace, name)).or_default().entry(health).or_default() += 1;
        }
    }

    for ((namespace, name), counts) in counts {
        for health in ServiceHealth::ALL {
            let labels = [("namespace", namespace), ("service", name), ("health", health.as_str())];
            all.add_of(
                "nomad.nomad.service.instances",
                &labels,
                float(counts.get(health).copied().unwrap_or(0)),
            );
        }
    }
}

/// Adds the counts of jobs and of their allocations by status.
fn of_jobs(state: &State, telemetry: &TelemetrySection, all: &mut Gauges) {
    of_blocked(state, all);
    queue_gauges::of_queue(state, all);
    of_services(state, all);
    for (status, name) in [
        ("pending", "nomad.nomad.job_status.pending"),
        ("running", "nomad.nomad.job_status.running"),
        ("dead", "nomad.nomad.job_status.dead"),
    ] {
        all.count(name, state.jobs().filter(|job| job.status == status).count());
    }
    for job in state.jobs() {
        if telemetry.disable_dispatched_job_summary && job.dispatched {
            continue;
        }
        let Some(summary) = state.job_summary(&job.key()) else { continue };
        for (group, counts) in summary.groups.iter() {
            let labels =
                [("job", job.id.as_str()), ("task_group", &**group), ("namespace", job.namespace.as_str())];
            for (name, count) in [
                ("nomad.nomad.job_summary.queued", counts.queued),
                ("nomad.nomad.job_summary.complete", counts.complete),
                ("nomad.nomad.job_summary.failed", counts.failed),
                ("nomad.nomad.job_summary.running", counts.running),
                ("nomad.nomad.job_summary.starting", counts.starting),
                ("nomad.nomad.job_summary.lost", counts.lost),
                ("nomad.nomad.job_summary.unknown", counts.unknown),
            ] {
                all.add_of(name, &labels, f64::from(count));
            }
        }
    }
}
