//! Linker options of the binary: a fixed address, full RELRO, one copy of equal functions, and the executor's code in one place.
//!
//! Purpose: the loader of a position-independent program writes 0.8 MB of pointers before `main`, in pages that every
//! process then has of its own. Each task has such a process, its executor, which is to cost 0.5 MB in all; at a fixed
//! address the pointers come from the file and are shared. Libraries, heap and stack stay at random addresses.
//! Limits: programs of this package only; Linux on x86-64 and aarch64 with a linker driver that knows `-no-pie`.

use std::env;
use std::path::PathBuf;
use std::process::Command;

/// Saves 1 MB. LLD, gold and mold have it; GNU ld does not.
const FOLD_EQUAL_FUNCTIONS: &str = "-Wl,--icf=all";
/// Spread over the program, the little that an executor runs would cost it a page table for every two megabytes.
/// LLD and GNU ld can read this script; gold and mold cannot.
const EXECUTOR_SCRIPT: &str = include_str!("executor.ld");

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-link-arg-bins=-no-pie");
    println!("cargo::rustc-link-arg-bins=-Wl,-z,relro,-z,now");
    for option in [Some(FOLD_EQUAL_FUNCTIONS.to_owned()), script_option()].into_iter().flatten() {
        if links_with(&option).is_some() {
            println!("cargo::rustc-link-arg-bins={option}");
        }
    }
}

/// Returns the option that names a copy of the script. Cargo keeps its path right when the checkout moves.
fn script_option() -> Option<String> {
    let copy = PathBuf::from(env::var_os("OUT_DIR")?).join("executor.ld");
    std::fs::write(&copy, EXECUTOR_SCRIPT).ok()?;
    Some(format!("-T{}", copy.display()))
}

/// Links an empty program with one more option, in the way that cargo will link ours; none if that fails.
fn links_with(option: &str) -> Option<()> {
    let out = PathBuf::from(env::var_os("OUT_DIR")?);
    let source = out.join("probe.rs");
    std::fs::write(&source, "fn main() {}").ok()?;
    let mut rustc = Command::new(env::var_os("RUSTC")?);
    rustc.arg(source).arg("--out-dir").arg(out).arg("--target").arg(env::var_os("TARGET")?);
    rustc.args(env::var("CARGO_ENCODED_RUSTFLAGS").ok()?.split_terminator('\x1f'));
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    rustc.arg(format!("-Clink-arg={option}"));
    rustc.output().ok()?.status.success().then_some(())
}
