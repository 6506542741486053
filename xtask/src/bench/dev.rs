//! Times and memory of the dev cluster: ready, idle, and with a hundred tasks.
//!
//! Each section starts clusters of its own, and ends them as Ctrl-C does; a section that fails leaves the figures
//! of the others standing and makes the benchmark fail at its end.

use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};

use super::dev_cluster::Cluster;
use super::table::{Row, Unit, table};
use super::{http, process};
use crate::run::{cargo, stage, target_dir};

/// Clusters started for each time; the figure is their median.
const RUNS: usize = 5;
/// The time that a cluster idles before its memory is read.
const IDLE: Duration = Duration::from_secs(10);
/// The time that a cluster gets to finish its own start, which makes a key and asks Java and QEMU for their versions.
const SETTLE: Duration = Duration::from_secs(2);
/// Tasks of the job.
const TASKS: usize = 100;
/// Name of the job and of its group and task.
pub(super) const JOB: &str = "bench";
/// The time for all tasks to be running before the benchmark gives up.
const ALL_RUNNING: Duration = Duration::from_secs(120);
/// The longest wait of one look for a change of the job's summary; less than the timeout of a request.
const WAIT: &str = "5s";

/// Arguments of the smallest cluster.
const SMALL: &[&str] = &["-servers", "1", "-clients", "1"];
/// Arguments of the default cluster.
const DEFAULT: &[&str] = &[];

/// Some quantities and how they are measured.
struct Section {
    rows: Vec<Row>,
    measure: fn(&Path, &mut [Row]) -> Result<()>,
}

/// Measures and prints the table.
pub(crate) fn dev() -> Result<()> {
    let binary = binary()?;
    let mut failed = 0;
    let mut rows = Vec::new();
    for mut section in sections() {
        let name = section.rows.iter().map(Row::what).collect::<Vec<_>>().join("; ");
        println!("== {name}");
        if let Err(error) = (section.measure)(&binary, &mut section.rows) {
            println!("== FAILED: {error:#}");
            failed += 1;
        }
        rows.extend(section.rows);
    }
    println!("\n{}", table(&rows));
    if failed > 0 {
        bail!("{failed} of the measurements failed, see above");
    }
    Ok(())
}

fn sections() -> [Section; 5] {
    let seconds = |what| Row::new(what, Unit::Seconds);
    let megabytes = |what| Row::new(what, Unit::Megabytes);
    [
        Section {
            rows: vec![seconds("ready, 1 server and 1 client").goal(0.3).nomad(1.7)],
            measure: |binary, rows| ready(binary, SMALL, rows),
        },
        Section {
            rows: vec![seconds("ready, default (3 and 3)").goal(0.5)],
            measure: |binary, rows| ready(binary, DEFAULT, rows),
        },
        Section {
            rows: vec![megabytes("resident, 1 server and 1 client").nomad(121.0)],
            measure: |binary, rows| idle(binary, SMALL, rows),
        },
        Section {
            rows: vec![megabytes("resident, default (3 and 3)")],
            measure: |binary, rows| idle(binary, DEFAULT, rows),
        },
        Section {
            rows: vec![
                seconds("100 sleep tasks running").goal(0.25).nomad(6.8),
                megabytes("each executor, PSS").nomad(14.5),
                megabytes("each executor, USS"),
            ],
            measure: tasks,
        },
    ]
}

/// The binary that `NOMADCTL_BINARY` names, or the release one, built now.
pub(super) fn binary() -> Result<PathBuf> {
    let path = if let Some(given) = std::env::var_os("NOMADCTL_BINARY") {
        PathBuf::from(given)
    } else {
        stage("release build", &mut cargo(&["build", "--release", "--package", "nomadctl", "--quiet"]))?;
        target_dir().join("release").join("nomadctl")
    };
    path.canonicalize().with_context(|| format!("there is no binary {}", path.display()))
}

fn ready(binary: &Path, args: &[&str], rows: &mut [Row]) -> Result<()> {
    for _ in 0..RUNS {
        let cluster = Cluster::start(binary, args)?;
        add(rows, [cluster.ready_after.as_secs_f64()]);
        cluster.interrupt()?;
    }
    Ok(())
}

fn idle(binary: &Path, args: &[&str], rows: &mut [Row]) -> Result<()> {
    let cluster = Cluster::start(binary, args)?;
    sleep(IDLE);
    add(rows, [process::resident(cluster.pid())?.megabytes()]);
    cluster.interrupt()
}

/// The clusters end together. Ext4 without a journal steps over every inode that was deleted within the last minute, so each
/// run would otherwise pay for the clean-up of all before it.
fn tasks(binary: &Path, rows: &mut [Row]) -> Result<()> {
    let (times, memory) = rows.split_at_mut(1);
    let mut clusters = Vec::new();
    for _ in 0..RUNS {
        let cluster = Cluster::start(binary, SMALL)?;
        sleep(SETTLE);
        add(times, [run_tasks(&cluster, TASKS)?.as_secs_f64()]);
        // Later executors share their pages with those of the other clusters.
        if clusters.is_empty() {
            add(memory, executor_memory(&cluster)?);
        }
        clusters.push(cluster);
    }
    clusters.into_iter().try_for_each(Cluster::interrupt)
}

/// Returns the proportional and the unique megabytes of an executor.
fn executor_memory(cluster: &Cluster) -> Result<[f64; 2]> {
    let executors = process::executors(cluster.pid())?;
    if executors.len() != TASKS {
        bail!("{} executors run {TASKS} tasks", executors.len());
    }
    let mut total = process::Share::default();
    for executor in executors {
        total.add(process::share(executor)?);
    }
    Ok([total.proportional, total.unique].map(|memory| memory.megabytes() / TASKS as f64))
}

/// Adds one sample to each row.
fn add<const N: usize>(rows: &mut [Row], samples: [f64; N]) {
    assert_eq!(rows.len(), N, "a section measures each of its rows");
    for (row, sample) in rows.iter_mut().zip(samples) {
        row.add(sample);
    }
}

/// Registers a job of so many tasks and returns the time until all of them run.
pub(super) fn run_tasks(cluster: &Cluster, count: usize) -> Result<Duration> {
    let config = json!({ "command": "/bin/sleep", "args": ["3600"] });
    run_job(cluster, JOB, count, "raw_exec", &config)
}

/// As [`run_tasks`], for a job of any name and driver.
pub(super) fn run_job(
    cluster: &Cluster,
    name: &str,
    count: usize,
    driver: &str,
    config: &Value,
) -> Result<Duration> {
    let body = job(name, count, driver, config).to_string();
    let started = Instant::now();
    http::request(cluster.address, "PUT", "/v1/jobs", &body)?;
    let mut index = 0;
    loop {
        // A blocking query: polling would take processor time from the tasks, and see their start late.
        let path = format!("/v1/job/{name}/summary?index={index}&wait={WAIT}");
        let answer = http::request(cluster.address, "GET", &path, "")?;
        let elapsed = started.elapsed();
        let group = &answer["Summary"][name];
        if group["Running"] == json!(count) {
            return Ok(elapsed);
        }
        if elapsed > ALL_RUNNING {
            bail!("not all {count} tasks run {} s after registering: {group}", ALL_RUNNING.as_secs());
        }
        index = answer["ModifyIndex"].as_u64().context("the summary has no index")?;
    }
}

/// The job, with the least that a task may ask for, so that any machine has room.
fn job(name: &str, count: usize, driver: &str, config: &Value) -> Value {
    json!({ "Job": {
        "ID": name,
        "Name": name,
        "Type": "service",
        "Datacenters": ["*"],
        "TaskGroups": [{
            "Name": name,
            "Count": count,
            "EphemeralDisk": { "SizeMB": 10 },
            "Tasks": [{
                "Name": name,
                "Driver": driver,
                "Config": config,
                "Resources": { "CPU": 1, "MemoryMB": 10 },
                "LogConfig": { "MaxFiles": 1, "MaxFileSizeMB": 1 },
            }],
        }],
    }})
}
