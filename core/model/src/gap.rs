//! The table of Nomad's features that nomadctl lacks.
//!
//! Warnings about jobs and agent configurations take their words from it. So does "Not there yet" in
//! `cli/docs/differences.md`, which `UPDATE_EXPECT=1 cargo test -p nomadctl --test cli manual` rewrites.

use std::fmt;

/// A missing feature. Its texts are Markdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Gap {
    /// The feature, as a plural noun.
    pub feature: &'static str,
    /// The result of using it anyway.
    pub effect: &'static str,
    /// The alternative.
    pub workaround: &'static str,
}

impl Gap {
    /// Returns a warning with the effect and the workaround.
    #[must_use]
    pub fn warning(&self) -> String {
        format!("{self}. {} {}", self.effect, self.workaround)
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} are not supported yet", self.feature.replace('`', ""))
    }
}

/// Declares the constants together with their list, so that the manual misses none.
macro_rules! gaps {
    ($($(#[$doc:meta])* $name:ident { $($fields:tt)* })*) => {
        impl Gap {
            $($(#[$doc])* pub const $name: Self = Self { $($fields)* };)*

            /// Every gap, in the order of the manual.
            pub const ALL: &[Self] = &[$(Self::$name),*];
        }
    };
}

gaps! {
    /// The parts of a mesh that take Consul or Envoy.
    CONNECT {
        feature: "native mesh services, transparent proxies, mesh gateways and Envoy's own settings",
        effect: "The job is refused with the key, or registered with a warning where it runs safely without.",
        workaround: "Use `sidecar_service` with `upstreams`; see `nomadctl help networking`.",
    }
    /// Finding servers through a cloud's API.
    CLOUD_AUTO_JOIN {
        feature: "cloud auto-join entries (`provider=…`)",
        effect: "They are skipped, so the agent finds no server through them.",
        workaround: "Use `exec=` with a command that prints the addresses, a DNS name, or Consul.",
    }
    /// The fingerprints `env_aws`, `env_gce` and the like.
    CLOUD_ATTRIBUTES {
        feature: "cloud attributes (`attr.platform.*`, `attr.unique.platform.*`)",
        effect: "No node has them, so a job that requires one is not placed.",
        workaround: "Put the values into the client's `meta` block, and use `${meta.NAME}`.",
    }
    /// Root keys that an external service encrypts.
    KEY_SERVICES {
        feature: "key services",
        effect: "A server with an active `keyring \"awskms\"` block or the like refuses to start.",
        workaround: "Remove the block. Servers encrypt their root keys themselves, so protect their `data_dir`.",
    }
    /// Downloads from Google Cloud Storage.
    GCS_ARTIFACTS {
        feature: "`gcs::` artifacts",
        effect: "The download fails, and so does the task.",
        workaround: "Use a public or signed `https://` URL.",
    }
    /// Clones of Mercurial repositories.
    HG_ARTIFACTS {
        feature: "`hg::` artifacts",
        effect: "The download fails, and so does the task.",
        workaround: "Fetch an archive of the repository over `https://`.",
    }
    /// Credentials from the metadata service of EC2.
    S3_INSTANCE_PROFILE {
        feature: "S3 credentials from an instance profile",
        effect: "Without keys, only public objects can be fetched.",
        workaround: "Set the options `aws_access_key_id` and `aws_access_key_secret`, or pass the agent's keys \
                     with `client.artifact.set_environment_variables`.",
    }
    /// Functions that the renderer knows by name only.
    TEMPLATE_FUNCTIONS {
        feature: "template functions with side effects, for debugging, or for Consul's partitions and peers",
        effect: "A task fails when its template calls one.",
        workaround: "Produce the file in a `prestart` task.",
    }
    /// Using a local Consul that the configuration does not mention.
    CONSUL_DETECTION {
        feature: "connections to Consul without a `consul` block",
        effect: "Services are registered with provider `nomad`, and templates cannot read Consul.",
        workaround: "Add `consul {}` to the configuration of servers and clients.",
    }
    /// More than one Consul.
    CONSUL_CLUSTERS {
        feature: "Consul clusters other than \"default\"",
        effect: "The job is registered with a warning, and its allocations fail.",
        workaround: "Use one node pool for each cluster.",
    }
    /// Tenants of Consul Enterprise.
    CONSUL_NAMESPACES {
        feature: "namespaces and partitions of Consul",
        effect: "The job is registered with a warning, and its allocations fail.",
        workaround: "Remove `namespace` and `partition` from the `consul` block.",
    }
    /// Claims that a job adds to its own identities.
    EXTRA_CLAIMS {
        feature: "`extra_claims` of identities",
        effect: "The job is registered with a warning, and the task fails.",
        workaround: "Set them in the servers' default identities for Vault and Consul.",
    }
    /// Tasks that pause outside of given hours.
    TASK_SCHEDULES {
        feature: "`schedule` blocks",
        effect: "The job is refused, as by Nomad without a licence.",
        workaround: "Scale the group from a periodic job.",
    }
    /// Deployments across regions.
    MULTIREGION {
        feature: "`multiregion` blocks",
        effect: "The job is refused, as by Nomad without a licence.",
        workaround: "Run the job in each region with `-region`.",
    }
    /// Collectors of metrics that speak neither statsd nor Prometheus.
    METRICS_SINKS {
        feature: "statsite and Circonus",
        effect: "No metrics are sent to them.",
        workaround: "Use `statsd_address`, `datadog_address` or `prometheus_metrics`.",
    }
    /// Restoring what Nomad has saved.
    NOMAD_SNAPSHOTS {
        feature: "snapshots in Nomad's format",
        effect: "A snapshot of Nomad is refused as such. The `nomad` command can save and restore ours, but \
                 not inspect them.",
        workaround: "Move a cluster with `nomadctl import`, and use `nomadctl operator snapshot inspect`.",
    }
    /// A filter of go-sockaddr.
    ADDRESS_SORTING {
        feature: "`sort` filters in address templates such as `bind_addr`",
        effect: "The agent refuses to start, and lists the filters that it has.",
        workaround: "Choose the address with `include` and `exclude`, or with `GetInterfaceIP`.",
    }
    /// Proxies that do not speak HTTP.
    SOCKS_PROXIES {
        feature: "SOCKS proxies in `HTTP_PROXY` or `HTTPS_PROXY`",
        effect: "The connection fails and names the variable.",
        workaround: "Use an HTTP proxy, or add the host to `NO_PROXY`.",
    }
    /// Operating systems besides Linux.
    OTHER_SYSTEMS {
        feature: "macOS and Windows",
        effect: "Agents run on Linux only.",
        workaround: "Leave those clients on Nomad. For the command line and `dev`, see `nomadctl help platforms`.",
    }
}
