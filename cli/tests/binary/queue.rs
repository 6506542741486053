//! The queue on a simulated fleet of eight GPUs, and the manual's gang of real processes.

use serde_json::{Value, json};

use crate::cluster::{DevCluster, SETTLE, task_pids};
use crate::http::Request;
use crate::process::{eventually, nomadctl, signal};

const FLEET: &str = r#"[{"Count": 4, "CPU": 8000, "MemoryMB": 16384, "GPUs": 2}]"#;

struct Farm {
    cluster: DevCluster,
}

/// A batch job of priority 50 whose allocations run until they are stopped.
fn job(id: &str, count: u32, gpus: u32) -> Value {
    let devices = if gpus == 0 { json!([]) } else { json!([{"Name": "nvidia/gpu", "Count": gpus}]) };
    let resources = json!({"CPU": 1000, "MemoryMB": 64, "Devices": devices});
    let task =
        json!({"Name": "t", "Driver": "mock_driver", "Config": {"run_for": "1h"}, "Resources": resources});
    json!({"ID": id, "Type": "batch", "TaskGroups": [{"Name": "g", "Count": count, "Tasks": [task]}]})
}

fn gang(id: &str, count: u32, gpus: u32) -> Value {
    with(job(id, count, gpus), "Gang", json!({}))
}

fn with(mut job: Value, key: &str, value: impl Into<Value>) -> Value {
    job[key] = value.into();
    job
}

fn brief(mut job: Value) -> Value {
    job["TaskGroups"][0]["Tasks"][0]["Config"]["run_for"] = "20ms".into();
    job
}

impl Farm {
    fn start(name: &str) -> Self {
        let fleet = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&fleet, FLEET).unwrap();
        let flags = ["-servers", "3", "-clients", "0", "-sim-fleet", fleet.path().to_str().unwrap()];
        Self { cluster: DevCluster::start(name, &flags) }
    }

    fn run(&self, args: &[&str]) -> String {
        self.cluster.nomadctl(args).expect(0)
    }

    /// Registers a job and waits for the scheduler's first decision on it.
    fn submit(&self, job: &Value) {
        let eval = self.register(job);
        eventually(SETTLE, || {
            (self.cluster.get(&format!("/v1/evaluation/{eval}?namespace=*"))["Status"] == "complete")
                .then_some(())
        });
    }

    fn register(&self, job: &Value) -> String {
        let request = Request::new("POST", &format!("{}/v1/jobs", self.cluster.address));
        let answer = request.body(&json!({"Job": job}).to_string()).json();
        answer["EvalID"].as_str().unwrap_or_else(|| panic!("{job} was refused")).to_owned()
    }

    fn stop(&self, pattern: &str) {
        self.run(&["job", "stop", "-detach", "-yes", pattern]);
    }

    /// Stops the jobs `busy-0` and so on, each when the allocation of the one before has ended.
    fn stop_busy_in_turn(&self, count: u32) {
        for id in (0..count).map(|number| format!("busy-{number}")) {
            self.stop(&id);
            self.cluster.await_running(&id, 0);
        }
    }

    /// Returns the job of every allocation that was ever placed, in that order.
    fn starts(&self, prefixes: &[&str]) -> Vec<String> {
        let mut allocs = self.cluster.get("/v1/allocations?namespace=*").as_array().unwrap().clone();
        allocs.sort_by_key(|alloc| alloc["CreateIndex"].as_u64());
        let jobs = allocs.iter().map(|alloc| alloc["JobID"].as_str().unwrap().to_owned());
        jobs.filter(|id| prefixes.iter().any(|prefix| id.starts_with(prefix))).collect()
    }

    fn await_starts(&self, prefixes: &[&str], count: usize) -> Vec<String> {
        eventually(SETTLE, || Some(self.starts(prefixes)).filter(|starts| starts.len() >= count))
    }
}

pub(crate) fn trainings_never_deadlock() {
    let mut farm = Farm::start("trainings");
    farm.register(&gang("twin-a", 8, 1));
    farm.submit(&gang("twin-b", 8, 1));
    let twins = farm.await_starts(&["twin"], 8);
    assert_eq!(twins, vec![twins[0].clone(); 8]);
    farm.stop("twin*");

    for (priority, first, second) in [(50, "a50", "b50"), (60, "b60", "a60")] {
        let busy = format!("busy{priority}");
        farm.submit(&job(&busy, 4, 1));
        farm.cluster.await_running(&busy, 4);
        farm.submit(&gang(&format!("a{priority}"), 8, 1));
        farm.submit(&with(gang(&format!("b{priority}"), 8, 1), "Priority", priority));
        assert_eq!(farm.starts(&[first, second]), Vec::<String>::new());
        let explained = farm.run(&["explain", "job", first]);
        assert!(
            explained.contains("It waits: its gang needs room for 8 members, and there is room for 4"),
            "{explained}"
        );

        farm.stop(&busy);
        farm.cluster.await_running(first, 8);
        assert_eq!(farm.starts(&[second]), Vec::<String>::new());
        farm.stop(first);
        farm.cluster.await_running(second, 8);
        farm.stop(second);
    }
    farm.cluster.interrupt();
}

pub(crate) fn large_jobs_do_not_starve() {
    for large in [job("large", 4, 2), gang("large", 4, 2), with(job("large", 4, 2), "Priority", 90)] {
        let mut farm = Farm::start("starvation");
        (0..8).for_each(|number| farm.submit(&job(&format!("busy-{number}"), 1, 1)));
        farm.submit(&large);
        (0..12).for_each(|number| farm.submit(&brief(job(&format!("small-{number}"), 1, 1))));

        let queue = farm.run(&["job", "queue"]);
        assert!(queue.contains("Held for \"large\" until") && queue.contains("sim-3"), "{queue}");
        let explained = farm.run(&["explain", "job", "large"]);
        assert!(
            explained.contains("Number 1 of 13") && explained.contains("Room is held for it on 4 nodes"),
            "{explained}"
        );

        farm.stop_busy_in_turn(8);
        farm.cluster.await_running("large", 4);
        assert_eq!(farm.starts(&["large", "small"]), ["large"; 4]);
        farm.stop("large");
        farm.await_starts(&["small"], 12);
        farm.cluster.interrupt();
    }
}

pub(crate) fn high_priority_does_not_starve() {
    let mut farm = Farm::start("priority");
    let on_one_node = |job: Value, priority: u8| {
        let constraint = json!([{"LTarget": "${node.unique.name}", "Operand": "=", "RTarget": "sim-0"}]);
        with(with(job, "Constraints", constraint), "Priority", priority)
    };
    (0..8).for_each(|number| farm.submit(&on_one_node(job(&format!("busy-{number}"), 1, 0), 10)));
    (0..12).for_each(|number| farm.submit(&on_one_node(brief(job(&format!("small-{number}"), 1, 0)), 10)));
    let mut large = on_one_node(brief(job("large", 1, 0)), 100);
    large["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"] = 8_000.into();
    farm.submit(&large);

    farm.stop_busy_in_turn(8);
    assert_eq!(farm.await_starts(&["large", "small"], 13)[0], "large");
    farm.cluster.interrupt();
}

pub(crate) fn one_team_cannot_flood_another() {
    let mut farm = Farm::start("flood");
    farm.run(&["namespace", "apply", "other"]);
    farm.run(&["operator", "scheduler", "set-config", "-fair-share=true"]);
    farm.submit(&job("busy", 8, 1));
    (0..199).for_each(|number| drop(farm.register(&brief(job(&format!("flood-{number:03}"), 1, 1)))));
    farm.submit(&brief(job("flood-199", 1, 1)));
    farm.submit(&with(brief(job("single", 1, 1)), "Namespace", "other"));

    let shares = farm.run(&["job", "queue", "-shares"]);
    let row = |name: &str| {
        shares
            .lines()
            .find(|line| line.starts_with(name))
            .unwrap()
            .split_whitespace()
            .take(4)
            .collect::<Vec<_>>()
    };
    assert_eq!(
        [row("default"), row("other")],
        [["default", "1", "50%", "100%"], ["other", "1", "50%", "0%"]]
    );

    farm.stop("busy");
    let starts = farm.await_starts(&["flood", "single"], 201);
    assert!(starts[..8].contains(&"single".to_owned()), "{starts:?}");
    farm.cluster.interrupt();
}

pub(crate) fn preemption_evicts_only_what_helps() {
    let mut farm = Farm::start("preemption");
    farm.run(&["operator", "scheduler", "set-config", "-preempt-batch-scheduler=true"]);
    let low = |job: Value| with(job, "Priority", 10);
    farm.submit(&low(job("old", 4, 1)));
    (0..4).for_each(|number| farm.submit(&low(job(&format!("young-{number}"), 1, 1))));
    let evicted = || {
        let allocs = farm.cluster.get("/v1/allocations").as_array().unwrap().clone();
        let evicted = allocs.into_iter().filter(|alloc| alloc["DesiredStatus"] == "evict");
        evicted.map(|alloc| alloc["JobID"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };

    farm.submit(&gang("huge", 12, 1));
    assert_eq!(evicted(), Vec::<String>::new());

    farm.submit(&job("pair", 1, 2));
    farm.cluster.await_running("pair", 1);
    let victims = evicted();
    assert!(victims.len() == 2 && victims.iter().all(|id| id.starts_with("young")), "{victims:?}");

    farm.stop("pair");
    victims.iter().for_each(|id| drop(farm.cluster.await_running(id, 1)));
    farm.cluster.interrupt();
}

pub(crate) fn the_manuals_gang_runs_again_after_a_kill() {
    let mut blocks = include_str!("../../docs/queue.md").split("```");
    let example = blocks.find_map(|block| block.strip_prefix("hcl\n")).unwrap();
    let mut cluster = DevCluster::start("gang", &["-servers", "1", "-clients", "2"]);
    let file = cluster.dir.write("ring.nomad.hcl", example);

    let address = cluster.address.clone();
    let logs = std::thread::scope(|scope| {
        let run =
            scope.spawn(|| nomadctl(&address, &["job", "run", "-wait", "-logs", file.to_str().unwrap()]));
        let members = cluster.await_running("ring", 4);
        let victim = members[1]["ID"].as_str().unwrap();
        eventually(SETTLE, || {
            cluster.nomadctl(&["alloc", "logs", victim]).stdout.contains("step 0").then_some(())
        });
        task_pids(victim).into_iter().for_each(|pid| signal(pid, "KILL"));
        run.join().unwrap().expect(0)
    });

    assert_eq!(logs.matches("step 9: the ranks add up to 6").count(), 4, "{logs}");
    assert_eq!(cluster.get("/v1/job/ring/allocations").as_array().unwrap().len(), 8);
    cluster.interrupt();
}
