//! Kills real servers, at system calls of their disk and at any time under load, and looks for what they had
//! acknowledged.

use anyhow::{Context, Result, bail};

use crate::run::{release, stage, tests};

/// Runs the tests of the real binary with so many points and so many killed servers.
pub(crate) fn crash(args: &[&str]) -> Result<()> {
    let number =
        |text: &str| text.parse::<usize>().with_context(|| format!("{text:?} is not a number")).map(Some);
    let (points, kills) = match args {
        [] => (Some(500), Some(200)),
        ["--points", points] => (number(points)?, None),
        ["--kills", kills] => (None, number(kills)?),
        _ => bail!("usage: crash [--points N | --kills N]"),
    };
    let binary = release()?;
    let run = |what: &str, filter: &str, variable: &str, count: Option<usize>| -> Result<()> {
        let Some(count) = count else { return Ok(()) };
        let mut test = tests("binary", filter);
        stage(what, test.env("NOMADCTL_BINARY", &binary).env(variable, count.to_string()))
    };
    run("a server killed at system calls", "system_call", "NOMADCTL_CRASH_POINTS", points)?;
    run("servers killed under load", "servers_are_killed", "NOMADCTL_SERVER_KILLS", kills)
}
