//! Templates in the strings of a driver's `config`, which are evaluated when the task starts.
//!
//! Each `${…}`, `%{if}` and `%{for}` is evaluated on its own. One that cannot be is passed on as text, since it is most likely
//! meant for a shell. Limits: 4 KiB for each, and one small budget for the whole block, because this runs within the agent.

mod extent;
mod interpolator;
#[cfg(test)]
mod tests;
mod variables;

pub use interpolator::{STACK_BYTES, interpolate};
pub use variables::Variables;
