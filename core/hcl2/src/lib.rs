//! HCL2, the language of job files, without the blocks that a job has.
//!
//! The steps: [`syntax`] makes a tree of the text (hcl-edit parses, the JSON form has a reader of its own), [`variables`] finds
//! the values of variables and locals, [`evaluate`] and [`functions`] compute expressions. [`diagnostic`] collects what is wrong
//! on the way, with places, so that one parse reports all mistakes of a file. [`mod@format`] lays texts out.
//! [`driver_config`] evaluates what is left for the node on which a task starts.
//!
//! Must never do: I/O, read a clock or the environment, draw random numbers, know a job. Files are reached through
//! [`functions::FileAccess`] only, and randomness comes as a seed. [`limits::Limits`] bound what a hostile text can cost.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]

pub mod diagnostic;
pub mod driver_config;
pub mod evaluate;
pub mod format;
pub mod functions;
pub mod limits;
pub mod source;
pub mod span;
pub mod syntax;
pub mod values;
pub mod variables;
