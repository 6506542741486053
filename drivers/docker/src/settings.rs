//! The `config` block of `plugin "docker"`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use driver::ConfigMap;
use driver::config::tasks::docker::LOGGING;
use driver::config::{ConfigError, ConfigErrors, Decoded, Field, Kind, decode};
use sandbox::isolate::CapabilitySet;

use crate::address::TlsFiles;

pub(crate) const FIELDS: &[Field] = &[
    Field::optional("endpoint", Kind::Text),
    Field::optional("auth", Kind::Block(AUTH)),
    Field::optional("tls", Kind::Block(TLS)),
    Field::optional("extra_labels", Kind::TextList),
    Field::optional("logging", Kind::Block(LOGGING)),
    Field::optional("gc", Kind::Block(GC)),
    Field::optional("volumes", Kind::Block(VOLUMES)),
    Field::optional("allow_privileged", Kind::Bool),
    Field::optional("allow_caps", Kind::TextList),
    Field::optional("allow_runtimes", Kind::TextList),
    Field::optional("allow_unreserved_gpus", Kind::Bool),
    Field::optional("nvidia_runtime", Kind::Text),
    Field::optional("image_pull_timeout", Kind::Duration),
    Field::optional("pull_activity_timeout", Kind::Duration),
    Field::optional("container_exists_attempts", Kind::Int { min: 0, max: 100 }),
    Field::optional("oom_score_adj", Kind::Int { min: 0, max: 1000 }),
    Field::optional("pids_limit", Kind::Int { min: 0, max: 4_194_304 }),
    Field::optional("disable_log_collection", Kind::Bool),
    Field::optional("allowed_modes", Kind::Block(MODES)),
    // What holds the network of a group is made here: there is no image to choose or to wait for.
    Field::optional("infra_image", Kind::Text),
    Field::optional("infra_image_pull_timeout", Kind::Duration),
    // It only concerns Windows containers; Nomad on Linux ignores it too.
    Field::optional("windows_allow_insecure_container_admin", Kind::Bool),
];
pub(crate) const AUTH: &[Field] =
    &[Field::optional("config", Kind::Text), Field::optional("helper", Kind::Text)];
const TLS: &[Field] = &[
    Field::optional("cert", Kind::Text),
    Field::optional("key", Kind::Text),
    Field::optional("ca", Kind::Text),
];
const GC: &[Field] = &[
    Field::optional("image", Kind::Bool),
    Field::optional("image_delay", Kind::Duration),
    Field::optional("container", Kind::Bool),
    Field::optional("dangling_containers", Kind::Block(DANGLING)),
];
const DANGLING: &[Field] = &[
    Field::optional("enabled", Kind::Bool),
    Field::optional("dry_run", Kind::Bool),
    Field::optional("period", Kind::Duration),
    Field::optional("creation_grace", Kind::Duration),
];
pub(crate) const VOLUMES: &[Field] =
    &[Field::optional("enabled", Kind::Bool), Field::optional("selinuxlabel", Kind::Text)];
const MODES: &[Field] = &[
    Field::optional("pid", Kind::TextList),
    Field::optional("ipc", Kind::TextList),
    Field::optional("userns", Kind::TextList),
    Field::optional("uts", Kind::TextList),
];

/// Shortest time without news in which a pull counts as stuck, and shortest grace of a new container.
const MINUTE: Duration = Duration::from_secs(60);

/// The operator's settings for the driver.
#[derive(Clone, Debug, PartialEq)]
pub struct DockerSettings {
    /// The daemon's endpoint; `None` is `DOCKER_HOST` or the default socket.
    pub endpoint: Option<String>,
    /// Whether tasks may mount any path of the host and use volume drivers.
    pub volumes: bool,
    /// Whether images go when no task has used them for `image_delay`.
    pub remove_images: bool,
    /// The time for which an unused image is kept.
    pub image_delay: Duration,
    /// Whether an image with the tag `latest` is used without a pull if the daemon has it.
    pub prefers_local_images: bool,
    pub(crate) tls: Option<TlsFiles>,
    pub(crate) auth_config: Option<PathBuf>,
    pub(crate) auth_helper: Option<String>,
    pub(crate) extra_labels: Vec<String>,
    pub(crate) logging: Logging,
    pub(crate) remove_containers: bool,
    pub(crate) dangling: Option<Dangling>,
    pub(crate) selinux_label: Option<String>,
    pub(crate) allow_privileged: bool,
    pub(crate) allow_caps: CapabilitySet,
    pub(crate) allow_runtimes: Vec<String>,
    /// Whether a container that holds no card may choose some by `NVIDIA_VISIBLE_DEVICES`.
    pub(crate) allow_unreserved_gpus: bool,
    pub(crate) nvidia_runtime: String,
    pub(crate) pull_timeout: Duration,
    pub(crate) pull_activity_timeout: Duration,
    pub(crate) exists_attempts: i64,
    pub(crate) oom_score_adj: i64,
    pub(crate) pids_limit: i64,
    pub(crate) collect_logs: bool,
    pub(crate) allowed_modes: BTreeMap<&'static str, Vec<String>>,
}

/// The daemon's logging driver for containers, with its options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Logging {
    pub(crate) kind: String,
    pub(crate) config: BTreeMap<String, String>,
}

/// The settings for finding containers that no longer belong to a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Dangling {
    pub(crate) dry_run: bool,
    pub(crate) period: Duration,
    pub(crate) creation_grace: Duration,
}

impl Default for DockerSettings {
    fn default() -> Self {
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        // The daemon adds about 70 bytes to a line, and skips or repeats files for a reader that is two rotations behind.
        // Still larger files would delay the end of every task, when they are read once more.
        let config = [("max-file", "2"), ("max-size", "20m")];
        Self {
            endpoint: None,
            volumes: false,
            remove_images: true,
            image_delay: 3 * MINUTE,
            prefers_local_images: false,
            tls: None,
            auth_config: None,
            auth_helper: None,
            extra_labels: Vec::new(),
            logging: Logging {
                kind: "json-file".to_owned(),
                config: config.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
            },
            remove_containers: true,
            dangling: Some(Dangling { dry_run: false, period: 5 * MINUTE, creation_grace: 5 * MINUTE }),
            selinux_label: None,
            allow_privileged: false,
            allow_caps: CapabilitySet::of_tasks(),
            allow_runtimes: texts(&["runc", "nvidia"]),
            allow_unreserved_gpus: false,
            nvidia_runtime: "nvidia".to_owned(),
            pull_timeout: 5 * MINUTE,
            pull_activity_timeout: 2 * MINUTE,
            exists_attempts: 5,
            oom_score_adj: 0,
            pids_limit: 0,
            collect_logs: true,
            allowed_modes: BTreeMap::new(),
        }
    }
}

impl DockerSettings {
    /// Reads the block.
    ///
    /// # Errors
    /// Every mistake, each with its place.
    pub fn decode(config: &ConfigMap) -> Result<Self, ConfigErrors> {
        let decoded = decode(FIELDS, config)?;
        let mut errors = Vec::new();
        let mut settings = Self::default();
        settings.simple(&decoded);
        settings.tls(&decoded, &mut errors);
        settings.gc(&decoded, &mut errors);
        if let Some(names) = decoded.text_list("allow_caps") {
            settings.allow_caps = CapabilitySet::allowed(&names);
        }
        if let Some(timeout) = decoded.duration("pull_activity_timeout") {
            settings.pull_activity_timeout =
                at_least(MINUTE, timeout, "config.pull_activity_timeout", &mut errors);
        }
        if let Some(block) = decoded.block("logging") {
            settings.logging = Logging::of(&block, &settings.logging);
        }
        match ConfigErrors::collect(errors) {
            Some(errors) => Err(errors),
            None => Ok(settings),
        }
    }

    /// Takes the values that need no check.
    pub(crate) fn simple(&mut self, decoded: &Decoded) {
        let text = |block: &Decoded, key: &str| block.text(key).filter(|text| !text.is_empty());
        self.endpoint = text(decoded, "endpoint");
        if let Some(auth) = decoded.block("auth") {
            self.auth_config = text(&auth, "config").map(PathBuf::from);
            self.auth_helper = text(&auth, "helper");
        }
        self.extra_labels = decoded.text_list("extra_labels").unwrap_or_default();
        if let Some(volumes) = decoded.block("volumes") {
            self.volumes = volumes.bool("enabled").unwrap_or(false);
            self.selinux_label = text(&volumes, "selinuxlabel");
        }
        self.allow_privileged = decoded.bool("allow_privileged").unwrap_or(false);
        self.allow_unreserved_gpus = decoded.bool("allow_unreserved_gpus").unwrap_or(self.allow_privileged);
        self.allow_runtimes =
            decoded.text_list("allow_runtimes").unwrap_or(std::mem::take(&mut self.allow_runtimes));
        self.nvidia_runtime =
            text(decoded, "nvidia_runtime").unwrap_or(std::mem::take(&mut self.nvidia_runtime));
        self.pull_timeout = decoded.duration("image_pull_timeout").unwrap_or(self.pull_timeout);
        self.exists_attempts = decoded.int("container_exists_attempts").unwrap_or(self.exists_attempts);
        self.oom_score_adj = decoded.int("oom_score_adj").unwrap_or(0);
        self.pids_limit = decoded.int("pids_limit").unwrap_or(0);
        self.collect_logs = !decoded.bool("disable_log_collection").unwrap_or(false);
        if let Some(modes) = decoded.block("allowed_modes") {
            let list = |key: &'static str| (key, modes.text_list(key).unwrap_or_default());
            self.allowed_modes = ["pid", "ipc", "userns", "uts"].map(list).into();
        }
    }

    fn tls(&mut self, decoded: &Decoded, errors: &mut Vec<ConfigError>) {
        let Some(block) = decoded.block("tls") else { return };
        let paths = ["ca", "cert", "key"]
            .map(|key| block.text(key).filter(|path| !path.is_empty()).map(PathBuf::from));
        if paths.iter().all(Option::is_none) {
            return;
        }

        let [ca, cert, key] = paths;
        if cert.is_some() != key.is_some() {
            errors.push(ConfigError::new("config.tls", "cert and key must be set together"));
        }
        self.tls = Some(TlsFiles { ca, identity: cert.zip(key), skip_verify: false });
    }

    fn gc(&mut self, decoded: &Decoded, errors: &mut Vec<ConfigError>) {
        let Some(gc) = decoded.block("gc") else { return };
        self.remove_images = gc.bool("image").unwrap_or(true);
        self.image_delay = gc.duration("image_delay").unwrap_or(self.image_delay);
        self.remove_containers = gc.bool("container").unwrap_or(true);
        let Some(block) = gc.block("dangling_containers") else { return };
        let place = "config.gc.dangling_containers";
        let mut span = |key: &str| {
            let span = block.duration(key).unwrap_or(5 * MINUTE);
            at_least(MINUTE, span, &format!("{place}.{key}"), errors)
        };
        let (period, creation_grace) = (span("period"), span("creation_grace"));
        let dry_run = block.bool("dry_run").unwrap_or(false);
        self.dangling =
            block.bool("enabled").unwrap_or(true).then_some(Dangling { dry_run, period, creation_grace });
    }
}

impl Logging {
    /// Reads a block; what it does not say is as in `other`, unless it names another kind.
    pub(crate) fn of(block: &Decoded, other: &Self) -> Self {
        let kind = block.text("type").or_else(|| block.text("driver")).filter(|kind| !kind.is_empty());
        let same = kind.as_ref().is_none_or(|kind| *kind == other.kind);
        let inherited = if same { other.config.clone() } else { BTreeMap::new() };
        Self {
            kind: kind.unwrap_or_else(|| other.kind.clone()),
            config: block.text_map("config").unwrap_or(inherited),
        }
    }
}

/// Whether a block asks for something: not when the value is the one of doing nothing.
pub(crate) fn is_asked(config: &ConfigMap, key: &str) -> bool {
    config
        .get(key)
        .is_some_and(|value| !value.is_null() && *value != false && *value != "" && *value != "false")
}

fn at_least(least: Duration, given: Duration, place: &str, errors: &mut Vec<ConfigError>) -> Duration {
    if given < least {
        errors.push(ConfigError::new(place, format!("must be at least {}s", least.as_secs())));
    }
    given
}
