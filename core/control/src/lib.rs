//! The server's machines: broker, plan applier, heartbeats and their kin.
//!
//! [`Server`] composes them: one [`Event`] in, [`Action`]s out, and nothing else has a branch in it. Beside it
//! stand the [`Worker`], which every server runs, and [`request`], which turns what people and clients ask
//! for into commands of the log.
//!
//! Must never do: I/O, read a clock, draw random numbers, start a thread, change the state.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

pub mod accounting;
pub mod alloc_watch;
pub mod autopilot;
pub mod catalog_watch;
pub mod csi;
pub mod delivery;
mod dependencies;
pub mod deployment;
pub mod disruptions;
pub mod drainer;
pub mod eval_broker;
pub mod event_ring;
pub mod explain;
pub mod gc;
pub mod heartbeat;
pub mod identity;
pub mod introduction;
pub mod keyring;
pub mod launcher;
mod leader;
mod leader_call;
pub mod levels;
pub mod locks;
pub mod login_claims;
pub mod mesh_identity;
pub mod namespace_purge;
pub mod notice;
pub mod older_pushes;
pub mod older_reports;
pub mod plan_apply;
pub mod plan_queue;
pub mod plan_split;
pub mod plan_verify;
pub mod queue;
pub mod rebalance;
pub mod request;
mod restarter;
pub mod server;
pub mod term;
pub mod token;
pub mod turn;
pub mod what_if;
pub mod worker;

pub use eval_broker::{BrokerOptions, Delivery, GivenUp, TokenError};
pub use heartbeat::HeartbeatOptions;
pub use leader_call::LeaderCall;
pub use plan_queue::{CallId, PlanError};
pub use server::{
    Action, CallError, Event, Proposal, ProposalOutcome, Server, ServerOptions, ServerStats, Start,
};
pub use token::{EvalIds, Token};
pub use worker::{Worker, WorkerAction, WorkerEvent};
