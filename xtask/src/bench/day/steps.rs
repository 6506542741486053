//! The steps of the day, in their order.

use std::thread::sleep;
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use super::meter::Meter;
use super::meter::Work::{Filling, Fixed, Growing, Page};
use crate::bench::server::Server;
use crate::bench::{http, job, wait};

/// A millisecond, as the API writes durations.
const MILLISECOND: u64 = 1_000_000;

/// Fills the cluster, and then adds and updates services.
pub(super) fn deployments(meter: &mut Meter<'_>, server: &Server, nodes: u32) -> Result<()> {
    let mut random = fastrand::Rng::with_seed(1);
    let mut mixed =
        |count: u32| service(job::group(count, random.u32(200..1_500), random.u32(200..3_000)), 5);

    meter.step("two system jobs", Growing, || {
        let ids = ["logs", "metrics"];
        ids.iter().try_for_each(|id| job::register(server, id, "system", &job::group(1, 50, 64)))?;
        ids.iter().try_for_each(|id| wait::running(server, id, nodes))
    })?;
    meter.step("a service of 20 for each node", Filling(20 * nodes), || {
        deploy(server, "s", nodes, 0, || mixed(20))
    })?;
    meter.step("three idle seconds", Growing, || {
        sleep(Duration::from_secs(3));
        Ok(())
    })?;
    meter.step("update 100 services", Fixed, || deploy(server, "s", 100, 1, || mixed(20)))?;

    let spread = json!([{ "Attribute": "${meta.rack}", "Weight": 50 }]);
    meter.step("100 services spread over racks", Fixed, || {
        deploy(server, "r", 100, 0, || with(mixed(5), "Spreads", &spread))
    })?;
    let distinct = json!([{ "LTarget": "${meta.rack}", "Operand": "distinct_property" }]);
    meter.step("100 services, one instance to a rack", Fixed, || {
        deploy(server, "d", 100, 0, || with(mixed(5), "Constraints", &distinct))
    })?;

    let large = || service(job::group(nodes, 100, 64), 10);
    meter.step("a service as large as the cluster", Growing, || deploy(server, "big", 1, 0, large))?;
    meter.step("update it, ten at a time", Growing, || deploy(server, "big", 1, 1, large))
}

/// Changes the eligibility of some nodes, drains others, and purges a third set.
pub(super) fn node_changes(meter: &mut Meter<'_>, server: &Server, nodes: &[&str]) -> Result<()> {
    let (drained, others) = nodes.split_at(25);
    meter.step("50 nodes become eligible, one by one", Fixed, || {
        for id in others.iter().rev().take(50) {
            for state in ["ineligible", "eligible"] {
                server.put(
                    &format!("/v1/node/{id}/eligibility"),
                    &json!({ "NodeID": id, "Eligibility": state }),
                )?;
            }
            sleep(Duration::from_millis(100));
        }
        Ok(())
    })?;

    meter.step("drain 25 nodes", Fixed, || {
        let drain = json!({ "DrainSpec": { "Deadline": 3_600_000 * MILLISECOND } });
        for id in drained {
            server.put(&format!("/v1/node/{id}/drain"), &drain)?;
        }
        for id in drained {
            wait::until(server, &format!("/v1/node/{id}"), |node| node["Drain"].as_bool() == Some(false))?;
        }
        Ok(())
    })?;

    meter.step("a tenth of the nodes is purged", Growing, || {
        let purged = &others[..nodes.len() / 10];
        purged.iter().try_for_each(|id| server.put(&format!("/v1/node/{id}/purge"), &json!({})))
    })
}

/// Reads what dashboards read, saves a snapshot and collects garbage.
pub(super) fn reads_and_upkeep(meter: &mut Meter<'_>, server: &Server) -> Result<()> {
    let read = |path: &str| http::download(server.http, path).map(drop);
    for path in [
        "/v1/metrics?format=prometheus",
        "/v1/jobs",
        "/v1/jobs/statuses?per_page=30",
        "/v1/services",
        "/v1/ui/overview",
        "/v1/ui/jobs",
        "/v1/ui/clients",
        "/v1/ui/services",
    ] {
        meter.step(path, Growing, || read(path))?;
    }

    meter.step("snapshot", Growing, || read("/v1/operator/snapshot"))?;
    meter.step("garbage collection", Growing, || server.put("/v1/system/gc", &json!({})))?;
    meter.step("a page of 100 allocations", Page, || read("/v1/allocations?per_page=100"))
}

/// Registers a version of several services, and waits for their deployments.
fn deploy(
    server: &Server,
    prefix: &str,
    jobs: u32,
    version: u64,
    mut next_group: impl FnMut() -> Value,
) -> Result<()> {
    for number in 0..jobs {
        let id = format!("{prefix}{number}");
        let mut group = next_group();
        group["Services"] = json!([{ "Name": id, "Provider": "nomad", "PortLabel": "http" }]);
        group["Tasks"][0]["Env"] = json!({ "V": version.to_string() });
        job::register(server, &id, "service", &group)?;
    }

    for number in 0..jobs {
        wait::until(server, &format!("/v1/job/{prefix}{number}/deployment"), |latest| {
            latest["JobVersion"] == version && latest["Status"] == "successful"
        })?;
    }
    Ok(())
}

/// Gives a group a port, and rolling updates that do not wait.
fn service(mut group: Value, max_parallel: u32) -> Value {
    group["Networks"] = json!([{ "DynamicPorts": [{ "Label": "http" }] }]);
    group["Update"] = json!({ "MaxParallel": max_parallel, "MinHealthyTime": MILLISECOND });
    group["Migrate"] = json!({ "MaxParallel": 5, "MinHealthyTime": MILLISECOND });
    group
}

fn with(mut group: Value, key: &str, value: &Value) -> Value {
    group[key] = value.clone();
    group
}
