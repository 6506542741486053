//! Fingerprints of host volume plugins, secret providers and CNI plugins, as attributes of the node.
//!
//! Limits: [`MAX_PLUGINS`] programs of each kind. The client's start waits [`Kind::start_wait`] for them; the others are asked again,
//! up to [`MAX_PAUSE`] apart, until they answer or are removed.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use model::{Name, Node};

use crate::plugin_call::CallError;
use crate::shared::Shared;
use crate::volumes::is_program;
use crate::{Config, credentials, network, volumes};

const MAX_PLUGINS: usize = 256;
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_secs(60);

#[derive(Clone, Copy)]
enum Kind {
    Volume,
    Secrets,
    Cni,
}

impl Kind {
    const fn start_wait(self) -> Duration {
        match self {
            Self::Volume => Duration::from_secs(3),
            // Jobs that run here have constraints on these, so a busy host should not register without them.
            Self::Secrets | Self::Cni => Duration::from_secs(10),
        }
    }

    fn attribute(self, plugin: &str) -> Name {
        Name::from(match self {
            Self::Volume => format!("plugins.host_volume.{plugin}.version"),
            Self::Secrets => format!("plugins.secrets.{plugin}.version"),
            Self::Cni => format!("plugins.cni.version.{plugin}"),
        })
    }
}

struct Program {
    kind: Kind,
    name: String,
    path: PathBuf,
    attribute: Name,
}

#[derive(Debug, thiserror::Error)]
enum FingerprintError {
    #[error(transparent)]
    Volume(#[from] volumes::PluginError),
    #[error(transparent)]
    Secrets(#[from] credentials::ProviderError),
    #[error(transparent)]
    Cni(#[from] CallError),
}

/// Adds the plugins that answer promptly.
pub(crate) async fn describe(config: &Config, node: &mut Node) {
    let programs = programs(config);
    let mut calls = Vec::new();
    for program in &programs {
        calls.push(tokio::time::timeout(program.kind.start_wait(), fingerprint(config, program)));
    }
    let answers = join_all(calls).await;
    node.attributes.extend(answers.into_iter().filter_map(|answer| answer.ok()?.ok()?));
}

/// Adds each of the other plugins once it answers.
pub(crate) async fn add_late(shared: Arc<Shared>) {
    let mut retries = Vec::new();
    for program in programs(&shared.config) {
        if !shared.node.current().attributes.contains_key(&program.attribute) {
            retries.push(retry(&shared, program));
        }
    }
    join_all(retries).await;
}

async fn retry(shared: &Shared, program: Program) {
    let mut pause = FIRST_PAUSE;
    while is_program(&program.path) {
        match fingerprint(&shared.config, &program).await {
            Ok(attribute) => return shared.node.set_attributes(Vec::from_iter(attribute)),
            Err(error) if pause == FIRST_PAUSE => {
                let error = text::with_causes(&error);
                tracing::warn!(plugin = program.name, error, "a plugin is left out until it answers");
            }
            Err(_) => {}
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(MAX_PAUSE);
    }
}

/// Returns a program's attribute; `None` if it has no version.
async fn fingerprint(config: &Config, program: &Program) -> Result<Option<(Name, Name)>, FingerprintError> {
    let version = match program.kind {
        Kind::Volume => Some(volumes::plugin_version(&config.volumes, &program.name, &program.path).await?),
        Kind::Secrets => Some(credentials::provider_version(&program.path).await?),
        Kind::Cni => network::cni_version(&program.path).await?,
    };
    Ok(version.map(|version| (Name::clone(&program.attribute), Name::from(version))))
}

fn programs(config: &Config) -> Vec<Program> {
    let mut programs: Vec<Program> = Vec::new();
    for (kind, fingerprinter, dirs) in [
        (Kind::Volume, "host_volume_plugins", std::slice::from_ref(&config.volumes.plugin_dir)),
        (Kind::Secrets, "secrets_plugins", std::slice::from_ref(&config.secret_plugin_dir)),
        (Kind::Cni, "plugins_cni", config.network.cni_path.as_slice()),
    ] {
        if !config.fingerprints.allows(fingerprinter) {
            continue;
        }
        let entries = dirs.iter().filter_map(|dir| std::fs::read_dir(dir).ok()).flatten().flatten();
        for entry in entries.filter(|entry| is_program(&entry.path())).take(MAX_PLUGINS) {
            let Ok(name) = entry.file_name().into_string() else { continue };
            let attribute = kind.attribute(&name);
            // Of two with one name, only the first is ever called.
            if programs.iter().all(|earlier| earlier.attribute != attribute) {
                programs.push(Program { kind, name, path: entry.path(), attribute });
            }
        }
    }
    programs
}
