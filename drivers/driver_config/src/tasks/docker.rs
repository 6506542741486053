//! The keys of a task of `docker`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::required("image", Kind::Text)
        .doc("Image to run, such as `redis:7`; the tag is `latest` by default."),
    Field::optional("advertise_ipv6_address", Kind::Bool)
        .doc("Registers services with the container's IPv6 address."),
    Field::optional("args", Kind::TextList).doc("Arguments of the command, or of the image's entrypoint."),
    Field::optional("auth", Kind::Block(AUTH)).doc("Credentials for the image's registry."),
    Field::optional("auth_soft_fail", Kind::Bool)
        .doc("Pulls anonymously if the agent's credentials cannot be read."),
    Field::optional("cap_add", Kind::TextList)
        .doc("Linux capabilities to add, as far as the agent allows them; wins over `cap_drop`."),
    Field::optional("cap_drop", Kind::TextList).doc("Linux capabilities to remove, or `all`."),
    Field::optional("cgroupns", Kind::Text).doc("Cgroup namespace: `host` or `private`."),
    Field::optional("command", Kind::Text).doc("Command that runs instead of the image's own."),
    Field::optional("container_exists_attempts", Kind::Int { min: 0, max: 100 })
        .doc("Number of attempts to create a container whose name is taken; the agent's by default."),
    Field::optional("cpu_cfs_period", Kind::Int { min: 1_000, max: 1_000_000 })
        .doc("Period of `cpu_hard_limit` in microseconds; 100000 by default."),
    Field::optional("cpu_hard_limit", Kind::Bool)
        .doc("Limits the task to its `cpu` even while the node has more to spare."),
    Field::optional("cpuset_cpus", Kind::Text)
        .doc("CPUs that the container may use, such as `0-3`, unless the task has `cores`."),
    Field::optional("devices", Kind::Blocks(DEVICE))
        .doc("A device file of the host to pass into the container."),
    Field::optional("dns_options", Kind::TextList).doc("Options for the container's `resolv.conf`."),
    Field::optional("dns_search_domains", Kind::TextList).doc("Domains in which short names are looked up."),
    Field::optional("dns_servers", Kind::TextList).doc("Addresses of the container's name servers."),
    Field::optional("entrypoint", Kind::TextList)
        .doc("Program and arguments that replace the image's entrypoint."),
    Field::optional("extra_hosts", Kind::TextList)
        .doc("Further entries for `/etc/hosts`, each as `name:address`."),
    Field::optional("force_pull", Kind::Bool).doc("Pulls the image even if the node has it."),
    Field::optional("group_add", Kind::TextList).doc("Supplementary groups of the container's user."),
    Field::optional("healthchecks", Kind::Block(HEALTHCHECKS))
        .doc("Settings for the image's own `HEALTHCHECK`."),
    Field::optional("hostname", Kind::Text).doc("Host name of the container."),
    Field::optional("image_pull_timeout", Kind::Duration).doc("Time allowed for pulling the image."),
    Field::optional("init", Kind::Bool).doc("Runs an init process that forwards signals and reaps zombies."),
    Field::optional("interactive", Kind::Bool).doc("Keeps standard input open."),
    Field::optional("ipc_mode", Kind::Text).doc("IPC namespace; `host` needs the agent's permission."),
    Field::optional("ipv4_address", Kind::Text).doc("Fixed IPv4 address in the network of `network_mode`."),
    Field::optional("ipv6_address", Kind::Text).doc("Fixed IPv6 address in the network of `network_mode`."),
    Field::optional("isolation", Kind::Text).doc("Refused, since it is for Windows hosts."),
    Field::optional("labels", Kind::TextMap).doc("Labels of the container."),
    Field::optional("load", Kind::Text)
        .doc("Archive in the task's `local` directory from which the image is loaded instead of pulled."),
    Field::optional("logging", Kind::Block(LOGGING)).doc("Log driver of the container."),
    Field::optional("mac_address", Kind::Text).doc("Fixed MAC address of the container."),
    Field::optional("memory_hard_limit", Kind::Int { min: 0, max: 1 << 40 })
        .doc("Memory limit in MB above the task's `memory`, which then is a reservation."),
    Field::optional("mount", Kind::Blocks(MOUNT)).doc("A volume, host path or tmpfs to mount."),
    Field::optional("mounts", Kind::Blocks(MOUNT)).doc("Older spelling of `mount`."),
    Field::optional("network_aliases", Kind::TextList)
        .doc("Further names of the container in the network of `network_mode`."),
    Field::optional("network_mode", Kind::Text).doc(
        "Docker network to join, such as `host` or one that you created; leave it unset in a group with a \
         `bridge` network.",
    ),
    Field::optional("oom_score_adj", Kind::Int { min: 0, max: 1000 })
        .doc("Higher values make the kernel kill the task sooner when memory runs out."),
    Field::optional("pid_mode", Kind::Text).doc("Process namespace; `host` needs the agent's permission."),
    Field::optional("pids_limit", Kind::Int { min: 0, max: 4_194_304 }).doc("Maximum number of processes."),
    Field::optional("port_map", Kind::TextMap)
        .doc("Container ports by label, for the deprecated `network` block in `resources`."),
    Field::optional("ports", Kind::TextList)
        .doc("Labels of the group's ports to publish; not needed in a group with a `bridge` network."),
    Field::optional("privileged", Kind::Bool)
        .doc("Gives the container all capabilities and devices, if the agent has `allow_privileged`."),
    Field::optional("readonly_rootfs", Kind::Bool).doc("Makes the container's root file system read-only."),
    Field::optional("runtime", Kind::Text).doc("OCI runtime, one of the agent's `allow_runtimes`."),
    Field::optional("security_opt", Kind::TextList)
        .doc("Security options, such as `no-new-privileges` or `seccomp=PATH`."),
    Field::optional("shm_size", Kind::Int { min: 0, max: 1 << 60 }).doc("Size of `/dev/shm` in bytes."),
    Field::optional("storage_opt", Kind::TextMap)
        .doc("Options for the daemon's storage driver, such as `size`."),
    Field::optional("sysctl", Kind::TextMap).doc("Kernel parameters to set in the container."),
    Field::optional("tty", Kind::Bool).doc("Gives the container a terminal."),
    Field::optional("ulimit", Kind::TextMap)
        .doc("Resource limits by name, such as `nofile`, each as `soft:hard` or one number."),
    Field::optional("userns_mode", Kind::Text)
        .doc("With `host`, turns off the daemon's user remapping; needs the agent's permission."),
    Field::optional("uts_mode", Kind::Text)
        .doc("With `host`, shares the node's host name; needs the agent's permission."),
    Field::optional("volume_driver", Kind::Text)
        .doc("Volume driver for the names in `volumes`; needs the agent's `volumes.enabled`."),
    Field::optional("volumes", Kind::TextList).doc(
        "Mounts as `source:target[:options]`; a relative source is in the task's directory, and host \
         paths need the agent's `volumes.enabled`.",
    ),
    Field::optional("work_dir", Kind::Text).doc("Working directory in the container."),
];
const AUTH: &[Field] = &[
    Field::optional("username", Kind::Text).doc("User name at the registry."),
    Field::optional("password", Kind::Text).doc("Password or access token."),
    Field::optional("email", Kind::Text).doc("Email address, for registries that ask for one."),
    Field::optional("server_address", Kind::Text).doc("Address of the registry."),
];
const DEVICE: &[Field] = &[
    Field::required("host_path", Kind::Text).doc("Path of the device on the host."),
    Field::optional("container_path", Kind::Text)
        .doc("Path in the container; the same as on the host by default."),
    Field::optional("cgroup_permissions", Kind::Text)
        .doc("Any of `r` (read), `w` (write) and `m` (mknod); all by default."),
];
const HEALTHCHECKS: &[Field] =
    &[Field::optional("disable", Kind::Bool).doc("Turns the image's health check off.")];
const MOUNT: &[Field] = &[
    Field::optional("type", Kind::Text).doc("Kind of mount: `volume`, the default, `bind` or `tmpfs`."),
    Field::required("target", Kind::Text).doc("Path in the container."),
    Field::optional("source", Kind::Text).doc("Name of the volume, or path to bind."),
    Field::optional("readonly", Kind::Bool).doc("Mounts it read-only."),
    Field::optional("bind_options", Kind::Block(BIND)).doc("Options for the type `bind`."),
    Field::optional("tmpfs_options", Kind::Block(TMPFS)).doc("Options for the type `tmpfs`."),
    Field::optional("volume_options", Kind::Block(VOLUME)).doc("Options for the type `volume`."),
];
const BIND: &[Field] = &[Field::optional("propagation", Kind::Text)
    .doc("One of `private`, `rprivate`, `shared`, `rshared`, `slave` and `rslave`.")];
const TMPFS: &[Field] = &[
    Field::optional("size", Kind::Int { min: 0, max: 1 << 60 }).doc("Size in bytes."),
    Field::optional("mode", Kind::Int { min: 0, max: 0o7777 })
        .doc("Permissions as a decimal number, such as 511 for octal 777."),
];
const VOLUME: &[Field] = &[
    Field::optional("no_copy", Kind::Bool).doc("Does not fill a new volume with the image's files."),
    Field::optional("labels", Kind::TextMap).doc("Labels of a new volume."),
    Field::optional("driver_config", Kind::Block(DRIVER)).doc("Driver that creates the volume."),
];
const DRIVER: &[Field] = &[
    Field::optional("name", Kind::Text).doc("Name of the volume driver."),
    Field::optional("options", Kind::TextMap).doc("Options of the volume driver."),
];
/// The schema of the daemon's logging options, both in the agent's block and in a task's.
pub const LOGGING: &[Field] = &[
    Field::optional("type", Kind::Text).doc("Name of the log driver, such as `json-file` or `journald`."),
    Field::optional("driver", Kind::Text).doc("Another name for `type`."),
    Field::optional("config", Kind::TextMap).doc("Options of the log driver."),
];
