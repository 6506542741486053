//! The Consul agent of the host: services, logins of workloads, and the discovery of agents.
//!
//! Limits: one agent. Keys about the service mesh have no effect, and `ignored_keys.rs` says so.

use std::path::PathBuf;

use integrations::ConsulSettings;
use model::DefaultIdentity;
use primitives::{Nanos, Secret};

use super::address_template::expand;
use super::section::Section;
use super::vault_section::{identity, task_identity};
use super::{AgentConfig, ConfigError};

/// Port of an agent whose address names none.
const PORT: u16 = 8500;

/// The settings for reaching the Consul agent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConsulSection {
    /// `host:port`, also as a URL, or `unix://` and a path; loopback when empty.
    pub address: String,
    /// Token for it.
    pub token: Secret,
    /// `user:password` for a proxy before it.
    pub auth: Secret,
    /// Whether it speaks TLS.
    pub ssl: bool,
    /// Whether its certificate is checked; it is when nobody says anything.
    pub verify_ssl: Option<bool>,
    /// Authorities that sign it, instead of the host's.
    pub ca_file: Option<PathBuf>,
    /// Certificate that is shown to it.
    pub cert_file: Option<PathBuf>,
    /// The key of that.
    pub key_file: Option<PathBuf>,
    /// The time limit for a request; 0 means the default.
    pub timeout: Nanos,
    /// The auth method that services log in with; empty is the default.
    pub service_auth_method: String,
    /// The same for tasks.
    pub task_auth_method: String,
    /// The identity that a server gives to services that have none.
    pub service_identity: Option<DefaultIdentity>,
    /// The identity that it gives to tasks with a `consul` block.
    pub task_identity: Option<DefaultIdentity>,
    /// Settings for the discovery of other agents.
    pub discovery: DiscoverySection,
}

/// The settings with which agents register themselves and look for servers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiscoverySection {
    /// Whether this agent registers itself.
    pub auto_advertise: bool,
    /// Whether a server looks for the others; by default only if its configuration names none.
    pub server_auto_join: Option<bool>,
    /// The same for a client.
    pub client_auto_join: Option<bool>,
    /// The service of servers.
    pub server_service_name: String,
    /// The service of clients.
    pub client_service_name: String,
    /// Name of the check of a server's API.
    pub server_http_check_name: String,
    /// Name of the check of its port for agents.
    pub server_rpc_check_name: String,
    /// Name of the check of its gossip.
    pub server_serf_check_name: String,
    /// Name of the check of a client's API.
    pub client_http_check_name: String,
    /// Further tags of these services.
    pub tags: Vec<String>,
}

impl Default for DiscoverySection {
    fn default() -> Self {
        Self {
            auto_advertise: true,
            server_auto_join: None,
            client_auto_join: None,
            server_service_name: "nomad".to_owned(),
            client_service_name: "nomad-client".to_owned(),
            server_http_check_name: "Nomad Server HTTP Check".to_owned(),
            server_rpc_check_name: "Nomad Server RPC Check".to_owned(),
            server_serf_check_name: "Nomad Server Serf Check".to_owned(),
            client_http_check_name: "Nomad Client HTTP Check".to_owned(),
            tags: Vec::new(),
        }
    }
}

impl AgentConfig {
    /// Whether the configuration leaves open where the servers are that this agent needs.
    pub(crate) fn lacks_servers(&self) -> bool {
        if self.server.enabled {
            self.server.bootstrap_expect != 1 && self.server.join.is_empty()
        } else {
            self.client.all_servers().is_empty() && self.client.join.is_empty()
        }
    }

    /// Whether this agent looks for servers in Consul.
    pub fn joins_by_consul(&self) -> bool {
        self.consul.as_ref().is_some_and(|ConsulSection { discovery, .. }| {
            let chosen =
                if self.server.enabled { discovery.server_auto_join } else { discovery.client_auto_join };
            chosen.unwrap_or_else(|| self.lacks_servers())
        })
    }
}

impl ConsulSection {
    /// Returns the settings for reaching Consul, from the configuration and the environment.
    pub fn settings(&self) -> ConsulSettings {
        let section = self.clone().completed(|name| std::env::var(name).ok());
        let (address, tls) = section.endpoint();
        ConsulSettings {
            address,
            token: section.token,
            auth: section.auth,
            tls,
            verify: section.verify_ssl.unwrap_or(true),
            ca_file: section.ca_file,
            identity: section.cert_file.zip(section.key_file),
            timeout: (section.timeout > Nanos::ZERO).then(|| section.timeout.to_duration()),
            service_auth_method: section.service_auth_method,
            task_auth_method: section.task_auth_method,
            connection: None,
        }
    }

    /// Returns `host:port` or the path of a socket, and whether it speaks TLS.
    #[must_use]
    pub fn endpoint(&self) -> (String, bool) {
        // The check of the configuration reports a template that fails.
        let expanded = expand(&self.address).unwrap_or_else(|_| self.address.clone());
        let (scheme, address) = expanded.split_once("://").unwrap_or(("", &expanded));
        if scheme == "unix" {
            return (format!("/{}", address.trim_start_matches('/')), self.ssl);
        }
        let address = if address.is_empty() { "127.0.0.1" } else { address.trim_end_matches('/') };
        (wire::with_default_port(address, PORT), self.ssl || scheme == "https")
    }
}

impl ConsulSection {
    /// Adds what the environment says and the configuration does not.
    #[must_use]
    pub fn completed(mut self, variable: impl Fn(&str) -> Option<String>) -> Self {
        if self.address.is_empty() {
            self.address = variable("CONSUL_HTTP_ADDR").unwrap_or_default();
        }
        if self.token.reveal().is_empty() {
            self.token = Secret::new(variable("CONSUL_HTTP_TOKEN").unwrap_or_default());
        }
        if self.auth.reveal().is_empty() {
            self.auth = Secret::new(variable("CONSUL_HTTP_AUTH").unwrap_or_default());
        }
        let is_on = |on: String| on == "true" || on == "1";
        self.ssl |= variable("CONSUL_HTTP_SSL").is_some_and(is_on);
        self.verify_ssl = self.verify_ssl.or_else(|| variable("CONSUL_HTTP_SSL_VERIFY").map(is_on));
        let file = |name: &str| variable(name).filter(|path| !path.is_empty()).map(PathBuf::from);
        self.ca_file = self.ca_file.or_else(|| file("CONSUL_CACERT"));
        if self.cert_file.is_none() && self.key_file.is_none() {
            (self.cert_file, self.key_file) = (file("CONSUL_CLIENT_CERT"), file("CONSUL_CLIENT_KEY"));
        }
        self
    }
}

/// Reads the block. Blocks of other names are about clusters that no job here can name.
pub(crate) fn read(block: &mut Section<'_>, into: &mut Option<ConsulSection>) -> Result<(), ConfigError> {
    let mut name = "default".to_owned();
    block.text("name", &mut name)?;
    if name != "default" {
        block.skip("only the cluster \"default\" is told of services");
        return Ok(());
    }
    let mut consul = into.take().unwrap_or_default();
    block.text("address", &mut consul.address)?;
    for (key, secret) in [("token", &mut consul.token), ("auth", &mut consul.auth)] {
        let mut text = secret.reveal().to_owned();
        block.text(key, &mut text)?;
        *secret = Secret::new(text);
    }
    block.choice("ssl", &mut consul.ssl)?;
    block.open_choice("verify_ssl", &mut consul.verify_ssl)?;
    let files = [
        ("ca_file", &mut consul.ca_file),
        ("cert_file", &mut consul.cert_file),
        ("key_file", &mut consul.key_file),
    ];
    for (key, file) in files {
        let mut path = String::new();
        block.text(key, &mut path)?;
        if !path.is_empty() {
            *file = Some(path.into());
        }
    }
    block.duration("timeout", &mut consul.timeout)?;
    block.text("service_auth_method", &mut consul.service_auth_method)?;
    block.text("task_auth_method", &mut consul.task_auth_method)?;
    block.block("service_identity", |block| {
        identity(block, consul.service_identity.get_or_insert_default())
    })?;
    block
        .block("task_identity", |block| task_identity(block, consul.task_identity.get_or_insert_default()))?;
    discovery(block, &mut consul.discovery)?;
    *into = Some(consul);
    Ok(())
}

fn discovery(block: &mut Section<'_>, into: &mut DiscoverySection) -> Result<(), ConfigError> {
    block.choice("auto_advertise", &mut into.auto_advertise)?;
    block.open_choice("server_auto_join", &mut into.server_auto_join)?;
    block.open_choice("client_auto_join", &mut into.client_auto_join)?;
    block.text("server_service_name", &mut into.server_service_name)?;
    block.text("client_service_name", &mut into.client_service_name)?;
    block.text("server_http_check_name", &mut into.server_http_check_name)?;
    block.text("server_rpc_check_name", &mut into.server_rpc_check_name)?;
    block.text("server_serf_check_name", &mut into.server_serf_check_name)?;
    block.text("client_http_check_name", &mut into.client_http_check_name)?;
    into.tags.extend(block.texts("tags")?.unwrap_or_default());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_may_be_a_url_and_leave_out_its_port() {
        for (address, expected) in [
            ("", ("127.0.0.1:8500", false)),
            ("consul.example", ("consul.example:8500", false)),
            ("https://10.0.0.1:8501/", ("10.0.0.1:8501", true)),
            ("http://[::1]:8500", ("[::1]:8500", false)),
            (
                "https://{{ GetAllInterfaces | include \"network\" \"127.0.0.1/32\" | attr \"address\" }}:8501",
                ("127.0.0.1:8501", true),
            ),
            ("unix:///run/c.sock", ("/run/c.sock", false)),
        ] {
            let section = ConsulSection { address: address.to_owned(), ..ConsulSection::default() };
            let (found, tls) = section.endpoint();
            assert_eq!((found.as_str(), tls), expected, "{address:?}");
        }
    }

    #[test]
    fn the_environment_says_what_the_configuration_does_not() {
        let environment = |name: &str| match name {
            "CONSUL_HTTP_ADDR" => Some("10.0.0.9:8501".to_owned()),
            "CONSUL_HTTP_TOKEN" => Some("secret".to_owned()),
            "CONSUL_HTTP_SSL" => Some("true".to_owned()),
            "CONSUL_HTTP_SSL_VERIFY" => Some("false".to_owned()),
            "CONSUL_CLIENT_CERT" | "CONSUL_CLIENT_KEY" => Some("/etc/c.pem".to_owned()),
            _ => None,
        };
        let found = ConsulSection::default().completed(environment);
        assert_eq!((found.endpoint(), found.token.reveal()), (("10.0.0.9:8501".to_owned(), true), "secret"));
        assert_eq!(
            (found.verify_ssl, found.cert_file.is_some(), found.key_file.is_some()),
            (Some(false), true, true)
        );
        let given = ConsulSection {
            address: "10.0.0.1".to_owned(),
            verify_ssl: Some(true),
            ..ConsulSection::default()
        };
        let given = given.completed(environment);
        assert_eq!((given.endpoint().0.as_str(), given.verify_ssl), ("10.0.0.1:8500", Some(true)));
    }
}
