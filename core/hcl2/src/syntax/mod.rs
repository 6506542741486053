//! Text to tree: one tree for HCL and for its JSON form.
//!
//! `read.rs` chooses the reader; `lower*.rs` turn hcl-edit's tree into ours, `json*.rs` read the JSON form,
//! `prepare.rs`, `heredoc.rs` and `flush.rs` make up for hcl-edit's weak spots, `explain.rs` and `mistake.rs` say what a syntax error
//! is about. Limits: no evaluation, no schema; both readers bound the depth of nesting.

mod assignments;
mod explain;
mod flush;
mod heredoc;
mod json;
mod json_blocks;
mod lower;
mod lower_template;
mod mistake;
mod prepare;
mod read;
mod split;
mod tree;

pub use assignments::{escape_templates, last_assignments};
pub use json::FileKind;
pub use json_blocks::json_blocks;
pub use read::read_body;
pub use tree::{Attribute, Block, Body, Expr, ExprKind, ForExpr, Label, ObjectItem, Part, Step, Syntax};

pub(crate) use read::{check_syntax, read_expression, read_quoted_expression, read_template};
pub(crate) use tree::{BinaryOperator, StepKind, UnaryOperator};
