//! An operator's day on an occupied cluster: the cost of each step to the server, and how long it delays a small write.
//!
//! A fixed amount of work should cost the same at every size, and other work should grow no faster than the cluster.
//! Limits: one run of each size. A step's CPU time includes the server's idle load, and what follows until it is quiet.

mod meter;
mod steps;

use anyhow::{Context, Result, bail, ensure};

use self::meter::{Cost, Meter, Work};
use super::fleet::Fleet;
use super::programs::Programs;
use super::server::Server;
use super::table::{Row, Unit, table};
use super::wait;

const USAGE: &str = "usage: bench day [--nodes N[,N...]] [--built DIRECTORY] [--binary PATH]";
/// The smallest cluster on which every step is possible.
const MIN_NODES: u32 = 100;

/// The costs of all steps at one size.
struct Day {
    nodes: u32,
    costs: Vec<Cost>,
}

/// Prints each step as it ends, and then the table.
pub(crate) fn day(args: &[&str]) -> Result<()> {
    let (mut sizes, mut built, mut binary) = ("500,5000", None, None);
    for option in args.chunks(2) {
        match *option {
            ["--nodes", list] => sizes = list,
            ["--built", dir] => built = Some(dir),
            ["--binary", path] => binary = Some(path),
            _ => bail!(USAGE),
        }
    }
    let mut sizes = sizes.split(',').map(str::parse::<u32>).collect::<Result<Vec<_>, _>>().context(USAGE)?;
    sizes.sort_unstable();
    ensure!(sizes.iter().all(|nodes| *nodes >= MIN_NODES), "a day needs at least {MIN_NODES} nodes");

    let programs = Programs::find(built, binary)?;
    let days = sizes.into_iter().map(|nodes| Day::measure(&programs, nodes)).collect::<Result<Vec<_>>>()?;
    let mut rows: Vec<Row> = days.iter().flat_map(Day::rows).collect();
    if let [smallest, .., largest] = days.as_slice() {
        rows.extend(largest.ratios_to(smallest));
    }
    println!("\n{}", table(&rows));
    Ok(())
}

impl Day {
    fn measure(programs: &Programs, nodes: u32) -> Result<Self> {
        let server = Server::start(&programs.server)?;
        println!("\n== {nodes} nodes; the server has pid {} and listens on {}", server.pid(), server.http);
        let _fleet = Fleet::join(&programs.fleet, std::slice::from_ref(&server), nodes)?;
        let stubs = wait::ready_nodes(&server, nodes)?;
        let ids: Vec<&str> = stubs.iter().filter_map(|node| node["ID"].as_str()).collect();
        wait::settle(&server)?;

        let mut meter = Meter::start(&server);
        steps::deployments(&mut meter, &server, nodes)?;
        steps::node_changes(&mut meter, &server, &ids)?;
        steps::reads_and_upkeep(&mut meter, &server)?;
        Ok(Self { nodes, costs: meter.finish() })
    }

    fn rows(&self) -> Vec<Row> {
        let row = |what: &str, unit: Unit| Row::named(&format!("{} nodes: {what}", self.nodes), unit);
        let mut rows = Vec::new();
        for cost in &self.costs {
            let Work::Filling(allocations) = cost.work else { continue };
            let cpu = cost.cpu_seconds * 1_000.0 / f64::from(allocations);
            let memory = cost.added_megabytes * 1_000.0 / f64::from(allocations);
            rows.push(row("server CPU for a deployed allocation", Unit::Milliseconds).goal(0.35).with(cpu));
            rows.push(row("server memory for a deployed allocation", Unit::Kilobytes).goal(4.0).with(memory));
        }

        if let Some(worst) =
            self.costs.iter().max_by(|a, b| a.slowest_write_ms.total_cmp(&b.slowest_write_ms))
        {
            let what = format!("slowest write ({})", worst.name);
            rows.push(row(&what, Unit::Milliseconds).goal(100.0).with(worst.slowest_write_ms));
        }
        rows
    }

    fn ratios_to(&self, smaller: &Self) -> Vec<Row> {
        let mut rows = Vec::new();
        for (large, small) in self.costs.iter().zip(&smaller.costs) {
            let (quantity, ratio) = match large.work {
                Work::Fixed => ("CPU", large.cpu_seconds / small.cpu_seconds),
                Work::Page => ("time", large.seconds / small.seconds),
                Work::Filling(_) | Work::Growing => continue,
            };
            let what = format!("{quantity} at {} against {}: {}", self.nodes, smaller.nodes, large.name);
            rows.push(Row::named(&what, Unit::Times).goal(2.0).with(ratio));
        }
        rows
    }
}
