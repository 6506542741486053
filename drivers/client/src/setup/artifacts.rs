//! The artifacts of a task, one after another: a later one may lie over an earlier one.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use artifact::{Artifact, Getter, Mode, Owner, Target, Transfer};
use model::{ArtifactMode, Name, TaskEventKind};
use parking_lot::Mutex;
use text::with_causes;

use super::lost_artifacts::secret_artifacts;
use crate::alloc_dir::{AllocPaths, inside, secrets_of, sync_trees};
use crate::downloads::{describe_bytes, with_progress};
use crate::network::{confine_fetchers, team_of};
use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::shared::networks::Fetch;
use crate::state_db::LostArtifacts;
use crate::task::{AllocContext, Scene, Scope};
use crate::templates;

/// Fetches every artifact, or only the files in `secrets` if the task has lost just those.
pub(super) async fn fetch(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
) -> Result<(), SetupError> {
    let task = notes.task();
    let (Some(paths), Some(spec)) = (&context.paths, context.task(task)) else { return Ok(()) };
    let scene = Scene::of(shared, context, task).map_err(|error| SetupError::new(&error, false))?;
    let scope = Scope::new(&scene.node, &shared.config.region, &scene.host_env, &scene.secrets);
    let secrets = secrets_of(task);
    let only_secrets = shared.db.lost_artifacts(context.id, task) == Some(LostArtifacts::Secret);
    let is_recorded = shared.db.secret_artifacts(context.id, task).is_some();
    let positions = if only_secrets {
        secret_artifacts(shared, context, task)
    } else {
        (0..spec.artifacts.len()).collect()
    };
    let only = only_secrets.then(|| secrets.clone());
    // An artifact's file would pass for the one that a template has rendered over it.
    templates::forget_below(shared, context, task, only.as_deref().unwrap_or(Path::new("")));

    let (mut destinations, mut in_secrets) = (BTreeSet::new(), BTreeSet::new());
    for (position, wanted) in
        spec.artifacts.iter().enumerate().filter(|(position, _)| positions.contains(position))
    {
        let destination = inside(paths, task, &scope.text(&wanted.destination))
            .map_err(|error| failure(wanted, &error, false))?;
        destinations.insert(only.as_ref().unwrap_or(&destination).clone());
        let is_guess = only_secrets && !is_recorded && !destination.starts_with(&secrets);
        let (root, staging) = (paths.root.clone(), paths.downloads().join(task));
        let target = Target { root, staging, destination, only: only.clone() };
        let owner = if wanted.chown { owner(shared, &scene, &scope.text(&spec.user)).await? } else { None };

        match download(shared, context, notes, wanted, &scope, target, owner).await {
            Ok(directories) => {
                in_secrets.extend(directories.iter().any(|dir| dir.starts_with(&secrets)).then_some(position))
            }
            // It may have nothing in `secrets`, so its source must not keep the task from starting.
            Err(error) if is_guess => notes.note(error.kind).await,
            Err(error) => return Err(error),
        }
    }

    sync(paths.clone(), destinations).await?;
    if !only_secrets {
        shared.db.put_secret_artifacts(context.id, task, Some(&in_secrets));
    }
    Ok(())
}

/// Fetches one artifact, and returns its directories.
async fn download(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
    wanted: &model::Artifact,
    scope: &Scope<'_>,
    target: Target,
    owner: Option<Owner>,
) -> Result<Vec<PathBuf>, SetupError> {
    confine_fetchers(shared, context.id, Fetch::Artifact)
        .await
        .map_err(|error| SetupError::new(&error, true))?;
    let (getter, artifact) = (getter(shared, context), resolve(wanted, scope));
    let subject = format!("Downloading {}", without_credentials(&wanted.source));
    let latest = Mutex::new(Transfer::default());
    let download = artifact::fetch(&getter, artifact, target, owner, |transfer| *latest.lock() = transfer);
    let describe = || {
        let Transfer { received, total } = *latest.lock();
        describe_bytes(&subject, received, total)
    };
    with_progress(notes, download, describe)
        .await
        .map_err(|error| failure(wanted, &error, error.is_recoverable()))
}

fn resolve(wanted: &model::Artifact, scope: &Scope<'_>) -> Artifact {
    Artifact {
        source: scope.text(&wanted.source),
        options: scope.block(wanted.options.iter()),
        headers: scope.block(wanted.headers.iter()),
        mode: match wanted.mode.known() {
            Some(ArtifactMode::File) => Mode::File,
            Some(ArtifactMode::Dir) => Mode::Dir,
            Some(ArtifactMode::Any) | None => Mode::Any,
        },
        insecure: wanted.insecure,
    }
}

fn failure(wanted: &model::Artifact, error: &dyn std::error::Error, recoverable: bool) -> SetupError {
    let message =
        format!("failed to download artifact {:?}: {}", without_user(&wanted.source), with_causes(error));
    SetupError { kind: TaskEventKind::ArtifactFailure { message: Name::from(message) }, recoverable }
}

/// Syncs artifacts, which a reboot does not fetch again. That may take long, so it leaves the threads of `Shared::block` to others.
async fn sync(paths: AllocPaths, destinations: BTreeSet<PathBuf>) -> Result<(), SetupError> {
    let synced = tokio::task::spawn_blocking(move || sync_trees(&paths, &destinations)).await;
    synced.map_err(|_| SetupError::shutting_down())?.map_err(|error| {
        let message = format!("failed to sync artifacts: {error}").into();
        SetupError { kind: TaskEventKind::ArtifactFailure { message }, recoverable: true }
    })
}

fn getter(shared: &Shared, context: &AllocContext) -> Getter {
    let settings = &shared.config.artifacts;
    // An agent that is not root has nothing to give up.
    let identity = sandbox::user::lookup(&settings.user).ok().filter(|_| sandbox::user::current().uid == 0);
    Getter {
        program: shared.config.executor.path.clone(),
        identity: identity.map(|identity| (identity.uid, identity.gid)),
        group: team_of(shared, context).and_then(artifact::tenant_group),
        limits: settings.limits.clone(),
        unconfined: settings.unconfined,
        extra_paths: settings.extra_paths.clone(),
        environment: settings.environment.clone(),
        ca_locations: connector::Connector::global().ca_locations().clone(),
    }
}

/// The user of the task, or the one that its driver chooses.
async fn owner(shared: &Shared, scene: &Scene, user: &str) -> Result<Option<Owner>, SetupError> {
    let user =
        if user.is_empty() { scene.default_user.as_deref().unwrap_or_default() } else { user }.to_owned();
    if user.is_empty() {
        return Ok(None);
    }
    let found =
        shared.block(move || sandbox::user::lookup(&user)).await.ok_or_else(SetupError::shutting_down)?;
    let found = found.map_err(|error| SetupError::new(&error, false))?;
    Ok(Some(Owner { uid: found.uid, gid: found.gid }))
}

/// The source without its password and its query, which may hold keys.
fn without_credentials(source: &str) -> String {
    without_user(source).split('?').next().unwrap_or_default().to_owned()
}

/// The source without a password that it may hold.
fn without_user(source: &str) -> String {
    let Some((scheme, rest)) = source.split_once("://") else { return source.to_owned() };
    let host = rest.find('/').unwrap_or(rest.len());
    match rest[..host].rfind('@') {
        Some(at) => format!("{scheme}://{}", &rest[at + 1..]),
        None => source.to_owned(),
    }
}
