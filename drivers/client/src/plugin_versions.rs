//! Fingerprints of host volume plugins and secret providers, as attributes of the node.
//!
//! Limits: [`MAX_PLUGINS`] programs of each kind. The client's start waits [`START_WAIT`] for them; the others are asked again,
//! up to [`MAX_PAUSE`] apart, until they answer or are removed.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use model::{Name, Node};

use crate::shared::Shared;
use crate::volumes::is_program;
use crate::{Config, credentials, volumes};

const MAX_PLUGINS: usize = 64;
const START_WAIT: Duration = Duration::from_secs(3);
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_secs(60);

#[derive(Clone, Copy)]
enum Kind {
    Volume,
    Secrets,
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
}

/// Adds the plugins that answer promptly.
pub(crate) async fn describe(config: &Config, node: &mut Node) {
    let programs = programs(config);
    let mut calls = Vec::new();
    for program in &programs {
        calls.push(tokio::time::timeout(START_WAIT, fingerprint(config, program)));
    }
    let answers = join_all(calls).await;
    node.attributes.extend(answers.into_iter().flatten().flatten());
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
            Ok(attribute) => return shared.node.set_attributes(vec![attribute]),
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

async fn fingerprint(config: &Config, program: &Program) -> Result<(Name, Name), FingerprintError> {
    let version = match program.kind {
        Kind::Volume => volumes::plugin_version(&config.volumes, &program.name, &program.path).await?,
        Kind::Secrets => credentials::provider_version(&program.path).await?,
    };
    Ok((Name::clone(&program.attribute), Name::from(version)))
}

fn programs(config: &Config) -> Vec<Program> {
    let mut programs = Vec::new();
    for (kind, word, dir) in [
        (Kind::Volume, "host_volume", &config.volumes.plugin_dir),
        (Kind::Secrets, "secrets", &config.secret_plugin_dir),
    ] {
        if !config.fingerprints.allows(&format!("{word}_plugins")) {
            continue;
        }
        let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
        for entry in entries.filter(|entry| is_program(&entry.path())).take(MAX_PLUGINS) {
            let Ok(name) = entry.file_name().into_string() else { continue };
            let attribute = Name::from(format!("plugins.{word}.{name}.version"));
            programs.push(Program { kind, name, path: entry.path(), attribute });
        }
    }
    programs
}
