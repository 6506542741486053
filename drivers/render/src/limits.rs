//! Limits of one rendering: all templates of a task together, or the template of a command.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::need::Need;
use crate::template::Rendered;

/// Bytes of heap, on top of what the input takes.
pub(crate) const MAX_MEMORY: u64 = 256 << 20;
/// Bytes of stack.
pub(crate) const MAX_STACK: u64 = 16 << 20;
/// Processor time rather than elapsed time, so that a busy host fails no template.
pub(crate) const MAX_CPU_SECONDS: u64 = 5;
/// Iterations of all loops of one template.
pub(crate) const MAX_LOOPS: u64 = 1_000_000;
/// Bytes of one template's result.
pub(crate) const MAX_TEXT: usize = 32 << 20;
/// Bytes of an error message, which may quote any value.
pub(crate) const MAX_MESSAGE: usize = 2_048;

/// Bytes of all results.
const MAX_TOTAL: usize = 64 << 20;
const MAX_NEEDS: usize = 10_000;
/// Bytes of a need's name. Names travel to servers and into task events.
const MAX_NAME: usize = 4_096;
/// Bytes of all distinct `sockaddr` expressions. The agent evaluates them itself.
const MAX_SOCKADDR: usize = 2_048;

/// A limit that a template has exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum Limit {
    /// Heap memory.
    #[error("rendering exceeds the memory limit of {} MiB", MAX_MEMORY >> 20)]
    Memory,
    /// Depth of the template's syntax or of a value that it builds.
    #[error("nesting is too deep for the stack limit of {} MiB", MAX_STACK >> 20)]
    Stack,
    /// Processor time.
    #[error("rendering exceeds the CPU time limit of {MAX_CPU_SECONDS} seconds")]
    Time,
    /// Iterations of `range`.
    #[error("loops exceed the limit of {MAX_LOOPS} iterations")]
    Loops,
    /// Depth of calls and blocks, which is fixed in the engine.
    #[error("calls and blocks exceed the recursion limit of 200 levels")]
    Recursion,
    /// Size of one result.
    #[error("the result has more than {MAX_TEXT} bytes")]
    Text,
    /// Size of all results.
    #[error("the results of the task's templates exceed the limit of {} MiB", MAX_TOTAL >> 20)]
    Total,
    /// Number of files, variables, services, keys and secrets.
    #[error("the task's templates exceed the limit of {MAX_NEEDS} dependencies")]
    Needs,
    /// Length of the name of one of those.
    #[error("the name of a dependency exceeds the limit of {MAX_NAME} bytes")]
    Name,
    /// Length of `sockaddr` expressions.
    #[error("the task's sockaddr expressions exceed the limit of {MAX_SOCKADDR} bytes")]
    Sockaddr,
}

/// Running totals of what the templates of a task hand to the agent.
#[derive(Default)]
pub(crate) struct Usage {
    bytes: usize,
    needs: usize,
    sockaddr: BTreeSet<String>,
}

impl Usage {
    /// Adds the result of one more template.
    pub(crate) fn add(&mut self, rendered: &Rendered) -> Result<(), Limit> {
        self.needs += rendered.needs.len();
        if self.needs > MAX_NEEDS {
            return Err(Limit::Needs);
        }

        for need in &rendered.needs {
            if need.to_string().len() > MAX_NAME {
                return Err(Limit::Name);
            }
            if let Need::Address(expression) = need {
                self.sockaddr.insert(expression.clone());
            }
        }
        if self.sockaddr.iter().map(String::len).sum::<usize>() > MAX_SOCKADDR {
            return Err(Limit::Sockaddr);
        }

        self.bytes += rendered.size();
        if self.bytes > MAX_TOTAL { Err(Limit::Total) } else { Ok(()) }
    }
}
