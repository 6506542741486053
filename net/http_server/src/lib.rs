//! The framework of the HTTP API: one router behind three listeners, TCP, unix socket and QUIC.
//!
//! Purpose: all that routes have in common: queries, blocking, filters, pages, authorization, forwarding, answers and sessions.
//! The routes themselves are in `http_api`.
//!
//! ```text
//! listen/ → guard → path → route table → query → forward? → authorize → handler → answer
//! ```
//!
//! Limits: holds no state and knows no job or node; what it needs of the agent comes through [`Backend`]. No route exists outside
//! the table ([`RouteTable`]), and no handler runs without a check of its capability.
#![forbid(unsafe_code)]

pub mod answer;
mod api;
pub mod audit;
pub mod authorize;
mod backend;
mod blocking;
pub mod body;
mod call;
mod cors;
mod cut_off;
mod dispatch;
mod error;
pub mod exec;
mod fair_pool;
pub mod filter;
pub mod forward;
mod guard;
mod heir;
pub mod listen;
mod page;
pub mod query;
mod requests;
pub mod route;
mod search_limits;
mod short_text;
mod streams;

pub use answer::{Json, Meta, Reply};
pub use api::{Api, ApiConfig};
pub use authorize::{Authorized, Filtered};
pub use backend::{Backend, Contact, Destination, Position, Watch};
pub use blocking::{Read, Wait, blocking};
pub use call::Call;
pub use cut_off::cut_off;
pub use error::ApiError;
pub use exec::{CommandInput, CommandOutput, TaskCommand};
pub use guard::{Guard, GuardError};
pub use heir::{DATA_AWAITED, DATA_NODE, DATA_PATH, DATA_UNREACHABLE, HEIR, heir_proof};
pub use page::{Order, PageKey, Pager, Paging};
pub use query::Query;
pub use requests::{Endpoint as CountedRoute, counted_routes};
pub use route::{Route, RouteTable};
pub use search_limits::SearchLimits;
pub use streams::{EVENT_STREAM, abort_when};
pub use wire::http::ErrorKind;
