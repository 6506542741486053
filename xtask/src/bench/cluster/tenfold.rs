//! Ten times the usual size: what one allocation, job, service or group costs at a tenth and at the full size.
//!
//! Limits: each kind has a server of its own with [`NODES`] nodes and a share of four minutes; the table says how far
//! it came in that time. The tenth is the first part of the whole, except for groups, which are two jobs.

use std::time::{Duration, Instant};

use anyhow::Result;

use super::super::fleet::Fleet;
use super::super::job::{Job, SERVICES, Shape};
use super::super::load::load;
use super::super::process;
use super::super::server::Server;
use super::super::table::{Row, Unit};
use super::Programs;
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
    rows.extend(compared("group in a job plan without diff", ["1,000", "10,000"], planned, true));
    rows.extend(compared("group placed", ["1,000", "10,000"], placed, true));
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
    let run = |number: u32| -> Result<f64> {
        let job = Job::new(&format!("offering-{number}"), Shape::Offering, EACH);
        job.run(&server)?;
        job.await_services(&server).map(|()| f64::from(EACH * SERVICES))
    };
    grow(&server, ("service registered", 1e5, Duration::from_secs(25)), run, rows)
}

fn jobs(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    const SECONDS: u32 = 2;
    let server = Server::start(&programs.server)?;
    let _fleet = connected(programs, &server, NODES)?;
    let register = |_: u32| load(&programs.load, "jobs", server.http, 64, SECONDS).map(|placed| placed.count);
    grow(&server, ("job placed", 1e5, Duration::from_secs(150)), register, rows)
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
    let (mut count, mut number, mut steps) = (0.0, 0, Vec::new());
    while count < wanted && started.elapsed() < time {
        count += step(number)?;
        number += 1;
        steps.push((count, process::cpu_seconds(server.pid())? - cpu));
    }
    rows.extend(grown(what, wanted, &steps));
    let mut memory = Row::named(&format!("{what}: server, resident with all"), Unit::Megabytes);
    memory.add(process::resident(server.pid())?.megabytes());
    rows.push(memory);
    Ok(())
}

/// Compares the totals after the last step with those at a tenth of it. The goal applies only at the full size.
fn grown(what: &str, wanted: f64, steps: &[Done]) -> Vec<Row> {
    let Some(&all) = steps.last() else { return Vec::new() };
    let tenth = steps.iter().copied().find(|step| step.0 >= all.0 / 10.0).unwrap_or(all);
    let is_full = all.0 >= wanted;
    let short = if is_full { String::new() } else { format!(" (time was up before {wanted:.0})") };
    let sizes = [format!("{:.0}", tenth.0), format!("{:.0}{short}", all.0)];
    compared(what, [&sizes[0], &sizes[1]], [tenth, all], is_full)
}

/// The cost of each at both sizes, and their ratio.
fn compared(what: &str, sizes: [&str; 2], done: [Done; 2], has_goal: bool) -> Vec<Row> {
    let each = done.map(|(count, seconds)| seconds * 1e6 / count);
    let mut rows = Vec::new();
    for (size, micros) in sizes.into_iter().zip(each) {
        let mut row = Row::named(&format!("{what}: server CPU for each of {size}"), Unit::Microseconds);
        row.add(micros);
        rows.push(row);
    }
    let mut ratio = Row::named(&format!("{what}: the larger against the smaller"), Unit::Times);
    ratio.add(each[1] / each[0]);
    rows.push(if has_goal { ratio.goal(GROWTH) } else { ratio });
    rows
}

#[cfg(test)]
mod tests {
    use super::super::super::table::table;
    use super::*;

    #[test]
    fn growth_is_judged_by_the_cost_of_each() {
        let shown =
            |seconds: f64| table(&compared("job", ["10", "100"], [(10.0, 1.0), (100.0, seconds)], true));
        assert!(shown(12.0).contains("1.200 times") && shown(12.0).contains("reached"));
        assert!(shown(100.0).contains("10.000 times") && shown(100.0).contains("MISSED"));
    }

    #[test]
    fn a_size_that_was_not_reached_gets_no_verdict() {
        let steps = [(10.0, 1.0), (50.0, 5.0), (100.0, 12.0)];
        assert!(table(&grown("job", 100.0, &steps)).contains("reached"));
        let short = table(&grown("job", 5_000.0, &steps));
        assert!(short.contains("1.200 times") && !short.contains("reached"), "{short}");
    }
}
