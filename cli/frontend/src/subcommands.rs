//! Groups of commands, declared once: the enum that is parsed also runs what was chosen.
//!
//! Limits: the `run` of such a group blocks, so the group above it must be declared in the same way.

use crate::{CommandError, CommandResult};

/// Declares an enum of subcommands, and its `run`, which calls the `run` of the chosen variant.
///
/// An `async fn run` gets a runtime of one thread. A plain one gets none, so that commands that serve can start their own.
///
/// The flags and texts of a variant are deferred: see `cli/src/command_tree.rs`.
#[macro_export]
macro_rules! subcommands {
    (@run $visibility:vis enum $name:ident {
        $($(#[$variant_meta:meta])* $variant:ident($arguments:ty),)*
    }) => {
        impl $name {
            $visibility fn run(self, context: &$crate::Context<'_>) -> $crate::CommandResult {
                match self {
                    $(Self::$variant(chosen) => $crate::subcommands::Finish::finish(chosen.run(context)),)*
                }
            }
        }
    };
    ($(#[$meta:meta])* $visibility:vis enum $name:ident $variants:tt) => {
        $(#[$meta])*
        #[command(defer = true)]
        $visibility enum $name $variants
        $crate::subcommands! { @run $visibility enum $name $variants }
    };
}

/// The value that a command's `run` returns: its result, or a future of it. The parameter keeps the two cases apart.
pub trait Finish<const IS_ASYNC: bool> {
    /// Waits for the result.
    fn finish(self) -> CommandResult;
}

impl Finish<false> for CommandResult {
    fn finish(self) -> CommandResult {
        self
    }
}

impl<F: Future<Output = CommandResult>> Finish<true> for F {
    fn finish(self) -> CommandResult {
        one_thread()?.block_on(self)
    }
}

/// A runtime of one thread, for commands that ask an agent.
pub fn one_thread() -> Result<tokio::runtime::Runtime, CommandError> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| CommandError::failed(format!("Error starting the runtime: {error}")))
}
