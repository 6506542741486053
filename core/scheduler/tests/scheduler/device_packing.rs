//! Packing of devices: the score keeps them usable, and the fast scan decides like a look at every node.

use std::sync::Arc;

use model::{Job, Node, NodeId, Outcome, SchedulerConfig};
use scheduler::{DeviceSurvey, DeviceUse, verify};
use serde_json::{Value, json};
use state::{Builder, Snapshot, State};

use crate::bench::{
    Random, cluster_of, committed, gpus, job, job_requesting, node, placed, register, with_job,
};
use crate::generated::config;

/// A cluster to which jobs come one after the other.
struct Farm(Snapshot);

impl Farm {
    fn new(nodes: impl IntoIterator<Item = Node>) -> Self {
        Self(cluster_of(nodes.into_iter(), "pack"))
    }

    /// Stores a job under a new id without scheduling it.
    fn queue(&mut self, job: Job) -> Job {
        let number = self.0.jobs().count() as u64;
        let job = Job { id: format!("job-{number}"), create_index: 20 + number, ..job };
        self.0 = with_job(&self.0, &job);
        job
    }

    /// Runs a batch job and returns the nodes of its allocations.
    fn run(&mut self, count: u32, resources: &Value) -> Vec<NodeId> {
        let job = self.queue(job_requesting("batch", count, resources));
        let outcome = register(&self.0, &job);
        let placements = outcome.plan.placements.iter().flat_map(|run| &run.placements);
        let nodes = placements.map(|placement| placement.node).collect();
        self.0 = committed(&self.0, outcome);
        nodes
    }
}

/// Returns a node with 8,000 MHz and two cards.
fn gpu_node(number: u32, model: &str) -> Node {
    let mut node = node(8 * number);
    node.resources.devices = vec![gpus(number, model, 2)];
    node
}

fn cpu(mhz: u32) -> Value {
    json!({"CPU": mhz, "MemoryMB": 256})
}

fn device(mhz: u32, name: &str, share: Option<f64>) -> Value {
    json!({"CPU": mhz, "MemoryMB": 256, "Devices": [{"Name": name, "Count": 1, "Share": share}]})
}

#[test]
fn cpu_work_stays_off_nodes_with_idle_gpus() {
    for busy_cards in [0, 1] {
        let mut farm = Farm::new((0..64).map(node));
        farm.run(busy_cards, &device(2_000, "gpu", None));

        let used = farm.run(64, &cpu(2_000));
        assert_eq!(used.len(), 64);
        assert!(used.iter().all(|id| farm.0.node(*id).unwrap().resources.devices.is_empty()));
        assert_eq!(farm.run(16, &device(2_000, "gpu", None)).len(), 16 - busy_cards as usize);
    }
}

#[test]
fn cpu_work_takes_only_what_the_cards_can_spare() {
    let mut farm = Farm::new((0..4).map(|number| gpu_node(number, "H200")));
    farm.run(1, &device(2_000, "gpu", None));

    assert_eq!(farm.run(8, &cpu(2_000)).len(), 8);
    assert_eq!(farm.run(7, &device(2_000, "gpu", None)).len(), 7);
}

#[test]
fn an_affinity_still_draws_cpu_work_to_a_gpu_node() {
    let mut farm = Farm::new([node(0), node(4)]);
    let rule = json!([{"LTarget": "${meta.rack}", "Operand": "=", "RTarget": "r0", "Weight": 1}]);
    let job = farm.queue(job("batch", 1, &json!({"Affinities": rule})));

    assert_eq!(register(&farm.0, &job).plan.placements[0].placements[0].node, node(0).id);
}

#[test]
fn a_scarce_model_is_left_to_those_who_need_it() {
    let mut farm = Farm::new([gpu_node(0, "H200"), gpu_node(1, "T4"), gpu_node(2, "T4")]);
    farm.run(1, &device(1_000, "nvidia/gpu/H200", None));

    assert_eq!(farm.run(4, &device(1_000, "gpu", None)).len(), 4);
    assert_eq!(farm.run(1, &device(1_000, "nvidia/gpu/H200", None)).len(), 1);
}

#[test]
fn the_survey_counts_small_remainders_and_cards_without_cpu_as_stranded() {
    let node = gpu_node(0, "H200");
    let mut farm = Farm::new([node.clone()]);
    let survey = |farm: &Farm| {
        let DeviceUse { used, free, stranded, .. } = DeviceSurvey::new(&farm.0).node(&node)[0];
        [used, free, stranded].map(|amount| amount.to_string())
    };

    farm.queue(job_requesting("batch", 1, &device(9_000, "gpu", None)));
    assert_eq!(survey(&farm), ["0", "2", "0"]);

    farm.run(1, &device(2_000, "gpu", Some(0.75)));
    assert_eq!(survey(&farm), ["0.75", "1.25", "0.25"]);

    farm.run(1, &cpu(5_000));
    assert_eq!(survey(&farm), ["0.75", "1.25", "1.25"]);
}

#[test]
fn a_stopped_job_leaves_the_mix() {
    let mut farm = Farm::new([gpu_node(0, "H200")]);
    let job = farm.queue(job_requesting("batch", 3, &device(100, "gpu", None)));
    let tasks = |state: &State| -> Vec<u64> {
        state.device_demand().most_frequent().map(|(_, totals)| totals.tasks).collect()
    };

    assert_eq!(tasks(&farm.0), [3]);
    assert!(tasks(&with_job(&farm.0, &Job { stop: true, ..job })).is_empty());
}

#[test]
fn a_parallel_scan_gives_the_same_plan_for_any_number_of_threads() {
    let mut farm = Farm::new((0..4_200).map(|number| {
        let mut node = gpu_node(number, "H200");
        node.resources.memory_mb += u64::from(number);
        node
    }));
    farm.run(500, &device(3_000, "gpu", Some(0.7)));
    let job = farm.queue(job_requesting("service", 50, &device(1_000, "gpu", Some(0.4))));

    let expected = exhaustively(&farm.0, &job);
    assert_eq!(placed(&expected), 50);
    for threads in [1, 2, 3, 8] {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build().unwrap();
        assert_eq!(pool.install(|| register(&farm.0, &job)).plan, expected.plan, "{threads} threads");
    }
}

/// Schedules a job with a rule that filters nothing, but has every node examined alone.
fn exhaustively(snapshot: &Snapshot, original: &Job) -> Outcome {
    let limit = json!([{"LTarget": "${meta.rack}", "Operand": "distinct_property", "RTarget": "100000"}]);
    let constraints = job("batch", 1, &json!({"Constraints": limit})).constraints;
    let job = Job { constraints, ..original.clone() };
    register(&with_job(snapshot, &job), &job)
}

fn restored(snapshot: &Snapshot) -> Snapshot {
    let mut bytes = Vec::new();
    snapshot.write_snapshot(&mut bytes).unwrap();
    Arc::new(State::read_snapshot(&mut bytes.as_slice()).unwrap())
}

fn random_node(number: u32, random: &mut Random) -> Node {
    let mut node = node(number);
    node.resources.cores[0].mhz = *random.choose(&[2_000, 2_000, 1_000]);

    let models: &[&str] = random.choose::<&[&str]>(&[&[], &["T4"], &["H200"], &["H200"], &["T4", "H200"]]);
    let groups = (2 * number..).zip(models).map(|(serial, model)| {
        let mut group = gpus(serial, model, *random.choose(&[1, 2, 4]));
        group.instances[0].healthy = random.below(10) > 0;
        group
    });
    node.resources.devices = groups.collect();
    node
}

fn random_job(random: &mut Random) -> Job {
    let prefers = json!([{"LTarget": "${device.model}", "Operand": "=", "RTarget": "H200", "Weight": 50}]);
    let devices = [
        json!([]),
        json!([]),
        json!([{"Name": "gpu", "Count": 1 + random.below(3)}]),
        json!([{"Name": "gpu", "Count": 1, "Share": f64::from(1 + random.below(10)) / 10.0}]),
        json!([{"Name": "nvidia/gpu/T4", "Count": 1, "Share": 0.25}]),
        json!([{"Name": "gpu", "Count": 1, "Share": 0.5, "Affinities": prefers}]),
        json!([{"Name": "gpu", "Count": 1}, {"Name": "nvidia/gpu/H200", "Count": 1}]),
    ];
    let mut tasks = Vec::new();
    for name in 0..*random.choose(&[1, 1, 1, 2]) {
        let mut resources = cpu(500 * (1 + random.below(10)));
        resources["Devices"] = random.choose(&devices).clone();
        tasks.push(json!({"Name": format!("t{name}"), "Driver": "exec", "Resources": resources}));
    }
    tasks.last_mut().unwrap()["Resources"]["Cores"] = json!(random.choose(&[0, 0, 0, 2]));

    let mut group = json!({"Name": "g", "Count": 1 + random.below(8), "Tasks": tasks});
    match random.below(8) {
        0 => group["Networks"] = json!([{"Mode": "host", "ReservedPorts": [{"Label": "a", "Value": 80}]}]),
        1 => group["Spreads"] = json!([{"Attribute": "${node.class}", "Weight": 50}]),
        _ => {}
    }
    job(random.choose::<&str>(&["batch", "service"]), 1, &json!({"TaskGroups": [group]}))
}

fn random_farm(random: &mut Random) -> Farm {
    let algorithm = *random.choose(&["pack", "pack", "binpack", "spread"]);
    let nodes = (0..2 + random.below(30)).map(|number| random_node(number, random));
    Farm(cluster_of(nodes, algorithm))
}

/// Returns each reason of a failed placement with its number of nodes, and of those for which it is the only one.
fn miss_counts(outcome: &Outcome) -> Vec<(&str, u32, u32)> {
    let misses = outcome.eval.failed.values().flat_map(|metric| &metric.pass.near_misses);
    misses.map(|miss| (&*miss.reason, miss.nodes, miss.only)).collect()
}

#[test]
fn neither_the_fast_scan_nor_a_restore_changes_a_plan() {
    for seed in 0..=config().cases / 25 {
        let mut random = Random::new(seed.into());
        let mut farm = random_farm(&mut random);

        for round in 1..=12 {
            let job = farm.queue(random_job(&mut random));
            let (outcome, expected) = (register(&farm.0, &job), exhaustively(&farm.0, &job));
            assert_eq!(outcome.plan, expected.plan, "seed {seed}, round {round}");
            assert_eq!(miss_counts(&outcome), miss_counts(&expected), "seed {seed}, round {round}");
            assert!(verify(&farm.0, outcome.plan.clone(), &[]).is_complete(), "seed {seed}");
            if round == 6 {
                assert_eq!(outcome.plan, register(&restored(&farm.0), &job).plan, "seed {seed}");
            }
            farm.0 = committed(&farm.0, outcome);
        }
        assert_eq!(farm.0.over_committed(), [], "seed {seed}");
    }
}

#[test]
fn preemption_finds_the_best_of_all_nodes() {
    let mut config = SchedulerConfig::initial();
    config.preemption.batch = true;

    for seed in 0..10 {
        let mut random = Random::new(seed);
        let mut farm = Farm::new((0..30).map(|number| gpu_node(number, "H200")));
        for _ in 0..60 {
            let holder = job_requesting("batch", 1, &device(1_000 + random.below(3_000), "gpu", None));
            let holder = farm.queue(Job { priority: (1 + random.below(49)).into(), ..holder });
            farm.0 = committed(&farm.0, register(&farm.0, &holder));
        }

        let full = Arc::new(Builder::from_state(State::clone(&farm.0)).config(config.clone()).build());
        let score_with = |rules: Value| {
            let constraints = job("batch", 1, &json!({"Constraints": rules})).constraints;
            let job = Job { constraints, ..job_requesting("batch", 1, &device(5_000, "gpu", None)) };
            let plan = register(&with_job(&full, &job), &job).plan;
            let highest =
                plan.preemptions.iter().map(|victim| full.alloc(victim.id).unwrap().job.priority).max()?;
            Some((-highest, plan.placements[0].placements[0].scores[0].score))
        };

        let only = |name: &str| json!([{"LTarget": "${node.unique.name}", "Operand": "=", "RTarget": name}]);
        let best = full
            .nodes()
            .filter_map(|node| score_with(only(&node.name)))
            .max_by(|left, right| left.partial_cmp(right).unwrap());
        assert_eq!(score_with(json!([])), Some(best.unwrap()), "seed {seed}");
    }
}
