//! The HTTP API: one router behind three listeners, TCP, unix socket and QUIC.
//!
//! Purpose: Nomad's HTTP API, so that its clients work unchanged. This crate holds the framework (routes,
//! queries, answers, filters, pages, guards, listeners) and, in one file a noun, the routes.
//!
//! ```text
//! listen/ → guard → path → route table → query → forward? → authorize → handler → answer
//! ```
//!
//! Limits: holds no state; what it needs of the agent comes through [`Backend`]. No route exists outside the
//! table ([`RouteTable`]), and no handler runs without a check of its capability.
#![forbid(unsafe_code)]

pub mod answer;
mod api;
mod aside;
pub mod audit;
pub mod authorize;
mod backend;
mod blocking;
mod body;
mod call;
pub mod cluster;
mod cors;
pub mod csi;
mod diagnostics;
mod error;
mod exec;
pub mod filter;
pub mod forward;
mod guard;
pub mod listen;
mod operations;
mod page;
pub mod query;
mod reader;
mod requests;
pub mod route;
pub mod routes;
mod secrets;
mod short_text;
mod streams;
pub mod views;
pub mod what_if;

pub use answer::{Meta, Reply};
pub use api::{Api, ApiConfig};
pub use authorize::{Authorized, Filtered};
pub use backend::{Backend, Contact, Destination, Position, Watch};
pub use blocking::{Read, blocking};
pub use call::Call;
pub use diagnostics::{Diagnostics, JournalQuery, Schedulers};
pub use error::ApiError;
pub use exec::{CommandInput, CommandOutput, TaskCommand};
pub use guard::{Guard, GuardError};
pub use operations::{
    Certified, Departure, Joined, Listed, Membership, NewHost, Operations, RegionAuthority, Renewal, Rollover,
};
pub use page::{Order, Page, PageKey, paginate};
pub use query::Query;
pub use route::{Route, RouteTable};
pub use secrets::{Rotation, Secrets};
