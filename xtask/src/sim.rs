//! Runs the simulation: three servers in one seeded world.

use std::process::Command;

use anyhow::{Context, Result};

use crate::run::{cargo, stage};

/// Passes the arguments on to the simulator, built with assertions and optimised.
pub(crate) fn sim(args: &[&str]) -> Result<()> {
    let mut command = vec!["run", "--quiet", "--profile", "ci", "--package", "sim", "--bin", "sim", "--"];
    command.extend(args);
    stage("simulation", &mut cargo(&command))
}

/// The simulator that `cargo test` has just built for the whole workspace. Built by itself, it would have its
/// dependencies with fewer features, and so compile them all again.
pub(crate) fn as_tested(args: &[&str]) -> Result<Command> {
    // This program lies in `debug` of the folder that cargo builds into, wherever that is.
    let own = std::env::current_exe()?;
    let target = own.ancestors().nth(2).context("this program lies in no folder of cargo's")?;
    let mut simulator = Command::new(target.join("ci/sim"));
    simulator.args(args);
    Ok(simulator)
}
