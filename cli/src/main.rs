//! Entry point: a helper process of the agent, or the command line.
#![forbid(unsafe_code)]

use std::process::ExitCode;

use frontend::Ui;
use nomadctl::{Allocator, Invocation};

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

fn main() -> ExitCode {
    nomadctl::run_helper().unwrap_or_else(|| os::process::run_main(command_line))
}

fn command_line() -> i32 {
    frontend::format::set_renderer(render::Renderer::new(os::process::own_program()));
    nomadctl::run(&Invocation::from_process(), &Ui::standard())
}
