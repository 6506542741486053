//! The configuration of an agent: HCL1 or JSON files, merged in order, then flags.
//!
//! Unknown keys are refused with their place and the nearest name that exists. Files have at most
//! [`MAX_FILE`] bytes and nest at most [`hcl1::MAX_DEPTH`] deep.
//!
//! Must never do: start anything, or change a file.

#![forbid(unsafe_code)]

mod address_template;
pub mod addresses;
mod agent_config;
mod audit_section;
mod changes;
mod check;
mod client_options;
pub mod client_settings;
mod consul_section;
mod credentials;
mod decode;
mod derived;
mod error;
mod expiry;
mod files;
mod gap_warnings;
pub mod ignored_keys;
mod join_section;
mod load;
mod log_section;
mod network_section;
mod openness;
mod section;
mod server_limits;
pub mod show;
mod telemetry_section;
mod ui_section;
mod vault_section;
mod warnings;

pub use address_template::host_addresses;
pub use agent_config::{
    AclSection, AgentConfig, ClientSection, DrainSection, HostNetworkSection, HostVolumeSection,
    PortsSection, ReservedSection, ServerSection, TlsSection,
};
pub use audit_section::{AuditSection, AuditSink};
pub use changes::WrittenKeys;
pub use consul_section::{ConsulSection, DiscoverySection};
pub use credentials::CredentialsError;
pub use error::ConfigError;
pub use join_section::JoinSection;
pub use load::{apply, known_keys, load};
pub use log_section::LogSection;
pub use network_section::NetworkSection;
pub use openness::Openness;
pub use server_limits::ServerLimits;
pub use telemetry_section::TelemetrySection;
pub use ui_section::UiSection;
pub use vault_section::VaultSection;

/// Longest configuration file in bytes.
pub const MAX_FILE: u64 = 1 << 20;
