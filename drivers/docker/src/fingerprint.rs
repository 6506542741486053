//! Fingerprint of the daemon.

use driver::{Fingerprint, Health};

use crate::answer::text;
use crate::daemon::{Connection, Daemon};
use crate::settings::DockerSettings;

/// Returns the driver's state. A daemon that has answered once and does not now is unhealthy, not absent.
pub(crate) async fn fingerprint(
    name: &str,
    daemon: &Daemon,
    settings: &DockerSettings,
    seen: bool,
) -> Fingerprint {
    match daemon.greet().await {
        Ok(connection) => healthy(name, &connection, settings).await,
        Err(error) => {
            let health = if seen { Health::Unhealthy } else { Health::Undetected };
            Fingerprint { health, ..Fingerprint::undetected(&error.to_string()) }
        }
    }
}

async fn healthy(name: &str, connection: &Connection, settings: &DockerSettings) -> Fingerprint {
    let mut found = Fingerprint::healthy(name);
    let info = &connection.info;
    let rows = [
        ("version", info.server_version.clone()),
        ("os_type", info.os_type.clone()),
        ("runtimes", Some(info.runtimes.join(","))),
        ("bridge_ip", bridge_ip(connection).await),
        ("pids.limit", (settings.pids_limit > 0).then(|| settings.pids_limit.to_string())),
        ("volumes.enabled", settings.volumes.then(|| "true".to_owned())),
        ("privileged.enabled", settings.allow_privileged.then(|| "true".to_owned())),
    ];
    for (key, value) in rows {
        if let Some(value) = value.filter(|value| !value.is_empty()) {
            found.attributes.insert(format!("driver.{name}.{key}"), value);
        }
    }
    found
}

/// Returns the host's address on the daemon's default bridge; `None` without one.
async fn bridge_ip(connection: &Connection) -> Option<String> {
    let bridge = connection.api.get("/networks/bridge").await.ok()?;
    bridge["IPAM"]["Config"].as_array()?.iter().find_map(|config| text(&config["Gateway"]))
}
