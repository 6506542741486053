//! Tests of `example`, to be copied for a new driver.

use std::sync::Arc;

use builtin::example::{Example, ExampleSettings};
use driver::conformance::{self, Fixture, Script};
use driver::{Driver, TaskConfig};
use serde_json::json;

use crate::fixture::{Host, output_of};
use crate::raw_exec::on_runtime;

/// `main` lists this table with the programs that it needs. Each name begins with the driver's, which selects its tests.
pub(crate) const TESTS: &[(&str, fn())] =
    &[("example_passes_the_suite", passes_the_suite), ("example_runs_its_script", runs_its_script)];

fn passes_the_suite() {
    let fixture = ExampleFixture::new();
    let report = on_runtime(conformance::run(&fixture));
    // Without a cgroup nothing limits a task's memory.
    assert_eq!(report.not_applicable.len(), 1, "{report:?}");
}

fn runs_its_script() {
    let fixture = ExampleFixture::new();
    let task = fixture.task_of("echo \"$1\"", &["hello"]);
    // `output_of` starts the task, asserts that it succeeds, and returns its stdout.
    assert_eq!(on_runtime(async { output_of(&*fixture.driver(), task).await }), "hello\n");
}

/// A `Host` is a temporary directory, in which `config` makes the directories of a new task with the given `config` block.
struct ExampleFixture(Host);

impl ExampleFixture {
    fn new() -> Self {
        let by_cgroup = false;
        Self(Host::new(by_cgroup))
    }

    /// Returns a task whose script has this text.
    fn task_of(&self, text: &str, args: &[&str]) -> TaskConfig {
        let task = self.0.config(json!({ "script": "local/script", "args": args }));
        std::fs::write(task.dirs.local.join("script"), text).expect("the task's directory exists");
        task
    }
}

impl Fixture for ExampleFixture {
    fn driver(&self) -> Arc<dyn Driver> {
        let options = self.0.options();
        Arc::new(Example::new(ExampleSettings::default(), options.executor, options.state_root))
    }

    /// Returns a task that behaves as the suite asks; `None` skips the case.
    fn task(&self, script: &Script) -> Option<TaskConfig> {
        Some(match script {
            // Its start must fail with an error that says "not found".
            Script::Missing => self.0.config(json!({ "script": "no-such-file" })),
            // `validate` must refuse the key.
            Script::BadConfig => self.0.config(json!({ "script": "any", "no_such_key": 1 })),
            // All others exit, print, or wait for signals, and come as a text for `sh -c`. A script in another language needs to know
            // no more of them: like this one it replaces itself with that shell (`execv`), so that signals reach it.
            other => self.task_of("exec /bin/sh -c \"$1\"", &[&self.0.shell_script(other)?]),
        })
    }

    /// Whether tasks outlive the driver, as those under an executor do; the suite then checks that a new driver finds them again.
    fn survives(&self) -> bool {
        true
    }

    fn leftovers(&self, task: &TaskConfig) -> Vec<String> {
        self.0.leftovers(task)
    }
}
