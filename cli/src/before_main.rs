//! The entry of executors and template renderers: the first constructor that the loader runs.
//!
//! Purpose: an executor starts with every task, and needs nothing of what comes between here and `main`: the
//! constructors of mimalloc and of the cryptography, and Rust's guard of the stack, which reads `/proc/self/maps`.
//! The same holds for a renderer, whose memory limit also depends on the system's allocator.
//! Limits: glibc on Linux, which passes the arguments to constructors. `std::env::args` is empty in an executor, and a
//! panic aborts it.
#![expect(unsafe_code, reason = "a constructor cannot be written without")]

use std::ffi::{CStr, OsStr, c_char, c_int};
use std::os::unix::ffi::OsStrExt;

/// Runs an executor or a renderer to its end if the arguments ask for one; allocates nothing otherwise.
extern "C" fn enter(argc: c_int, argv: *const *const c_char, _envp: *const *const c_char) {
    let count = usize::try_from(argc).unwrap_or(0);
    // SAFETY: glibc passes `argc` pointers to texts that end with a zero byte and last as long as the process.
    let args = (0..count).map(|at| OsStr::from_bytes(unsafe { CStr::from_ptr(*argv.add(at)) }.to_bytes()));
    let subcommand = args.clone().nth(1).unwrap_or_default();
    if subcommand == agent::job_parser::SUBCOMMAND {
        // Its memory limit holds only with the executor's allocator, which reserves nothing in advance.
        runtime::choose_for_executor();
    }
    let is_renderer = subcommand == render::SUBCOMMAND;
    if !is_renderer && subcommand != executor::SUBCOMMAND {
        return;
    }
    runtime::choose_for_executor();
    // SAFETY: takes numbers only. An agent that has died must be an error of a write, not the end of its executor.
    unsafe { libc::signal(libc::SIGPIPE, libc::SIG_IGN) };
    let code = if is_renderer { render::main() } else { executor::main(args.map(OsStr::to_os_string)) };
    // SAFETY: ends the process at once, without the destructors of what was never constructed.
    unsafe { libc::_exit(code) }
}

// SAFETY: the section holds pointers to functions of this type, which the loader calls once before `main`.
#[used]
#[unsafe(link_section = ".init_array.00098")]
static ENTER: extern "C" fn(c_int, *const *const c_char, *const *const c_char) = enter;
