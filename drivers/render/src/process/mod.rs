//! Rendering in a child process, where the kernel limits memory, stack and processor time.
//!
//! The engine cannot be bounded from outside: its parser, its built-in functions and the destructors of its values
//! recurse and allocate freely. A child serves one request, so it never sees the secrets of two tasks.
//!
//! ```text
//!  Renderer ── request ──▶ `nomadctl template-renderer`: confines itself, then renders
//!           ◀─ one reply for each template, or death by the signal of a limit
//! ```

mod child;
mod protocol;
mod renderer;

pub use child::{SUBCOMMAND, main};
pub use renderer::{ProcessError, Renderer, Replies};
