//! Answers.
//!
//! Purpose: JSON and other bodies with the headers that clients read.
//! Limits: bodies are whole, except long lists and streams; streams are not compressed.

mod budget;
mod compress;
mod json;
mod list;
mod pace;
mod pretty;
mod render;
mod reply;
mod shared;

pub use budget::{AnswerAccount, Charge, OverBudgetError};
pub use compress::Compressed;
pub use json::Json;
pub use list::LongList;
pub use pace::Pace;
pub use render::ResponseFormat;
pub use reply::{ContactMeta, Meta, Reply, ReplyBody};
pub use shared::Asker;

pub(crate) use budget::AnswerBudget;
pub(crate) use render::{render, render_error};
pub(crate) use shared::SharedAnswers;
