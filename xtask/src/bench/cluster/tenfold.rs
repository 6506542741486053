//! Ten times the usual size: what one allocation, job, service or group costs at a tenth and at the full size.
//!
//! Limits: each kind has a server of its own with [`NODES`] nodes and a share of three minutes; the table says how far
//! it came in that time. The tenth is the first part of the whole, except for groups, which are two jobs.

use std::time::{Duration, Instant};

use anyhow::Result;

use super::super::fleet::Fleet;
use super::super::load::load;
use super::super::process;
use super::super::server::Server;
use super::super::table::{Row, Unit};
use super::Programs;
use super::job::{Job, SERVICES, Shape};
use super::measure::{connected, registered};

/// Nodes.
const NODES: u32 = 1_000;
/// The factor by which the cost of each may grow at ten times the size.
const GROWTH: f64 = 1.5;

/// So many things, and the seconds of the server's processor time that they took.
type Done = (f64, f64);

/// Measures all kinds.
pub(super) fn measure(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    groups(programs, rows)?;
    allocations(programs, rows)?;
    services(programs, rows)?;
    jobs(programs, rows)
}

fn groups(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    let server = Server::start(&programs.server)?;
    let _fleet = connected(programs, &server, NODES)?;
    let (mut planned, mut placed) = ([(0.0, 0.0); 2], [(0.0, 0.0); 2]);
    // Ten of the smaller job: processor time is counted in hundredths of a second.
    for (size, (count, times)) in [(1_000, 10), (10_000, 1)].into_iter().enumerate() {
        for number in 0..times {
            let job = Job::new(&format!("groups-{count}-{number}"), Shape::Groups, count);
            planned[size] = (planned[size].0 + f64::from(count), planned[size].1 + job.plan(&server)?.cpu);
            placed[size] = (placed[size].0 + f64::from(count), placed[size].1 + job.place(&server)?.cpu);
        }
    }
    rows.extend(compared("group in a job plan without diff", ["1,000", "10,000"], planned));
    rows.extend(compared("group placed", ["1,000", "10,000"], placed));
    Ok(())
}

fn allocations(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    const EACH: u32 = 50_000;
    let server = Server::start(&programs.server)?;
    let _fleet = connected(programs, &server, NODES)?;
    let place = |number: u32| {
        Job::new(&format!("small-{number}"), Shape::Small, EACH).place(&server).map(|_| f64::from(EACH))
    };
    grow(&server, ("allocation placed", 1e6, Duration::from_secs(25)), place, rows)
}

fn services(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    const EACH: u32 = 1_000;
    let server = Server::start(&programs.server)?;
    let _fleet = running(programs, &server)?;
    let run = |number: u32| {
        let job = Job::new(&format!("offering-{number}"), Shape::Offering, EACH);
        job.run(&server).map(|_| f64::from(EACH * SERVICES))
    };
    grow(&server, ("service registered", 1e5, Duration::from_secs(25)), run, rows)
}

fn jobs(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    const SECONDS: u32 = 2;
    let server = Server::start(&programs.server)?;
    let _fleet = connected(programs, &server, NODES)?;
    let register = |_: u32| {
        load(&programs.load, "jobs", server.http, 64, SECONDS).map(|placed| placed.rate * f64::from(SECONDS))
    };
    grow(&server, ("job placed", 1e5, Duration::from_secs(80)), register, rows)
}

fn running(programs: &Programs, server: &Server) -> Result<Fleet> {
    let mut fleet = Fleet::start(&programs.fleet, server, 0, NODES)?;
    registered(&mut fleet, NODES)?;
    Ok(fleet)
}

/// Takes steps, each of which says how many things it added, until there are `wanted` or the time is up.
fn grow(
    server: &Server,
    (what, wanted, time): (&str, f64, Duration),
    mut step: impl FnMut(u32) -> Result<f64>,
    rows: &mut Vec<Row>,
) -> Result<()> {
    let (started, cpu) = (Instant::now(), process::cpu_seconds(server.pid())?);
    let (mut tenth, mut all, mut steps): (Done, Done, u32) = ((0.0, 0.0), (0.0, 0.0), 0);
    while all.0 < wanted && started.elapsed() < time {
        all = (all.0 + step(steps)?, process::cpu_seconds(server.pid())? - cpu);
        steps += 1;
        if tenth.0 < wanted / 10.0 {
            tenth = all;
        }
    }
    let short = if all.0 < wanted { format!(" (time was up before {wanted:.0})") } else { String::new() };
    let sizes = [format!("{:.0}", tenth.0), format!("{:.0}{short}", all.0)];
    rows.extend(compared(what, [&sizes[0], &sizes[1]], [tenth, all]));
    let mut memory = Row::named(&format!("{what}: server, resident with all"), Unit::Megabytes);
    memory.add(process::resident(server.pid())?.megabytes());
    rows.push(memory);
    Ok(())
}

/// The cost of each at both sizes, and their ratio.
fn compared(what: &str, sizes: [&str; 2], done: [Done; 2]) -> Vec<Row> {
    let each = done.map(|(count, seconds)| seconds * 1e6 / count);
    let mut rows = Vec::new();
    for (size, micros) in sizes.into_iter().zip(each) {
        let mut row = Row::named(&format!("{what}: server CPU for each of {size}"), Unit::Microseconds);
        row.add(micros);
        rows.push(row);
    }
    let mut ratio = Row::named(&format!("{what}: the larger against the smaller"), Unit::Times).goal(GROWTH);
    ratio.add(each[1] / each[0]);
    rows.push(ratio);
    rows
}

#[cfg(test)]
mod tests {
    use super::super::super::table::table;
    use super::*;

    #[test]
    fn growth_is_judged_by_the_cost_of_each() {
        let shown = |seconds: f64| table(&compared("job", ["10", "100"], [(10.0, 1.0), (100.0, seconds)]));
        assert!(shown(12.0).contains("1.200 times") && shown(12.0).contains("reached"));
        assert!(shown(100.0).contains("10.000 times") && shown(100.0).contains("MISSED"));
    }
}
