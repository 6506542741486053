//! Identities and the secrets they open: workload identity, Vault, Consul.

use crate::document::{Any, Choice, GoMap, key, label};
use crate::word::words;
use crate::{Nanos, document};

document! {
    /// A signed identity of a task or service.
    Identity / IdentityDraft {
        /// Name of the identity; without one, the block configures the default identity that every task has.
        name: String = "Name" val show => key("name"),
        /// Audiences of a named identity's token, preferably just one.
        audience: Vec<String> = "Audience" val show => key("aud"),
        /// Action on the task when the token is renewed; none by default.
        change_mode: Choice<TokenChangeMode> = "ChangeMode" val show => key("change_mode"),
        /// Signal to send; required with the change mode `signal`.
        change_signal: String = "ChangeSignal" val show => key("change_signal"),
        /// Puts the token into `NOMAD_TOKEN`, or `NOMAD_TOKEN_<name>` for a named identity.
        env: bool = "Env" val show => key("env"),
        /// Writes the token to `secrets/nomad_token`, or `secrets/nomad_<name>.jwt` for a named identity.
        file: bool = "File" val show => key("file"),
        /// Another path for that file, relative to the task's directory.
        filepath: String = "Filepath" val show => key("filepath"),
        /// Set by servers for the identity of a service; leave it unset.
        service_name: String = "ServiceName" val show => key("service_name"),
        /// Lifetime of a named identity's token, which is renewed in time; without it the token has no expiry.
        ttl: Nanos = "TTL" val show => key("ttl"),
        /// Not supported: a task that sets it fails.
        extra_claims: Vec<String> = "ExtraClaims" val show => key("extra_claims"),
    }
}

document! {
    /// Vault access of a task.
    Vault / VaultDraft {
        /// Vault role to log in with.
        role: String = "Role" val show => key("role"),
        /// Ignored, since a token gets its policies from its role.
        policies: Vec<String> = "Policies" ptr none => key("policies"),
        /// Vault namespace to log in to.
        namespace: String = "Namespace" ptr show => key("namespace").default(""),
        /// Vault cluster; only the default one is supported.
        cluster: String = "Cluster" val show => key("cluster").default("default").also_if_empty(),
        /// Puts the token into `VAULT_TOKEN`.
        env: bool = "Env" ptr show => key("env").default("true").also_in_parser(),
        /// Does not write the token to `secrets/vault_token`.
        disable_file: bool = "DisableFile" ptr show => key("disable_file").default("false").also_in_parser(),
        /// Action on the task when it gets a new token.
        change_mode: Choice<TokenChangeMode> = "ChangeMode" ptr show
            => key("change_mode").default("restart").also_in_parser(),
        /// Signal to send with the change mode `signal`.
        change_signal: String = "ChangeSignal" ptr show => key("change_signal").default("SIGHUP"),
        /// Lets the token expire instead of renewing it.
        allow_token_expiration: bool = "AllowTokenExpiration" ptr show
            => key("allow_token_expiration").default("false"),
    }
}

words! {
    /// The action on a task that has a new token.
    TokenChangeMode {
        /// None.
        Noop = "noop",
        /// It is restarted.
        Restart = "restart",
        /// It gets a signal.
        Signal = "signal",
    }
}

document! {
    /// Consul settings of a group or task.
    ConsulBlock / ConsulBlockDraft {
        /// Not supported: allocations fail with any value but `default`.
        namespace: String = "Namespace" val show => key("namespace").replaces(),
        /// Consul cluster; only the default one is supported.
        cluster: String = "Cluster" val show => key("cluster").default("default").also_if_empty().replaces(),
        /// Not supported: allocations fail if it is set.
        partition: String = "Partition" val show => key("partition").replaces(),
    }
}

document! {
    /// A secret fetched before a task starts.
    SecretBlock / SecretBlockDraft {
        /// Name of the secret, of letters, digits and underscores.
        name: String = "Name" val show => label(),
        /// Source of the secret: `nomad` for a variable, `vault` (with a `vault` block), or the name of a plugin;
        /// required.
        provider: String = "Provider" val show => key("provider"),
        /// Path of the secret at its provider; required.
        path: String = "Path" val show => key("path"),
        /// The `namespace` of a variable, or Vault's `engine`, which is `kv` or `kv_v2`.
        config: Option<Any> = "Config" ptr show => key("config"),
        /// Environment variables for a plugin.
        env: GoMap = "Env" ptr show => key("env"),
    }
}
