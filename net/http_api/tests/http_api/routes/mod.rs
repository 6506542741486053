//! Tests of the routes, without a socket; many compare the answers with recordings of Nomad's.
//!
//! [`fake`] is a server whose log is a plain function call, [`populate`] runs the jobs of the recordings on it,
//! [`replay`] sends a recorded request and compares the answer with the recorded one.

mod acl;
mod admission;
mod blocking;
mod client_views;
mod clients;
mod diagnostics;
mod errors;
mod explain;
mod fake;
mod gpus;
mod growth;
mod identities;
mod large_jobs;
mod matrix;
mod members;
mod nodes;
mod openapi;
mod operator;
mod pages;
mod plans;
mod populate;
mod quotas;
mod replay;
mod scaling;
mod services;
mod session;
mod shape;
mod shapes;
mod stream;
mod table;
mod teams;
mod unread;
mod variables;
mod versions;
mod volumes;
mod writes;
