//! The `config` block of a `podman` task.

use std::net::IpAddr;

use driver::ConfigMap;
pub(crate) use driver::config::tasks::podman::FIELDS;
use driver::config::{ConfigError, ConfigErrors, Decoded};
use serde_json::json;

use crate::config::Config;
use crate::settings::Logging;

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
    let text = config.filled(key)?;
    if key == "memory_swap" && text == "-1" {
        // With cgroups v1, Podman refuses -1 as less than the memory limit.
        return Some(1 << 60);
    }
    bytes(&text)
}

/// Reads a size with an optional unit.
pub(super) fn bytes(text: &str) -> Option<i64> {
    let text = text.to_ascii_lowercase();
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
