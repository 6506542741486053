//! Messages that describe a task to a driver.

use std::collections::BTreeMap;

use prost::Message;

/// `mounts` are encoded [`Mount`]s, and `network` is an encoded [`Network`].
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Task {
    #[prost(string, tag = "1")]
    pub(crate) id: String,
    #[prost(string, tag = "2")]
    pub(crate) name: String,
    #[prost(bytes, tag = "3")]
    pub(crate) msgpack_config: Vec<u8>,
    #[prost(btree_map = "string, string", tag = "4")]
    pub(crate) env: BTreeMap<String, String>,
    #[prost(message, optional, tag = "6")]
    pub(crate) resources: Option<Resources>,
    #[prost(bytes, repeated, tag = "7")]
    pub(crate) mounts: Vec<Vec<u8>>,
    #[prost(message, repeated, tag = "8")]
    pub(crate) devices: Vec<Device>,
    #[prost(string, tag = "9")]
    pub(crate) user: String,
    #[prost(string, tag = "10")]
    pub(crate) alloc_dir: String,
    #[prost(string, tag = "11")]
    pub(crate) stdout_path: String,
    #[prost(string, tag = "12")]
    pub(crate) stderr_path: String,
    #[prost(string, tag = "13")]
    pub(crate) group_name: String,
    #[prost(string, tag = "14")]
    pub(crate) job_name: String,
    #[prost(string, tag = "15")]
    pub(crate) alloc_id: String,
    #[prost(bytes, optional, tag = "16")]
    pub(crate) network: Option<Vec<u8>>,
    #[prost(message, optional, tag = "17")]
    pub(crate) dns: Option<Dns>,
    #[prost(string, tag = "18")]
    pub(crate) job_id: String,
    #[prost(string, tag = "19")]
    pub(crate) namespace: String,
    #[prost(string, tag = "20")]
    pub(crate) node_name: String,
    #[prost(string, tag = "21")]
    pub(crate) node_id: String,
    #[prost(string, tag = "22")]
    pub(crate) parent_job_id: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Resources {
    #[prost(message, optional, tag = "1")]
    pub(crate) allocated: Option<Allocated>,
    #[prost(message, optional, tag = "2")]
    pub(crate) linux: Option<Linux>,
    #[prost(message, repeated, tag = "3")]
    pub(crate) ports: Vec<Port>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Allocated {
    #[prost(message, optional, tag = "1")]
    pub(crate) cpu_mhz: Option<i64>,
    #[prost(message, optional, tag = "2")]
    pub(crate) memory: Option<Memory>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Memory {
    #[prost(uint64, tag = "2")]
    pub(crate) mb: u64,
    #[prost(uint64, tag = "3")]
    pub(crate) max_mb: u64,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Linux {
    #[prost(uint64, tag = "3")]
    pub(crate) cpu_shares: u64,
    #[prost(uint64, tag = "4")]
    pub(crate) memory_limit_bytes: u64,
    #[prost(string, tag = "6")]
    pub(crate) cpuset_cpus: String,
    #[prost(double, tag = "8")]
    pub(crate) share_of_node: f64,
    #[prost(string, tag = "9")]
    pub(crate) cgroup: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Port {
    #[prost(string, tag = "1")]
    pub(crate) label: String,
    #[prost(int32, tag = "2")]
    pub(crate) value: i32,
    #[prost(int32, tag = "3")]
    pub(crate) to: i32,
    #[prost(string, tag = "4")]
    pub(crate) host_ip: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Mount {
    #[prost(string, tag = "1")]
    pub(crate) task_path: String,
    #[prost(string, tag = "2")]
    pub(crate) host_path: String,
    #[prost(bool, tag = "3")]
    pub(crate) read_only: bool,
    #[prost(string, tag = "4")]
    pub(crate) propagation: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Device {
    #[prost(string, tag = "1")]
    pub(crate) task_path: String,
    #[prost(string, tag = "2")]
    pub(crate) host_path: String,
    #[prost(string, tag = "3")]
    pub(crate) permissions: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Network {
    #[prost(int32, tag = "1")]
    pub(crate) mode: i32,
    #[prost(string, tag = "2")]
    pub(crate) path: String,
    #[prost(message, optional, tag = "4")]
    pub(crate) hosts: Option<Hosts>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Hosts {
    #[prost(string, tag = "1")]
    pub(crate) hostname: String,
    #[prost(string, tag = "2")]
    pub(crate) address: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Dns {
    #[prost(string, repeated, tag = "1")]
    pub(crate) servers: Vec<String>,
    #[prost(string, repeated, tag = "2")]
    pub(crate) searches: Vec<String>,
    #[prost(string, repeated, tag = "3")]
    pub(crate) options: Vec<String>,
}
