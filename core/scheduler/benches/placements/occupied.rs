//! Single placements on clusters that are 70 % full of mixed work, with one thread and with two.
//!
//! The work is spread over all nodes, so hardly any two are alike. Evaluations alternate between two snapshots that are one
//! plan apart, as in a busy server. Times are wall-clock medians.

use std::sync::Arc;

use model::{CsiNodePlugin, HostVolume, Job, Node, SchedulerConfig};
use serde_json::{Value, json};
use state::apply::CsiCommand;
use state::{Builder, Command, Entry, Snapshot};

use crate::cluster::{Random, cluster_of, committed, job, job_requesting, node, placed, register, with_job};
use crate::measure::median;
use crate::stopwatch::timed;

/// The sizes at which it is measured.
pub(crate) const SIZES: [u32; 2] = [1_000, 10_000];

const FULL_PERCENT: i64 = 70;
const MAX_JOBS: u64 = 2_000;
const SAMPLES: usize = 31;

/// Prints the rows for one size.
pub(crate) fn print_rows(nodes: u32) {
    let snapshot = occupied_cluster(nodes);
    let other = Job { id: "other".into(), ..job_requesting("batch", 1, &gpu(Some(0.1))) };
    let before = with_job(&snapshot, &other);
    let after = committed(&before, register(&before, &other));

    println!(
        "\n{nodes} nodes, {FULL_PERCENT} % occupied by {} allocations; µs per evaluation",
        snapshot.alloc_count()
    );
    println!("{:<20} {:>6} {:>10} {:>10}", "ask", "placed", "1 thread", "2 threads");
    for (name, job) in probes() {
        let snapshots = [with_job(&before, &job), with_job(&after, &job)];
        let placed = placed(&register(&snapshots[0], &job));

        let [single, double] = [1, 2].map(|threads| {
            let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build().unwrap();
            let micros = |sample: usize| timed(&snapshots[sample % 2], &job).1.as_secs_f64() * 1e6;
            pool.install(|| median((0..SAMPLES).map(micros).collect()))
        });
        println!("{name:<20} {placed:>6} {single:>10.0} {double:>10.0}");
    }
}

fn probes() -> Vec<(&'static str, Job)> {
    let task = |resources: Value| job_with(1, &resources, &json!({}));
    let group = |group: Value| job_with(1, &json!({}), &group);
    let mut too_large = gpu(None);
    too_large["CPU"] = json!(7_900);

    vec![
        ("plain", task(json!({}))),
        ("1 GPU", task(gpu(None))),
        ("a quarter GPU", task(gpu(Some(0.25)))),
        ("2 reserved cores", task(json!({"CPU": 0, "Cores": 2}))),
        ("2 dynamic ports", group(dynamic_ports())),
        ("static port", group(static_port(8_000))),
        ("bandwidth", group(bandwidth())),
        ("host volume", group(volume())),
        ("NUMA", task(json!({"CPU": 0, "Cores": 2, "NUMA": {"Affinity": "require"}}))),
        ("device ID", task(gpu_by_id())),
        (
            "distinct_property",
            group(json!({"Constraints": [{"Operand": "distinct_property", "LTarget": "${meta.rack}"}]})),
        ),
        ("CSI volume", group(csi_volume())),
        ("plain, fits nowhere", task(json!({"CPU": 60_000}))),
        ("GPU, fits nowhere", task(too_large.clone())),
        ("plain, preempting", Job { priority: 90, ..task(json!({"CPU": 40_000})) }),
        ("GPU, preempting", Job { priority: 90, ..task(too_large) }),
    ]
}

fn occupied_cluster(nodes: u32) -> Snapshot {
    let mut snapshot = cluster_of((0..nodes).map(node_with_volume), "spread");
    let mut random = Random::new(1);
    for number in 0..MAX_JOBS {
        let rows = || snapshot.columns().in_order();
        let used: i64 = rows().map(|row| i64::from(row.used.cpu_mhz)).sum();
        if 100 * used >= FULL_PERCENT * rows().map(|row| i64::from(row.capacity.cpu_mhz)).sum::<i64>() {
            break;
        }

        let job =
            Job { id: format!("work-{number}"), create_index: 20 + number, ..random_job(&mut random, nodes) };
        snapshot = with_job(&snapshot, &job);
        snapshot = committed(&snapshot, register(&snapshot, &job));
    }

    let mut config = SchedulerConfig::initial();
    config.preemption.service = true;
    let mut state = Builder::from_state((*snapshot).clone()).config(config).build();
    let volume = testkit::csi_volume("shared", &["multi-node-multi-writer"]);
    let entry = Entry::new(state.now, Command::Csi(CsiCommand::Register(vec![volume])));
    state.apply(state.index + 1, &entry).reply.unwrap();
    Arc::new(state)
}

fn node_with_volume(number: u32) -> Node {
    let mut node = node(number);
    node.host_volumes.insert("data".into(), HostVolume { path: "/srv/data".into(), ..HostVolume::default() });
    node.csi_plugins.insert("ebs".into(), CsiNodePlugin { healthy: true, ..CsiNodePlugin::default() });
    node
}

fn random_job(random: &mut Random, nodes: u32) -> Job {
    let mut resources = json!({"CPU": 250 + random.below(4_500), "MemoryMB": 256 + random.below(8_000)});
    let (mut count, mut group) = (nodes / 20, json!({}));
    match random.below(10) {
        0 | 1 => {
            count = nodes / 160;
            resources = gpu(*random.choose(&[None, None, Some(0.25), Some(0.5)]));
            resources["CPU"] = json!(250 + random.below(1_500));
        }
        2 => resources = json!({"CPU": 0, "Cores": 1 + random.below(2)}),
        3 | 4 => group = dynamic_ports(),
        5 => group = static_port(8_000 + random.below(8)),
        6 => group = bandwidth(),
        7 => group = volume(),
        _ => {}
    }
    job_with(count, &resources, &group)
}

/// Returns a service with these keys added to the resources of its task and to its group.
fn job_with(count: u32, resources: &Value, group: &Value) -> Job {
    let mut merged = json!({"CPU": 250, "MemoryMB": 256});
    merged.as_object_mut().unwrap().extend(resources.as_object().unwrap().clone());

    let mut group = group.clone();
    group["Name"] = json!("g");
    group["Count"] = json!(count);
    group["Tasks"] = json!([{"Name": "t", "Driver": "exec", "Resources": merged}]);
    job("service", count, &json!({"TaskGroups": [group]}))
}

fn gpu(share: Option<f64>) -> Value {
    json!({"Devices": [{"Name": "nvidia/gpu", "Count": 1, "Share": share}]})
}

fn gpu_by_id() -> Value {
    let mut resources = gpu(None);
    resources["Devices"][0]["Constraints"] =
        json!([{"LTarget": "${device.ids}", "Operand": "regexp", "RTarget": "-0$"}]);
    resources
}

fn csi_volume() -> Value {
    let access = ("multi-node-multi-writer", "file-system");
    json!({"Volumes": {"data": {"Name": "data", "Type": "csi", "Source": "shared", "AccessMode": access.0, "AttachmentMode": access.1}}})
}

fn dynamic_ports() -> Value {
    json!({"Networks": [{"Mode": "host", "DynamicPorts": [{"Label": "a"}, {"Label": "b"}]}]})
}

fn static_port(port: u32) -> Value {
    json!({"Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "a", "Value": port}]}]})
}

fn bandwidth() -> Value {
    json!({"Networks": [{"Mode": "host", "MBits": 100}]})
}

fn volume() -> Value {
    json!({"Volumes": {"data": {"Name": "data", "Type": "host", "Source": "data"}}})
}
