//! The long modes of what every test run does briefly: properties, simulation, planted bugs, drills, crash points, killed agents,
//! clients that come and go, upgrades from the last release.
//!
//! A night has parts, each of which takes less than an hour on two cores once everything is built, so that they can be run one by
//! one.

use anyhow::{Result, bail};

use crate::run::{cargo_optimised, release, stage, tests, tests_of_release};
use crate::{bench, cgroup2, churn, compare, crash, fuzz, host, install, openapi, platforms, released, sim};

/// Generated cases of each property.
const CASES: &str = "100000";

/// Seeds of each drill.
const SEEDS: &str = "1..20";

/// A part with its name.
type Part = (&'static str, fn() -> Result<()>);

const PARTS: [Part; 41] = [
    ("contention", || properties("control")),
    ("scheduler", || properties("scheduler")),
    ("jobspec", || properties("jobspec")),
    ("fuzz", || fuzz::fuzz(&[])),
    ("lives", || lives("lives_of", "NOMADCTL_LIVES", "2000")),
    ("kills", || lives("killed_agents", "NOMADCTL_KILLS", "100")),
    ("large-plans", || {
        stage("large plans", tests_of_release("binary", "large_plans")?.env("NOMADCTL_NODES", "5000"))
    }),
    ("readers", || bench::readers(&[])),
    ("openapi", || openapi::openapi(&[])),
    ("csi", csi),
    ("storage", || {
        let mut drills = tests("binary", "postgresql_survives");
        stage("PostgreSQL on each kind of storage", drills.env("NOMADCTL_STORAGE_ACTS", "30"))
    }),
    ("release-build", release_build),
    ("compare", || compare::compare(&["--binary", &release()?.to_string_lossy()])),
    ("sequences", || compare::sequences(&["--no-shrink", "--binary", &release()?.to_string_lossy()])),
    ("released", || released::released(None)),
    ("released-0.2.0", || released::released(Some("0.2.0"))),
    ("released-0.1.0", || released::released(Some("0.1.0"))),
    ("cgroup2", || cgroup2::cgroup2(&[])),
    ("host", || host::host(&[])),
    ("posix", platforms::posix),
    ("macos", platforms::macos),
    ("windows", platforms::windows),
    ("musl", platforms::musl),
    ("web", || stage("web interface", tests_of_release("binary", "web_")?.env("NOMADCTL_WEB_FULL", "1"))),
    ("secrets", || crate::secrets::nightly("--skip=changes::")),
    ("secrets-hour", || crate::secrets::nightly("changes::")),
    ("plants", || sim::sim(&["--plants", "all"])),
    ("simulation-1", || simulation("1..600")),
    ("simulation-2", || simulation("601..1200")),
    ("simulation-3", || simulation("1201..1800")),
    ("simulation-4", || simulation("1801..2400")),
    ("simulation-5", || simulation("2401..3000")),
    ("combined", || sim::sim(&["--world", "combined", "--seeds", "1..20000"])),
    ("clocks", || sim::sim(&["--world", "clocks", "--seeds", "1..2000"])),
    ("drills-1", || drills(&SERVERS)),
    ("drills-2", || drills(&CLIENTS)),
    ("drills-3", || drills(&CARE)),
    ("outages", || {
        stage("network outages", tests("binary", "network_outages").env("NOMADCTL_OUTAGES", "20"))
    }),
    ("persist", || stage("dev restarts", tests("binary", "kept_disks").env("NOMADCTL_RESTARTS", "50"))),
    ("crash", || crash::crash(&[])),
    ("churn", || churn::churn(&["--for", "40m"])),
];

/// Drills in which servers are lost: each has the tests that make it up.
const SERVERS: [&[&str]; 3] = [
    // The leader dies, then all servers do.
    &["servers_lose_power", "servers_are_killed"],
    // One server is replaced by an empty one; two of three are lost.
    &["servers_come_and_go", "a_last_server_goes_on"],
    // Every agent is restarted, one after the other.
    &["every_agent_is_replaced"],
];

/// Drills in which clients are emptied or away, or find other servers.
const CLIENTS: [&[&str]; 2] = [
    // A drain is called off, another one ends at its deadline; clients are away and come back.
    &["a_drain_moves_everything", "one_process_is_left", "a_silent_client", "clients_leave_a_leader"],
    // New servers take a saved state, or adopt what runs.
    &["new_servers_find_everything", "new_servers_adopt"],
];

/// Drills of what has to be looked after. What the log says of all this is part of each.
const CARE: [&[&str]; 4] = [
    // The disk of a client is full, then that of a server.
    &["a_full_disk_passes", "a_server_with_a_full_disk"],
    // A certificate ends; all are renewed.
    &["an_expired_certificate", "certificates_are_renewed"],
    // A first cluster gets ACLs, and new keys.
    &["a_first_cluster", "another_gossip_key"],
    // The agent under a service manager, and a package that replaces its program.
    &["a_service_manager"],
];

/// Runs the parts that are named, all of them without a name; ends with the first that fails.
pub(crate) fn nightly(names: &[&str]) -> Result<()> {
    let known = PARTS.map(|(name, _)| name);
    if let Some(unknown) = names.iter().find(|name| !known.contains(name)) {
        bail!("unknown nightly part {unknown:?}; the parts are {}", known.join(", "));
    }
    for (_, run) in PARTS.iter().filter(|(name, _)| names.is_empty() || names.contains(name)) {
        run()?;
    }
    Ok(())
}

/// Prints the names of the parts as a JSON array, from which the workflow makes its jobs.
pub(crate) fn list() {
    println!("{}", serde_json::Value::from(PARTS.map(|(name, _)| name).to_vec()));
}

/// All tests of the binary, against the program as it ships.
fn release_build() -> Result<()> {
    install::local_tools()?;
    stage("tests of the release build", &mut tests_of_release("binary", "")?)
}

fn properties(target: &str) -> Result<()> {
    let mut properties = cargo_optimised("test");
    properties.args(["--package", target, "--test", target]);
    properties.env("PROPTEST_CASES", CASES).env("NOMADCTL_PROPERTY_CASES", CASES);
    stage(&format!("properties of {target}"), &mut properties)
}

/// Tests of tasks in great numbers: lives that must leave nothing, deaths of an agent that must cost no task.
fn lives(filter: &str, variable: &str, count: &str) -> Result<()> {
    stage(filter, tests("client", filter).env(variable, count))
}

/// The test driver against `csi-sanity`, then volumes with real timeouts and fifty moves of a database.
fn csi() -> Result<()> {
    let mut sanity = std::process::Command::new("go");
    sanity
        .args(["test", "."])
        .env("CGO_ENABLED", "0")
        .current_dir(crate::run::root().join("testdata/csi-driver"));
    stage("csi-sanity", &mut sanity)?;
    stage("CSI volumes", tests("binary", "csi_").env("NOMADCTL_CSI_LONG", "1"))
}

fn simulation(seeds: &str) -> Result<()> {
    sim::sim(&["--seeds", seeds, "--for", "10m"])
}

/// Runs every drill once for each seed, which decides its timings and orders.
fn drills(drills: &[&[&str]]) -> Result<()> {
    for name in drills.concat() {
        stage(&format!("drill {name}"), tests("binary", name).env("NOMADCTL_SEEDS", SEEDS))?;
    }
    Ok(())
}
