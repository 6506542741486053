//! A node under load: many tasks, single ones by driver, commands in them, and long logs, beside the goals.
//!
//! Limits: one agent that is server and client; clusters are ended as Ctrl-C does. Logs go through the HTTP API over
//! loopback, from a file that the page cache holds. Containers need a daemon, by `DOCKER_HOST` if it is not the usual one.

use std::path::Path;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};

use super::dev::{binary, run_job, run_tasks};
use super::dev_cluster::Cluster;
use super::table::{Row, Unit, table};
use super::{http, process};

const SMALL: &[&str] = &["-servers", "1", "-clients", "1"];
/// Bytes of the log that is read.
const LOG: u64 = 1 << 30;
/// The timeout for writing it.
const WRITTEN: Duration = Duration::from_secs(180);
/// Commands whose median is the figure.
const COMMANDS: usize = 20;
/// Single tasks of a driver whose median is the figure.
const STARTS: usize = 10;
/// The image of containers, made of this host's busybox.
const IMAGE: &str = "nomadctl/bench:1";
/// The time that an agent idles before its memory is read.
const IDLE: Duration = Duration::from_secs(5);

/// Measures and prints the table.
pub(crate) fn client() -> Result<()> {
    let binary = binary()?;
    let mut rows = Vec::new();
    for count in [100, 200, 1_000] {
        println!("== {count} tasks");
        rows.extend(tasks(&binary, count)?);
    }
    println!("== single tasks");
    rows.extend(starts(&binary)?);
    println!("== a log of {} MB", LOG / 1_000_000);
    rows.extend(logs(&binary)?);
    println!("\n{}", table(&rows));
    Ok(())
}

/// Runs so many tasks, and commands in one of them.
fn tasks(binary: &Path, count: usize) -> Result<Vec<Row>> {
    let seconds = Row::named(&format!("{count} raw_exec tasks running"), Unit::Seconds);
    let mut time = if count == 100 { seconds.goal(0.5).nomad(6.8) } else { seconds };
    let mut agent = Row::named(&format!("agent with {count} tasks, resident"), Unit::Megabytes);
    let mut each = Row::named(&format!("each of {count} executors, PSS"), Unit::Megabytes);
    let mut command = Row::named(&format!("alloc exec /bin/true beside {count} tasks"), Unit::Seconds);
    let cluster = Cluster::start(binary, SMALL)?;
    time.add(run_tasks(&cluster, count)?.as_secs_f64());
    sleep(IDLE);
    agent.add(process::resident(cluster.pid())?.megabytes());
    let mut total = process::Share::default();
    let executors = process::executors(cluster.pid())?;
    ensure!(executors.len() == count, "{} executors run {count} tasks", executors.len());
    for executor in executors {
        total.add(process::share(executor)?);
    }
    each.add(total.proportional.megabytes() / count as f64);
    let alloc = alloc_of(&cluster, super::dev::JOB)?;
    for _ in 0..COMMANDS {
        let started = Instant::now();
        let status = Command::new(binary)
            .args(["alloc", "exec", "-address", &format!("http://{}", cluster.address), &alloc, "/bin/true"])
            .stdin(Stdio::null())
            .status()?;
        ensure!(status.success(), "alloc exec ended with {status}");
        command.add(started.elapsed().as_secs_f64());
    }
    cluster.interrupt()?;
    Ok(vec![time, agent, each, command])
}

/// Runs single tasks of the drivers that isolate, one after another.
fn starts(binary: &Path) -> Result<Vec<Row>> {
    let cluster = Cluster::start(binary, SMALL)?;
    let nodes = http::request(cluster.address, "GET", "/v1/nodes", "")?;
    let mut rows = Vec::new();
    for (driver, config) in [
        ("exec", json!({ "command": "/bin/sleep", "args": ["3600"] })),
        ("docker", json!({ "image": IMAGE, "command": "/busybox", "args": ["sleep", "3600"] })),
    ] {
        if nodes[0]["Drivers"][driver]["Healthy"] != true {
            println!("no tasks of {driver}: {}", nodes[0]["Drivers"][driver]["HealthDescription"]);
            continue;
        }
        if driver == "docker" {
            make_image()?;
        }
        let mut row = Row::named(&format!("a task of {driver} running"), Unit::Seconds);
        for at in 0..STARTS {
            row.add(run_job(&cluster, &format!("{driver}-{at}"), 1, driver, &config)?.as_secs_f64());
        }
        rows.push(row);
    }
    cluster.interrupt()?;
    Ok(rows)
}

/// Gives the daemon an image of one program.
fn make_image() -> Result<()> {
    let script = format!("tar --create --directory /bin busybox | docker import - {IMAGE}");
    let made = Command::new("sh").args(["-c", &script]).stdout(Stdio::null()).status()?;
    ensure!(made.success(), "no image for containers; busybox-static and docker.io are needed");
    Ok(())
}

/// Writes a long log and reads it in both forms.
fn logs(binary: &Path) -> Result<Vec<Row>> {
    let cluster = Cluster::start(binary, SMALL)?;
    http::request(cluster.address, "PUT", "/v1/jobs", &writer().to_string())?;
    let deadline = Instant::now() + WRITTEN;
    let alloc = loop {
        if let Ok(alloc) = alloc_of(&cluster, "log")
            && size(&cluster, &alloc).is_ok_and(|size| size == LOG)
        {
            break alloc;
        }
        ensure!(Instant::now() < deadline, "the log was not written within {} s", WRITTEN.as_secs());
        sleep(Duration::from_millis(200));
    };
    let path = format!("/v1/client/fs/logs/{alloc}?task=log&type=stdout");
    let mut rows = Vec::new();
    for (name, query, goal) in [("plain", "&plain=true", 120.0), ("framed", "", 50.0)] {
        let mut row = Row::rate(&format!("alloc logs, {name}, MB"), Some(goal));
        for _ in 0..3 {
            let started = Instant::now();
            let bytes = http::download(cluster.address, &format!("{path}{query}"))?;
            ensure!(bytes >= LOG, "{bytes} of {LOG} bytes arrived");
            row.add(LOG as f64 / 1e6 / started.elapsed().as_secs_f64());
        }
        rows.push(row);
    }
    let mut row = Row::rate("nomadctl alloc logs, MB", None);
    let started = Instant::now();
    let output = Command::new(binary)
        .args(["alloc", "logs", "-address", &format!("http://{}", cluster.address), &alloc])
        .stdout(Stdio::null())
        .status()?;
    ensure!(output.success(), "alloc logs ended with {output}");
    row.add(LOG as f64 / 1e6 / started.elapsed().as_secs_f64());
    rows.push(row);
    cluster.interrupt()?;
    Ok(rows)
}

fn alloc_of(cluster: &Cluster, job: &str) -> Result<String> {
    let allocs = http::request(cluster.address, "GET", &format!("/v1/job/{job}/allocations"), "")?;
    let Some(id) = allocs.pointer("/0/ID").and_then(Value::as_str) else { bail!("{job} has no allocation") };
    Ok(id.to_owned())
}

fn size(cluster: &Cluster, alloc: &str) -> Result<u64> {
    let path = format!("/v1/client/fs/stat/{alloc}?path=alloc/logs/log.stdout.0");
    http::request(cluster.address, "GET", &path, "")?["Size"].as_u64().context("no size")
}

/// A job that writes lines of text and then sleeps.
fn writer() -> Value {
    let script =
        format!("yes 'a line of a log that is as long as such lines often are' | head -c {LOG}; sleep 3600");
    json!({ "Job": {
        "ID": "log",
        "Name": "log",
        "Type": "service",
        "Datacenters": ["*"],
        "TaskGroups": [{
            "Name": "log",
            "Count": 1,
            "EphemeralDisk": { "SizeMB": 2_300 },
            "Tasks": [{
                "Name": "log",
                "Driver": "raw_exec",
                "Config": { "command": "/bin/sh", "args": ["-c", script] },
                "Resources": { "CPU": 100, "MemoryMB": 50 },
                "LogConfig": { "MaxFiles": 1, "MaxFileSizeMB": 1_100 },
            }],
        }],
    }})
}
