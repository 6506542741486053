//! Entry point: a helper process of the agent, or the command line.
//!
//! Limits: executors and renderers never get here; [`before_main`] runs them. This crate is checked and compiled last and alone, so it
//! has only what needs `agent`; the rest is in `command_line`.
#![deny(unsafe_code)]

mod before_main;
mod run_agent;
mod run_dev;

use std::process::ExitCode;

use command_line::Invocation;
use commands::{AgentArgs, Agents};
use agent::dev::DevOptions;
use frontend::{CommandResult, Context, Ui};

/// Runs agents in this process.
struct InProcess;

impl Agents for InProcess {
    fn agent(&self, args: &AgentArgs, context: &Context<'_>) -> CommandResult {
        run_agent::run(args, context)
    }

    fn dev(&self, options: DevOptions, jobs: &[String], context: &Context<'_>) -> CommandResult {
        run_dev::run(options, jobs, context)
    }
}

fn main() -> ExitCode {
    if artifact::is_getter(std::env::args_os()) {
        return exit_code(artifact::main());
    }
    if std::env::args_os().nth(1).is_some_and(|argument| argument == agent::job_parser::SUBCOMMAND) {
        return agent::job_parser::main();
    }
    frontend::format::set_renderer(render::Renderer::new(executor::link::Program::current().path));
    exit_code(command_line::run(&Invocation::from_process(), &Ui::standard(), &InProcess))
}

/// Returns a code as the system carries it: the low eight bits.
fn exit_code(code: i32) -> ExitCode {
    ExitCode::from(u8::try_from(code & 0xff).unwrap_or(1))
}
