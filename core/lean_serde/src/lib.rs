//! A derive of serde's `Deserialize` that generates a tenth of the code, and a `json!` that expands in one step.
//!
//! Serde's own derive writes three visitors for every struct and for every variant with fields, and the compiler expands,
//! resolves and hashes them at every check. Here the visitors exist once and walk a table of names; [`LeanDeserialize`] adds the
//! table and a line or two for each field. It accepts the same input as serde's derive, with which the tests compare.
//!
//! Limits: structs with named fields, and enums in serde's default representation; no type parameters. Of `#[serde(…)]` it
//! knows `default`, `skip`, `rename` and `rename_all`, and passes over what only concerns writing. Anything else is an error at
//! compile time: such a type takes serde's derive. It knows no type of ours.
//!
//! The `json!` of `serde_json` calls itself for every token and copies what it has read each time. [`json!`] gives the same value.
//! Its limit: every comma outside of brackets ends a value, so one like `pair::<A, B>()` needs parentheses to compile.
#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod enums;
mod fields;
#[doc(hidden)]
pub mod json;
mod names;
mod structs;

pub use enums::{Enum, read_enum, struct_variant, tuple_variant, unit_variant};
pub use fields::Fields;
pub use lean_serde_derive::{LeanDeserialize, json};
pub use structs::{FromFields, Shape, read_struct};
