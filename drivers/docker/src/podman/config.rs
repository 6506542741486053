//! The `config` block of a `podman` task.

use std::net::IpAddr;

use driver::ConfigMap;
use driver::config::{ConfigError, ConfigErrors, Decoded, Field, Kind};
use serde_json::json;

use crate::config::Config;
use crate::settings::Logging;

pub(super) const FIELDS: &[Field] = &[
    Field::required("image", Kind::Text),
    Field::optional("apparmor_profile", Kind::Text),
    Field::optional("arch", Kind::Text),
    Field::optional("args", Kind::TextList),
    Field::optional("auth", Kind::Block(AUTH)),
    Field::optional("auth_soft_fail", Kind::Bool),
    Field::optional("cap_add", Kind::TextList),
    Field::optional("cap_drop", Kind::TextList),
    Field::optional("command", Kind::Text),
    Field::optional("cpu_cfs_period", Kind::Int { min: 1_000, max: 1_000_000 }),
    Field::optional("cpu_hard_limit", Kind::Bool),
    Field::optional("devices", Kind::TextList),
    Field::optional("entrypoint", Kind::TextList),
    Field::optional("extra_hosts", Kind::TextList),
    Field::optional("force_pull", Kind::Bool),
    Field::optional("hostname", Kind::Text),
    Field::optional("image_pull_timeout", Kind::Duration),
    Field::optional("init", Kind::Bool),
    Field::optional("init_path", Kind::Text),
    Field::optional("ipc_mode", Kind::Text),
    Field::optional("ipv4_address", Kind::Text),
    Field::optional("ipv6_address", Kind::Text),
    Field::optional("labels", Kind::TextMap),
    Field::optional("logging", Kind::Block(LOGGING)),
    Field::optional("memory_reservation", Kind::Text),
    Field::optional("memory_swap", Kind::Text),
    Field::optional("memory_swappiness", Kind::Int { min: 0, max: 100 }),
    Field::optional("network_mode", Kind::Text),
    Field::optional("oom_score_adj", Kind::Int { min: -1000, max: 1000 }),
    Field::optional("os", Kind::Text),
    Field::optional("pids_limit", Kind::Int { min: 0, max: 4_194_304 }),
    Field::optional("port_map", Kind::TextMap),
    Field::optional("ports", Kind::TextList),
    Field::optional("privileged", Kind::Bool),
    Field::optional("readonly_rootfs", Kind::Bool),
    Field::optional("security_opt", Kind::TextList),
    Field::optional("selinux_opts", Kind::TextList),
    Field::optional("shm_size", Kind::Text),
    Field::optional("socket", Kind::Text),
    Field::optional("static_ips", Kind::TextList),
    Field::optional("static_mac", Kind::Text),
    Field::optional("sysctl", Kind::TextMap),
    Field::optional("tmpfs", Kind::TextList),
    Field::optional("tty", Kind::Bool),
    Field::optional("ulimit", Kind::TextMap),
    Field::optional("userns", Kind::Text),
    Field::optional("variant", Kind::Text),
    Field::optional("volumes", Kind::TextList),
    Field::optional("working_dir", Kind::Text),
];
const AUTH: &[Field] = &[
    Field::optional("username", Kind::Text),
    Field::optional("password", Kind::Text),
    Field::optional("tls_verify", Kind::Bool),
];
pub(super) const LOGGING: &[Field] = &[
    Field::optional("driver", Kind::Text),
    Field::optional("type", Kind::Text),
    Field::optional("options", Kind::TextMap),
];

/// The log driver that writes straight to the task's log files.
pub(super) const DIRECT_LOGS: &str = "nomad";
const LOG_DRIVERS: [&str; 4] = [DIRECT_LOGS, "journald", "k8s-file", "none"];

/// Checks a block, and returns every mistake with its place.
pub(super) fn decode(block: &ConfigMap) -> Result<Config, ConfigErrors> {
    let mut block = block.clone();
    // Older job files give the entrypoint as a string.
    if let Some(entrypoint) = block.get_mut("entrypoint").filter(|value| value.is_string()) {
        *entrypoint = if *entrypoint == "" { json!([]) } else { json!([entrypoint.take()]) };
    }
    let config = Config::decode_by(FIELDS, &block)?;
    let mut errors = Vec::new();
    let mut wrong = |key: &str, expected: &str, found: &str| {
        errors
            .push(ConfigError::new(format!("config.{key}"), format!("expected {expected}, found {found:?}")));
    };
    for key in ["memory_reservation", "memory_swap", "shm_size"] {
        if let Some(text) = config.filled(key).filter(|_| size(&config, key).is_none()) {
            wrong(key, "a size such as \"256m\"", &text);
        }
    }
    for (key, text) in addresses(&config).filter(|(_, text)| text.parse::<IpAddr>().is_err()) {
        wrong(key, "an IP address", &text);
    }
    errors.extend(logging(&config).err());
    ConfigErrors::collect(errors).map_or(Ok(config), Err)
}

/// Returns the bytes of a size with an optional unit `b`, `k`, `m` or `g`. For swap, -1 means unlimited.
pub(super) fn size(config: &Config, key: &str) -> Option<i64> {
    let text = config.filled(key)?.to_ascii_lowercase();
    if key == "memory_swap" && text == "-1" {
        // With cgroups v1, Podman refuses -1 as less than the memory limit.
        return Some(1 << 60);
    }
    let (digits, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let unit = unit.strip_suffix('b').unwrap_or(unit);
    let power = ["", "k", "m", "g"].iter().position(|known| *known == unit)?;
    digits.parse::<i64>().ok()?.checked_mul(1 << (10 * power))
}

/// Returns the static addresses, each with the key that asks for it.
pub(super) fn addresses(config: &Config) -> impl Iterator<Item = (&'static str, String)> {
    let single =
        ["ipv4_address", "ipv6_address"].into_iter().filter_map(|key| Some((key, config.filled(key)?)));
    single.chain(config.list("static_ips").into_iter().flatten().map(|text| ("static_ips", text)))
}

/// Reads the `logging` block of a task or of the agent.
pub(super) fn logging(parent: &Decoded) -> Result<Option<Logging>, ConfigError> {
    let Some(block) = parent.block("logging") else { return Ok(None) };
    let kind = block.text("driver").or_else(|| block.text("type")).filter(|kind| !kind.is_empty());
    let kind = kind.unwrap_or_else(|| DIRECT_LOGS.to_owned());
    if !LOG_DRIVERS.contains(&kind.as_str()) {
        let message = format!("expected one of {}, found {kind:?}", LOG_DRIVERS.join(", "));
        return Err(ConfigError::new("config.logging.driver", message));
    }
    Ok(Some(Logging { kind, config: block.text_map("options").unwrap_or_default() }))
}
