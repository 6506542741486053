//! `import`: what another cluster has, taken over through its public HTTP API.
//!
//! One file a kind of thing: each is read in both clusters and compared by what people decide of it, never by indexes or
//! times, so that a second import finds nothing to do. The [`Kind`](item::Kind)s are in the order in which one needs the other.
//!
//! Limits: reads the other cluster only, and changes nothing there.

mod carry_out;
mod claims;
mod dangling_links;
mod documents;
mod item;
mod jobs;
mod page;
mod reader;
mod run;
mod scheduler;
mod source;
mod specification;
mod stable_version;
mod survey;
mod tokens;
mod variables;
mod volumes;

pub(super) use run::ImportArgs;
