//! This process.

use std::path::PathBuf;
use std::process::ExitCode;

/// The depth limits of parsers are made for the stack that Unix gives the main thread; here it has 1 MiB.
const STACK: usize = 16 << 20;
const PANICKED: i32 = 101;

/// Runs the program on a stack that is large enough.
pub fn run_main(main: fn() -> i32) -> ExitCode {
    let thread = std::thread::Builder::new().stack_size(STACK).spawn(main);
    let code = thread.map_or_else(|_| main(), |thread| thread.join().unwrap_or(PANICKED));
    ExitCode::from(code.to_le_bytes()[0])
}

/// Returns the path of the running program.
#[must_use]
pub fn own_program() -> PathBuf {
    std::env::current_exe().unwrap_or_default()
}

/// Always false: the arguments cannot be read without allocating.
#[must_use]
pub const fn has_first_argument(_candidates: &[&str]) -> bool {
    false
}

/// Does nothing; only a running server has work in the background.
pub const fn lower_thread_priority(_steps: i32) {}

/// Returns none, since there is no such limit.
#[must_use]
pub const fn open_file_limit() -> Option<u64> {
    None
}

/// Always false.
#[must_use]
pub const fn logs_to_journal() -> bool {
    false
}
