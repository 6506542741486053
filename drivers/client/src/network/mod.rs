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
pub(crate) mod dev;
mod dns_path;
mod error;
mod fetcher_rule;
mod fetchers;
mod files;
mod forward;
mod guard;
mod ipam;
mod make;
mod nat_hooks;
mod plan;
mod repair;
mod repair_files;
mod request;
mod rules;
mod tenants;
mod tools;

pub(crate) use bridge::can_bridge;
pub(crate) use cni::ask_version as cni_version;
pub(crate) use dns_path::check_dns_path;
pub(crate) use fetchers::{confine_fetchers, fetcher_directories, find_fetchers};
pub(crate) use files::host_directories;
pub(crate) use guard::keep_guards;
pub(crate) use make::{has_vanished, is_isolated, is_lost, prepare, release, remove_leftovers};
pub(crate) use repair::repair;
pub(crate) use repair_files::repair_files;
pub(crate) use tenants::{admit_pull, closed_to, team_of};
