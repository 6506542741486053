//! The `config` block of a `docker` task.
//!
//! What only a look at the agent's settings can decide is decided when the container is made.

use std::collections::BTreeMap;
use std::ops::Deref;

use driver::ConfigMap;
pub(crate) use driver::config::tasks::docker::FIELDS;
use driver::config::{ConfigError, ConfigErrors, Decoded, Field, decode};

use crate::settings::is_asked;

/// Keys that no host of this driver can obey, with the reason.
const REFUSED: [(&str, &str); 1] = [("isolation", "is for Windows hosts")];

/// Keys with a few possible values.
const CHOICES: [(&str, &[&str]); 3] =
    [("cgroupns", &["host", "private"]), ("uts_mode", &["host"]), ("userns_mode", &["host"])];

/// A checked block: its values by key, and those that need more than a look.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Config {
    decoded: Decoded,
    /// The image as the daemon takes it.
    pub(crate) image: String,
    /// Soft and hard limits by name.
    pub(crate) ulimits: BTreeMap<String, (i64, i64)>,
    /// Ports inside by the label of the port outside.
    pub(crate) port_map: BTreeMap<String, u16>,
}

impl Deref for Config {
    type Target = Decoded;

    fn deref(&self) -> &Decoded {
        &self.decoded
    }
}

impl Config {
    /// Checks a block.
    ///
    /// # Errors
    /// Every mistake, each with its place.
    pub(crate) fn decode(config: &ConfigMap) -> Result<Self, ConfigErrors> {
        Self::decode_by(FIELDS, config)
    }

    /// Checks a block against a driver's table. Keys that Docker and Podman share mean the same to both.
    pub(crate) fn decode_by(fields: &'static [Field], config: &ConfigMap) -> Result<Self, ConfigErrors> {
        let decoded = decode(fields, config)?;
        let mut errors = Vec::new();
        let mut wrong =
            |key: &str, message: String| errors.push(ConfigError::new(format!("config.{key}"), message));
        for (key, reason) in REFUSED.iter().filter(|(key, _)| is_asked(config, key)) {
            wrong(key, (*reason).to_owned());
        }
        for (key, allowed) in CHOICES {
            if let Some(value) = decoded.text(key).filter(|value| !value.is_empty())
                && !allowed.contains(&value.as_str())
            {
                wrong(key, format!("expected {}, found {value:?}", allowed.join(" or ")));
            }
        }
        let image = image_name(&decoded.text("image").unwrap_or_default());
        if image.is_empty() {
            wrong("image", "must not be empty".to_owned());
        }
        if decoded.block("logging").is_some_and(|block| both(&block)) {
            wrong("logging", "\"type\" and \"driver\" are the same: give one".to_owned());
        }
        let mut ulimits = BTreeMap::new();
        for (name, text) in decoded.text_map("ulimit").unwrap_or_default() {
            match ulimit(&text) {
                Some(limit) => drop(ulimits.insert(name, limit)),
                None => wrong(&format!("ulimit.{name}"), format!("expected soft:hard, found {text:?}")),
            }
        }
        let mut port_map = BTreeMap::new();
        for (label, text) in decoded.text_map("port_map").unwrap_or_default() {
            match text.parse() {
                Ok(port) => drop(port_map.insert(label, port)),
                Err(_) => wrong(&format!("port_map.{label}"), format!("expected a port, found {text:?}")),
            }
        }
        match ConfigErrors::collect(errors) {
            Some(errors) => Err(errors),
            None => Ok(Self { decoded, image, ulimits, port_map }),
        }
    }

    /// Returns the image without the tag that was only implied, as `docker ps` is to show it.
    pub(crate) fn image_as_written(&self) -> &str {
        let is_implied = self.decoded.text("image").is_some_and(|written| !written.ends_with(":latest"));
        self.image.strip_suffix(":latest").filter(|_| is_implied).unwrap_or(&self.image)
    }

    /// Returns a text that is given and not empty.
    pub(crate) fn filled(&self, key: &str) -> Option<String> {
        self.decoded.text(key).filter(|text| !text.is_empty())
    }

    /// Returns a list that is given and not empty.
    pub(crate) fn list(&self, key: &str) -> Option<Vec<String>> {
        self.decoded.text_list(key).filter(|list| !list.is_empty())
    }

    /// Returns whether something is switched on.
    pub(crate) fn on(&self, key: &str) -> bool {
        self.decoded.bool(key).unwrap_or(false)
    }
}

/// Returns the name without a scheme, and with the tag that a name without one means.
fn image_name(text: &str) -> String {
    let plain = text.trim().trim_start_matches("https://").trim_start_matches("docker://");
    let last = plain.rsplit('/').next().unwrap_or_default();
    let tagged = plain.is_empty() || last.contains([':', '@']) || is_id(plain);
    if tagged { plain.to_owned() } else { format!("{plain}:latest") }
}

/// Returns the `host` or `host:port` of the registry that an image names; `None` for Docker Hub.
#[must_use]
pub fn registry_of(image: &str) -> Option<String> {
    let name = image_name(image);
    Some(crate::auth::server_of(&name)).filter(|server| name.starts_with(server)).map(str::to_owned)
}

/// Whether a name is the id of an image, which has no tag.
fn is_id(name: &str) -> bool {
    name.len() == 64 && name.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn both(logging: &Decoded) -> bool {
    let given = |key: &str| logging.text(key).filter(|text| !text.is_empty());
    matches!((given("type"), given("driver")), (Some(kind), Some(driver)) if kind != driver)
}

/// Reads `soft:hard`, or one number for both.
fn ulimit(text: &str) -> Option<(i64, i64)> {
    let (soft, hard) = text.split_once(':').unwrap_or((text, text));
    Some((soft.trim().parse().ok()?, hard.trim().parse().ok()?))
        .filter(|(soft, hard)| hard < &0 || soft <= hard)
}
