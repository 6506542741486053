//! Messages of task drivers. Task handles and network specs stay encoded, so that unknown fields survive.

use std::collections::BTreeMap;

use prost::Message;

use super::base::{Attribute, Time};

pub(crate) const SERVICE: &str = "hashicorp.nomad.plugins.drivers.proto.Driver";
pub(crate) const NETWORK_GROUP: i32 = 1;
pub(crate) const MOUNTS_NONE: i32 = 1;
pub(crate) const START_SUCCESS: i32 = 0;
pub(crate) const START_RETRY: i32 = 1;

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Capabilities {
    #[prost(bool, tag = "1")]
    pub(crate) send_signals: bool,
    #[prost(bool, tag = "2")]
    pub(crate) exec: bool,
    #[prost(int32, tag = "3")]
    pub(crate) fs_isolation: i32,
    #[prost(int32, repeated, tag = "4")]
    pub(crate) network_modes: Vec<i32>,
    #[prost(bool, tag = "5")]
    pub(crate) must_create_network: bool,
    #[prost(int32, tag = "6")]
    pub(crate) mount_configs: i32,
    #[prost(bool, tag = "7")]
    pub(crate) remote_tasks: bool,
    #[prost(bool, tag = "8")]
    pub(crate) disable_log_collection: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Fingerprint {
    #[prost(btree_map = "string, message", tag = "1")]
    pub(crate) attributes: BTreeMap<String, Attribute>,
    #[prost(int32, tag = "2")]
    pub(crate) health: i32,
    #[prost(string, tag = "3")]
    pub(crate) description: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StartResponse {
    #[prost(int32, tag = "1")]
    pub(crate) result: i32,
    #[prost(string, tag = "2")]
    pub(crate) error: String,
    #[prost(bytes, tag = "3")]
    pub(crate) handle: Vec<u8>,
    #[prost(message, optional, tag = "4")]
    pub(crate) network: Option<NetworkOverride>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct NetworkOverride {
    #[prost(string, tag = "2")]
    pub(crate) address: String,
}

/// The request of `RecoverTask` (task and handle), `SignalTask` (task and signal), `CreateNetwork` (allocation and host
/// name) and `DestroyNetwork` (allocation and spec).
#[derive(Clone, PartialEq, Message)]
pub(crate) struct IdAndValue {
    #[prost(string, tag = "1")]
    pub(crate) id: String,
    #[prost(bytes, tag = "2")]
    pub(crate) value: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct InspectResponse {
    #[prost(message, optional, tag = "1")]
    pub(crate) task: Option<TaskStatus>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct TaskStatus {
    #[prost(int32, tag = "3")]
    pub(crate) state: i32,
}

impl TaskStatus {
    pub(crate) const EXITED: i32 = 2;
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct WaitResponse {
    #[prost(message, optional, tag = "1")]
    pub(crate) result: Option<Exit>,
    #[prost(string, tag = "2")]
    pub(crate) error: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Exit {
    #[prost(int32, tag = "1")]
    pub(crate) code: i32,
    #[prost(int32, tag = "2")]
    pub(crate) signal: i32,
    #[prost(bool, tag = "3")]
    pub(crate) oom_killed: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StopRequest {
    #[prost(string, tag = "1")]
    pub(crate) task_id: String,
    #[prost(message, optional, tag = "2")]
    pub(crate) timeout: Option<Time>,
    #[prost(string, tag = "3")]
    pub(crate) signal: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct DestroyRequest {
    #[prost(string, tag = "1")]
    pub(crate) task_id: String,
    #[prost(bool, tag = "2")]
    pub(crate) force: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StatsRequest {
    #[prost(string, tag = "1")]
    pub(crate) task_id: String,
    #[prost(message, optional, tag = "2")]
    pub(crate) interval: Option<Time>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StatsResponse {
    #[prost(message, optional, tag = "1")]
    pub(crate) stats: Option<Stats>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Stats {
    #[prost(message, optional, tag = "3")]
    pub(crate) total: Option<Usage>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Usage {
    #[prost(message, optional, tag = "1")]
    pub(crate) cpu: Option<Cpu>,
    #[prost(message, optional, tag = "2")]
    pub(crate) memory: Option<Memory>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Cpu {
    #[prost(double, tag = "1")]
    pub(crate) system_percent: f64,
    #[prost(double, tag = "2")]
    pub(crate) user_percent: f64,
    #[prost(uint64, tag = "4")]
    pub(crate) throttled_periods: u64,
    #[prost(uint64, tag = "5")]
    pub(crate) throttled_ns: u64,
    #[prost(double, tag = "6")]
    pub(crate) percent: f64,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Memory {
    #[prost(uint64, tag = "1")]
    pub(crate) rss: u64,
    #[prost(uint64, tag = "2")]
    pub(crate) cache: u64,
    #[prost(uint64, tag = "3")]
    pub(crate) max_usage: u64,
    #[prost(uint64, tag = "4")]
    pub(crate) kernel: u64,
    #[prost(uint64, tag = "7")]
    pub(crate) usage: u64,
    #[prost(uint64, tag = "8")]
    pub(crate) swap: u64,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Event {
    #[prost(string, tag = "2")]
    pub(crate) alloc_id: String,
    #[prost(string, tag = "3")]
    pub(crate) task_name: String,
    #[prost(string, tag = "5")]
    pub(crate) message: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ExecRequest {
    #[prost(string, tag = "1")]
    pub(crate) task_id: String,
    #[prost(string, repeated, tag = "2")]
    pub(crate) command: Vec<String>,
    #[prost(message, optional, tag = "3")]
    pub(crate) timeout: Option<Time>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ExecResponse {
    #[prost(bytes, tag = "1")]
    pub(crate) stdout: Vec<u8>,
    #[prost(bytes, tag = "2")]
    pub(crate) stderr: Vec<u8>,
    #[prost(message, optional, tag = "3")]
    pub(crate) result: Option<Exit>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ExecInput {
    #[prost(message, optional, tag = "1")]
    pub(crate) setup: Option<ExecSetup>,
    #[prost(message, optional, tag = "2")]
    pub(crate) size: Option<TerminalSize>,
    #[prost(message, optional, tag = "3")]
    pub(crate) stdin: Option<Io>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ExecSetup {
    #[prost(string, tag = "1")]
    pub(crate) task_id: String,
    #[prost(string, repeated, tag = "2")]
    pub(crate) command: Vec<String>,
    #[prost(bool, tag = "3")]
    pub(crate) tty: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct TerminalSize {
    #[prost(int32, tag = "1")]
    pub(crate) height: i32,
    #[prost(int32, tag = "2")]
    pub(crate) width: i32,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Io {
    #[prost(bytes, tag = "1")]
    pub(crate) data: Vec<u8>,
    #[prost(bool, tag = "2")]
    pub(crate) close: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ExecOutput {
    #[prost(message, optional, tag = "1")]
    pub(crate) stdout: Option<Io>,
    #[prost(message, optional, tag = "2")]
    pub(crate) stderr: Option<Io>,
    #[prost(bool, tag = "3")]
    pub(crate) exited: bool,
    #[prost(message, optional, tag = "4")]
    pub(crate) result: Option<Exit>,
}
