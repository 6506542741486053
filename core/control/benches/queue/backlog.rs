//! The processor time from the end of a task to the start of the next, by the number of jobs that wait.

use std::collections::VecDeque;
use std::time::Duration;

use model::{Job, QueueConfig};
use serde_json::json;

use crate::leader::Cluster;
use crate::workload::TEAMS;
use crate::{cluster, farm};

const NODES: u32 = 100;
const SAMPLES: usize = 1_000;

pub(crate) fn measure() {
    println!("\nµs from the end of a task to the next start (median, 99th percentile), with fair shares");
    println!("{:<22} {:>16} {:>16}", "jobs that wait", "all alike", "all different");
    for waiting in [10_000, 100_000] {
        let [alike, different] = [false, true].map(|differ| percentiles(turnovers(waiting, differ)));
        println!("{waiting:<22} {alike:>16} {different:>16}");
    }
}

fn turnovers(waiting: usize, differ: bool) -> Vec<Duration> {
    let node = |number| {
        let mut node = cluster::node(number * 4 + 3);
        node.resources.devices = vec![cluster::gpus(number, "H200", 2)];
        node
    };
    let mut cluster =
        farm::start((0..NODES).map(node), QueueConfig { fair_share: true, ..QueueConfig::initial() });

    for number in 0..waiting + 2 * NODES as usize {
        let variant = if differ { number } else { 0 };
        let resources = json!({"CPU": 100 + variant % 1_000, "MemoryMB": 100 + variant / 1_000, "Devices": [{"Name": "gpu", "Count": 1}]});
        let job = Job {
            namespace: TEAMS[number % 3].name.to_owned(),
            ..cluster::job_requesting("batch", 1, &resources)
        };
        farm::submit(&mut cluster, number, &job);
    }

    let mut running = VecDeque::new();
    let turnover = |_| {
        running.extend(cluster.placed.drain(..).map(|alloc| alloc.id));
        timed_finish(&mut cluster, running.pop_front().unwrap())
    };
    (0..SAMPLES).map(turnover).collect()
}

#[expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a bench measures time")]
fn timed_finish(cluster: &mut Cluster, alloc: model::AllocId) -> Duration {
    let start = std::time::Instant::now();
    farm::finish(cluster, &[alloc]);
    assert_eq!(cluster.placed.len(), 1);
    start.elapsed()
}

fn percentiles(mut durations: Vec<Duration>) -> String {
    durations.sort_unstable();
    let [median, tail] = [50, 99].map(|percent| durations[durations.len() * percent / 100].as_micros());
    format!("{median}, {tail}")
}
