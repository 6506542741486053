//! The words of policies: capabilities, and what the short forms stand for.

/// The capability to say who may call the services of a namespace. Servers know it from feature level 2 on.
pub const WRITE_INTENTIONS: &str = "write-intentions";

/// Everything that can be allowed in a namespace.
pub const NAMESPACE_CAPABILITIES: &[&str] = &[
    "deny",
    "list-jobs",
    "parse-job",
    "read-job",
    "submit-job",
    "register-job",
    "deregister-job",
    "purge-job",
    "plan-job",
    "evaluate-job",
    "dispatch-job",
    "force-periodic-job",
    "revert-job",
    "stable-job",
    "tag-job-version",
    "scale-job",
    "read-job-scaling",
    "list-scaling-policies",
    "read-scaling-policy",
    "read-logs",
    "read-fs",
    "alloc-exec",
    "alloc-node-exec",
    "alloc-lifecycle",
    "gc-allocation",
    "pause-allocation",
    "fail-deployment",
    "pause-deployment",
    "promote-deployment",
    "unblock-deployment",
    "set-alloc-health-deployment",
    "delete-service-registration",
    WRITE_INTENTIONS,
    "csi-register-plugin",
    "csi-list-volume",
    "csi-read-volume",
    "csi-write-volume",
    "csi-mount-volume",
    "host-volume-create",
    "host-volume-register",
    "host-volume-read",
    "host-volume-write",
    "host-volume-delete",
    "submit-recommendation",
    "sentinel-override",
];

const NAMESPACE_READ: &[&str] = &[
    "list-jobs",
    "parse-job",
    "read-job",
    "csi-list-volume",
    "csi-read-volume",
    "read-job-scaling",
    "list-scaling-policies",
    "read-scaling-policy",
    "host-volume-read",
];

const NAMESPACE_WRITE: &[&str] = &[
    "list-jobs",
    "parse-job",
    "read-job",
    "csi-list-volume",
    "csi-read-volume",
    "read-job-scaling",
    "list-scaling-policies",
    "read-scaling-policy",
    "host-volume-read",
    "scale-job",
    "submit-job",
    "dispatch-job",
    "read-logs",
    "read-fs",
    "alloc-exec",
    "alloc-lifecycle",
    "csi-mount-volume",
    "csi-write-volume",
    "submit-recommendation",
    "host-volume-create",
    "host-volume-read",
    WRITE_INTENTIONS,
];

const NAMESPACE_SCALE: &[&str] =
    &["list-scaling-policies", "read-job-scaling", "read-scaling-policy", "scale-job"];

/// Expands `policy = "…"` to its capabilities; none for an unknown word. An empty word expands to an empty list.
pub(crate) type ShortForm = fn(&str) -> Option<&'static [&'static str]>;

/// A thing with capabilities: which there are, and the short forms.
pub(crate) struct Vocabulary {
    pub(crate) capabilities: &'static [&'static str],
    pub(crate) short: ShortForm,
}

impl Vocabulary {
    /// The capability of that name.
    pub(crate) fn find(&self, name: &str) -> Option<&'static str> {
        self.capabilities.iter().copied().find(|known| *known == name)
    }
}

pub(crate) const NAMESPACE: Vocabulary = Vocabulary {
    capabilities: NAMESPACE_CAPABILITIES,
    short: |policy| match policy {
        "" => Some(&[]),
        "deny" => Some(&["deny"]),
        "read" => Some(NAMESPACE_READ),
        "write" => Some(NAMESPACE_WRITE),
        "scale" => Some(NAMESPACE_SCALE),
        _ => None,
    },
};

pub(crate) const NODE_POOL: Vocabulary = Vocabulary {
    capabilities: &["deny", "delete", "read", "write"],
    short: |policy| match policy {
        "" => Some(&[]),
        "deny" => Some(&["deny"]),
        "read" => Some(&["read"]),
        "write" => Some(&["delete", "read", "write"]),
        _ => None,
    },
};

pub(crate) const HOST_VOLUME: Vocabulary = Vocabulary {
    capabilities: &["deny", "mount-readonly", "mount-readwrite"],
    short: |policy| match policy {
        "" => Some(&[]),
        "deny" => Some(&["deny"]),
        "read" => Some(&["mount-readonly"]),
        "write" => Some(&["mount-readonly", "mount-readwrite"]),
        _ => None,
    },
};

pub(crate) const OPERATOR: Vocabulary = Vocabulary {
    capabilities: &[
        "deny",
        "keyring-read",
        "keyring-rotate",
        "keyring-delete",
        "license-read",
        "snapshot-save",
    ],
    short: |policy| match policy {
        "" => Some(&[]),
        "deny" => Some(&["deny"]),
        "read" => Some(&["keyring-read", "license-read"]),
        "write" => {
            Some(&["keyring-read", "keyring-rotate", "keyring-delete", "license-read", "snapshot-save"])
        }
        _ => None,
    },
};

/// The capabilities on the variables below a path.
pub(crate) const VARIABLES: Vocabulary = Vocabulary {
    capabilities: &["deny", "list", "read", "write", "destroy"],
    short: |policy| policy.is_empty().then_some(&[]),
};
