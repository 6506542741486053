//! The commands: a folder per noun, a file per verb.
//!
//! Limits: a command reads its arguments, asks, prints through [`Ui`](crate::Ui), and returns its exit code. What
//! it shows is rendered in [`show`].

mod acl;
mod agent;
mod agent_consul;
mod agent_info;
mod agent_vault;
mod alloc;
mod answer;
mod check;
mod command;
mod config;
mod deployment;
mod dev;
mod eval;
mod example;
mod explain;
mod external_service;
mod fmt;
mod ignored_flags;
mod import;
mod job;
mod login;
mod monitor;
mod namespace;
mod node;
mod operator;
mod plugin;
mod quota;
mod runtime;
mod scaling;
mod server;
mod service;
mod setup;
pub mod show;
mod span;
mod spec;
mod status;
mod system;
mod tls;
mod unlicensed;
mod var;
mod version;
mod volume;
mod web;
mod whatif;

pub(crate) use command::{Cli, dispatch};
use span::span;
