//! Placing through HTTP on one durable server with 5,000 or 10,000 nodes: from the request to the evaluation's end.
//!
//! ```text
//!  measure.rs  the scenarios, in their order
//!  million.rs  two million containers
//!  tenfold.rs  ten times the usual sizes
//! ```
//! Server, nodes and requests share this machine's cores, so times hold all of them; the server's own processor time
//! stands beside each. Each node has a connection of its own, whose memory is measured and taken off.

mod measure;
mod million;
mod tenfold;

use std::path::Path;

use anyhow::{Result, bail};

use super::programs::Programs;
use super::table::table;

/// Measures and prints the table.
pub(crate) fn cluster(args: &[&str]) -> Result<()> {
    const USAGE: &str = "usage: bench cluster [--c2m|--tenfold] [--runs N] [--built DIRECTORY]";
    let (mut built, mut mode, mut runs) = (None, "", 3);
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        match (*arg, args.clone().next()) {
            ("--c2m" | "--tenfold", _) => {
                mode = *arg;
                continue;
            }
            ("--runs", Some(count)) => runs = count.parse()?,
            ("--built", Some(dir)) => built = Some(Programs::in_directory(Path::new(dir))),
            _ => bail!(USAGE),
        }
        args.next();
    }
    let programs = built.map_or_else(Programs::build, Ok)?;
    let mut rows = Vec::new();
    let done = match mode {
        "--c2m" => million::measure(&programs, &mut rows),
        "--tenfold" => tenfold::measure(&programs, &mut rows),
        _ => measure::measure(&programs, runs, &mut rows),
    };
    println!("\n{}", table(&rows));
    done
}
