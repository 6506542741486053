//! The suite for `java`, with a class that runs a command of the host.

use std::sync::Arc;

use builtin::java;
use driver::conformance::{self, Fixture, Script};
use driver::{Driver, TaskConfig};
use serde_json::json;

use crate::exec_fixture::{ExecHost, stdout};
use crate::fixture::FAMILY;
use crate::raw_exec::on_runtime;

pub(crate) const TESTS: &[(&str, fn())] =
    &[("java_passes_the_suite", passes_the_suite), ("a_jar_is_run_with_its_arguments", jar)];

/// A program that runs a command.
const CLASS: &[u8] = include_bytes!("../../../../testdata/java/Main.class");

/// A host with Java.
struct JavaHost(ExecHost);

impl JavaHost {
    fn new() -> Self {
        Self(ExecHost::new())
    }

    /// A task whose class runs a shell script.
    fn shell(&self, script: &str, options: &[&str]) -> TaskConfig {
        let mut all = vec!["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx32m"];
        all.extend(options);
        let mut task = self.0.config(json!({
            "class": "Main", "class_path": "/local", "jvm_options": all, "args": ["/bin/sh", "-c", script],
        }));
        // A virtual machine needs more than a shell.
        task.resources.memory_mb = 256;
        std::fs::write(task.dirs.local.join("Main.class"), CLASS).expect("class");
        task
    }
}

impl Fixture for JavaHost {
    fn driver(&self) -> Arc<dyn Driver> {
        Arc::new(java(self.0.options()))
    }

    fn task(&self, script: &Script) -> Option<TaskConfig> {
        Some(match script {
            Script::Exit(code) => self.shell(&format!("exit {code}"), &[]),
            Script::Run => self.shell("exec sleep 60", &[]),
            // A virtual machine that is asked to stop says so by its code.
            Script::Graceful => return None,
            // Without handlers of its own the first process of a namespace ignores what it is asked.
            Script::Stubborn => {
                self.shell("trap '' INT TERM; echo ready; while :; do sleep 0.01; done", &["-Xrs"])
            }
            Script::Family => self.shell(FAMILY, &[]),
            Script::Print(out, err) => self.shell(&format!("echo {out}; echo {err} >&2"), &[]),
            Script::Hog => self.shell("head -c 400000000 /dev/zero | tail", &[]),
            Script::Missing => {
                let mut task = self.shell("true", &[]);
                task.env.insert("PATH".to_owned(), "/nowhere".to_owned());
                task
            }
            Script::BadConfig => self.0.config(json!({ "class": "Main", "no_such_key": 1 })),
        })
    }

    fn survives(&self) -> bool {
        true
    }

    fn host_pids(&self, task: &TaskConfig, pids: &[i32]) -> Vec<i32> {
        self.0.host_pids(task, pids)
    }

    fn leftovers(&self, task: &TaskConfig) -> Vec<String> {
        Fixture::leftovers(&self.0, task)
    }
}

fn passes_the_suite() {
    let host = JavaHost::new();
    let report = on_runtime(conformance::run(&host));
    assert_eq!(report.not_applicable, ["a stop asks first"]);
    assert_eq!(report.passed.len(), 15);
}

fn jar() {
    let host = JavaHost::new();
    let driver = java(host.0.options());
    on_runtime(async {
        let mut task = host.shell("", &[]);
        task.config = match json!({
            "jar_path": "/local/main.jar", "jvm_options": ["-Xmx32m"], "args": ["/bin/echo", "from a jar"],
        }) {
            serde_json::Value::Object(block) => block,
            other => panic!("{other}"),
        };
        let pack = "import sys, zipfile\nz = zipfile.ZipFile('main.jar', 'w')\nz.write('Main.class')\n\
                    z.writestr('META-INF/MANIFEST.MF', 'Manifest-Version: 1.0\\nMain-Class: Main\\n')\nz.close()";
        let packed =
            std::process::Command::new("python3").args(["-c", pack]).current_dir(&task.dirs.local).status();
        assert!(packed.expect("python3").success());
        let handle = driver.start(task.clone()).await.expect("start");
        let exit = driver.wait(&handle.id).await.expect("exit");
        assert!(exit.is_success(), "{exit:?}");
        assert_eq!(std::fs::read_to_string(stdout(&task)).expect("log"), "from a jar\n");
        driver.destroy(&handle.id).await.expect("destroy");
        let found = driver.fingerprint().await;
        assert!(
            found.attributes["driver.java.version"].starts_with(|c: char| c.is_ascii_digit()),
            "{found:?}"
        );
    });
}
