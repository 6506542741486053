//! Tests of `example`, to be copied for a new driver.

use std::sync::Arc;

use builtin::example::{Example, ExampleSettings};
use driver::conformance::{self, Fixture, Script};
use driver::{Driver, TaskConfig};
use serde_json::json;

use crate::fixture::{Host, output_of};
use crate::raw_exec::on_runtime;

/// This binary has its own `main`, which runs such lists. Each name begins with the driver's, which selects its tests.
pub(crate) const TESTS: &[(&str, fn())] =
    &[("example_passes_the_suite", passes_the_suite), ("example_runs_its_script", runs_its_script)];

fn passes_the_suite() {
    // A driver with a runtime begins each test so: `if fingerprint::find_program("name", &[]).is_none() { return; }`
    let by_cgroup = false;
    let report = on_runtime(conformance::run(&ExampleFixture(Host::new(by_cgroup))));
    // Without a cgroup nothing limits a task's memory.
    assert_eq!(report.not_applicable.len(), 1, "{report:?}");
}

fn runs_its_script() {
    let fixture = ExampleFixture(Host::new(false));
    let task = fixture.0.config(json!({ "script": "cat local/greeting" }));
    std::fs::write(task.dirs.local.join("greeting"), "hello").expect("a file of the task");
    assert_eq!(on_runtime(async { output_of(&*fixture.driver(), task).await }), "hello");
}

struct ExampleFixture(Host);

impl Fixture for ExampleFixture {
    fn driver(&self) -> Arc<dyn Driver> {
        let options = self.0.options();
        Arc::new(Example::new(ExampleSettings::default(), options.executor, options.state_root))
    }

    /// The `config` block of a task that behaves as the suite asks; `None` skips the case.
    fn task(&self, script: &Script) -> Option<TaskConfig> {
        let block = match script {
            // Its start must fail with an error that says "not found", of a program or of a file to run.
            Script::Missing => json!({ "script": "true", "shell": "no-such-program" }),
            // `validate` must refuse it.
            Script::BadConfig => json!({ "script": "true", "no_such_key": 1 }),
            other => {
                // Text for `/bin/sh -c`, with quotes and `$` in it. A task in another language replaces itself with that
                // shell (`exec`), so that signals reach it, and is best given the text as an argument. A task that cannot
                // execute a shell needs a small program of its own for each `Script`, or `None`: see `qemu.rs`.
                let text = self.0.shell_script(other)?;
                json!({ "script": text })
            }
        };
        Some(self.0.config(block))
    }

    /// Whether tasks outlive the driver, as those under an executor do; the suite then checks that a new driver finds them again.
    fn survives(&self) -> bool {
        true
    }

    fn leftovers(&self, task: &TaskConfig) -> Vec<String> {
        self.0.leftovers(task)
    }
}
