//! The scenarios on 5,000 nodes, in their order: 17,400 allocations by several jobs, then 76,000. Then the services
//! once more, on 10,000 nodes.
//!
//! Limits: a run begins with an empty server; its nodes are idle ones, which take nothing, or in a last run nodes that
//! report what runs. Memory is read [`SETTLE`] after the work, and varies by 30 MB with the moment at which the server last
//! cleaned its heap.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use serde_json::{Value, json};

use super::super::fleet::Fleet;
use super::super::http;
use super::super::job::{Cost, Job, Shape};
use super::super::process;
use super::super::server::Server;
use super::super::table::{Row, Unit};
use super::Programs;

/// Nodes.
const NODES: u32 = 5_000;
/// Nodes of the larger cluster.
const MORE_NODES: u32 = 10_000;
/// The timeout for registering them.
const LIMIT: Duration = Duration::from_secs(120);
/// The time that the server idles before its memory is read.
const SETTLE: Duration = Duration::from_secs(4);
/// Further services of each shape in a run, so that their medians rest on more than a few.
const MORE_SERVICES: usize = 2;
/// Dry runs in each run.
const PLANS: usize = 5;

/// The rows of one scenario: time, and the server's processor time.
struct Pair {
    wall: Row,
    cpu: Row,
}

impl Pair {
    fn new(what: &str, goal: Option<f64>, nomad: Option<f64>) -> Self {
        let mut wall = Row::named(what, Unit::Seconds);
        wall = goal.map_or(wall.clone(), |goal| wall.goal(goal));
        wall = nomad.map_or(wall.clone(), |nomad| wall.nomad(nomad));
        Self { wall, cpu: Row::named(&format!("{what}: server CPU"), Unit::Seconds) }
    }

    fn add(&mut self, cost: Cost) {
        self.wall.add(cost.wall);
        self.cpu.add(cost.cpu);
    }
}

/// Services of 1,000 allocations, one of each shape.
struct Services([(Shape, Pair); 3]);

impl Services {
    /// `nomad` is what Nomad needs with an affinity and with a spread.
    fn new(nodes: &str, goal: f64, nomad: [Option<f64>; 2]) -> Self {
        let pair = |with: &str, nomad| {
            Pair::new(&format!("service with {with}, 1,000 placed on {nodes} nodes"), Some(goal), nomad)
        };
        Self([
            (Shape::Affinity, pair("affinity", nomad[0])),
            (Shape::Spread, pair("spread", nomad[1])),
            (Shape::Ports, pair("dynamic ports", None)),
        ])
    }

    /// Places one of each of these shapes, as jobs of a number that is new to the server.
    fn place(&mut self, server: &Server, shapes: &[Shape], number: usize) -> Result<()> {
        for (shape, pair) in self.0.iter_mut().filter(|(shape, _)| shapes.contains(shape)) {
            let job = Job { variant: number, ..Job::new(&format!("{shape:?}-{number}"), *shape, 1_000) };
            pair.add(job.place(server)?);
        }
        Ok(())
    }

    fn pairs(self) -> [Pair; 3] {
        self.0.map(|(_, pair)| pair)
    }
}

/// The measurements from the runs with idle nodes.
struct Placed {
    batch: Pair,
    system: Pair,
    services: Services,
    plan: Pair,
    large: Pair,
    connection: Row,
    some: Row,
    many: Row,
}

/// Measures everything.
pub(super) fn measure(programs: &Programs, runs: usize, rows: &mut Vec<Row>) -> Result<()> {
    let mut placed = Placed::new();
    let mut done = Ok(());
    for _ in 0..runs {
        done = done.and_then(|()| placed.measure(programs));
    }
    rows.extend(placed.rows());
    done?;
    beside_full_nodes(programs, rows)?;
    running(programs, rows)?;
    on_more_nodes(programs, runs, rows)
}

impl Placed {
    fn new() -> Self {
        let pair = |what, goal, nomad| Pair::new(what, Some(goal), Some(nomad));
        Self {
            batch: pair("batch, 10,000 placed", 0.2, 9.4),
            system: pair("system job on 5,000 nodes", 0.1, 4.6),
            services: Services::new("5,000", 0.03, [Some(16.0), Some(24.0)]),
            plan: pair("job plan, 1,000 of a service", 0.01, 0.4),
            large: pair("batch, 50,000 placed", 0.7, 75.7),
            connection: Row::new("server, each connection", Unit::Kilobytes),
            some: Row::new("server, 17,400 allocations, without connections", Unit::Megabytes)
                .goal(100.0)
                .nomad(1_100.0),
            many: Row::new("server, 76,000 allocations, without connections", Unit::Megabytes)
                .goal(170.0)
                .nomad(8_200.0),
        }
    }

    /// One run on a server of its own.
    fn measure(&mut self, programs: &Programs) -> Result<()> {
        let mut server = Server::start(&programs.server)?;
        drop(connected(programs, &server, NODES)?);
        // The nodes are in its log now, and no connection is there.
        server.restart()?;
        server.await_leader()?;
        sleep(SETTLE);
        let bare = resident(&server)?;
        let _fleet = connected(programs, &server, NODES)?;
        sleep(SETTLE);
        ready(&server, NODES)?;
        let connections = resident(&server)? - bare;
        self.connection.add(connections * 1_000.0 / f64::from(NODES));

        // First: later ones fill nodes to the last megahertz.
        self.system.add(Job::new("system", Shape::System, NODES).place(&server)?);
        self.batch.add(Job::new("batch", Shape::Batch, 10_000).place(&server)?);
        self.services.place(&server, &[Shape::Affinity, Shape::Spread], 0)?;
        Job::new("rest", Shape::Batch, 400).place(&server)?;
        sleep(SETTLE);
        self.some.add(resident(&server)? - connections);
        self.services.place(&server, &[Shape::Ports], 0)?;
        for number in 0..PLANS {
            self.plan.add(Job::new(&format!("plan-{number}"), Shape::Affinity, 1_000).plan(&server)?);
        }
        self.large.add(Job::new("large", Shape::Batch, 50_000).place(&server)?);
        Job::new("more", Shape::Batch, 7_600).place(&server)?;
        sleep(SETTLE);
        self.many.add(resident(&server)? - connections);
        let shapes = [Shape::Affinity, Shape::Spread, Shape::Ports];
        (1..=MORE_SERVICES).try_for_each(|number| self.services.place(&server, &shapes, number))
    }

    fn rows(self) -> Vec<Row> {
        let pairs =
            [self.batch, self.large, self.system].into_iter().chain(self.services.pairs()).chain([self.plan]);
        let mut rows: Vec<Row> = pairs.flat_map(|pair| [pair.wall, pair.cpu]).collect();
        rows.extend([self.connection, self.some, self.many]);
        rows
    }
}

/// System jobs that find no room on two of five nodes.
fn beside_full_nodes(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    const FULL: u32 = 2_000;
    let server = Server::start(&programs.server)?;
    let _fleet = connected(programs, &server, NODES)?;
    ready(&server, NODES)?;
    let mut pair = Pair::new("system job on 5,000 nodes, 2,000 of them full", Some(0.2), None);
    for port in 80..85 {
        Job::new(&format!("filler-{port}"), Shape::BatchOnPort(port), FULL).place(&server)?;
        pair.add(
            Job::new(&format!("system-{port}"), Shape::SystemOnPort(port), NODES - FULL).place(&server)?,
        );
    }
    rows.extend([pair.wall, pair.cpu]);
    Ok(())
}

/// The batches once more, until every allocation runs on its node.
fn running(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    let server = Server::start(&programs.server)?;
    let mut fleet = Fleet::start(&programs.fleet, &server, 0, NODES)?;
    registered(&mut fleet, NODES)?;
    sleep(SETTLE);
    ready(&server, NODES)?;
    for (what, count) in [("batch, 10,000 running", 10_000), ("batch, 50,000 running", 50_000)] {
        let mut pair = Pair::new(what, None, None);
        let done = Job::new(&format!("batch-{count}"), Shape::Batch, count).run(&server);
        if let Ok(cost) = done {
            pair.add(cost);
        }
        rows.extend([pair.wall, pair.cpu]);
        done?;
    }
    Ok(())
}

/// The services on the larger cluster; all runs share one server.
fn on_more_nodes(programs: &Programs, runs: usize, rows: &mut Vec<Row>) -> Result<()> {
    let server = Server::start(&programs.server)?;
    let _fleet = connected(programs, &server, MORE_NODES)?;
    ready(&server, MORE_NODES)?;
    sleep(SETTLE);
    let mut services = Services::new("10,000", 0.05, [None, None]);
    let shapes = [Shape::Affinity, Shape::Spread, Shape::Ports];
    let done =
        (0..runs * (1 + MORE_SERVICES)).try_for_each(|number| services.place(&server, &shapes, number));
    rows.extend(services.pairs().into_iter().flat_map(|pair| [pair.wall, pair.cpu]));
    done
}

/// Idle nodes that are all registered.
pub(super) fn connected(programs: &Programs, server: &Server, count: u32) -> Result<Fleet> {
    let mut fleet = Fleet::start_idle(&programs.fleet, server, count)?;
    registered(&mut fleet, count)?;
    Ok(fleet)
}

pub(super) fn registered(fleet: &mut Fleet, count: u32) -> Result<()> {
    let all = |counts: &Value| counts["registered"] == json!(count);
    fleet.wait(Instant::now(), LIMIT, all).map(drop)
}

/// Waits until the server counts every node as ready.
fn ready(server: &Server, count: u32) -> Result<()> {
    let started = Instant::now();
    loop {
        let nodes = http::request(server.http, "GET", "/v1/nodes", "")?;
        let ready =
            nodes.as_array().map_or(0, |nodes| nodes.iter().filter(|node| node["Status"] == "ready").count());
        if ready >= count as usize {
            return Ok(());
        }
        if started.elapsed() > LIMIT {
            bail!("{ready} of {count} nodes are ready after {} s", LIMIT.as_secs());
        }
        sleep(SETTLE / 8);
    }
}

fn resident(server: &Server) -> Result<f64> {
    Ok(process::resident(server.pid())?.megabytes())
}
