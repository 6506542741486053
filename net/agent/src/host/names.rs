//! Names of an agent: those by which a browser may ask its API.
//!
//! Limits: what the host, the configuration and the certificate say; a name that somebody else's DNS has is not known here.

use agent_config::AgentConfig;
use wire::ca::CertInfo;
use wire::{Region, Role};

/// The name of this host.
#[must_use]
pub(crate) fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// The names, without ports, in lower case.
pub(crate) fn of(config: &AgentConfig) -> Vec<String> {
    let mut names = vec![host_name(), config.name.clone()];
    names.extend(config.advertise.get("http").map(|address| {
        let (host, port) = address.rsplit_once(':').unwrap_or((address, ""));
        if port.parse::<u16>().is_ok() { host.to_owned() } else { address.clone() }
    }));
    if let Ok(region) = Region::new(&config.region) {
        names.extend([Role::Server, Role::Client].map(|role| role.dns_name(&region)));
    }
    if config.tls.http {
        // A file that cannot be read is reported where it is used.
        let certificate = std::fs::read_to_string(&config.tls.cert_file).unwrap_or_default();
        names.extend(CertInfo::from_pem(&certificate).map(|info| info.dns_names).unwrap_or_default());
    }
    names.iter().map(|name| name.to_ascii_lowercase()).filter(|name| !name.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_agent_answers_to_what_its_configuration_calls_it() {
        let mut config = AgentConfig { name: "Web-1.Example.org".to_owned(), ..AgentConfig::default() };
        let told = |config: &AgentConfig| of(config).split_off(1);
        assert_eq!(told(&config), ["web-1.example.org", "server.global.nomad", "client.global.nomad"]);
        for address in ["nomad.example.org:4646", "nomad.example.org"] {
            config.advertise.insert("http".to_owned(), address.to_owned());
            assert!(told(&config).contains(&"nomad.example.org".to_owned()), "{address}");
        }
    }
}
