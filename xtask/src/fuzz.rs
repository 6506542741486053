//! Runs the targets of `xtask/fuzz` under libFuzzer, which needs a C++ compiler.
//!
//! Limits: no sanitizer, because the parsers have no unsafe code. New inputs stay in `target/fuzz`.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Child, Command};

use anyhow::{Context, Result, ensure};

use crate::run::{cargo, root, stage, target_dir};

/// A target's name and the folder of its first inputs.
type Target = (&'static str, &'static str);

const JOB_FILES: &str = "core/jobspec/fuzz/corpus/hcl_text";
const FILTERS: &str = "net/http_server/fuzz/corpus/filter";

const TARGETS: [Target; 13] = [
    ("hcl_text", JOB_FILES),
    ("layout", JOB_FILES),
    ("driver_config", JOB_FILES),
    ("json_job", "core/jobspec/fuzz/corpus/json_job"),
    ("entry", "core/state/fuzz/corpus/entry"),
    ("snapshot", "core/state/fuzz/corpus/snapshot"),
    ("config", "net/agent_config/fuzz/corpus/config"),
    ("datagram", "net/gossip/fuzz/corpus/datagram"),
    ("filter", FILTERS),
    ("go_regex", FILTERS),
    ("policy", "net/http_server/fuzz/corpus/policy"),
    ("request", "net/http_server/fuzz/corpus/request"),
    ("frame", "net/server/fuzz/corpus/frame"),
];

/// The instrumentation that tells libFuzzer which branches an input reaches.
const COVERAGE: &str = "-Cpasses=sancov-module -Cllvm-args=-sanitizer-coverage-level=4 \
    -Cllvm-args=-sanitizer-coverage-inline-8bit-counters -Cllvm-args=-sanitizer-coverage-pc-table \
    -Cllvm-args=-sanitizer-coverage-trace-compares";

/// Runs the named targets, or all, for five minutes each and one on each core.
pub(crate) fn fuzz(names: &[&str]) -> Result<()> {
    let known = TARGETS.map(|(name, _)| name);
    for name in names {
        ensure!(known.contains(name), "unknown fuzz target {name:?}; the targets are {}", known.join(", "));
    }
    build()?;

    let targets: Vec<_> =
        TARGETS.into_iter().filter(|(name, _)| names.is_empty() || names.contains(name)).collect();
    let mut failed = Vec::new();
    for batch in targets.chunks(std::thread::available_parallelism()?.get()) {
        let running: Vec<_> = batch.iter().map(start).collect::<Result<_>>()?;
        for ((name, _), mut child) in batch.iter().zip(running) {
            let status = child.wait()?;
            println!("== {name}: {status}");
            if !status.success() {
                failed.push(*name);
            }
        }
    }
    ensure!(failed.is_empty(), "{} failed; logs and inputs are in {}", failed.join(", "), dir().display());
    Ok(())
}

fn build() -> Result<()> {
    let package = root().join("xtask/fuzz");
    // The targets get the versions that the program ships with.
    fs::copy(root().join("Cargo.lock"), package.join("Cargo.lock"))?;
    // An explicit target keeps the instrumentation out of build scripts.
    let mut build = cargo(&["build", "--quiet", "--keep-going", "--target", &triple()]);
    build.current_dir(package).env("CARGO_TARGET_DIR", dir().join("build")).env("RUSTFLAGS", COVERAGE);
    stage("fuzz targets", &mut build)
}

fn start((name, seeds): &Target) -> Result<Child> {
    let own_dir = dir().join(name);
    fs::create_dir_all(own_dir.join("corpus"))?;
    Command::new(dir().join("build").join(triple()).join("debug").join(name))
        .args(["-max_total_time=300", "-timeout=60", "-max_len=16384", "corpus"])
        .arg(root().join(seeds))
        .stderr(File::create(own_dir.join("log"))?)
        .current_dir(own_dir)
        .spawn()
        .with_context(|| format!("cannot run the fuzz target {name}"))
}

fn dir() -> PathBuf {
    target_dir().join("fuzz")
}

fn triple() -> String {
    format!("{}-unknown-linux-gnu", std::env::consts::ARCH)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_target_is_listed_with_its_inputs() {
        let sources = root().join("xtask/fuzz/src/bin");
        assert_eq!(fs::read_dir(&sources).unwrap().count(), TARGETS.len());
        for (name, seeds) in TARGETS {
            assert!(sources.join(format!("{name}.rs")).is_file(), "{name}");
            assert!(root().join(seeds).is_dir(), "{seeds}");
        }
    }
}
