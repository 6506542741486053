//! The `config` block of `plugin "nomad-driver-podman"`.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use driver::ConfigMap;
use driver::config::tasks::podman::LOGGING;
use driver::config::{ConfigError, ConfigErrors, Decoded, Field, Kind, decode};

use super::config::{DIRECT_LOGS, logging};
use crate::settings::{AUTH, DockerSettings, Logging, VOLUMES};

pub(super) const FIELDS: &[Field] = &[
    Field::optional("socket_path", Kind::Text),
    Field::optional("socket", Kind::Blocks(SOCKET)),
    Field::optional("allow_privileged", Kind::Bool),
    Field::optional("auth", Kind::Block(AUTH)),
    Field::optional("client_http_timeout", Kind::Duration),
    Field::optional("disable_log_collection", Kind::Bool),
    Field::optional("dns_servers", Kind::TextList),
    Field::optional("extra_labels", Kind::TextList),
    Field::optional("gc", Kind::Block(&[Field::optional("container", Kind::Bool)])),
    Field::optional("logging", Kind::Block(LOGGING)),
    Field::optional("networking", Kind::Block(&[Field::optional("default_rootless_mode", Kind::Text)])),
    Field::optional("recover_stopped", Kind::Bool),
    Field::optional("volumes", Kind::Block(VOLUMES)),
];
const SOCKET: &[Field] = &[Field::optional("name", Kind::Text), Field::required("socket_path", Kind::Text)];

/// The socket of tasks that name none.
pub(super) const DEFAULT_SOCKET: &str = "default";

/// The agent's settings for Podman.
#[derive(Clone, Debug, PartialEq)]
pub struct PodmanSettings {
    /// Whether the agent has a `plugin` block for it.
    pub configured: bool,
    /// The settings that mean the same for Docker.
    pub containers: DockerSettings,
    /// Names and endpoints; never empty, and the default comes first.
    pub(crate) sockets: Vec<(String, String)>,
    pub(crate) timeout: Duration,
    pub(crate) dns_servers: Vec<String>,
    pub(crate) rootless_network: Option<String>,
    pub(crate) recover_stopped: bool,
}

/// Without a block, tasks get no more of the host than Docker's do: no operator has decided to offer Podman.
impl Default for PodmanSettings {
    fn default() -> Self {
        let logging = Logging { kind: DIRECT_LOGS.to_owned(), config: BTreeMap::new() };
        Self {
            configured: false,
            containers: DockerSettings { remove_images: false, logging, ..DockerSettings::default() },
            sockets: vec![(DEFAULT_SOCKET.to_owned(), default_endpoint())],
            timeout: Duration::from_secs(60),
            dns_servers: Vec::new(),
            rootless_network: None,
            recover_stopped: false,
        }
    }
}

impl PodmanSettings {
    /// Reads the block. As with nomad-driver-podman, it allows host paths and privileged containers by default.
    ///
    /// # Errors
    /// The mistakes, each with its place.
    pub fn decode(config: &ConfigMap) -> Result<Self, ConfigErrors> {
        let decoded = decode(FIELDS, config)?;
        let Self { mut containers, sockets: usual, timeout, .. } = Self::default();
        let enabled = |block, key| decoded.block(block).and_then(|block| block.bool(key)).unwrap_or(true);
        containers.simple(&decoded);
        containers.volumes = enabled("volumes", "enabled");
        containers.remove_containers = enabled("gc", "container");
        containers.dangling = containers.dangling.filter(|_| containers.remove_containers);
        containers.allow_privileged = decoded.bool("allow_privileged").unwrap_or(true);
        containers.logging = logging(&decoded)?.unwrap_or(containers.logging);
        let timeout = decoded.duration("client_http_timeout").unwrap_or(timeout);
        if timeout.as_secs() == 0 {
            return Err(ConfigError::new("config.client_http_timeout", "must be at least 1s").into());
        }
        let dns_servers = decoded.text_list("dns_servers").unwrap_or_default();
        if let Some(wrong) = dns_servers.iter().find(|text| text.parse::<IpAddr>().is_err()) {
            return Err(
                ConfigError::new("config.dns_servers", format!("{wrong:?} is not an IP address")).into()
            );
        }
        Ok(Self {
            configured: true,
            containers,
            sockets: Some(sockets(&decoded)?).filter(|sockets| !sockets.is_empty()).unwrap_or(usual),
            timeout,
            dns_servers,
            rootless_network: decoded
                .block("networking")
                .and_then(|block| block.text("default_rootless_mode")),
            recover_stopped: decoded.bool("recover_stopped").unwrap_or(false),
        })
    }
}

fn sockets(decoded: &Decoded) -> Result<Vec<(String, String)>, ConfigError> {
    let blocks = decoded.blocks("socket").unwrap_or_default();
    if let Some(path) = decoded.text("socket_path").filter(|path| !path.is_empty()) {
        if !blocks.is_empty() {
            return Err(ConfigError::new("config.socket_path", "cannot be combined with socket blocks"));
        }
        return Ok(vec![(DEFAULT_SOCKET.to_owned(), endpoint("config", &path)?)]);
    }
    let mut sockets: Vec<(String, String)> = Vec::new();
    for (index, block) in blocks.iter().enumerate() {
        let place = format!("config.socket[{index}]");
        let name =
            block.text("name").filter(|name| !name.is_empty()).unwrap_or_else(|| DEFAULT_SOCKET.to_owned());
        if name.contains('/') || name.starts_with('.') {
            return Err(ConfigError::new(place, "a name cannot contain a slash or start with a dot"));
        }
        if sockets.iter().any(|(other, _)| *other == name) {
            return Err(ConfigError::new(place, format!("another socket is named {name:?}")));
        }
        sockets.push((name, endpoint(&place, &block.text("socket_path").unwrap_or_default())?));
    }
    sockets.sort_by_key(|(name, _)| name != DEFAULT_SOCKET);
    Ok(sockets)
}

/// Normalizes the address of a socket: many configurations say `unix://run/…` for `/run/…`.
fn endpoint(block: &str, text: &str) -> Result<String, ConfigError> {
    match text.strip_prefix("unix:").unwrap_or(text) {
        path if path.starts_with('/') => Ok(format!("unix:///{}", path.trim_start_matches('/'))),
        _ => Err(ConfigError::new(
            format!("{block}.socket_path"),
            format!("expected unix:///PATH, found {text:?}"),
        )),
    }
}

fn default_endpoint() -> String {
    let given = std::env::var("CONTAINER_HOST").ok().and_then(|text| endpoint("", &text).ok());
    given.unwrap_or_else(|| match sandbox::user::current().uid {
        0 => "unix:///run/podman/podman.sock".to_owned(),
        uid => format!("unix:///run/user/{uid}/podman/podman.sock"),
    })
}
