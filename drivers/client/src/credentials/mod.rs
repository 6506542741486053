//! Credentials of tasks: signed identities, tokens of Vault and Consul, and secrets.
//!
//! ```text
//!  start:  identities are signed by a server ──▶ variables and files of the task
//!          logins with fresh identities ──▶ tokens of Vault and Consul, until the task is dead
//!          secrets are read by that identity ──▶ ${secret.name.key}
//!          secrets/api.sock ──▶ the API, for whoever has a token
//!  runs:   an identity that expires is signed anew after two thirds of its time ▶ restart, signal or nothing
//! ```
//! Tokens are in memory, in the client's own state for the next agent, and where their task wants them; never in a log.

mod identities;
mod login;
mod plugins;
mod renew;
mod secrets;
mod socket;
mod tokens;
mod vault_outages;

pub(crate) use identities::{fetch as fetch_identities, write_held as write_held_identities};
pub(crate) use plugins::{
    PluginError as ProviderError, describe as describe_providers, version as provider_version,
};
pub(crate) use renew::{follow, is_followed};
pub(crate) use secrets::{fetch as fetch_secrets, refetch as refetch_secrets};
pub(crate) use socket::{bind as bind_socket, serve as serve_socket};
pub(crate) use tokens::{fetch as fetch_tokens, release as release_tokens, resume as resume_tokens};
pub(crate) use vault_outages::follow as follow_vault_outages;
