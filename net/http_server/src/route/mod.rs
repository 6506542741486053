//! The route table.
//!
//! Purpose: every endpoint is one [`Route`] with its capability, scope and filter; the table can be listed, so
//! tests can hold it against the specification.
//! Limits: no request is served that the table does not know. Paths are matched after decoding, as Nomad's
//! clients expect: ids may hold `/`.

mod entry;
mod handler;
mod openapi;
mod path;
mod pattern;
mod table;

pub use entry::{Filter, Method, Reach, Route};
pub use handler::{Answer, Handler, HandlerFuture, handler};
pub use path::{Cleaned, clean};
pub use pattern::{Params, Pattern};
pub use table::{RouteMatch, RouteTable};
