//! The names by which operators switch fingerprints off.

/// The name of each fingerprint, and how the names of its attributes begin.
pub const FINGERPRINTS: [(&str, &[&str]); 17] = [
    ("arch", &["cpu.arch"]),
    ("bridge", &["nomad.bridge."]),
    ("cgroup", &["os.cgroups."]),
    ("cni", &[]),
    ("consul", &["consul.", "unique.consul."]),
    ("cpu", &["cpu.", "numa."]),
    ("host", &["kernel.", "os.", "unique.hostname"]),
    ("host_volume_plugins", &["plugins.host_volume."]),
    ("landlock", &["kernel.landlock"]),
    ("memory", &["memory."]),
    ("network", &["unique.network."]),
    ("nomad", &["nomad.", "unique.advertise."]),
    ("plugins_cni", &["plugins.cni."]),
    ("secrets_plugins", &["plugins.secrets."]),
    ("signal", &["os.signals"]),
    ("storage", &["unique.storage."]),
    ("vault", &["vault."]),
];
