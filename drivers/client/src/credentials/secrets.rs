//! The `secret` blocks of a task: values from variables, Vault or a plugin, for `${secret.name.key}`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use integrations::{Backoff, RemoteError};
use model::lookup::{Finding, LookUp, Question};
use model::{Name, SecretBlock, Task, TaskEventKind};
use render::{VaultOperation, VaultQuery};
use serde_json::Value;

use super::plugins::{self, PluginError};
use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::task::{AllocContext, NO_SECRETS, Scene, Scope, ask};
use crate::watchers::read_secret;

/// References that one event names.
const MAX_NAMED: usize = 5;
/// Bytes of the keys and values that a task keeps from Vault and from plugins.
const MAX_BYTES: usize = 16 << 20;
/// Pauses between looks for a vanished key. Each read may create a credential in Vault.
const FIRST_PAUSE: Duration = Duration::from_secs(5);
const MAX_PAUSE: Duration = Duration::from_secs(15 * 60);

#[derive(Debug, thiserror::Error)]
#[error("the task's secret blocks exceed the limit of {} MiB", MAX_BYTES >> 20)]
struct TooLarge;

/// A variable that the task may not read.
#[derive(Debug, thiserror::Error)]
#[error("secret {name:?}: the task may not read the variable {path:?}")]
struct Denied {
    name: String,
    path: String,
}

/// A secret that its provider does not give.
#[derive(Debug, thiserror::Error)]
#[error("secret {0:?}")]
struct Failed<E: std::error::Error + 'static>(String, #[source] E);

/// Reads the secrets for a start of their task.
pub(crate) async fn fetch(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
) -> Result<(), SetupError> {
    let Some(task) = context.task(notes.task()) else { return Ok(()) };
    let secrets = read(shared, context, notes, task).await?;
    let unknown = unknown_references(task, &secrets);
    if !unknown.is_empty() {
        let named = unknown[..unknown.len().min(MAX_NAMED)].join(", ");
        let message = format!("Not replaced, because no secret of the task has such a key: {named}");
        notes.note(TaskEventKind::Setup { message: Name::from(message) }).await;
    }
    shared.db.put_unknown_secrets(context.id, &task.name, &unknown);
    context.credentials.put_secrets(&task.name, secrets);
    Ok(())
}

/// Reads the secrets of a task that an earlier agent started. Waits while one lacks a key of the task's environment, since
/// templates would replace its value with the reference.
pub(crate) async fn refetch(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
) -> Result<(), SetupError> {
    let Some(task) = context.task(notes.task()) else { return Ok(()) };
    let at_start = shared.db.unknown_secrets(context.id, &task.name);
    let was_known =
        |reference: &String| at_start.as_ref().is_some_and(|unknown| !unknown.contains(reference));
    let mut pause = FIRST_PAUSE;
    loop {
        let secrets = read(shared, context, notes, task).await?;
        let Some(vanished) = unknown_in(task.env.values(), &secrets).into_iter().find(was_known) else {
            context.credentials.put_secrets(&task.name, secrets);
            return Ok(());
        };
        if pause == FIRST_PAUSE {
            let message =
                format!("{vanished} no longer exists, so templates that use secrets keep their files");
            notes.note(TaskEventKind::Setup { message: Name::from(message) }).await;
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(MAX_PAUSE);
    }
}

/// Reads every secret; waits until all are there.
async fn read(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
    task: &Task,
) -> Result<BTreeMap<String, String>, SetupError> {
    let scene = Scene::of(shared, context, &task.name).map_err(|error| SetupError::new(&error, false))?;
    let scope = Scope::new(&scene.node, &shared.config.region, &scene.env, &NO_SECRETS);
    let (variables, others): (Vec<SecretBlock>, Vec<SecretBlock>) =
        task.secrets.iter().cloned().partition(|secret| secret.provider == "nomad");
    let (mut secrets, mut bytes) = (BTreeMap::new(), 0);
    if !variables.is_empty() {
        secrets = from_variables(shared, context, notes, &variables, &scope).await?;
    }
    for secret in others {
        let (name, path) = (&secret.name, scope.text(&secret.path));
        let values = if secret.provider == "vault" {
            let read = from_vault(shared, context, notes, &secret, &path).await;
            read.map_err(|error| SetupError::new(&Failed(name.clone(), error), false))?
        } else {
            // A plugin may need an earlier secret to log in with.
            let scope = Scope { secrets: &secrets, ..scope.clone() };
            let env = secret
                .env
                .iter()
                .map(|(key, value)| (key.clone(), scope.text(value)))
                .collect::<BTreeMap<_, _>>();
            plugins::fetch(&shared.config, &context.job, &secret.provider, &path, env).await.map_err(
                |error| {
                    let recoverable = !matches!(error, PluginError::Unknown(_) | PluginError::Reserved(_));
                    SetupError::new(&Failed(name.clone(), error), recoverable)
                },
            )?
        };
        for (key, value) in values.as_object().into_iter().flatten() {
            let key = format!("{name}.{key}");
            let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            bytes += 2 * size_of::<String>() + key.len() + value.len();
            if bytes > MAX_BYTES {
                return Err(SetupError::new(&TooLarge, false));
            }
            secrets.insert(key, value);
        }
    }
    Ok(secrets)
}

/// The references that stay as they are written. Unnoticed, one of them would become a password.
fn unknown_references(task: &Task, secrets: &BTreeMap<String, String>) -> Vec<String> {
    let config = task.config.as_ref().map(|config| config.0.to_string());
    let artifacts = task.artifacts.iter().flat_map(|artifact| {
        artifact.options.values().chain(artifact.headers.values()).chain([&artifact.source])
    });
    unknown_in(task.env.values().chain(config.as_ref()).chain(artifacts), secrets)
}

fn unknown_in<'a>(
    texts: impl Iterator<Item = &'a String>,
    secrets: &BTreeMap<String, String>,
) -> Vec<String> {
    let keys: BTreeSet<&str> = texts
        .flat_map(|text| text.split("${secret.").skip(1))
        .filter_map(|rest| Some(rest.split_once('}')?.0.trim()))
        .filter(|key| !secrets.contains_key(*key))
        .collect();
    keys.into_iter().map(|key| format!("${{secret.{key}}}")).collect()
}

/// Reads a secret once, with the retries that templates have.
async fn from_vault(
    shared: &Shared,
    context: &AllocContext,
    notes: &Notes,
    secret: &SecretBlock,
    path: &str,
) -> Result<Value, RemoteError> {
    let access = context.access(&shared.db, notes.task());
    let query = VaultQuery {
        operation: VaultOperation::Read,
        path: path.trim_matches('/').to_owned(),
        data: BTreeMap::new(),
    };
    let (mut backoff, mut told) = (Backoff::new(shared.config.templates.vault_retry), None);
    let response = loop {
        let error = match read_secret(shared, &access, &query).await {
            Ok(response) => break response.json,
            Err(error) => error,
        };
        let pause = backoff.failed(&error);
        if backoff.is_exhausted() {
            return Err(error);
        }
        if told.replace(error.status()) != Some(error.status()) {
            notes.hook("Vault", format!("Missing: {query}: {error}")).await;
        }
        tokio::time::sleep(pause).await;
    };
    let data = &response["data"];
    let is_versioned =
        secret.engine().map_or(data["metadata"]["version"].is_u64(), |engine| engine == "kv_v2");
    let values = Some(if is_versioned { &data["data"] } else { data }).filter(|values| values.is_object());
    values
        .cloned()
        .ok_or_else(|| RemoteError::not_found("the response has no values: is config.engine right?"))
}

async fn from_variables(
    shared: &Shared,
    context: &AllocContext,
    notes: &Notes,
    blocks: &[SecretBlock],
    scope: &Scope<'_>,
) -> Result<BTreeMap<String, String>, SetupError> {
    let paths: Vec<String> = blocks.iter().map(|secret| scope.text(&secret.path)).collect();
    let question = |(secret, path): (&SecretBlock, &String)| {
        let path = Name::from(path.as_str());
        match secret.namespace().filter(|namespace| *namespace != context.job.namespace) {
            Some(namespace) => Question::VariableOf { namespace: Name::from(namespace), path },
            None => Question::Variable(path),
        }
    };
    let questions: Vec<Question> = blocks.iter().zip(&paths).map(question).collect();
    let mut newer_than = 0;
    loop {
        let look_up = LookUp {
            alloc: context.id,
            task: Name::from(notes.task()),
            questions: questions.clone(),
            newer_than,
        };
        let found = ask(shared, look_up).await;
        let mut secrets = BTreeMap::new();
        let mut missing = Vec::new();
        for ((secret, path), finding) in blocks.iter().zip(&paths).zip(found.answers) {
            match finding {
                Finding::Variable(Some(items)) => secrets.extend(
                    items.0.into_iter().map(|(key, value)| (format!("{}.{key}", secret.name), value)),
                ),
                Finding::Denied => {
                    let error = Denied { name: secret.name.clone(), path: path.clone() };
                    return Err(SetupError::new(&error, false));
                }
                _ => missing.push(path.as_str()),
            }
        }
        if missing.is_empty() {
            return Ok(secrets);
        }
        if newer_than == 0 {
            let message = format!("Waiting for the variables of its secrets: {}", missing.join(", "));
            notes.note(TaskEventKind::Setup { message: Name::from(message) }).await;
        }
        newer_than = found.index;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistyped_key_is_named() {
        let mut task = Task::default();
        task.env.insert("URL".to_owned(), "${secret.db.user}:${secret.db.pasword}@${HOST}".to_owned());
        let secrets = BTreeMap::from([("db.user".to_owned(), "u".to_owned())]);
        assert_eq!(unknown_references(&task, &secrets), ["${secret.db.pasword}"]);
    }
}
