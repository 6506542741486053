//! The address of a daemon and its TLS files, from the driver's settings or from Docker's environment variables.

use std::io;
use std::path::{Path, PathBuf};

use connector::{Endpoint, Tls, Trust};
use serde::{Deserialize, Serialize};

use crate::DockerSettings;

const DEFAULT_ENDPOINT: &str = "unix:///var/run/docker.sock";

/// Everything that is needed to connect to a daemon.
#[derive(Clone, Debug, Default)]
pub(crate) struct Address {
    /// A URL such as `tcp://10.0.0.5:2376`.
    pub(crate) endpoint: String,
    /// Does not apply to a unix socket.
    pub(crate) tls: Option<TlsFiles>,
}

/// The TLS settings for a daemon. They are recorded with each container, which can then be removed without a configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TlsFiles {
    /// `None` stands for the system's CAs.
    pub(crate) ca: Option<PathBuf>,
    /// The client certificate and its key.
    pub(crate) identity: Option<(PathBuf, PathBuf)>,
    pub(crate) skip_verify: bool,
}

impl Address {
    pub(crate) fn without_tls(endpoint: &str) -> Self {
        Self { endpoint: endpoint.to_owned(), tls: None }
    }

    /// Returns the configured address. As in Nomad, the environment counts only if the settings have no `endpoint`.
    pub(crate) fn configured(settings: &DockerSettings, lookup: impl Fn(&str) -> Option<String>) -> Self {
        let variable = |name: &str| lookup(name).filter(|value| !value.is_empty());
        match &settings.endpoint {
            Some(endpoint) => Self { endpoint: endpoint.clone(), tls: settings.tls.clone() },
            None => Self {
                endpoint: variable("DOCKER_HOST").unwrap_or_else(|| DEFAULT_ENDPOINT.to_owned()),
                tls: settings.tls.clone().or_else(|| TlsFiles::from_variables(variable)),
            },
        }
    }

    pub(crate) fn parse(&self) -> io::Result<(Endpoint, Option<Tls>)> {
        let (scheme, rest) = self.endpoint.split_once("://").unwrap_or_default();
        let (tls, default_port) = match (scheme, self.tls.clone().map(Tls::from)) {
            ("unix", _) => return Ok((Endpoint::Unix(rest.into()), None)),
            ("tcp" | "http", None) => (None, 80),
            ("tcp" | "http", tls) => (tls, 2376),
            ("https", tls) => (Some(tls.unwrap_or_default()), 443),
            _ => {
                return Err(io::Error::other(
                    "expected an address that starts with unix://, tcp://, http:// or https://",
                ));
            }
        };

        let host = rest.split_once('/').map_or(rest, |(host, _)| host);
        let has_port = host.contains(':') && !host.ends_with(']');
        let address = if has_port { host.to_owned() } else { format!("{host}:{default_port}") };
        Ok((Endpoint::Tcp(address), tls))
    }
}

impl TlsFiles {
    fn from_variables(variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let verify = variable("DOCKER_TLS_VERIFY").is_some();
        let dir = match variable("DOCKER_CERT_PATH") {
            Some(dir) => PathBuf::from(dir),
            None if verify => Path::new(variable("HOME").as_deref().unwrap_or("/root")).join(".docker"),
            None => return None,
        };

        let identity = (dir.join("cert.pem"), dir.join("key.pem"));
        Some(Self { ca: Some(dir.join("ca.pem")), identity: Some(identity), skip_verify: !verify })
    }
}

impl From<TlsFiles> for Tls {
    fn from(files: TlsFiles) -> Self {
        Self { server_name: None, trust: Trust::new(!files.skip_verify, files.ca), identity: files.identity }
    }
}

#[cfg(test)]
mod tests {
    use connector::fixture::{Certificates, Mock, Security, is_rerun, rerun, response};
    use driver::{Driver as _, Health};
    use serde_json::{Value, json};

    use super::*;
    use crate::record::{Record, Records};
    use crate::tests::block;

    fn daemon(certificates: &Certificates) -> Mock {
        Mock::server(Security::MutualTls(certificates), |_| {
            response(200, r#"{"ApiVersion":"1.44","OSType":"linux"}"#)
        })
    }

    fn settings(config: Value) -> DockerSettings {
        DockerSettings::decode(&block(config)).unwrap()
    }

    fn settings_for(daemon: &Mock, ca: &Certificates, client: &Certificates) -> DockerSettings {
        let tls = json!({ "ca": ca.path("ca.pem"), "cert": client.path("cert.pem"), "key": client.path("key.pem") });
        settings(json!({ "endpoint": format!("tcp://{}", daemon.address), "tls": tls }))
    }

    async fn is_healthy(settings: DockerSettings) -> bool {
        let state_dir = tempfile::tempdir().unwrap();
        crate::Docker::new(settings, state_dir.path().into()).fingerprint().await.health == Health::Healthy
    }

    #[tokio::test]
    async fn the_tls_block_authenticates_both_sides() {
        let (trusted, other) = (Certificates::generate(), Certificates::generate());
        let daemon = daemon(&trusted);

        assert!(is_healthy(settings_for(&daemon, &trusted, &trusted)).await);
        assert!(!is_healthy(settings_for(&daemon, &other, &trusted)).await);
        assert!(!is_healthy(settings_for(&daemon, &trusted, &other)).await);
    }

    #[tokio::test]
    async fn the_environment_names_the_daemon_its_certificates_and_a_proxy() {
        if is_rerun() {
            return assert!(is_healthy(DockerSettings::default()).await);
        }
        let certificates = Certificates::generate();
        let daemon = daemon(&certificates);
        let proxy = Mock::proxy(Security::Plain, &daemon);

        let variables = [
            ("DOCKER_HOST", "tcp://remote.invalid"),
            ("DOCKER_TLS_VERIFY", "1"),
            ("DOCKER_CERT_PATH", certificates.dir().to_str().unwrap()),
            ("HTTPS_PROXY", &proxy.address),
        ];
        rerun("the_environment_names_the_daemon", &variables);
        assert_eq!(proxy.request_lines()[0], "CONNECT remote.invalid:2376");
    }

    #[test]
    fn the_tls_variables_apply_only_to_a_tcp_docker_host() {
        let trust = |config: Value, variables: &[(&str, &str)]| {
            let address = Address::configured(&settings(config), |wanted| {
                variables.iter().find(|(name, _)| *name == wanted).map(|(_, value)| (*value).to_owned())
            });
            address.parse().unwrap().1.map(|tls| tls.trust)
        };
        let (host, dir, verify) =
            (("DOCKER_HOST", "tcp://a"), ("DOCKER_CERT_PATH", "/c"), ("DOCKER_TLS_VERIFY", "1"));

        assert_eq!(trust(json!({}), &[host, dir, verify]), Some(Trust::Path("/c/ca.pem".into())));
        assert_eq!(
            trust(json!({}), &[host, verify, ("HOME", "/h")]),
            Some(Trust::Path("/h/.docker/ca.pem".into()))
        );
        assert_eq!(trust(json!({}), &[host, dir]), Some(Trust::Unverified));
        assert_eq!(trust(json!({}), &[dir, verify]), None);
        assert_eq!(trust(json!({ "endpoint": "tcp://b" }), &[host, dir, verify]), None);
    }

    #[test]
    fn leftovers_are_removed_with_the_recorded_certificates() {
        let certificates = Certificates::generate();
        let daemon = daemon(&certificates);
        let address = Address::configured(&settings_for(&daemon, &certificates, &certificates), |_| None);
        let state_dir = tempfile::tempdir().unwrap();
        let record = Record { tls: address.tls, ..crate::pause::record(&address.endpoint, "a1") };
        Records::new(state_dir.path().into()).put(&record).unwrap();

        assert_eq!(crate::remove_leftovers(state_dir.path()), Vec::<String>::new());
        assert_eq!(
            daemon.request_lines().last().unwrap(),
            "DELETE /containers/nomad_init_a1?force=true&v=true"
        );
    }
}
