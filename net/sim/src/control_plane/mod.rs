//! The production control plane as a [`Subject`](crate::Subject): state, control loop, workers, nodes and people.
//!
//! ```text
//! people, nodes ─→ any server ─→ shell of the leader ─→ consensus ─→ machine (state::State) ─→ news ─→ shell
//!                                  ↕ control::Server                        ↑ snapshots
//!                               workers of every server ── scheduler::schedule
//! ```
//! Here are only interpreters of the machines in `core/control` and `core/lifecycle`, as in `net/server` and
//! `drivers/client`. Limits: pings go to the leader one by one and clients ask for what they are to be told; HTTP, QUIC and
//! drivers are not simulated.

mod agent;
mod call;
mod clients;
pub(crate) mod crowd;
pub(crate) mod job;
mod keeper;
mod ledger;
mod link;
mod listener;
mod machine;
mod node;
mod person;
mod processes;
mod reader;
mod records;
mod shell;
mod start;
mod watching;
mod worker;

pub(crate) use ledger::DesiredJob;
pub use ledger::Ledger;
pub(crate) use listener::STREAMS;
pub use machine::ControlPlane;
pub(crate) use reader::PARTS;
