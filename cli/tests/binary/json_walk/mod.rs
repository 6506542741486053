//! Every command gives JSON against a real cluster, and fails when its output cannot be written.
//!
//! `steps.txt` has the invocations and the exceptions. It is walked twice, on two clusters at once, since many of its commands
//! succeed only once.

mod check;
mod walk;

use std::collections::BTreeSet;

use walk::{Stdout, Walk};

/// Relative to the crate, in whose folder tests run.
const FOLDER: &str = "tests/binary/json_walk";

pub(crate) fn every_command_gives_json() {
    let text = std::fs::read_to_string(format!("{FOLDER}/steps.txt")).unwrap();
    let steps: Vec<&str> = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
    let commands = nomadctl::command_paths();

    let walk = |stdout| Walk::new(&commands, &steps, stdout).run(&steps);
    let mut failures = std::thread::scope(|scope| {
        let on_full_disk = scope.spawn(|| walk(Stdout::Full));
        [walk(Stdout::File), on_full_disk.join().unwrap()].concat()
    });

    let covered: BTreeSet<&str> = steps
        .iter()
        .filter_map(|step| {
            command_of(&commands, step.trim_start_matches("except ").trim_start_matches("stream "))
        })
        .collect();
    let missing = commands.iter().filter(|command| !covered.contains(command.as_str()));
    failures.extend(missing.map(|command| format!("{command}: has no line in {FOLDER}/steps.txt")));
    assert!(failures.is_empty(), "{} failures:\n{}", failures.len(), failures.join("\n"));
}

/// Returns the command that a line begins with.
fn command_of<'a>(commands: &'a [String], line: &str) -> Option<&'a str> {
    let matches = |command: &&str| {
        line.strip_prefix(*command).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    commands.iter().map(String::as_str).filter(matches).max_by_key(|command| command.len())
}
