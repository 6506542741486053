//! The keys of a task of `docker`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::required("image", Kind::Text),
    Field::optional("advertise_ipv6_address", Kind::Bool),
    Field::optional("args", Kind::TextList),
    Field::optional("auth", Kind::Block(AUTH)),
    Field::optional("auth_soft_fail", Kind::Bool),
    Field::optional("cap_add", Kind::TextList),
    Field::optional("cap_drop", Kind::TextList),
    Field::optional("cgroupns", Kind::Text),
    Field::optional("command", Kind::Text),
    Field::optional("container_exists_attempts", Kind::Int { min: 0, max: 100 }),
    Field::optional("cpu_cfs_period", Kind::Int { min: 1_000, max: 1_000_000 }),
    Field::optional("cpu_hard_limit", Kind::Bool),
    Field::optional("cpuset_cpus", Kind::Text),
    Field::optional("devices", Kind::Blocks(DEVICE)),
    Field::optional("dns_options", Kind::TextList),
    Field::optional("dns_search_domains", Kind::TextList),
    Field::optional("dns_servers", Kind::TextList),
    Field::optional("entrypoint", Kind::TextList),
    Field::optional("extra_hosts", Kind::TextList),
    Field::optional("force_pull", Kind::Bool),
    Field::optional("group_add", Kind::TextList),
    Field::optional("healthchecks", Kind::Block(HEALTHCHECKS)),
    Field::optional("hostname", Kind::Text),
    Field::optional("image_pull_timeout", Kind::Duration),
    Field::optional("init", Kind::Bool),
    Field::optional("interactive", Kind::Bool),
    Field::optional("ipc_mode", Kind::Text),
    Field::optional("ipv4_address", Kind::Text),
    Field::optional("ipv6_address", Kind::Text),
    Field::optional("isolation", Kind::Text),
    Field::optional("labels", Kind::TextMap),
    Field::optional("load", Kind::Text),
    Field::optional("logging", Kind::Block(LOGGING)),
    Field::optional("mac_address", Kind::Text),
    Field::optional("memory_hard_limit", Kind::Int { min: 0, max: 1 << 40 }),
    Field::optional("mount", Kind::Blocks(MOUNT)),
    Field::optional("mounts", Kind::Blocks(MOUNT)),
    Field::optional("network_aliases", Kind::TextList),
    Field::optional("network_mode", Kind::Text),
    Field::optional("oom_score_adj", Kind::Int { min: 0, max: 1000 }),
    Field::optional("pid_mode", Kind::Text),
    Field::optional("pids_limit", Kind::Int { min: 0, max: 4_194_304 }),
    Field::optional("port_map", Kind::TextMap),
    Field::optional("ports", Kind::TextList),
    Field::optional("privileged", Kind::Bool),
    Field::optional("readonly_rootfs", Kind::Bool),
    Field::optional("runtime", Kind::Text),
    Field::optional("security_opt", Kind::TextList),
    Field::optional("shm_size", Kind::Int { min: 0, max: 1 << 60 }),
    Field::optional("storage_opt", Kind::TextMap),
    Field::optional("sysctl", Kind::TextMap),
    Field::optional("tty", Kind::Bool),
    Field::optional("ulimit", Kind::TextMap),
    Field::optional("userns_mode", Kind::Text),
    Field::optional("uts_mode", Kind::Text),
    Field::optional("volume_driver", Kind::Text),
    Field::optional("volumes", Kind::TextList),
    Field::optional("work_dir", Kind::Text),
];
const AUTH: &[Field] = &[
    Field::optional("username", Kind::Text),
    Field::optional("password", Kind::Text),
    Field::optional("email", Kind::Text),
    Field::optional("server_address", Kind::Text),
];
const DEVICE: &[Field] = &[
    Field::required("host_path", Kind::Text),
    Field::optional("container_path", Kind::Text),
    Field::optional("cgroup_permissions", Kind::Text),
];
const HEALTHCHECKS: &[Field] = &[Field::optional("disable", Kind::Bool)];
const MOUNT: &[Field] = &[
    Field::optional("type", Kind::Text),
    Field::required("target", Kind::Text),
    Field::optional("source", Kind::Text),
    Field::optional("readonly", Kind::Bool),
    Field::optional("bind_options", Kind::Block(&[Field::optional("propagation", Kind::Text)])),
    Field::optional("tmpfs_options", Kind::Block(TMPFS)),
    Field::optional("volume_options", Kind::Block(VOLUME)),
];
const TMPFS: &[Field] = &[
    Field::optional("size", Kind::Int { min: 0, max: 1 << 60 }),
    Field::optional("mode", Kind::Int { min: 0, max: 0o7777 }),
];
const VOLUME: &[Field] = &[
    Field::optional("no_copy", Kind::Bool),
    Field::optional("labels", Kind::TextMap),
    Field::optional("driver_config", Kind::Block(DRIVER)),
];
const DRIVER: &[Field] = &[Field::optional("name", Kind::Text), Field::optional("options", Kind::TextMap)];
/// The schema of the daemon's logging options, both in the agent's block and in a task's.
pub const LOGGING: &[Field] = &[
    Field::optional("type", Kind::Text),
    Field::optional("driver", Kind::Text),
    Field::optional("config", Kind::TextMap),
];
