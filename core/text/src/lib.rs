//! Small functions on text that several crates need.
//!
//! Limits: the standard library only. Types with a text of their own, such as durations and ids, are in `primitives` and `model`.

#![forbid(unsafe_code)]

mod boolean;
mod causes;
mod go_regex;
mod nearest;
mod path;
mod pem;
mod percent;
mod query;
mod wildcard;
mod wrap;

pub use boolean::parse_bool;
pub use causes::with_causes;
pub use go_regex::translate_go_regex;
pub use nearest::nearest_name;
pub use path::{base_name, clean_path, dir_name};
pub use pem::clean_pem;
pub use percent::{percent_decode, percent_encode};
pub use query::query_pairs;
pub use wildcard::matches_wildcard;
pub use wrap::wrap;
