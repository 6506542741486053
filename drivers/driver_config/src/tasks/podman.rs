//! The keys of a task of `podman`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::required("image", Kind::Text)
        .doc("Image to run: a name, `oci-archive:PATH` or `docker-archive:PATH`."),
    Field::optional("apparmor_profile", Kind::Text).doc("AppArmor profile of the container."),
    Field::optional("arch", Kind::Text).doc("Architecture of the image to pull, such as `arm64`."),
    Field::optional("args", Kind::TextList).doc("Arguments of the command, or of the image's entrypoint."),
    Field::optional("auth", Kind::Block(AUTH)).doc("Credentials for the image's registry."),
    Field::optional("auth_soft_fail", Kind::Bool)
        .doc("Pulls anonymously if the agent's credentials cannot be read."),
    Field::optional("cap_add", Kind::TextList)
        .doc("Linux capabilities to add, as far as the agent allows them; wins over `cap_drop`."),
    Field::optional("cap_drop", Kind::TextList).doc("Linux capabilities to remove, or `all`."),
    Field::optional("command", Kind::Text).doc("Command that runs instead of the image's own."),
    Field::optional("cpu_cfs_period", Kind::Int { min: 1_000, max: 1_000_000 })
        .doc("Period of `cpu_hard_limit` in microseconds; 100000 by default."),
    Field::optional("cpu_hard_limit", Kind::Bool)
        .doc("Limits the task to its `cpu` even while the node has more to spare."),
    Field::optional("devices", Kind::TextList)
        .doc("Device files to pass in, each as `host[:container][:rwm]`."),
    Field::optional("entrypoint", Kind::TextList)
        .doc("Program and arguments that replace the image's entrypoint."),
    Field::optional("extra_hosts", Kind::TextList)
        .doc("Further entries for `/etc/hosts`, each as `name:address`."),
    Field::optional("force_pull", Kind::Bool).doc("Pulls the image even if the node has it."),
    Field::optional("hostname", Kind::Text).doc("Host name of the container."),
    Field::optional("image_pull_timeout", Kind::Duration).doc("Time allowed for pulling the image."),
    Field::optional("init", Kind::Bool).doc("Runs an init process that forwards signals and reaps zombies."),
    Field::optional("init_path", Kind::Text).doc("Path of the init program on the host."),
    Field::optional("ipc_mode", Kind::Text).doc("IPC namespace; `host` needs the agent's permission."),
    Field::optional("ipv4_address", Kind::Text).doc("Fixed IPv4 address in the network of `network_mode`."),
    Field::optional("ipv6_address", Kind::Text).doc("Fixed IPv6 address in the network of `network_mode`."),
    Field::optional("labels", Kind::TextMap).doc("Labels of the container."),
    Field::optional("logging", Kind::Block(LOGGING)).doc("Log driver of the container."),
    Field::optional("memory_reservation", Kind::Text).doc("Soft memory limit, such as `256m`."),
    Field::optional("memory_swap", Kind::Text)
        .doc("Limit of memory and swap together, such as `1g`, or `-1` for none; no swap by default."),
    Field::optional("memory_swappiness", Kind::Int { min: 0, max: 100 })
        .doc("Readiness of the kernel to swap the container out; needs cgroups v1."),
    Field::optional("network_mode", Kind::Text).doc(
        "One of `bridge`, `host`, `none`, `pasta`, `slirp4netns`, a Podman network, `container:ID` and \
         `task:NAME`; by default the group's network, or else Podman's.",
    ),
    Field::optional("oom_score_adj", Kind::Int { min: -1000, max: 1000 })
        .doc("Higher values make the kernel kill the task sooner when memory runs out."),
    Field::optional("os", Kind::Text).doc("Operating system of the image to pull."),
    Field::optional("pids_limit", Kind::Int { min: 0, max: 4_194_304 }).doc("Maximum number of processes."),
    Field::optional("port_map", Kind::TextMap)
        .doc("Container ports by label, for the deprecated `network` block in `resources`."),
    Field::optional("ports", Kind::TextList)
        .doc("Labels of the group's ports to publish; not needed in a group with a `bridge` network."),
    Field::optional("privileged", Kind::Bool)
        .doc("Gives the container all capabilities and devices, if the agent has `allow_privileged`."),
    Field::optional("readonly_rootfs", Kind::Bool).doc("Makes the container's root file system read-only."),
    Field::optional("security_opt", Kind::TextList)
        .doc("Security options, such as `no-new-privileges` or `seccomp=PATH`."),
    Field::optional("selinux_opts", Kind::TextList).doc("SELinux label options, such as `disable`."),
    Field::optional("shm_size", Kind::Text).doc("Size of `/dev/shm`, such as `64m`."),
    Field::optional("socket", Kind::Text).doc("Name of the agent's Podman socket to use."),
    Field::optional("static_ips", Kind::TextList).doc("Further fixed addresses in a Podman network."),
    Field::optional("static_mac", Kind::Text).doc("Fixed MAC address of the container."),
    Field::optional("sysctl", Kind::TextMap).doc("Kernel parameters to set in the container."),
    Field::optional("tmpfs", Kind::TextList)
        .doc("Paths at which to mount a tmpfs, each as `path[:options]`."),
    Field::optional("tty", Kind::Bool).doc("Gives the container a terminal."),
    Field::optional("ulimit", Kind::TextMap)
        .doc("Resource limits by name, such as `nofile`, each as `soft:hard` or one number."),
    Field::optional("userns", Kind::Text).doc("User namespace mode, such as `keep-id`."),
    Field::optional("variant", Kind::Text).doc("Variant of the image's architecture, such as `v7`."),
    Field::optional("volumes", Kind::TextList).doc(
        "Mounts as `source:target[:options]`; a relative source is in the task's directory, and host \
         paths need the agent's `volumes.enabled`.",
    ),
    Field::optional("working_dir", Kind::Text).doc("Working directory in the container."),
];
const AUTH: &[Field] = &[
    Field::optional("username", Kind::Text).doc("User name at the registry."),
    Field::optional("password", Kind::Text).doc("Password or access token."),
    Field::optional("tls_verify", Kind::Bool).doc("Whether the registry's certificate is verified."),
];
/// The logging options, both in the agent's block and in a task's.
pub const LOGGING: &[Field] = &[
    Field::optional("driver", Kind::Text).doc(
        "One of `journald`, `k8s-file`, `none` and the default, `nomad`, which writes straight to the \
         task's log files.",
    ),
    Field::optional("type", Kind::Text).doc("Another name for `driver`."),
    Field::optional("options", Kind::TextMap).doc("Options of the log driver."),
];
