//! Go templates with the functions that people know from consul-template and sprig.
//!
//! [`render`] makes the text of a task's template of what is known, and says what else it needs: whoever calls it finds
//! that out and renders again. The same functions of sprig serve the command line's `-t`.
//!
//! Templates are untrusted programs, so a [`Renderer`] runs them in a child process, within each [`Limit`].
//!
//! Must never do: open a file or ask a server for a template.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod binary;
mod builtins;
mod format;
mod function_names;
mod functions;
mod go_maps;
mod go_time;
mod kinds;
mod limits;
mod methods;
mod need;
mod process;
mod query;
mod records;
mod scalars;
mod sprig;
mod syntax;
mod template;
#[cfg(test)]
mod tests;

pub use binary::{from_bytes, to_bytes};
pub use format::{FormatError, format};
pub use function_names::{FunctionSupport, command_function_names, function_names};
pub use go_time::go_time;
pub use limits::Limit;
pub use need::{Instance, NamespacedName, Need, NeedValue, ServiceName, VariableMetadata};
pub use process::{ProcessError, Renderer, Replies, SUBCOMMAND, main};
pub use query::{ConsulEndpoint, ConsulQuery, VaultOperation, VaultQuery};
pub use template::{Inputs, RenderError, Rendered, Template, render};
