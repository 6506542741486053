//! Decoding of keys into settings.

use std::net::IpAddr;
use std::path::PathBuf;

use ipnet::IpNet;
use model::{AutopilotConfig, Enforcement, IntroductionRules};
use primitives::{Nanos, Secret};
use wire::Carrier;

use super::section::{COUNT, Section};
use super::{
    AclSection, AgentConfig, ClientSection, ConfigError, DrainSection, HostNetworkSection, NetworkSection,
    ServerSection, TlsSection, audit_section, consul_section, files, join_section, log_section,
    server_limits, telemetry_section, vault_section,
};
use crate::client_settings::is_built_in;

const PORT: &str = "a port from 0 to 65535";

/// Applies the settings of one file to `config`.
pub(crate) fn apply(mut root: Section<'_>, config: &mut AgentConfig) -> Result<(), ConfigError> {
    root.text("region", &mut config.region)?;
    root.text("datacenter", &mut config.datacenter)?;
    root.text("name", &mut config.name)?;
    path(&mut root, "data_dir", &mut config.data_dir)?;
    root.text("bind_addr", &mut config.bind_addr)?;
    let transports = [("auto", None), ("udp", Some(Carrier::Udp)), ("tcp", Some(Carrier::Tcp))];
    root.word("rpc_transport", "auto, udp or tcp", &transports, &mut config.rpc_transport)?;
    root.text("log_level", &mut config.log_level)?;
    root.flag("log_json", &mut config.log_json)?;
    log_section::read(&mut root, &mut config.log)?;
    root.flag("enable_debug", &mut config.enable_debug)?;
    root.map("http_api_response_headers", &mut config.http_api_response_headers)?;
    root.block("audit", |block| audit_section::read(block, &mut config.audit))?;
    root.block("telemetry", |block| telemetry_section::read(block, &mut config.telemetry))?;
    root.block("ui", |block| super::ui_section::read(block, &mut config.ui))?;
    root.flag("leave_on_interrupt", &mut config.leave_on_interrupt)?;
    root.flag("leave_on_terminate", &mut config.leave_on_terminate)?;
    root.block("ports", |ports| {
        ports.number("http", PORT, &mut config.ports.http)?;
        ports.number("rpc", PORT, &mut config.ports.rpc)?;
        ports.number("serf", PORT, &mut config.ports.serf)
    })?;
    for (key, listeners, addresses) in [
        ("addresses", &["http", "rpc", "serf"][..], &mut config.addresses),
        ("advertise", &["http", "rpc"], &mut config.advertise),
    ] {
        root.block(key, |block| {
            for &listener in listeners {
                let mut address = addresses.get(listener).cloned().unwrap_or_default();
                block.text(listener, &mut address)?;
                if !address.is_empty() {
                    addresses.insert(listener.to_owned(), address);
                }
            }
            Ok(())
        })?;
    }
    root.block("server", |block| server(block, &mut config.server))?;
    root.block("client", |block| client(block, &mut config.client))?;
    root.block("limits", |limits| {
        for (key, limit) in [
            ("https_handshake_timeout", &mut config.https_handshake_timeout),
            ("rpc_handshake_timeout", &mut config.rpc_handshake_timeout),
        ] {
            limits.duration(key, limit)?;
            // Nomad takes 0 for no limit; here every handshake has one.
            *limit = if *limit > Nanos::ZERO { *limit } else { Nanos::from_mins(1) };
        }
        limits.number("rpc_max_conns_per_client", COUNT, &mut config.rpc_max_conns_per_client)?;
        limits.number("http_max_conns_per_client", COUNT, &mut config.http_max_conns_per_client)
    })?;
    root.block("autopilot", |block| autopilot(block, &mut config.autopilot))?;
    root.block("tls", |block| tls(block, &mut config.tls))?;
    root.block("acl", |block| acl(block, &mut config.acl))?;
    root.block("vault", |block| vault_section::read(block, &mut config.vault))?;
    root.block("consul", |block| consul_section::read(block, &mut config.consul))?;
    let sealed_by = &mut config.server.limits.sealed_by;
    root.named("keyring", |provider, block| keyring(provider, block, sealed_by))?;
    path(&mut root, "plugin_dir", &mut config.plugin_dir)?;
    root.named("plugin", |name, block| plugin(name, block, config))?;
    config.notes.extend(root.finish()?);
    Ok(())
}

fn plugin(name: &str, block: &mut Section<'_>, config: &mut AgentConfig) -> Result<(), ConfigError> {
    match block.texts("args")? {
        Some(args) if !is_built_in(name) => drop(config.plugin_args.insert(name.to_owned(), args)),
        Some(args) if !args.is_empty() => block.note("args", "this plugin is built in"),
        Some(_) | None => {}
    }
    let known = config.plugins.entry(name.to_owned()).or_insert_with(|| serde_json::json!({}));
    // Built-in drivers take the last of several blocks; Podman has one for each socket.
    if let Some(settings) = block.json("config", &|key| key == "socket" || !is_built_in(name)) {
        merge(known, settings);
    }
    block.ignore_rest("a plugin's settings belong in its config block");
    Ok(())
}

/// Adds settings to those of earlier files, block by block; of a key that both have the later value holds.
fn merge(known: &mut serde_json::Value, later: serde_json::Value) {
    match (known, later) {
        (serde_json::Value::Object(known), serde_json::Value::Object(later)) => {
            for (key, value) in later {
                merge(known.entry(key).or_insert(serde_json::Value::Null), value);
            }
        }
        (known, later) => *known = later,
    }
}

/// Reads a `keyring` block. Root keys can only be sealed by the servers themselves; agents without a server have none.
fn keyring(
    provider: &str,
    block: &mut Section<'_>,
    sealed_by: &mut Option<String>,
) -> Result<(), ConfigError> {
    let mut active = true;
    block.choice("active", &mut active)?;
    if !active {
        block.skip("it is not active");
    } else if provider == "aead" {
        block.text("name", &mut String::new())?;
    } else {
        block.skip("root keys are encrypted by the servers themselves");
        *sealed_by = Some(provider.to_owned());
    }
    Ok(())
}

/// Reads the path of a folder or a file.
pub(crate) fn path(
    block: &mut Section<'_>,
    key: &'static str,
    into: &mut Option<PathBuf>,
) -> Result<(), ConfigError> {
    let mut text = String::new();
    block.text(key, &mut text)?;
    if !text.is_empty() {
        *into = Some(text.into());
    }
    Ok(())
}

fn acl(block: &mut Section<'_>, acl: &mut AclSection) -> Result<(), ConfigError> {
    block.flag("enabled", &mut acl.enabled)?;
    let mut token = acl.replication_token.reveal().to_owned();
    block.text("replication_token", &mut token)?;
    acl.replication_token = Secret::new(token);
    block.duration("token_ttl", &mut acl.token_ttl)?;
    block.duration("policy_ttl", &mut acl.policy_ttl)?;
    block.duration("role_ttl", &mut acl.role_ttl)?;
    block.duration("token_min_expiration_ttl", &mut acl.token_min_expiration_ttl)?;
    block.duration("token_max_expiration_ttl", &mut acl.token_max_expiration_ttl)
}

fn server(block: &mut Section<'_>, server: &mut ServerSection) -> Result<(), ConfigError> {
    block.flag("enabled", &mut server.enabled)?;
    block.amount("bootstrap_expect", COUNT, &mut server.bootstrap_expect)?;
    block.number("num_schedulers", COUNT, &mut server.num_schedulers)?;
    block.amount("raft_snapshot_threshold", COUNT, &mut server.raft_snapshot_threshold)?;
    block.amount("raft_trailing_logs", COUNT, &mut server.raft_trailing_logs)?;
    block.duration("heartbeat_grace", &mut server.heartbeat_grace)?;
    block.duration("min_heartbeat_ttl", &mut server.min_heartbeat_ttl)?;
    block.duration("failover_heartbeat_ttl", &mut server.failover_heartbeat_ttl)?;
    block.text("oidc_issuer", &mut server.oidc_issuer)?;
    block.block("client_introduction", |block| introductions(block, &mut server.introductions))?;
    path(block, "data_dir", &mut server.data_dir)?;
    let mut protocol = 3;
    block.number("raft_protocol", "3, the only version there is", &mut protocol)?;
    if protocol != 3_u8 {
        return Err(ConfigError::Invalid(
            "server.raft_protocol must be 3, the only version there is".to_owned(),
        ));
    }
    path(block, "snapshot_key_file", &mut server.limits.snapshot_key_file)?;
    server_limits::read(block, server)?;
    block.text("authoritative_region", &mut server.authoritative_region)?;
    block.text("authoritative_cluster_id", &mut server.authoritative_cluster_id)?;
    block.text("encrypt", &mut server.encrypt)?;
    block.amount("raft_multiplier", "a whole number from 1 to 10", &mut server.raft_multiplier)?;
    if !(1..=10).contains(&server.raft_multiplier) {
        return Err(ConfigError::Invalid("server.raft_multiplier must be between 1 and 10".to_owned()));
    }
    join_section::read(block, &mut server.join)
}

fn introductions(block: &mut Section<'_>, rules: &mut IntroductionRules) -> Result<(), ConfigError> {
    let mut word = rules.enforcement.as_str().to_owned();
    block.text("enforcement", &mut word)?;
    let unknown = || {
        let text = "server.client_introduction.enforcement must be none, warn or strict";
        ConfigError::Invalid(format!("{text}, not {word:?}"))
    };
    rules.enforcement = Enforcement::ALL.into_iter().find(|one| one.as_str() == word).ok_or_else(unknown)?;
    block.duration("default_identity_ttl", &mut rules.default_ttl)?;
    block.duration("max_identity_ttl", &mut rules.longest_ttl)?;
    if rules.default_ttl <= Nanos::ZERO || rules.default_ttl > rules.longest_ttl {
        let text =
            "server.client_introduction.default_identity_ttl must be above 0 and not above max_identity_ttl";
        return Err(ConfigError::Invalid(text.to_owned()));
    }
    Ok(())
}

fn networks(block: &mut Section<'_>, network: &mut NetworkSection) -> Result<(), ConfigError> {
    block.text("bridge_network_name", &mut network.bridge_name)?;
    block.text("bridge_network_subnet", &mut network.bridge_subnet)?;
    block.text("bridge_network_subnet_ipv6", &mut network.bridge_subnet_v6)?;
    block.flag("bridge_network_hairpin_mode", &mut network.hairpin_mode)?;
    block.open_choice("service_dns", &mut network.service_dns)?;
    if let Some(forwarders) = block.texts("service_dns_forwarders")? {
        network.dns_forwarders = forwarders;
    }
    block.choice("bind_wildcard_default_host_network", &mut network.bind_wildcard)?;
    block.text("cni_path", &mut network.cni_path)?;
    block.text("cni_config_dir", &mut network.cni_config_dir)
}

fn client(block: &mut Section<'_>, client: &mut ClientSection) -> Result<(), ConfigError> {
    block.flag("enabled", &mut client.enabled)?;
    if let Some(servers) = block.texts("servers")? {
        client.servers.extend(servers);
    }
    join_section::read(block, &mut client.join)?;
    block.text("node_class", &mut client.node_class)?;
    block.text("node_pool", &mut client.node_pool)?;
    block.map("meta", &mut client.meta)?;
    block.text("network_interface", &mut client.network_interface)?;
    family(block, &mut client.preferred_address_family)?;
    block.amount("network_speed", COUNT, &mut client.network_speed)?;
    block.amount("cpu_total_compute", COUNT, &mut client.cpu_total_compute)?;
    block.amount("memory_total_mb", COUNT, &mut client.memory_total_mb)?;
    block.amount("min_dynamic_port", PORT, &mut client.min_dynamic_port)?;
    block.amount("max_dynamic_port", PORT, &mut client.max_dynamic_port)?;
    block.text("cgroup_parent", &mut client.cgroup_parent)?;
    block.map("chroot_env", &mut client.chroot_env)?;
    block.map("options", &mut client.options)?;
    path(block, "alloc_dir", &mut client.alloc_dir)?;
    path(block, "state_dir", &mut client.state_dir)?;
    path(block, "host_volumes_dir", &mut client.host_volumes_dir)?;
    path(block, "common_plugin_dir", &mut client.common_plugin_dir)?;
    path(block, "host_volume_plugin_dir", &mut client.host_volume_plugin_dir)?;
    block.amount("disk_total_mb", COUNT, &mut client.disk_total_mb)?;
    block.amount("disk_free_mb", COUNT, &mut client.disk_free_mb)?;
    block.text("reservable_cores", &mut client.reservable_cores)?;
    block.amount("node_max_allocs", COUNT, &mut client.node_max_allocs)?;
    let mut longest = client.max_kill_timeout.unwrap_or(Nanos::ZERO);
    block.duration("max_kill_timeout", &mut longest)?;
    client.max_kill_timeout = Some(longest).filter(|longest| *longest > Nanos::ZERO);
    block.duration("gc_interval", &mut client.gc.interval)?;
    client.gc.interval = client.gc.interval.max(Nanos::from_secs(1));
    block.amount("gc_max_allocs", COUNT, &mut client.gc.max_allocs)?;
    block.amount("gc_parallel_destroys", COUNT, &mut client.gc.at_once)?;
    block.percent("gc_disk_usage_threshold", &mut client.gc.disk_percent)?;
    block.percent("gc_inode_usage_threshold", &mut client.gc.inode_percent)?;
    block.block("artifact", |block| files::artifact(block, &mut client.artifact))?;
    block.block("template", |block| files::template(block, &mut client.template))?;
    networks(block, &mut client.network)?;
    block.named("host_network", |name, block| {
        let mut network = HostNetworkSection::default();
        block.text("cidr", &mut network.cidr)?;
        block.text("interface", &mut network.interface)?;
        block.text("reserved_ports", &mut network.reserved_ports)?;
        client.host_networks.insert(name.to_owned(), network);
        Ok(())
    })?;
    block.block("reserved", |reserved| {
        reserved.amount("cpu", COUNT, &mut client.reserved.cpu)?;
        reserved.amount("memory", COUNT, &mut client.reserved.memory)?;
        reserved.amount("disk", COUNT, &mut client.reserved.disk)?;
        reserved.text("cores", &mut client.reserved.cores)?;
        reserved.text("reserved_ports", &mut client.reserved.reserved_ports)
    })?;
    behaviour(block, client)?;
    block.named("host_volume", |name, block| {
        let volume = client.host_volumes.entry(name.to_owned()).or_default();
        block.text("path", &mut volume.path)?;
        block.flag("read_only", &mut volume.read_only)
    })
}

/// Reads the settings for the access that a node grants and for its shutdown.
fn behaviour(block: &mut Section<'_>, client: &mut ClientSection) -> Result<(), ConfigError> {
    block.flag("gc_volumes_on_node_gc", &mut client.gc_volumes_on_node_gc)?;
    block.flag("disable_remote_exec", &mut client.disable_remote_exec)?;
    block.flag("default_ineligible", &mut client.default_ineligible)?;
    let mut discovery = !client.no_service_discovery;
    block.choice("nomad_service_discovery", &mut discovery)?;
    client.no_service_discovery = !discovery;
    block.block("drain_on_shutdown", |block| {
        let drain = client.drain_on_shutdown.get_or_insert_with(DrainSection::default);
        block.duration("deadline", &mut drain.deadline)?;
        block.flag("force", &mut drain.force)?;
        block.flag("ignore_system_jobs", &mut drain.ignore_system_jobs)
    })
}

fn family(block: &mut Section<'_>, family: &mut String) -> Result<(), ConfigError> {
    block.text("preferred_address_family", family)?;
    if ["", "ipv4", "ipv6"].contains(&family.as_str()) {
        return Ok(());
    }
    Err(ConfigError::Invalid(format!(
        "client.preferred_address_family: {family:?} is neither \"ipv4\" nor \"ipv6\""
    )))
}

fn autopilot(block: &mut Section<'_>, autopilot: &mut AutopilotConfig) -> Result<(), ConfigError> {
    block.choice("cleanup_dead_servers", &mut autopilot.cleanup_dead_servers)?;
    block.duration("last_contact_threshold", &mut autopilot.last_contact_threshold)?;
    block.number("max_trailing_logs", COUNT, &mut autopilot.max_trailing_logs)?;
    block.number("min_quorum", COUNT, &mut autopilot.min_quorum)?;
    block.duration("server_stabilization_time", &mut autopilot.server_stabilization_time)?;
    block.flag("enable_redundancy_zones", &mut autopilot.enable_redundancy_zones)?;
    block.flag("disable_upgrade_migration", &mut autopilot.disable_upgrade_migration)?;
    block.flag("enable_custom_upgrades", &mut autopilot.enable_custom_upgrades)
}

fn tls(block: &mut Section<'_>, tls: &mut TlsSection) -> Result<(), ConfigError> {
    block.flag("http", &mut tls.http)?;
    block.flag("rpc", &mut tls.rpc)?;
    block.text("ca_file", &mut tls.ca_file)?;
    block.text("cert_file", &mut tls.cert_file)?;
    block.text("key_file", &mut tls.key_file)?;
    block.flag("verify_server_hostname", &mut tls.verify_server_hostname)?;
    block.choice("insecure", &mut tls.insecure)?;
    block.text("ca_key_file", &mut tls.ca_key_file)?;
    block.text("tls_min_version", &mut tls.min_version)?;
    if !["", "tls10", "tls11", "tls12", "tls13"].contains(&tls.min_version.as_str()) {
        return Err(ConfigError::Invalid(format!(
            "tls.tls_min_version: {:?} does not exist; tls12 and tls13 do",
            tls.min_version
        )));
    }
    block.flag("verify_https_client", &mut tls.verify_https_client)?;
    if let Some(networks) = block.texts("admit")? {
        tls.admit = networks.iter().map(|text| network(text)).collect::<Result<_, _>>()?;
    }
    block
        .named("region", |name, block| block.text("ca_file", tls.regions.entry(name.to_owned()).or_default()))
}

/// A network, or a single address.
fn network(text: &str) -> Result<IpNet, ConfigError> {
    let address = || text.parse::<IpAddr>().map(IpNet::from);
    text.parse().or_else(|_| address()).map_err(|_| {
        ConfigError::Invalid(format!(
            "tls.admit: {text:?} is not a valid network such as \"198.51.100.0/24\""
        ))
    })
}
