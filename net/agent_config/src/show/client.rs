//! The `client` block.

use model::PortRange;
use primitives::Nanos;
use serde_json::{Value, json};

use super::join;
use super::top_level::fill;
use crate::{ClientSection, DrainSection, HostNetworkSection, HostVolumeSection};

/// The block with the names that clients expect.
pub(super) fn show(client: &ClientSection) -> Value {
    let longest = client.max_kill_timeout.unwrap_or(Nanos::from_secs(30));
    let pool = if client.node_pool.is_empty() { "default" } else { &client.node_pool };
    let mut shown = json!({
        "Artifact": artifact(client),
        "ChrootEnv": client.chroot_env,
        "DefaultIneligible": client.default_ineligible,
        "DisableRemoteExec": client.disable_remote_exec,
        "Drain": client.drain_on_shutdown.map(drain),
        "Enabled": client.enabled,
        "GCDiskUsageThreshold": client.gc.disk_percent,
        "GCInodeUsageThreshold": client.gc.inode_percent,
        "GCInterval": client.gc.interval.0,
        "GCMaxAllocs": client.gc.max_allocs,
        "GCParallelDestroys": client.gc.at_once,
        "GCVolumesOnNodeGC": client.gc_volumes_on_node_gc,
        "MaxKillTimeout": longest.to_string(),
        "Meta": client.meta,
        "NodeClass": client.node_class,
        "NodeMaxAllocs": client.node_max_allocs,
        "NodePool": pool,
        "NomadServiceDiscovery": !client.no_service_discovery,
        "Options": client.options,
        "ServerJoin": join(&client.join),
        "Servers": super::redacted(&client.servers),
        "CommonPluginDir": client.common_plugin_dir.clone().unwrap_or_default(),
        "TemplateConfig": template(client),
    });
    fill(&mut shown, resources(client));
    fill(&mut shown, places(client));
    shown
}

/// Shows the host resources that the node offers.
fn resources(client: &ClientSection) -> Value {
    let ports = PortRange::default();
    let or = |given: u16, default: u16| if given == 0 { default } else { given };
    let networks: Vec<Value> = client.host_networks.iter().map(network).collect();
    json!({
        "BindWildcardDefaultHostNetwork": client.network.bind_wildcard,
        "BridgeNetworkHairpinMode": client.network.hairpin_mode,
        "BridgeNetworkName": client.network.bridge_name,
        "BridgeNetworkSubnet": client.network.bridge_subnet,
        "BridgeNetworkSubnetIPv6": client.network.bridge_subnet_v6,
        "CpuCompute": client.cpu_total_compute,
        "DiskFreeMB": client.disk_free_mb,
        "DiskTotalMB": client.disk_total_mb,
        "HostNetworks": if networks.is_empty() { Value::Null } else { networks.into() },
        "MaxDynamicPort": or(client.max_dynamic_port, ports.max),
        "MemoryMB": client.memory_total_mb,
        "MinDynamicPort": or(client.min_dynamic_port, ports.min),
        "NetworkInterface": client.network_interface,
        "NetworkSpeed": client.network_speed,
        "PreferredAddressFamily": client.preferred_address_family,
        "ReservableCores": client.reservable_cores,
        "Reserved": {
            "CPU": client.reserved.cpu, "Cores": client.reserved.cores, "DiskMB": client.reserved.disk,
            "MemoryMB": client.reserved.memory, "ReservedPorts": client.reserved.reserved_ports,
        },
    })
}

/// Shows the settings for directories and paths.
fn places(client: &ClientSection) -> Value {
    let volumes: Vec<Value> = client.host_volumes.iter().map(volume).collect();
    json!({
        "AllocDir": client.alloc_dir.clone().unwrap_or_default(),
        "CNIConfigDir": client.network.cni_config_dir,
        "CNIPath": client.network.cni_path,
        "CgroupParent": client.cgroup_parent,
        "HostVolumePluginDir": client.host_volume_plugin_dir.clone().unwrap_or_default(),
        "HostVolumes": if volumes.is_empty() { Value::Null } else { volumes.into() },
        "HostVolumesDir": client.host_volumes_dir.clone().unwrap_or_default(),
        "StateDir": client.state_dir.clone().unwrap_or_default(),
    })
}

fn artifact(client: &ClientSection) -> Value {
    let artifact = &client.artifact;
    json!({
        "DisableFilesystemIsolation": artifact.unconfined,
        "FilesystemIsolationExtraPaths": artifact.extra_paths,
        "GitTimeout": Nanos::from(artifact.limits.git_timeout).to_string(),
        "HTTPMaxSize": artifact.limits.download_bytes.to_string(),
        "SetEnvironmentVariables": artifact.environment.join(","),
    })
}

fn template(client: &ClientSection) -> Value {
    let (shortest, longest) = client.template.wait;
    let retry = |policy: ::integrations::RetryPolicy| {
        json!({
            "Attempts": policy.attempts, "Backoff": Nanos::from(policy.backoff).0,
            "MaxBackoff": Nanos::from(policy.max_backoff).0,
        })
    };
    json!({
        "BlockQueryWaitTime": Nanos::from(client.template.block_query_wait).0,
        "MaxStale": Nanos::from(client.template.max_stale).0,
        "ConsulRetry": retry(client.template.consul_retry),
        "VaultRetry": retry(client.template.vault_retry),
        "VaultDefaultLeaseDuration": Nanos::from(client.template.default_lease).0,
        "UseClientConsulToken": client.template.use_client_consul_token,
        "DisableSandbox": client.template.open_files,
        "FunctionDenylist": client.template.denied_functions,
        "Wait": { "Min": Nanos::from(shortest).0, "Max": Nanos::from(longest).0 },
    })
}

fn network((name, network): (&String, &HostNetworkSection)) -> Value {
    json!({
        "CIDR": network.cidr, "Interface": network.interface, "Name": name, "ReservedPorts": network.reserved_ports,
    })
}

fn drain(drain: DrainSection) -> Value {
    json!({
        "Deadline": drain.deadline.to_string(), "Force": drain.force,
        "IgnoreSystemJobs": drain.ignore_system_jobs,
    })
}

fn volume((name, volume): (&String, &HostVolumeSection)) -> Value {
    json!({ "ID": "", "Name": name, "Path": volume.path, "ReadOnly": volume.read_only })
}
