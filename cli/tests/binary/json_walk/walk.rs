//! One walk through the steps, with its own directory, agents and variables.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::{FOLDER, check, command_of};
use crate::cluster::{SETTLE, free_port, get};
use crate::process::{Finished, Running, binary};
use crate::recorded_agent::Agent;
use crate::work_dir::WorkDir;

/// The number of variables `{PORT0}`, `{PORT1}` and so on.
const PORTS: usize = 8;
const EXIT_POLL: Duration = Duration::from_millis(5);
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The destination of a command's stdout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stdout {
    File,
    Full,
}

pub(super) struct Walk<'a> {
    commands: &'a [String],
    stdout: Stdout,
    /// These are also the environment of the commands.
    variables: BTreeMap<String, String>,
    processes: BTreeMap<String, Running>,
    _mock: Agent,
    dir: WorkDir,
}

impl<'a> Walk<'a> {
    pub(super) fn new(commands: &'a [String], steps: &[&str], stdout: Stdout) -> Self {
        let answers = steps.iter().filter_map(|step| step.strip_prefix("mock ")?.split_once(" => "));
        let answers: Vec<_> = answers.map(|(request, body)| (request.trim(), 200, body)).collect();
        let mock = Agent::start(&answers);
        let dir = WorkDir::new("json");

        let mut variables: BTreeMap<_, _> =
            (0..PORTS).map(|index| (format!("PORT{index}"), free_port().to_string())).collect();
        variables.insert("MOCK".to_owned(), mock.address.clone());
        variables.insert("DIR".to_owned(), dir.path().display().to_string());

        let walk = Self { commands, stdout, variables, processes: BTreeMap::new(), _mock: mock, dir };
        for file in fs::read_dir(format!("{FOLDER}/files")).unwrap().flatten() {
            let text = walk.expand(&fs::read_to_string(file.path()).unwrap());
            walk.dir.write(&file.file_name().to_string_lossy(), &text);
        }
        walk
    }

    /// Returns the failures. Only a failed `await` ends the walk, since the steps after it depend on it.
    pub(super) fn run(mut self, steps: &[&str]) -> Vec<String> {
        let mut failures = Vec::new();
        for step in steps {
            let Err(output) = self.step(&self.expand(step)) else { continue };
            let stdout = output.stdout.split_whitespace().collect::<String>();
            failures.push(format!(
                "{step} ({:?})\n    exit {}: {stdout:.300}\n    {:.400}",
                self.stdout, output.code, output.stderr
            ));
            if step.starts_with("await ") {
                break;
            }
        }
        failures
    }

    fn step(&mut self, step: &str) -> Result<(), Finished> {
        let (line, expectations) = step.split_once(" => ").unwrap_or((step, ""));
        match line.split_whitespace().collect::<Vec<_>>().as_slice() {
            ["mock" | "except", ..] => {}
            ["set", name, value] => drop(self.variables.insert((*name).to_owned(), (*value).to_owned())),
            ["spawn", name, args @ ..] => {
                drop(self.processes.insert((*name).to_owned(), Running::start(self.dir.path(), args)))
            }
            ["kill", name] => drop(self.processes.remove(*name)),
            ["await", name, args @ ..] => {
                let value = self.await_field(&args.join(" "), expectations)?;
                self.variables.insert((*name).to_owned(), value);
            }
            _ => return self.check(line, expectations),
        }
        Ok(())
    }

    fn check(&self, line: &str, expectations: &str) -> Result<(), Finished> {
        let output = self.execute(line, self.stdout);
        let has_passed = if self.stdout == Stdout::Full && check::expects_output(expectations) {
            check::reports_full_disk(&output)
        } else {
            check::is_expected(&output, expectations)
        };
        if has_passed { Ok(()) } else { Err(output) }
    }

    fn await_field(&self, line: &str, expectation: &str) -> Result<String, Finished> {
        let deadline = Instant::now() + SETTLE;
        loop {
            let output = self.execute(line, Stdout::File);
            match check::field(&serde_json::from_str(&output.stdout).unwrap_or_default(), expectation) {
                Some(value) => return Ok(value),
                None if Instant::now() > deadline => return Err(output),
                None => std::thread::sleep(RETRY_INTERVAL),
            }
        }
    }

    /// Runs a command with `-json-output`. An endless one counts as successful once it has printed a line.
    fn execute(&self, line: &str, stdout: Stdout) -> Finished {
        let is_endless = line.starts_with("stream ");
        let line = line.trim_start_matches("stream ");
        let command = command_of(self.commands, line).unwrap_or_else(|| panic!("no command in {line:?}"));

        let [out, err] = ["stdout", "stderr"].map(|name| self.dir.write(name, ""));
        let target = if stdout == Stdout::Full { File::create("/dev/full") } else { File::create(&out) };
        let mut child = Command::new(binary())
            .args(command.split(' '))
            .arg("-json-output")
            .args(line[command.len()..].split_whitespace())
            .current_dir(self.dir.path())
            .envs(&self.variables)
            .stdin(Stdio::null())
            .stdout(target.unwrap())
            .stderr(File::create(&err).unwrap())
            .spawn()
            .unwrap();

        let deadline = Instant::now() + SETTLE;
        let mut has_streamed = false;
        while child.try_wait().unwrap().is_none() && !has_streamed && Instant::now() < deadline {
            std::thread::sleep(EXIT_POLL);
            if is_endless {
                // A request gives the agent something to log.
                get(&self.variables["NOMAD_ADDR"], "/v1/nodes");
                has_streamed = fs::read(&out).unwrap().ends_with(b"\n");
            }
        }
        child.kill().unwrap();

        let code = child.wait().unwrap().code().unwrap_or(if has_streamed { 0 } else { -1 });
        let [stdout, stderr] = [out, err].map(|path| fs::read_to_string(path).unwrap());
        Finished { code, stdout, stderr }
    }

    fn expand(&self, text: &str) -> String {
        self.variables
            .iter()
            .fold(text.to_owned(), |text, (name, value)| text.replace(&format!("{{{name}}}"), value))
    }
}
