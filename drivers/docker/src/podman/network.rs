//! The network settings of a container.

use driver::{StartError, TaskConfig, TaskId, TaskNetwork};
use serde_json::{Value, json};

use super::config::addresses;
use super::{Libpod, PodmanSettings};
use crate::config::Config;
use crate::{container, etc_files, network};

/// Adds the network to a container's spec, and returns the binds of `/etc/hosts` and `/etc/resolv.conf`.
pub(super) fn set(
    spec: &mut Value,
    settings: &PodmanSettings,
    libpod: &Libpod,
    config: &Config,
    task: &TaskConfig,
) -> Result<Vec<String>, StartError> {
    let asked = config.filled("network_mode");
    let group = network::inherited(config, task);
    let group = group.as_ref();
    let mode = match (asked, group.and_then(|group| group.namespace.as_ref())) {
        (Some(mode), _) => mode,
        (None, Some(_)) if libpod.rootless => {
            let text =
                "a rootless container cannot join the network of its group; use network_mode = \"task:NAME\"";
            return Err(StartError::Fatal(text.to_owned()));
        }
        (None, Some(path)) => format!("ns:{}", path.display()),
        (None, None) if libpod.rootless => settings.rootless_network.clone().unwrap_or_default(),
        (None, None) => "bridge".to_owned(),
    };
    let ports = ports(config, task)?;
    if set_mode(spec, &mode, config, &task.id)? {
        spec["portmappings"] = ports;
    }
    let default_hostname =
        group.is_some_and(etc_files::replaces_hosts).then(|| TaskNetwork::default_hostname(&task.id.alloc));
    spec["hostname"] =
        config.filled("hostname").or_else(|| group?.hostname.clone()).or(default_hostname).into();
    if !group.is_some_and(etc_files::replaces_hosts) {
        spec["hostadd"] = config.list("extra_hosts").into();
    }
    let resolves = !matches!(spec["netns"]["nsmode"].as_str(), Some("container" | "none"));
    if resolves && group.is_none_or(|group| group.resolv_conf.is_none()) {
        let of_client = network::client_resolver(task, &mode).filter(|_| settings.dns_servers.is_empty());
        spec["dns_server"] =
            of_client.map_or_else(|| json!(settings.dns_servers), |address| json!([address]));
    }
    group.map_or(Ok(Vec::new()), |group| etc_files::binds(config, task, group))
}

/// Sets the namespace. Returns whether Podman connects it to the host, so that ports can be published.
fn set_mode(spec: &mut Value, mode: &str, config: &Config, id: &TaskId) -> Result<bool, StartError> {
    let ips: Vec<String> = addresses(config).map(|(_, address)| address).collect();
    let mac = config.filled("static_mac");
    let (kind, options) = mode.split_once(':').unwrap_or((mode, ""));
    let connected = match kind {
        // Podman chooses between pasta and slirp4netns.
        "" => true,
        "host" | "none" | "container" | "task" | "ns" => {
            spec["netns"] = namespace(mode, id);
            false
        }
        "pasta" | "slirp4netns" => {
            spec["netns"] = json!({ "nsmode": kind });
            spec["network_options"] = json!({ kind: options.split_terminator(',').collect::<Vec<_>>() });
            true
        }
        _ => {
            let name = if mode == "bridge" { "default" } else { mode };
            spec["netns"] = json!({ "nsmode": "bridge" });
            spec["Networks"] = json!({ name: { "static_ips": ips, "static_mac": mac } });
            return Ok(true);
        }
    };
    if !ips.is_empty() || mac.is_some() {
        let text = "static addresses need network_mode \"bridge\" or the name of a Podman network";
        return Err(StartError::Fatal(text.to_owned()));
    }
    Ok(connected)
}

/// Converts a mode such as `host`, `keep-id:uid=1` or `task:db` into a namespace of any kind.
pub(super) fn namespace(mode: &str, id: &TaskId) -> Value {
    match mode.split_once(':') {
        Some(("task", task)) => {
            let other = TaskId { alloc: id.alloc.clone(), task: task.to_owned() };
            json!({ "nsmode": "container", "value": container::name(&other) })
        }
        Some(("ns", path)) => json!({ "nsmode": "path", "value": path }),
        Some((kind, value)) => json!({ "nsmode": kind, "value": value }),
        None if mode == "nomap" => json!({ "nsmode": "no-map" }),
        None => json!({ "nsmode": mode }),
    }
}

fn ports(config: &Config, task: &TaskConfig) -> Result<Value, StartError> {
    let mappings = network::published(config, task)?.into_iter().map(|(port, inner)| {
        json!({ "host_ip": port.host_ip, "host_port": port.value, "container_port": inner, "protocol": "tcp,udp" })
    });
    Ok(mappings.collect())
}
