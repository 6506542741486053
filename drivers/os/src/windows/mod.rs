//! Windows, where only the command line runs.

pub mod desktop;
pub mod fs;
pub mod helper;
pub mod net;
pub mod process;
pub mod signals;
pub mod supervisor;
pub mod terminal;
