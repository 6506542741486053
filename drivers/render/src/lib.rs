//! Go templates with the functions that people know from consul-template and sprig.
//!
//! [`render`] makes the text of a task's template of what is known, and says what else it needs: whoever calls it finds
//! that out and renders again. The same functions of sprig serve the command line's `-t`.
//!
//! Must never do: open a file, ask a server, wait. Templates come from jobs: loops, texts and depth are bounded.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod binary;
mod functions;
mod go_time;
mod kinds;
mod methods;
mod need;
mod query;
mod records;
mod sprig;
mod template;
#[cfg(test)]
mod tests;

pub use binary::{from_bytes, to_bytes};
pub use go_time::go_time;
pub use need::{Instance, NamespacedName, Need, NeedValue, ServiceName, VariableName};
pub use query::{ConsulEndpoint, ConsulQuery, VaultOperation, VaultQuery};
pub use sprig::sprig_functions;
pub use template::{RenderError, Rendered, Template, render};
