//! The audit log: requests and their callers, written to a file before and after they are carried out.
//!
//! ```text
//! request ─▶ OperationReceived ─▶ carried out ─▶ OperationComplete ─▶ answer
//! ```
//! With an enforced guarantee a request whose line cannot be written is not carried out, or its answer is withheld.
//!
//! Limits: bodies are never written, and of a query only values that cannot be secrets. A request that another server
//! passed on was recorded there. One whose client goes away before the answer has no `OperationComplete`.

mod event;
mod filter;
mod namespace;
mod record;

pub use filter::{AuditFilter, Stage};
pub(crate) use namespace::CheckedNamespace;
pub(crate) use record::Recording;
pub use record::{Audit, AuditSettings};
