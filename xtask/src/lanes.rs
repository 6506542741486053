//! Lanes: sequences of stages that run side by side. Most tests wait for processes, and leave the processors to other work.

use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result, anyhow, bail};

use crate::run::root;

/// A command with the name under which it is reported.
pub(crate) type Stage = (&'static str, Command);

/// Runs every stage of every lane, also after one has failed. The output of a stage is printed as a whole when it ends.
pub(crate) fn side_by_side(lanes: Vec<Vec<Stage>>) -> Result<()> {
    let failed: Vec<String> = std::thread::scope(|scope| {
        let running: Vec<_> = lanes.into_iter().map(|lane| scope.spawn(|| failures_of(lane))).collect();
        let ended = running.into_iter().map(|lane| lane.join().map_err(|_| anyhow!("a lane panicked")));
        ended.collect::<Result<Vec<_>>>()
    })?
    .concat();
    if !failed.is_empty() {
        bail!("{}", failed.join("; "));
    }
    Ok(())
}

/// The same command, which gets a processor only while nothing else wants it.
pub(crate) fn at_low_priority(command: &Command) -> Command {
    let mut nice = Command::new("nice");
    nice.args(["-n", "19"]).arg(command.get_program()).args(command.get_args());
    nice.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
    if let Some(dir) = command.get_current_dir() {
        nice.current_dir(dir);
    }
    nice
}

fn failures_of(lane: Vec<Stage>) -> Vec<String> {
    let failure = |(name, command)| run(name, command).err().map(|error| format!("{error:#}"));
    lane.into_iter().filter_map(failure).collect()
}

fn run(name: &str, mut command: Command) -> Result<()> {
    let started = Instant::now();
    // A file and no pipe: a process that a failed test left behind would keep a pipe open for ever.
    let folder = root().join("target/stages");
    std::fs::create_dir_all(&folder)?;
    let log = folder.join(format!("{}.log", name.replace(' ', "-")));
    println!("== {name} has started; its output is in {}", log.display());
    let file = std::fs::File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
    command.stdout(file.try_clone()?).stderr(file);
    let status = command.status().with_context(|| format!("cannot run {:?}", command.get_program()))?;
    let output = std::fs::read(&log)?;
    let seconds = started.elapsed().as_secs_f64();
    println!("== {name}\n{}== {name}: {seconds:.1} s", String::from_utf8_lossy(&output));
    if !status.success() {
        bail!("{name} failed: {status}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(name: &'static str, script: &str) -> Stage {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        (name, at_low_priority(&command))
    }

    #[test]
    fn every_failure_of_every_lane_is_named() {
        let lanes = vec![
            vec![shell("lane test a", "exit 3"), shell("lane test b", "exit 4")],
            vec![shell("lane test c", "true")],
        ];
        let error = side_by_side(lanes).unwrap_err().to_string();
        assert_eq!(error, "lane test a failed: exit status: 3; lane test b failed: exit status: 4");
    }
}
