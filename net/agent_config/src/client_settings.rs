//! From the configuration of an agent to that of its client.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use client::DRIVERS;
use client::{
    AddressFamily, Config, DnsSettings, DriverSettings, NetworkSettings, ResourceSettings, Withheld,
};
use fingerprint::gpu::GpuSettings;
use model::{HostNetwork, HostVolume, PortRange, Reserved};
use plugin::PluginConfig;
use serde_json::Value;

use crate::address_template::{expand, expand_or_empty};
use crate::{
    AgentConfig, ClientSection, ConfigError, ConsulSection, HostNetworkSection, HostVolumeSection,
    NetworkSection, client_options,
};

/// Metadata that every node of Nomad has, which job files refer to: how proxies of a service mesh are run.
const CONNECT_META: [(&str, &str); 6] = [
    ("connect.gateway_image", "docker.io/envoyproxy/envoy:v${NOMAD_envoy_version}"),
    ("connect.log_level", "info"),
    ("connect.proxy_concurrency", "1"),
    ("connect.sidecar_image", "docker.io/envoyproxy/envoy:v${NOMAD_envoy_version}"),
    ("connect.transparent_proxy.default_outbound_port", "15001"),
    ("connect.transparent_proxy.default_uid", "101"),
];

/// The client's configuration. Addresses of the API are filled in when the agent is assembled.
pub fn client_config(config: &AgentConfig, data_dir: &Path) -> Result<Config, ConfigError> {
    let section = &config.client;
    let state_dir = section.state_dir.clone().unwrap_or_else(|| data_dir.join("client"));
    let alloc_dir = section.alloc_dir.clone().unwrap_or_else(|| data_dir.join("alloc"));
    let mut client = Config::new(state_dir, alloc_dir);
    client.volumes.dir = section.host_volumes_dir.clone().unwrap_or_else(|| data_dir.join("host_volumes"));
    client.volumes.plugin_dir =
        section.host_volume_plugin_dir.clone().unwrap_or_else(|| data_dir.join("host_volume_plugins"));
    client.node.name.clone_from(&config.name);
    client.region.clone_from(&config.region);
    client.node.datacenter.clone_from(&config.datacenter);
    client.node.class.clone_from(&section.node_class);
    if !section.node_pool.is_empty() {
        client.node.pool.clone_from(&section.node_pool);
    }
    client.node.meta =
        CONNECT_META.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    client.node.meta.extend(section.meta.clone());
    client.node.tls_enabled = config.tls.http;
    client.consul = config.consul.as_ref().map(ConsulSection::settings);
    client.vault = config.vault.for_client();
    client.secret_plugin_dir =
        section.common_plugin_dir.clone().unwrap_or_else(|| data_dir.join("common_plugins")).join("secrets");
    client.resources.dynamic_ports = dynamic_ports(config)?;
    client.resources.reserved = Reserved {
        cpu_mhz: section.reserved.cpu,
        memory_mb: section.reserved.memory,
        disk_mb: section.reserved.disk,
        cores: listed("client.reserved.cores", &section.reserved.cores)?,
        ports: listed("client.reserved.reserved_ports", &section.reserved.reserved_ports)?,
    };
    set_hardware(&mut client.resources, section);
    client.volumes.forget_with_node = section.gc_volumes_on_node_gc;
    client.withheld = Withheld {
        exec: section.disable_remote_exec,
        service_discovery: section.no_service_discovery,
        allocations: section.default_ineligible,
    };
    client.resources.max_allocs = section.node_max_allocs;
    client.gc = section.gc;
    if let Some(longest) = section.max_kill_timeout {
        client.max_kill_timeout = longest.to_duration();
    }
    if !section.reservable_cores.is_empty() {
        client.resources.cores = Some(listed("client.reservable_cores", &section.reservable_cores)?);
    }
    if !section.network_interface.is_empty() {
        client.resources.network_interface = Some(expand(&section.network_interface)?);
    }
    if !section.cgroup_parent.is_empty() {
        client.cgroup_parent = Some(section.cgroup_parent.clone());
    }
    client.network = network(&section.network)?;
    client.dns = dns(config)?;
    client.resources.host_networks = section
        .host_networks
        .iter()
        .map(|(name, network)| host_network(name, network))
        .collect::<Result<_, _>>()?;
    client.volumes.configured = host_volumes(section)?;
    client.artifacts = section.artifact.clone();
    client.templates = section.template.clone();
    client.expand_address = |template| expand_or_empty(template).map_err(|error| error.to_string());
    client.drivers = drivers(config);
    client.fingerprints = client_options::filter(&section.options, "fingerprint");
    set_gpus(&mut client, config);
    Ok(client)
}

/// Leaves out the devices of a vendor whose settings are wrong.
fn set_gpus(client: &mut Config, config: &AgentConfig) {
    for (vendor, settings) in [("nvidia", &mut client.devices.nvidia), ("amd", &mut client.devices.amd)] {
        match gpus(config, vendor) {
            Ok(given) => *settings = given,
            Err(why) => {
                settings.enabled = false;
                client.drivers.left_out.insert(vendor.to_owned(), why);
            }
        }
    }
}

/// Applies the operator's overrides of the detected hardware.
fn set_hardware(resources: &mut ResourceSettings, section: &ClientSection) {
    resources.cpu_total_mhz = (section.cpu_total_compute > 0).then(|| u64::from(section.cpu_total_compute));
    resources.memory_total_mb = (section.memory_total_mb > 0).then_some(section.memory_total_mb);
    resources.disk_total_mb = (section.disk_total_mb > 0).then_some(section.disk_total_mb);
    resources.disk_free_mb = (section.disk_free_mb > 0).then_some(section.disk_free_mb);
    resources.network_mbits = (section.network_speed > 0).then_some(section.network_speed);
    resources.address_family = match section.preferred_address_family.as_str() {
        "ipv4" => Some(AddressFamily::Ipv4),
        "ipv6" => Some(AddressFamily::Ipv6),
        _ => None,
    };
}

fn host_volumes(section: &ClientSection) -> Result<BTreeMap<String, HostVolume>, ConfigError> {
    let volume = |(name, volume): (&String, &HostVolumeSection)| {
        if volume.path.is_empty() {
            return Err(ConfigError::Invalid(format!("host_volume {name:?} has no path")));
        }
        let path = volume.path.as_str().into();
        Ok((name.clone(), HostVolume { path, read_only: volume.read_only, ..HostVolume::default() }))
    };
    section.host_volumes.iter().map(volume).collect()
}

/// A named network of the host.
fn host_network(name: &str, section: &HostNetworkSection) -> Result<HostNetwork, ConfigError> {
    let wrong = |text: String| Err(ConfigError::Invalid(format!("host_network {name:?}: {text}")));
    let HostNetworkSection { cidr, interface, reserved_ports } = section;
    if !cidr.is_empty() && client::parse_network(cidr).is_none() {
        return wrong(format!("{cidr:?} is not a valid network such as \"10.0.0.0/8\""));
    }
    if numbers(reserved_ports).is_none() {
        return wrong(format!("cannot read reserved_ports {reserved_ports:?}"));
    }
    Ok(HostNetwork {
        name: name.into(),
        interface: interface.as_str().into(),
        cidr: cidr.as_str().into(),
        reserved_ports: reserved_ports.as_str().into(),
    })
}

/// Settings of networks; what is not given is as documented.
fn network(section: &NetworkSection) -> Result<NetworkSettings, ConfigError> {
    let mut settings = NetworkSettings {
        hairpin: section.hairpin_mode,
        wildcard: section.bind_wildcard,
        ..NetworkSettings::default()
    };
    let plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if !section.bridge_name.is_empty() {
        let name = &section.bridge_name;
        if name.len() > 15 || !name.chars().all(plain) || !name.starts_with(|c: char| c.is_ascii_alphabetic())
        {
            let text = format!("client.bridge_network_name: {name:?} is not a valid interface name");
            return Err(ConfigError::Invalid(text));
        }
        settings.bridge.clone_from(name);
    }
    if !section.bridge_subnet.is_empty() {
        (settings.subnet, settings.prefix) = subnet(&section.bridge_subnet)?;
    }
    if !section.bridge_subnet_v6.is_empty() {
        settings.subnet_v6 = Some(subnet_v6(&section.bridge_subnet_v6, settings.prefix)?);
    }
    let path = match section.cni_path.as_str() {
        "" => std::env::var_os("CNI_PATH").unwrap_or_default(),
        path => path.into(),
    };
    if !path.is_empty() {
        settings.cni_path = std::env::split_paths(&path).collect();
    }
    if !section.cni_config_dir.is_empty() {
        settings.cni_config_dir = section.cni_config_dir.as_str().into();
    }
    Ok(settings)
}

fn dns(config: &AgentConfig) -> Result<DnsSettings, ConfigError> {
    let network = &config.client.network;
    Ok(DnsSettings {
        enabled: network.service_dns.or(config.is_dev.then_some(true)),
        forwarders: network.dns_forwarders.iter().map(|text| forwarder(text)).collect::<Result<_, _>>()?,
    })
}

/// Reads the address of a DNS server, with or without a port.
fn forwarder(text: &str) -> Result<SocketAddr, ConfigError> {
    let address = text.parse().or_else(|_| text.parse().map(|ip: IpAddr| SocketAddr::new(ip, 53)));
    address.map_err(|_| {
        ConfigError::Invalid(format!("client.service_dns_forwarders: {text:?} is not an IP address"))
    })
}

/// Reads `172.26.64.0/20`.
fn subnet(text: &str) -> Result<(Ipv4Addr, u8), ConfigError> {
    let read = text.split_once('/').and_then(|(address, prefix)| {
        let (address, prefix): (Ipv4Addr, u8) = (address.parse().ok()?, prefix.parse().ok()?);
        let mask = u32::MAX << (32 - u32::from(Some(prefix).filter(|prefix| (8..=30).contains(prefix))?));
        Some((Ipv4Addr::from(u32::from(address) & mask), prefix))
    });
    read.ok_or_else(|| {
        ConfigError::Invalid(format!(
            "client.bridge_network_subnet: {text:?} is not a valid IPv4 network of 8 to 30 bits"
        ))
    })
}

/// Reads `fd00:26::/64`: as many addresses as the bridge has of IPv4, or more.
fn subnet_v6(text: &str, prefix_v4: u8) -> Result<(Ipv6Addr, u8), ConfigError> {
    let longest = 96 + u32::from(prefix_v4);
    match client::parse_network(text) {
        Some((IpAddr::V6(address), bits)) if (8..=longest).contains(&bits) => {
            let first = Ipv6Addr::from(u128::from(address) & (u128::MAX << (128 - bits)));
            Ok((first, u8::try_from(bits).unwrap_or(128)))
        }
        _ => Err(ConfigError::Invalid(format!(
            "client.bridge_network_subnet_ipv6: {text:?} is not a valid IPv6 network of 8 to {longest} bits"
        ))),
    }
}

fn dynamic_ports(config: &AgentConfig) -> Result<PortRange, ConfigError> {
    let defaults = PortRange::default();
    let or = |given: u16, default: u16| if given == 0 { default } else { given };
    let range = PortRange {
        min: or(config.client.min_dynamic_port, defaults.min),
        max: or(config.client.max_dynamic_port, defaults.max),
    };
    if range.min > range.max {
        return Err(ConfigError::Invalid(format!(
            "client.min_dynamic_port ({}) is above client.max_dynamic_port ({})",
            range.min, range.max
        )));
    }
    Ok(range)
}

/// Numbers and ranges of a setting.
fn listed(key: &str, text: &str) -> Result<Vec<u16>, ConfigError> {
    numbers(text).ok_or_else(|| ConfigError::Invalid(format!("{key}: cannot read {text:?}")))
}

/// Numbers and ranges such as `22,80,8500-8600`, sorted.
fn numbers(text: &str) -> Option<Vec<u16>> {
    let mut numbers = Vec::new();
    for part in text.split(',').map(str::trim).filter(|part| !part.is_empty()) {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let (first, last): (u16, u16) = (first.trim().parse().ok()?, last.trim().parse().ok()?);
        if first > last {
            return None;
        }
        numbers.extend(first..=last);
    }
    numbers.sort_unstable();
    numbers.dedup();
    Some(numbers)
}

/// The settings of the drivers. A driver whose block is wrong is left out with the reason: what concerns one driver keeps
/// nobody from starting. A plugin whose program is missing stays configured, or its tasks would be killed.
fn drivers(config: &AgentConfig) -> DriverSettings {
    let mut settings = DriverSettings::default();
    let mut plugins = config.plugins.clone();
    client_options::add_docker(&config.client.options, &mut plugins);
    match chroot_env(config) {
        Ok(paths) => settings.chroot_env = paths,
        Err(why) => {
            for name in ["exec", "java"] {
                leave_out(name, why.clone(), &mut settings);
            }
        }
    }
    let mut wrong = Vec::new();
    for (name, plugin) in plugins.iter().filter(|(name, _)| gpu_plugin(name).is_none()) {
        if let Err(why) = set_driver(config, name, plugin, &mut settings) {
            wrong.push((driver_name(name), why));
        }
    }
    client_options::apply(&config.client.options, &mut settings);
    for (name, why) in wrong {
        leave_out(name, why, &mut settings);
    }
    settings
}

/// Returns the name of the driver that a `plugin` block is for: its label, except for Podman's plugin.
fn driver_name(label: &str) -> &str {
    if label == "nomad-driver-podman" { "podman" } else { label }
}

/// Whether a `plugin` block configures a part of this program.
pub(crate) fn is_built_in(label: &str) -> bool {
    gpu_plugin(label).is_some() || DRIVERS.iter().any(|row| row.keys.driver == driver_name(label))
}

/// Configures a built-in driver as its block says, or else adds the program of that name.
fn set_driver(
    config: &AgentConfig,
    label: &str,
    plugin: &Value,
    settings: &mut DriverSettings,
) -> Result<(), String> {
    let (name, block) = (driver_name(label), plugin.as_object().ok_or("config is not a block")?);
    if name != label && config.plugins.contains_key(name) {
        return Err(format!("plugin {label:?} and plugin {name:?} configure the same driver; keep one"));
    }
    if let Some(row) = DRIVERS.iter().find(|row| row.keys.driver == name) {
        return (row.configure)(settings, block).map_err(|errors| errors.to_string());
    }
    let dir = config.plugin_dir.clone().or_else(|| Some(config.data_dir.as_ref()?.join("plugins")));
    let path = dir.ok_or("it is not built in, and there is no plugin_dir")?.join(name);
    path.file_name().filter(|file| *file == name).ok_or("its label is not a file name")?;
    let args = config.plugin_args.get(name).cloned().unwrap_or_default();
    settings.external.push(PluginConfig { name: name.to_owned(), path, args, config: block.clone() });
    Ok(())
}

/// Switches a driver off, and says why.
fn leave_out(name: &str, why: String, settings: &mut DriverSettings) {
    settings.switch_off(name);
    settings.left_out.insert(name.to_owned(), why);
}

/// Returns the vendor whose GPUs a plugin is about, by its own name or that of Nomad's plugin.
fn gpu_plugin(name: &str) -> Option<&'static str> {
    match name {
        "nvidia" | "nvidia-gpu" | "nomad-device-nvidia" => Some("nvidia"),
        "amd" => Some("amd"),
        _ => None,
    }
}

/// Settings of the GPUs of one vendor.
fn gpus(config: &AgentConfig, vendor: &str) -> Result<GpuSettings, String> {
    let Some((_, plugin)) = config.plugins.iter().find(|(name, _)| gpu_plugin(name) == Some(vendor)) else {
        return Ok(GpuSettings::default());
    };
    let block = plugin.as_object().ok_or("config is not a block")?;
    GpuSettings::decode(block).map_err(|errors| errors.to_string())
}

/// Paths as they are, without slashes at their ends: the documentation writes directories with one.
fn chroot_env(config: &AgentConfig) -> Result<BTreeMap<String, String>, String> {
    let plain = |path: &String| -> Result<String, String> {
        let trimmed = path.trim_end_matches('/');
        if trimmed.starts_with('/') {
            return Ok(trimmed.to_owned());
        }
        Err(format!("client.chroot_env: {path:?} is not a path below \"/\""))
    };
    let pairs = config.client.chroot_env.iter();
    pairs.map(|(source, target)| Ok((plain(source)?, plain(target)?))).collect()
}

#[cfg(test)]
mod tests {
    use builtin::{ExecSettings, RawExecSettings};
    use docker::DockerSettings;

    use super::*;

    fn check(plugins: serde_json::Value, client: &[(&str, &str)]) -> DriverSettings {
        let mut config = AgentConfig::default();
        let serde_json::Value::Object(plugins) = plugins else { panic!("plugins by name") };
        config.plugins = plugins.into_iter().collect();
        for (key, value) in client {
            let map = if key.starts_with('/') || key.starts_with("etc") {
                &mut config.client.chroot_env
            } else {
                &mut config.client.options
            };
            map.insert((*key).to_owned(), (*value).to_owned());
        }
        drivers(&config)
    }

    #[test]
    fn drivers_are_set_as_configured() {
        let none = check(serde_json::json!({}), &[]);
        assert!(
            none.unless_off::<ExecSettings>("exec").is_some()
                && none.if_set::<RawExecSettings>("raw_exec").is_none()
                && none.if_set::<builtin::MockOptions>("mock_driver").is_none()
        );
        assert_eq!(none.denied_users, ["root"]);
        let plugins = serde_json::json!({
            "exec": {"default_pid_mode": "host", "allow_caps": ["net_raw"]},
            "raw_exec": {"enabled": true, "denied_host_uids": "0"},
        });
        let client = [("/bin/", "/bin/"), ("/opt/tools", "/tools"), ("user.denylist", "")];
        let given = check(plugins, &client);
        assert_eq!(given.unless_off::<ExecSettings>("exec").expect("exec").allow_caps.to_string(), "net_raw");
        assert_eq!(given.if_set::<RawExecSettings>("raw_exec").expect("raw_exec").denied_host_uids, "0");
        assert_eq!(given.chroot_env["/bin"], "/bin");
        assert!(given.denied_users.is_empty());
    }

    #[test]
    fn gpus_are_set_as_configured() {
        let check = |plugin: &str, settings: serde_json::Value| {
            let mut config = AgentConfig::default();
            config.plugins.insert(plugin.to_owned(), settings);
            gpus(&config, "nvidia")
        };
        assert_eq!(check("exec", serde_json::json!({})), Ok(GpuSettings::default()));
        let given =
            serde_json::json!({"enabled": false, "ignored_gpu_ids": ["GPU-1"], "fingerprint_period": "5m"});
        let settings = check("nomad-device-nvidia", given).expect("settings");
        assert_eq!((settings.enabled, settings.every.as_secs()), (false, 300));
        assert_eq!(
            check("nvidia", serde_json::json!({"ignored_gpu_ids": [""]})),
            Err("config.ignored_gpu_ids: an empty id would stand for every GPU; use enabled = false"
                .to_owned())
        );
    }

    #[test]
    fn networks_are_set_as_configured() {
        let check = |name: &str, subnet: &str| {
            let section = NetworkSection {
                bridge_name: name.to_owned(),
                bridge_subnet: subnet.to_owned(),
                ..NetworkSection::default()
            };
            let settings = network(&section).map_err(|error| error.to_string())?;
            Ok::<_, String>(format!("{} {}/{}", settings.bridge, settings.subnet, settings.prefix))
        };
        assert_eq!(check("", ""), Ok("nomad 172.26.64.0/20".to_owned()));
        let v6 = |text: &str| subnet_v6(text, 20).map(|(first, bits)| format!("{first}/{bits}")).ok();
        assert_eq!(v6("fd00:26::7/64").as_deref(), Some("fd00:26::/64"));
        assert_eq!(["fd00::/117", "10.0.0.0/8", "fd00::"].map(v6), [None, None, None]);
        assert_eq!(check("br-a", "10.1.2.3/24"), Ok("br-a 10.1.2.0/24".to_owned()));
        for (name, subnet) in [("a b", ""), ("0123456789abcdef", ""), ("", "10.0.0.0"), ("", "10.0.0.0/31")] {
            assert!(check(name, subnet).is_err(), "{name:?} {subnet:?}");
        }
    }

    #[test]
    fn host_networks_are_checked() {
        let check = |cidr: &str, ports: &str| {
            let (cidr, reserved_ports) = (cidr.to_owned(), ports.to_owned());
            let section = HostNetworkSection { cidr, reserved_ports, ..HostNetworkSection::default() };
            host_network("inner", &section).map(drop).map_err(|error| error.to_string())
        };
        assert_eq!(check("10.0.0.0/8", "22,80-90"), Ok(()));
        assert_eq!(
            check("10.0/8", ""),
            Err("host_network \"inner\": \"10.0/8\" is not a valid network such as \"10.0.0.0/8\"".to_owned())
        );
        assert_eq!(
            check("", "ssh"),
            Err("host_network \"inner\": cannot read reserved_ports \"ssh\"".to_owned())
        );
    }

    #[test]
    fn a_driver_with_a_mistake_is_left_out_and_the_others_stay() {
        let check = |plugin: &str, config: serde_json::Value| {
            let mut settings = check(serde_json::json!({ plugin: config }), &[]);
            let there = (
                settings.unless_off::<ExecSettings>("exec").is_some(),
                settings.unless_off::<DockerSettings>("docker").is_some(),
                settings.if_set::<RawExecSettings>("raw_exec").is_some(),
            );
            (there, settings.left_out.remove(plugin).expect("a reason"))
        };
        let (there, why) = check("exec", serde_json::json!({"allow_cap": []}));
        assert_eq!(there, (false, true, false));
        assert_eq!(why, "config.allow_cap: unknown key \"allow_cap\", did you mean \"allow_caps\"?");
        let (there, why) = check("docker", serde_json::json!({"volumes": {"enable": true}}));
        assert_eq!(there, (true, false, false));
        assert_eq!(why, "config.volumes.enable: unknown key \"enable\", did you mean \"enabled\"?");
        let (there, why) = check("lxc", serde_json::json!({}));
        assert_eq!(there, (true, true, false));
        assert!(why.starts_with("it is not built in"), "{why}");
        let odd = self::check(serde_json::json!({"exec": {"allow_caps": ["flying", "net_raw"]}}), &[]);
        assert_eq!(odd.unless_off::<ExecSettings>("exec").expect("exec").allow_caps.to_string(), "net_raw");
        let exec = self::check(serde_json::json!({}), &[("etc", "/etc")]);
        assert_eq!(["exec", "java"].map(|name| exec.unless_off::<ExecSettings>(name)), [None, None]);
        assert!(exec.unless_off::<DockerSettings>("docker").is_some());
        assert_eq!(exec.left_out["java"], "client.chroot_env: \"etc\" is not a path below \"/\"");
    }
}
