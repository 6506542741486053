//! The client's database: assignments, states and handles of tasks.
//!
//! Writes are collected, the last one of a key counts, and one commit takes all that came while the one before was
//! being synced; while tasks are starting it waits a moment for more (`pace`). [`StateDb::synced`] waits for the commit of
//! what was written before it. The executors' own files are the truth about processes: a lost or broken database costs
//! restarts counted so far, never a running task. All of it is in memory, too, so that a file whose disk was full can be
//! written anew.

mod artifacts;
mod file;
mod host;
mod identity;
mod mount;
#[cfg(test)]
mod names;
mod network;
mod open;
mod pace;
mod read;
mod run;
mod secrets;
mod show;
mod volume;
mod write;

pub(crate) use artifacts::LostArtifacts;
pub(crate) use host::Location;
pub(crate) use identity::IssuedIdentity;
pub(crate) use mount::{MountArguments, MountProgress, MountRecord};
pub(crate) use network::{Config, DevNetwork, Made, Network, PortMap, Subject};
pub use open::StateError;
pub(crate) use read::Recorded;
pub(crate) use run::{WriteProblem, report_hang};
pub(crate) use show::as_json;
pub use volume::NodeVolume;
pub(crate) use write::StateDb;
