//! Fills in what a draft leaves open, as the HTTP API's `Canonicalize` does: one file per noun.
//!
//! Fixed defaults are declared with their keys and filled in last. The code here adds implied blocks, passes
//! settings down, and computes the defaults that depend on other keys.
//!
//! Limits: only defaults that need no server: those of regions, node pools and datacenters, and the
//! server's own bookkeeping, come at registration. Running it twice changes nothing more.

mod fill;
mod group;
mod job;
mod policy;
mod service;
mod task;
