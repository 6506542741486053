//! Entry point: the process that fetches artifacts, or the command line.
//!
//! Limits: an executor never gets here; [`before_main`] runs it.
#![deny(unsafe_code)]

mod allocator;
mod before_main;

use std::process::ExitCode;

use nomadctl::{Invocation, MemoryHooks, Ui};

fn main() -> ExitCode {
    if artifact::is_getter(std::env::args_os()) {
        return exit_code(artifact::main());
    }
    MemoryHooks {
        collect_heap: allocator::collect_heap,
        unmap_program: allocator::unmap_program,
        advise_huge_pages: allocator::advise_huge_pages,
    }
    .register();
    exit_code(nomadctl::run(&Invocation::from_process(), &Ui::standard()))
}

/// Returns a code as the system carries it: the low eight bits.
fn exit_code(code: i32) -> ExitCode {
    ExitCode::from(u8::try_from(code & 0xff).unwrap_or(1))
}
