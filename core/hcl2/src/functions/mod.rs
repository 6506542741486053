//! The functions of the language: `table.rs` lists them, the other files hold their bodies by subject.
//!
//! Limits: a body gets converted arguments and answers a value or a reason. Bodies that can make much
//! out of little ask the context for room first. Files are reached through [`FileAccess`] only.

mod collection;
mod context;
mod csv;
mod encoding;
mod file_access;
mod filesystem;
mod format;
mod glob;
mod hash;
mod json;
mod mapping;
mod math;
mod network;
mod regex;
mod rsa;
mod set;
mod signature;
mod string;
mod table;
mod time;
mod time_format;
mod verb;
mod yaml;
mod yaml_write;

pub use file_access::{FileAccess, FileAccessError};
pub use json::value_to_json;
pub use table::{config_function_names, function_names};

pub(crate) use context::FunctionContext;
pub(crate) use regex::LastPattern;
pub(crate) use signature::{Function, FunctionError, ParameterType};
pub(crate) use table::{find_config_function, find_function};
