//! Runs the simulation: three servers in one seeded world.

use std::process::Command;

use anyhow::Result;

use crate::run::{cargo_optimised, stage};

/// Passes the arguments on to the simulator, built with assertions and optimised.
pub(crate) fn sim(args: &[&str]) -> Result<()> {
    stage("simulation", cargo_optimised("run").args(["--package", "sim", "--bin", "sim", "--"]).args(args))
}

/// The simulator that `cargo test` has just built for the whole workspace. Built by itself, it would have its
/// dependencies with fewer features, and so compile them all again.
pub(crate) fn as_tested(args: &[&str]) -> Result<Command> {
    // Both programs lie in `debug` of the folder that cargo builds into, wherever that is.
    let mut simulator = Command::new(std::env::current_exe()?.with_file_name("sim"));
    simulator.args(args);
    Ok(simulator)
}
