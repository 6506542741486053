//! The output of tasks: reading one log, and following those of many tasks at once.

mod cursor;
mod follower;
mod labelled;
mod print;
mod read;
mod selection;
mod tail;

pub use follower::follow_tasks;
pub use print::{Labels, Prefixes, Streams, Target, TaskOutput};
pub use read::{Log, ReadMode};
pub use selection::Selection;
pub use tail::{MAX_TAIL, Tail, last_lines};
