//! The project's own tools, run as `cargo xtask <tool>`.
//!
//! Limits: orchestration only. What a tool does with the product it does by running cargo or the binary.

#![forbid(unsafe_code)]
#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a developer tool reports on the terminal")]

mod bench;
mod cgroup2;
mod churn;
mod compare;
mod compat;
mod conda;
mod crash;
mod dist;
mod fix;
mod fuzz;
mod host;
mod install;
mod lanes;
mod lint;
mod markdown;
mod nightly;
mod openapi;
mod pins;
mod platforms;
mod python;
mod released;
mod run;
mod secrets;
mod sim;
mod site;
mod test;
mod tidy;
mod verify;
mod web;

use std::process::ExitCode;

use anyhow::{Result, bail};

const HELP: &str = "\
Usage: cargo xtask <tool>

  verify             format, lints, tidy and unit tests; changes nothing
  fix                formats and applies what clippy can mend
  web [--fix]        Prettier, ESLint and tsc on the web interface; needs Node.js and npm
  tidy               checks of our own: module docs, file lengths, forbidden dependencies, dead links
  site               the manual as a web site, in target/site
  lint               checks the workflows, and looks for unused, banned and wrongly licensed dependencies
  advisories         looks for vulnerable and yanked dependencies; fetches RustSec's database
  install            installs the programs that tests need, as root
  test [--install]   every check and test, as root; fails if a test lacks a program, which --install gets by apt
  sim [--seed N | --seeds A..B] [--for DURATION] [--plant NAME] [--threads N]
                     simulates three servers with crashes and checks that nothing diverges
  sim --world combined [--seed N | --seeds A..B]
                     mixes the features of jobs with operations and faults; one seed prints its trace
  sim --plants all   looks for every planted bug
  compare [--record] [--quick] [--binary PATH] [--jobs N] [--keep] [NAME ...]
                     replays the scenarios of testdata/compare against Nomad's recordings, as root;
                     --record runs them on a real Nomad first
  compat [BINARY]    says of every endpoint, command, flag and setting of Nomad whether it is here, or why not
  sequences [--seeds A..B] [--clusters N] [--binary PATH] [--no-shrink]
                     takes generated jobs through edits, failures and drains on Nomad and on nomadctl, and shrinks
                     each repeatable difference to a scenario
  dist [--target TRIPLE] [--profile NAME] [--binary PATH]
                     a tarball and Debian packages for glibc 2.28 below target/dist, the same bytes for the same commit;
                     for x86_64-unknown-linux-musl, an archive and a container image; --binary packs an existing program
  dist archive TRIPLE PATH
                     an archive of a program that was built on macOS or Windows
  dist test          runs jobs with the Debian packages and the image of target/dist, as root
  dist notes TAG     prints the release notes; fails unless tag, version and changelog agree
  bench client       tasks, commands in them and logs of one node, beside the goals
  nightly [PART ...] 100,000 cases of each property, the last release beside this version, drivers on cgroup v2,
                     planted bugs, 3,000 seeds of ten minutes, 20 seeds of each drill (a test that kills or damages
                     agents), 500 crash points, 200 killed servers, an hour of churn, the binary's tests against the
                     release build; in parts of less than an hour each (--list names them, as JSON)
  nightly posix|macos|windows|musl
                     tests the POSIX back end; links for macOS; uses the Windows program under Wine, and the static
                     one in an empty root
  nightly readers [--for DURATION] [--nodes N] [--built DIR] [--binary PATH]
                     20 readers on the most expensive routes of three servers, with 120 allocations for each of 1,000
                     nodes; fails on an election, a lost client or a failed request
  nightly openapi [--binary PATH]
                     generates a Python client from the OpenAPI document, and runs and stops a job with it
  fuzz [TARGET ...]  runs each fuzz target for five minutes; needs a C++ compiler
  crash [--points N | --kills N]
                     kills a real server at N of the first 500 system calls of its disk, or N servers under load,
                     and looks for what they had acknowledged
  churn [BINARY] [--seed N] [--for DURATION]
                     has 50 client agents and 450 simulated clients vanish and come back beside deployments, for an hour
                     unless it is said, and counts the processes of every job afterwards
  released [VERSION] builds a release, by default the last, and upgrades a cluster of it under load and back
  cgroup2 [TEST-BINARY]
                     the suites of exec and raw_exec on cgroup v2, in a small virtual machine
  bench cluster [--c2m|--tenfold] [--runs N] [--built DIR]
                     placing through HTTP on 5,000 nodes, two million containers, or ten times the usual sizes, beside the goals
  bench control [writes|jobs|restart|watches|dispatches ...]
                     throughput, restart and watches of the control plane, beside the goals
  bench day [--nodes N[,N...]] [--built DIR] [--binary PATH]
                     deployments, drains, reads and upkeep on 500 and 5,000 occupied nodes, beside the goals;
                     DIR has nomadctl and examples/fleet, and is by default the folder of PATH
  bench dev          times and memory of the dev cluster, beside the goals
  bench scheduler [NODES...] [ROWS...]
                     processor time per placement on clusters of up to 100,000 nodes, beside the goals
  bench trace DIR [SEEDS] [WORKLOAD ...] [pack|nomad]
                     GPU capacity in use and time per placement on Alibaba's GPU trace, beside the published results
  bench queue DIR [SEEDS]
                     GPU use, waits and shares under each rule of the queue, and the cost of a long queue
  bench mesh         speed and memory of the proxy, beside Envoy and HAProxy
  bench history      size and queries of a million records, and the cost to placement
  bench jobspec      time and memory of parsing job files of four sizes, beside the goals
  bench connections [--count N]
                     memory and times of a server with thousands of clients, beside the goals
";

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    match dispatch(&args) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn dispatch(args: &[&str]) -> Result<ExitCode> {
    match args {
        [] | ["help" | "-h" | "--help"] => print!("{HELP}"),
        ["verify"] => verify::verify()?,
        ["fix"] => fix::fix()?,
        ["web"] => web::check()?,
        ["web", "--fix"] => web::fix()?,
        ["tidy"] => tidy::tidy()?,
        ["site"] => site::site()?,
        ["lint"] => lint::lint()?,
        ["advisories"] => lint::deny(&["advisories"])?,
        ["install"] => install::install()?,
        ["test"] => return test::test(test::Install::Refuse),
        ["test", "--install"] => return test::test(test::Install::Allow),
        ["compare", rest @ ..] => compare::compare(rest)?,
        ["compat"] => compat::compat(None)?,
        ["compat", binary] => compat::compat(Some(binary))?,
        ["sequences", rest @ ..] => compare::sequences(rest)?,
        ["dist", rest @ ..] => dist::dist(rest)?,
        ["nightly", "readers", option, ..] if option.starts_with('-') => bench::readers(&args[2..])?,
        ["nightly", "openapi", option, ..] if option.starts_with('-') => openapi::openapi(&args[2..])?,
        ["nightly", "host", option, ..] if option.starts_with('-') => host::host(&args[2..])?,
        ["nightly", "--list"] => nightly::list(),
        ["nightly", parts @ ..] => nightly::nightly(parts)?,
        ["sim", rest @ ..] => sim::sim(rest)?,
        ["released"] => released::released(None)?,
        ["released", version] => released::released(Some(version))?,
        ["churn", rest @ ..] => churn::churn(rest)?,
        ["fuzz", targets @ ..] => fuzz::fuzz(targets)?,
        ["crash", rest @ ..] => crash::crash(rest)?,
        ["bench", "client"] => bench::client()?,
        ["cgroup2", rest @ ..] => cgroup2::cgroup2(rest)?,
        ["bench", "cluster", rest @ ..] => bench::cluster(rest)?,
        ["bench", "control", rest @ ..] => bench::control(rest)?,
        ["bench", "day", rest @ ..] => bench::day(rest)?,
        ["bench", "dev"] => bench::dev()?,
        ["bench", "scheduler", sizes @ ..] => bench::scheduler(sizes)?,
        ["bench", "trace", dir, options @ ..] => bench::trace(dir, options)?,
        ["bench", "queue", dir, options @ ..] => bench::queue(dir, options)?,
        ["bench", "mesh"] => bench::mesh()?,
        ["bench", "history"] => bench::history()?,
        ["bench", "jobspec"] => bench::jobspec()?,
        ["bench", "connections", rest @ ..] => bench::connections(rest)?,
        [tool, ..] => bail!("no tool {tool:?} with these arguments\n\n{HELP}"),
    }
    Ok(ExitCode::SUCCESS)
}
