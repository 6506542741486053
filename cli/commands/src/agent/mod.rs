//! `agent` and `dev`: their flags. The program runs them.

mod consul;
mod dev;
mod flags;
mod ignored_flags;
mod vault;

use agent::dev::DevOptions;
use frontend::{CommandResult, Context};

pub use self::dev::DevArgs;
pub use self::flags::AgentArgs;

/// The commands that run agents. The program implements them, so that no command depends on the crate `agent`.
pub trait Agents {
    /// Runs an agent until a signal ends it.
    fn agent(&self, args: &AgentArgs, context: &Context<'_>) -> CommandResult;

    /// Runs a dev cluster, and the job files in it, until the user ends it.
    fn dev(&self, options: DevOptions, jobs: &[String], context: &Context<'_>) -> CommandResult;
}

/// Replaces a value of the configuration files by that of its flag, if the flag was given.
fn overlay<T: From<F>, F: Clone>(value: &mut T, flag: Option<&F>) {
    if let Some(flag) = flag {
        *value = flag.clone().into();
    }
}
