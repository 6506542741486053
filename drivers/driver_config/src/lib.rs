//! Strict decoding of a task's `config` block by a table of fields.
//!
//! Every mistake is reported at once, each with its place (`config.args[2]`) and, for an unknown key, the nearest
//! known one. Values convert as HCL converts them: a number or boolean to text, text that reads as one back.

#![forbid(unsafe_code)]

mod decode;
mod error;
mod field;
pub mod tasks;

pub use decode::{Decoded, boolean, decode, found, objects, text, unknown_key};
pub use error::{ConfigError, ConfigErrors};
pub use field::{DriverKeys, Field, Kind};

/// A `config` block.
pub type ConfigMap = serde_json::Map<String, serde_json::Value>;
