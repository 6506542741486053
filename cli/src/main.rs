//! Entry point: a helper process of the agent, or the command line.
#![forbid(unsafe_code)]

use std::env::args_os;
use std::process::ExitCode;

use frontend::Ui;
use nomadctl::{Allocator, Invocation};

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

fn main() -> ExitCode {
    match args_os().nth(1).unwrap_or_default().to_str() {
        Some(executor::SUBCOMMAND) => exit_code(executor::main(args_os())),
        Some(artifact::SUBCOMMAND) => exit_code(artifact::main()),
        Some(render::SUBCOMMAND) => exit_code(render::main()),
        Some(mesh::SUBCOMMAND) => mesh::main(),
        Some(resolver::SUBCOMMAND) => resolver::main(),
        Some(agent::job_parser::SUBCOMMAND) => agent::job_parser::main(),
        Some(commands::lock_supervisor::SUBCOMMAND) => commands::lock_supervisor::main(),
        _ => {
            frontend::format::set_renderer(render::Renderer::new(executor::link::Program::current().path));
            exit_code(nomadctl::run(&Invocation::from_process(), &Ui::standard()))
        }
    }
}

/// Returns a code as the system carries it: the low eight bits.
fn exit_code(code: i32) -> ExitCode {
    ExitCode::from(u8::try_from(code & 0xff).unwrap_or(1))
}
