//! The gauges of a client, by Nomad's names: its node, its host and its tasks.

use agent_config::TelemetrySection;
use client::{AllocStats, AllocWait, Client, HostStats, LocalAlloc, TaskUsage, Traffic, TrafficCounts};
use model::{AllocId, GroupAsk, Job, Node, NodeId, RunState};
use server::Server;
use telemetry::metrics::{Gauge, Gauges};

use crate::gauges::float;

/// The gauges of a task that only grow.
const TOTALS: [&str; 4] = [
    "nomad.client.allocs.restart",
    "nomad.client.allocs.oom_killed",
    "nomad.client.allocs.failed",
    "nomad.client.allocs.complete",
];

/// Those of a proxy and of the DNS server, in the order of [`TrafficCounts::totals`].
const PROXY_TOTALS: [&str; 5] = [
    "nomad.client.mesh.connections",
    "nomad.client.mesh.requests",
    "nomad.client.mesh.overloaded",
    "nomad.client.mesh.denied",
    "nomad.client.mesh.failed",
];
const DNS_TOTALS: [&str; 5] = [
    "nomad.client.dns.connections",
    "nomad.client.dns.requests",
    "nomad.client.dns.overloaded",
    "nomad.client.dns.denied",
    "nomad.client.dns.failed",
];

/// Whether a gauge only grows.
pub(crate) fn is_total(name: &str) -> bool {
    TOTALS
        .iter()
        .chain(&PROXY_TOTALS)
        .chain(&DNS_TOTALS)
        .chain(&crate::queue_gauges::SECONDS)
        .any(|total| *total == name)
}

/// Reads the gauges that the configuration wants.
pub(crate) async fn gauges(
    client: &Client,
    server: Option<&Server>,
    telemetry: &TelemetrySection,
    host: &[(&'static str, String)],
) -> Vec<Gauge> {
    let node = client.node();
    // Servers decide about these; one that is here is asked.
    let known = server.and_then(|server| server.snapshot().node(node.id).cloned());
    let (status, eligible) = known.map_or_else(|| client.standing(), |known| (known.status, known.eligible));
    let mut labels = host.to_vec();
    labels.extend([
        ("node_id", node.id.to_string()),
        ("datacenter", node.datacenter.to_string()),
        ("node_class", if node.class.is_empty() { "none".to_owned() } else { node.class.to_string() }),
        ("node_pool", node.pool.to_string()),
        ("node_status", status.as_str().to_owned()),
        ("node_scheduling_eligibility", if eligible { "eligible" } else { "ineligible" }.to_owned()),
    ]);
    let mut all = Gauges::with_labels(labels);
    let allocations = client.allocations();
    let running = allocations.iter().filter(|one| one.running);
    of_states(&allocations, &mut all);
    let mut taken = GroupAsk::default();
    for ask in running.filter_map(|one| one.job.group(&one.group).map(GroupAsk::of)) {
        taken.cpu_mhz += ask.cpu_mhz;
        taken.memory_mb += ask.memory_mb;
        taken.disk_mb += ask.disk_mb;
    }
    room(&node, taken, &mut all);
    all.add(
        "nomad.client.allocated.max_memory",
        allocations.iter().filter(|one| one.running).map(most_memory).sum(),
    );
    if telemetry.publish_node_metrics {
        of_host(&client.host_stats(), &mut all);
    }
    let mut found = all.into_vec();
    found.extend(of_traffic(&client.traffic().await, &allocations, host, node.id));
    if telemetry.publish_allocation_metrics {
        let mut tasks = Gauges::with_labels(host.to_vec());
        for one in &allocations {
            of_outcomes(one, &mut tasks);
        }
        for one in allocations.iter().filter(|one| one.running) {
            of_group(one, &mut tasks);
            if let Some(stats) = client.alloc_stats(one.id, None).await {
                of_alloc(one.id, &one.job, &one.group, &stats, &mut tasks);
            }
        }
        found.extend(tasks.into_vec());
    }
    found
}

fn of_traffic(
    traffic: &Traffic,
    allocations: &[LocalAlloc],
    host: &[(&'static str, String)],
    node: NodeId,
) -> Vec<Gauge> {
    let mut all = Gauges::with_labels(host.to_vec());
    let mut add =
        |open, totals: [&'static str; 5], labels: &[(&'static str, &str)], counts: &TrafficCounts| {
            for (name, count) in totals.into_iter().zip(counts.totals()).chain([(open, counts.open)]) {
                all.add_of(name, labels, float(count));
            }
        };
    if let Some(counts) = &traffic.dns {
        add("nomad.client.dns.open", DNS_TOTALS, &[("node_id", &node.to_string())], counts);
    }
    for (id, task, counts) in &traffic.proxies {
        if let Some(alloc) = allocations.iter().find(|alloc| alloc.id == *id) {
            add(
                "nomad.client.mesh.open",
                PROXY_TOTALS,
                &task_labels(&id.to_string(), &alloc.job, &alloc.group, task),
                counts,
            );
        }
    }
    all.into_vec()
}

/// Adds the counts of allocations and tasks by state.
fn of_states(allocations: &[LocalAlloc], all: &mut Gauges) {
    all.count("nomad.client.allocations.running", allocations.iter().filter(|one| one.running).count());
    all.count("nomad.client.allocations.terminal", allocations.iter().filter(|one| one.ended).count());
    for (name, wait) in [
        ("nomad.client.allocations.pending", None),
        ("nomad.client.allocations.blocked", Some(AllocWait::Blocked)),
        ("nomad.client.allocations.migrating", Some(AllocWait::Migrating)),
    ] {
        all.count(
            name,
            allocations.iter().filter(|one| !one.running && !one.ended && one.wait == wait).count(),
        );
    }
    for (name, wanted) in [
        ("nomad.client.tasks.running", RunState::Running),
        ("nomad.client.tasks.pending", RunState::Pending),
        ("nomad.client.tasks.dead", RunState::Dead),
    ] {
        let tasks = allocations.iter().flat_map(|one| &one.tasks);
        all.count(name, tasks.filter(|(_, state)| *state == wanted).count());
    }
}

/// Restarts and ends of an allocation's tasks. They are shown from 0 on, so that the first one is an increase too.
fn of_outcomes(one: &LocalAlloc, all: &mut Gauges) {
    let id = one.id.to_string();
    for (task, state) in &one.tasks {
        let counts = one.counts.get(task).copied().unwrap_or_default();
        let labels = task_labels(&id, &one.job, &one.group, task);
        let is_complete = *state == RunState::Dead && !counts.failed;
        let totals = [counts.restarts, counts.oom_kills, u32::from(counts.failed), u32::from(is_complete)];
        for (name, count) in TOTALS.into_iter().zip(totals) {
            all.add_of(name, &labels, f64::from(count));
        }
    }
}

fn task_labels<'a>(id: &'a str, job: &'a Job, group: &'a str, task: &'a str) -> [(&'static str, &'a str); 5] {
    [
        ("job", job.id.as_str()),
        ("task_group", group),
        ("alloc_id", id),
        ("task", task),
        ("namespace", job.namespace.as_str()),
    ]
}

/// The memory in MB that the tasks of an allocation may take where there is more than they were promised.
fn most_memory(one: &LocalAlloc) -> f64 {
    let tasks = one.job.group(&one.group).into_iter().flat_map(|group| &group.tasks);
    let resources = tasks.filter_map(|task| task.resources.as_ref());
    resources.map(|resources| size(resources.memory_mb.max(resources.memory_max_mb))).sum()
}

/// Adds the node's allocated and unallocated resources.
fn room(node: &Node, taken: GroupAsk, all: &mut Gauges) {
    for (used, free, total, taken) in [
        (
            "nomad.client.allocated.cpu",
            "nomad.client.unallocated.cpu",
            u64::from(node.resources.cpu_mhz.saturating_sub(node.reserved.cpu_mhz)),
            taken.cpu_mhz,
        ),
        (
            "nomad.client.allocated.memory",
            "nomad.client.unallocated.memory",
            node.resources.memory_mb.saturating_sub(node.reserved.memory_mb),
            taken.memory_mb,
        ),
        (
            "nomad.client.allocated.disk",
            "nomad.client.unallocated.disk",
            node.resources.disk_mb.saturating_sub(node.reserved.disk_mb),
            taken.disk_mb,
        ),
    ] {
        all.add(used, float(taken));
        all.add(free, float(total.saturating_sub(taken)));
    }
}

fn of_host(stats: &HostStats, all: &mut Gauges) {
    all.add("nomad.client.host.memory.total", float(stats.memory.total));
    all.add("nomad.client.host.memory.available", float(stats.memory.available));
    all.add("nomad.client.host.memory.used", float(stats.memory.used));
    all.add("nomad.client.host.memory.free", float(stats.memory.free));
    all.add("nomad.client.uptime", float(stats.uptime_s));
    for core in &stats.cpus {
        let labels = [("cpu", core.name.as_str())];
        all.add_of("nomad.client.host.cpu.total", &labels, core.user + core.system);
        all.add_of("nomad.client.host.cpu.total_ticks", &labels, core.ticks);
        all.add_of("nomad.client.host.cpu.total_percent", &labels, core.user + core.system);
        all.add_of("nomad.client.host.cpu.user", &labels, core.user);
        all.add_of("nomad.client.host.cpu.system", &labels, core.system);
        all.add_of("nomad.client.host.cpu.idle", &labels, core.idle);
    }
    for disk in &stats.disks {
        let labels = [("disk", disk.device.as_str())];
        all.add_of("nomad.client.host.disk.size", &labels, float(disk.size));
        all.add_of("nomad.client.host.disk.used", &labels, float(disk.used));
        all.add_of("nomad.client.host.disk.available", &labels, float(disk.available));
        all.add_of("nomad.client.host.disk.used_percent", &labels, disk.used_percent);
        all.add_of("nomad.client.host.disk.inodes_percent", &labels, disk.inodes_percent);
    }
}

fn size(given: i64) -> f64 {
    float(u64::try_from(given).unwrap_or(0))
}

/// Adds the resources that are allocated to a running allocation.
fn of_group(one: &LocalAlloc, all: &mut Gauges) {
    let id = one.id.to_string();
    let labels = [
        ("job", one.job.id.as_str()),
        ("task_group", &*one.group),
        ("namespace", one.job.namespace.as_str()),
        ("alloc_id", id.as_str()),
    ];
    all.add_of("nomad.client.allocs.running", &labels, 1.0);
    for task in one.job.group(&one.group).into_iter().flat_map(|group| &group.tasks) {
        let Some(resources) = &task.resources else { continue };
        let labels = task_labels(&id, &one.job, &one.group, &task.name);
        all.add_of("nomad.client.allocs.cpu.allocated", &labels, size(resources.cpu));
        all.add_of("nomad.client.allocs.memory.allocated", &labels, size(resources.memory_mb << 20));
        let most = resources.memory_mb.max(resources.memory_max_mb);
        all.add_of("nomad.client.allocs.memory.max_allocated", &labels, size(most << 20));
    }
}

fn of_alloc(id: AllocId, job: &Job, group: &str, stats: &AllocStats, all: &mut Gauges) {
    let id = id.to_string();
    for (task, usage) in &stats.tasks {
        of_task(&usage.usage, &task_labels(&id, job, group, task), all);
    }
}

fn of_task(usage: &TaskUsage, labels: &[(&'static str, &str)], all: &mut Gauges) {
    all.add_of("nomad.client.allocs.cpu.total_percent", labels, usage.cpu_percent);
    all.add_of("nomad.client.allocs.cpu.user", labels, usage.user_percent);
    all.add_of("nomad.client.allocs.cpu.system", labels, usage.system_percent);
    all.add_of("nomad.client.allocs.cpu.total_ticks", labels, usage.cpu_ticks);
    all.add_of("nomad.client.allocs.cpu.throttled_periods", labels, float(usage.throttled_periods));
    all.add_of("nomad.client.allocs.cpu.throttled_time", labels, float(usage.throttled_ns));
    all.add_of("nomad.client.allocs.memory.rss", labels, float(usage.rss));
    all.add_of("nomad.client.allocs.memory.cache", labels, float(usage.cache));
    all.add_of("nomad.client.allocs.memory.swap", labels, float(usage.swap));
    all.add_of("nomad.client.allocs.memory.usage", labels, float(usage.usage));
    all.add_of("nomad.client.allocs.memory.max_usage", labels, float(usage.max_usage));
    all.add_of("nomad.client.allocs.memory.kernel_usage", labels, float(usage.kernel_usage));
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use client::TaskCounts;

    use super::*;

    fn alloc(state: RunState, wait: Option<AllocWait>, counts: TaskCounts) -> LocalAlloc {
        LocalAlloc {
            id: AllocId(1),
            job: Arc::new(Job::default()),
            group: "g".into(),
            running: state == RunState::Running,
            ended: state == RunState::Dead,
            tasks: vec![("t".into(), state)],
            counts: [("t".into(), counts)].into(),
            wait,
        }
    }

    fn shown(all: Gauges, prefix: &str) -> String {
        let line =
            |gauge: &Gauge| Some(format!("{}={}", gauge.series.name.strip_prefix(prefix)?, gauge.value));
        all.into_vec().iter().filter_map(line).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn allocations_that_wait_are_counted_by_what_they_wait_for() {
        let waits = [None, Some(AllocWait::Blocked), Some(AllocWait::Blocked), Some(AllocWait::Migrating)];
        let mut all = Gauges::default();
        of_states(&waits.map(|wait| alloc(RunState::Pending, wait, TaskCounts::default())), &mut all);
        assert_eq!(
            shown(all, "nomad.client.allocations."),
            "running=0 terminal=0 pending=1 blocked=2 migrating=1"
        );
    }

    #[test]
    fn restarts_and_ends_of_tasks_are_shown() {
        let outcome = |state, counts| {
            let mut all = Gauges::default();
            of_outcomes(&alloc(state, None, counts), &mut all);
            shown(all, "nomad.client.allocs.")
        };
        let (quiet, killed) = (TaskCounts::default(), TaskCounts { restarts: 2, oom_kills: 3, failed: true });
        assert_eq!(outcome(RunState::Running, quiet), "restart=0 oom_killed=0 failed=0 complete=0");
        assert_eq!(outcome(RunState::Dead, quiet), "restart=0 oom_killed=0 failed=0 complete=1");
        assert_eq!(outcome(RunState::Dead, killed), "restart=2 oom_killed=3 failed=1 complete=0");
    }
}
