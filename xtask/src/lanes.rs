//! Lanes: sequences of stages that run side by side. Most tests wait for processes, and leave the processors to other work.

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result, anyhow, bail};

/// A command with the name under which it is reported.
pub(crate) type Stage = (&'static str, Command);

/// Runs every stage of every lane, also after one has failed. The output of a stage is printed as a whole when it ends.
///
/// Returns the output of all stages, which is also kept in `log_dir`.
pub(crate) fn side_by_side(log_dir: &Path, lanes: Vec<Vec<Stage>>) -> Result<String> {
    std::fs::create_dir_all(log_dir)?;
    let run_lane = |lane: Vec<Stage>| Vec::from_iter(lane.into_iter().map(|stage| run(log_dir, stage)));
    let results = std::thread::scope(|scope| {
        let running: Vec<_> = lanes.into_iter().map(|lane| scope.spawn(move || run_lane(lane))).collect();
        let ended = running.into_iter().map(|lane| lane.join().map_err(|_| anyhow!("a lane panicked")));
        ended.collect::<Result<Vec<_>>>()
    })?;

    let (mut outputs, mut failures) = (String::new(), Vec::new());
    for result in results.into_iter().flatten() {
        match result {
            Ok(output) => outputs.push_str(&output),
            Err(error) => failures.push(format!("{error:#}")),
        }
    }
    if !failures.is_empty() {
        bail!("{}", failures.join("; "));
    }
    Ok(outputs)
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

fn run(log_dir: &Path, (name, mut command): Stage) -> Result<String> {
    let started = Instant::now();
    // A file and no pipe: a process that a failed test left behind would keep a pipe open for ever.
    let log = log_dir.join(format!("{}.log", name.replace(' ', "-")));
    println!("== {name} has started; its output is in {}", log.display());
    let file = std::fs::File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
    command.stdout(file.try_clone()?).stderr(file);
    let status = command.status().with_context(|| format!("cannot run {:?}", command.get_program()))?;
    let output = String::from_utf8_lossy(&std::fs::read(&log)?).into_owned();
    let seconds = started.elapsed().as_secs_f64();
    println!("== {name}\n{output}== {name}: {seconds:.1} s");
    if !status.success() {
        bail!("{name} failed: {status}");
    }
    Ok(output)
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
        let log_dir = tempfile::tempdir().unwrap();
        let error = side_by_side(log_dir.path(), lanes).unwrap_err().to_string();
        assert_eq!(error, "lane test a failed: exit status: 3; lane test b failed: exit status: 4");
    }
}
