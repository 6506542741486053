//! A job that is placed: what it asks for, and how long its registration takes until all of it is there.
//!
//! Limits: each group has one task of the mock driver. "Placed" is what the server says: the evaluation is complete and
//! the job's summary counts every allocation.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};

use super::http;
use super::process;
use super::server::Server;

/// The timeout of one job.
const LIMIT: Duration = Duration::from_secs(120);
/// Time between two looks at what runs.
const LOOK: Duration = Duration::from_millis(10);

/// Services of each allocation of [`Shape::Offering`].
pub(super) const SERVICES: u32 = 10;

/// The requirements of a job besides CPU and memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    /// Nothing, as a batch job.
    Batch,
    /// One on every node.
    System,
    /// A kernel that a third of the nodes has, as a service.
    Affinity,
    /// To be spread over 75 racks, as a service.
    Spread,
    /// Two dynamic ports, as a service.
    Ports,
    /// A static port, as a batch job: each allocation fills its node for others that want this port.
    BatchOnPort(u16),
    /// A static port, on every node where it is free.
    SystemOnPort(u16),
    /// Nothing, as a batch job of the smallest tasks.
    Small,
    /// [`SERVICES`] services on a dynamic port.
    Offering,
    /// Nothing, as a service with a group for each allocation.
    Groups,
}

/// A job of `count` allocations.
#[derive(Debug, Clone)]
pub(super) struct Job {
    pub(super) id: String,
    pub(super) shape: Shape,
    pub(super) count: u32,
    /// Changes weights and labels, so that the server cannot use what it found out for a job of another variant.
    pub(super) variant: usize,
}

/// The wall-clock and CPU time that placing took.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cost {
    /// Seconds from the request to the end.
    pub(super) wall: f64,
    /// Seconds of the server's processor time.
    pub(super) cpu: f64,
}

impl Job {
    pub(super) fn new(id: &str, shape: Shape, count: u32) -> Self {
        Self { id: id.to_owned(), shape, count, variant: 0 }
    }

    fn body(&self) -> Value {
        let kind = match self.shape {
            Shape::Batch | Shape::BatchOnPort(_) | Shape::Small => "batch",
            Shape::System | Shape::SystemOnPort(_) => "system",
            Shape::Affinity | Shape::Spread | Shape::Ports | Shape::Offering | Shape::Groups => "service",
        };
        let mut group = json!({
            "Name": "g",
            "Tasks": [{
                "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "100h" },
                "Resources": { "CPU": 50, "MemoryMB": 64 },
                "LogConfig": { "MaxFiles": 1, "MaxFileSizeMB": 1 },
            }],
            "EphemeralDisk": { "SizeMB": 10 },
        });
        if kind != "system" {
            group["Count"] = json!(self.count);
        }
        let mut job = json!({
            "ID": self.id, "Name": self.id, "Type": kind, "Datacenters": ["*"], "TaskGroups": [group],
        });
        match self.shape {
            Shape::Batch | Shape::System => {}
            Shape::Affinity => {
                job["Affinities"] = json!([{
                    "LTarget": "${attr.kernel.version}", "Operand": "=", "RTarget": "6.1.0",
                    "Weight": 50 + self.variant % 50,
                }]);
            }
            Shape::Spread => {
                job["Spreads"] = json!([{ "Attribute": "${meta.rack}", "Weight": 50 + self.variant % 50 }]);
            }
            Shape::BatchOnPort(port) | Shape::SystemOnPort(port) => {
                let ports = json!([{ "Label": "http", "Value": port }]);
                job["TaskGroups"][0]["Networks"] = json!([{ "Mode": "host", "ReservedPorts": ports }]);
            }
            Shape::Ports => {
                let ports = json!([{ "Label": "http" }, { "Label": format!("admin{}", self.variant) }]);
                job["TaskGroups"][0]["Networks"] = json!([{ "Mode": "host", "DynamicPorts": ports }]);
            }
            Shape::Small => {
                job["TaskGroups"][0]["Tasks"][0]["Resources"] = json!({ "CPU": 1, "MemoryMB": 10 });
            }
            Shape::Offering => self.offer(&mut job["TaskGroups"][0]),
            Shape::Groups => {
                let alone = |number: u32| {
                    let mut group = job["TaskGroups"][0].clone();
                    group["Name"] = json!(format!("g{number}"));
                    group["Count"] = json!(1);
                    group
                };
                let groups: Value = (0..self.count).map(alone).collect();
                job["TaskGroups"] = groups;
            }
        }
        json!({ "Job": job })
    }

    fn offer(&self, group: &mut Value) {
        let service = |number: u32| {
            let name = format!("{}-{number}", self.id);
            json!({ "Name": name, "Provider": "nomad", "PortLabel": "http" })
        };
        group["Services"] = (0..SERVICES).map(service).collect();
        group["Networks"] = json!([{ "Mode": "host", "DynamicPorts": [{ "Label": "http" }] }]);
    }

    /// Registers it; returns when every allocation is placed.
    pub(super) fn place(&self, server: &Server) -> Result<Cost> {
        let body = self.body().to_string();
        let cpu = process::cpu_seconds(server.pid())?;
        let started = Instant::now();
        let answer = http::request(server.http, "PUT", "/v1/jobs", &body)?;
        let eval = answer["EvalID"].as_str().context("the registration has no evaluation")?;
        self.await_evaluation(server, eval, started)?;
        let placed = self.counted(server, &["Starting", "Running"])?;
        let wall = started.elapsed().as_secs_f64();
        if placed != u64::from(self.count) {
            bail!("{placed} of {} allocations of {} are placed", self.count, self.id);
        }
        Ok(Cost { wall, cpu: process::cpu_seconds(server.pid())? - cpu })
    }

    /// Registers it; returns when every allocation runs.
    pub(super) fn run(&self, server: &Server) -> Result<Cost> {
        let cpu = process::cpu_seconds(server.pid())?;
        let started = Instant::now();
        http::request(server.http, "PUT", "/v1/jobs", &self.body().to_string())?;
        loop {
            let running = self.counted(server, &["Running"])?;
            let wall = started.elapsed();
            if running >= u64::from(self.count) {
                let cpu = process::cpu_seconds(server.pid())? - cpu;
                return Ok(Cost { wall: wall.as_secs_f64(), cpu });
            }
            if wall > LIMIT {
                bail!(
                    "{running} of {} allocations of {} run after {} s",
                    self.count,
                    self.id,
                    LIMIT.as_secs()
                );
            }
            sleep(LOOK);
        }
    }

    /// Waits until the server lists the services of every allocation, which a client reports all at once.
    pub(super) fn await_services(&self, server: &Server) -> Result<()> {
        let (path, started) = (format!("/v1/service/{}-0", self.id), Instant::now());
        loop {
            let listed = http::request(server.http, "GET", &path, "")?.as_array().map_or(0, Vec::len);
            if listed >= self.count as usize {
                return Ok(());
            }
            if started.elapsed() > LIMIT {
                bail!("{listed} of {} allocations of {} have registered their services", self.count, self.id);
            }
            sleep(LOOK);
        }
    }

    /// Asks what registering it would do; nothing is stored.
    pub(super) fn plan(&self, server: &Server) -> Result<Cost> {
        let mut body = self.body();
        // The diff of 10,000 new groups would take 50 MB.
        body["Diff"] = json!(self.shape != Shape::Groups);
        let body = body.to_string();
        let cpu = process::cpu_seconds(server.pid())?;
        let started = Instant::now();
        let answer = http::request(server.http, "PUT", &format!("/v1/job/{}/plan", self.id), &body)?;
        let wall = started.elapsed().as_secs_f64();
        let place = total(&answer["Annotations"]["DesiredTGUpdates"], &["Place"]);
        if place != u64::from(self.count) {
            bail!("the plan of {} places {place} instead of {}", self.id, self.count);
        }
        Ok(Cost { wall, cpu: process::cpu_seconds(server.pid())? - cpu })
    }

    fn await_evaluation(&self, server: &Server, eval: &str, started: Instant) -> Result<()> {
        let must_fit = !matches!(self.shape, Shape::SystemOnPort(_));
        let mut seen = 0;
        loop {
            let path = format!("/v1/evaluation/{eval}?index={seen}&wait=5s");
            let eval = http::request(server.http, "GET", &path, "")?;
            match eval["Status"].as_str() {
                Some("complete") if must_fit && eval["FailedTGAllocs"]["g"].is_object() => {
                    bail!("the evaluation of {} found no room for all of it: {eval}", self.id)
                }
                Some("complete") => return Ok(()),
                Some("pending") => seen = eval["ModifyIndex"].as_u64().unwrap_or(0),
                _ => bail!("the evaluation of {} ended as {eval}", self.id),
            }
            if started.elapsed() > LIMIT {
                bail!("the evaluation of {} is not complete after {} s", self.id, LIMIT.as_secs());
            }
        }
    }

    /// Allocations in these states, as the job's summary counts them.
    fn counted(&self, server: &Server, states: &[&str]) -> Result<u64> {
        let summary = http::request(server.http, "GET", &format!("/v1/job/{}/summary", self.id), "")?;
        Ok(total(&summary["Summary"], states))
    }
}

/// Returns a group `g` with one task that never ends.
pub(super) fn group(count: u32, mhz: u32, megabytes: u32) -> Value {
    json!({
        "Name": "g", "Count": count,
        "Tasks": [{
            "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "100h" },
            "Resources": { "CPU": mhz, "MemoryMB": megabytes },
        }],
    })
}

/// Registers a job of one group, without waiting for its placement.
pub(super) fn register(server: &Server, id: &str, kind: &str, group: &Value) -> Result<()> {
    server.put("/v1/jobs", &json!({ "Job": { "ID": id, "Name": id, "Type": kind, "TaskGroups": [group] } }))
}

/// The sum of these fields over all groups.
fn total(groups: &Value, fields: &[&str]) -> u64 {
    let groups = groups.as_object().into_iter().flat_map(|groups| groups.values());
    groups.flat_map(|group| fields.iter().filter_map(move |field| group[*field].as_u64())).sum()
}
