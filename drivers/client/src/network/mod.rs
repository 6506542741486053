//! Networks of allocations: a namespace each, wired to a bridge of the node or by CNI plugins; host names and resolvers.
//!
//! ```text
//!  address and ports recorded ─▶ namespace, link, files made ─▶ rules of all networks written at once
//! ```
//! What is recorded first can always be removed, whatever an agent that is killed in between has made of it. With the
//! last network go the bridge and the rules.
//!
//! Limits: ports of an IPv6 address need IPv6 on the bridge. Of rules that are not its own the client adds and removes only
//! the exceptions for its bridge.

mod bridge;
mod cni;
mod error;
mod files;
mod forward;
mod guard;
mod ipam;
mod make;
mod plan;
mod request;
mod rules;
mod tools;
mod upkeep;

pub(crate) use bridge::can_bridge;
pub(crate) use guard::keep_guards;
pub(crate) use make::{has_vanished, is_lost, prepare, release, remove_leftovers};
pub(crate) use upkeep::run;
