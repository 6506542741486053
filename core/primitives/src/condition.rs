//! Conditions: lasting failures of an agent's background work.

use serde::{Deserialize, Serialize};

use crate::{Name, Timestamp};

/// One thing that keeps failing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentCondition {
    /// The area.
    pub kind: ConditionKind,
    /// Tells conditions of one kind apart; may be empty.
    pub subject: Name,
    /// The failure, as a sentence.
    pub message: Name,
    /// The first failure in a row, by the agent's clock.
    pub since: Timestamp,
}

/// The area of a condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ConditionKind {
    /// An address of the node is gone.
    Address,
    /// No snapshot has the present CA.
    Backup,
    /// The agent's certificate cannot be obtained or renewed.
    Certificate,
    /// The limits of tasks cannot be kept.
    Cgroups,
    /// Two hosts disagree about the date.
    Clock,
    /// Consul does not take registrations.
    Consul,
    /// A task's identity, certificate or token cannot be renewed.
    Credentials,
    /// A GPU or another device is unhealthy.
    Device,
    /// The node has no room for allocations.
    Disk,
    /// The DNS server for tasks does not work.
    Dns,
    /// A driver has stopped working.
    Driver,
    /// The host's firewall is in the way of allocations.
    Firewall,
    /// The history cannot be written.
    History,
    /// Root keys cannot be fetched or rotated.
    Keyring,
    /// The bridge, its rules or a task's resolver files cannot be repaired.
    Network,
    /// The authoritative region cannot be followed.
    Replication,
    /// The agent has no leader to work with.
    Servers,
    /// The unit for tasks cannot be set up.
    Systemd,
    /// A volume cannot be restored, published or unmounted.
    Volume,
    /// One that only a later version knows.
    #[serde(other)]
    Other,
}

impl ConditionKind {
    /// Its name in the API and in metrics.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Address => "address",
            Self::Backup => "backup",
            Self::Certificate => "certificate",
            Self::Cgroups => "cgroups",
            Self::Clock => "clock",
            Self::Consul => "consul",
            Self::Credentials => "credentials",
            Self::Device => "device",
            Self::Disk => "disk",
            Self::Dns => "dns",
            Self::Driver => "driver",
            Self::Firewall => "firewall",
            Self::History => "history",
            Self::Keyring => "keyring",
            Self::Network => "network",
            Self::Replication => "replication",
            Self::Servers => "servers",
            Self::Systemd => "systemd",
            Self::Volume => "volume",
            Self::Other => "other",
        }
    }

    /// Advice for the operator.
    #[must_use]
    pub const fn remedy(self) -> &'static str {
        match self {
            Self::Address => {
                "Give the address back to the host, or set client.network_interface; see 'nomadctl help hosts'"
            }
            Self::Backup => {
                "Run 'nomadctl operator snapshot save' with a key and without -stale; see 'nomadctl help production'"
            }
            Self::Certificate => {
                "Check that the server with the CA's key runs, or replace the certificate by hand; see 'nomadctl help production'"
            }
            Self::Cgroups => {
                "Check whether something else manages the group of client.cgroup_parent; see 'nomadctl help hosts'"
            }
            Self::Clock => "Check time synchronisation on both hosts (timedatectl)",
            Self::Consul => "Check the Consul agent and the consul block's token; see 'nomadctl help consul'",
            Self::Credentials => {
                "Check the issuer that the message names; 'nomadctl alloc status' has the task's events"
            }
            Self::Device => {
                "Repair or reset the device, and stop its allocations to move them; see 'nomadctl help gpus'"
            }
            Self::Disk => {
                "Free space on a full disk ('nomadctl operator api /v1/client/gc' on a client); otherwise see 'dmesg'"
            }
            Self::Dns => "See 'nomadctl help hosts' for what tasks need in order to resolve names",
            Self::Driver => "Start the driver's daemon or plugin again, and read its log",
            Self::Firewall => "Add the rules of 'nomadctl help hosts' to the host's firewall",
            Self::History => "Check the disk of the server's data_dir",
            Self::Keyring => "Check that all servers run, and compare 'nomadctl operator root keyring list'",
            Self::Network => {
                "Check that nft works and that nothing else manages the bridge; see 'nomadctl help hosts'"
            }
            Self::Replication => {
                "Check that the authoritative region answers, and that acl.replication_token is a management token there"
            }
            Self::Servers => "Run 'nomadctl server members' on a server; see 'nomadctl help troubleshooting'",
            Self::Systemd => {
                "Read 'journalctl -b -u nomad-tasks', and restart the agent; see 'nomadctl help hosts'"
            }
            Self::Volume => "Check the volume's plugin and its storage; see 'nomadctl help storage'",
            Self::Other => "Read the agent's log",
        }
    }
}
