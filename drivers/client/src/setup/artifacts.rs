//! The artifacts of a task, one after another: a later one may lie over an earlier one.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use artifact::{Artifact, Getter, Mode, Owner, Target, Transfer};
use model::{ArtifactMode, Name, TaskEventKind};
use parking_lot::Mutex;
use text::with_causes;

use crate::alloc_dir::{AllocPaths, inside, sync_trees};
use crate::downloads::{describe_bytes, with_progress};
use crate::network::{confine_fetchers, team_of};
use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::shared::networks::Fetch;
use crate::state_db::LostArtifacts;
use crate::task::{AllocContext, Scene, Scope};

/// Records the artifacts that a task has lost since an earlier agent started it, and returns whether any are still to be fetched again.
/// Blocks.
pub(crate) fn note_lost_artifacts(
    shared: &Shared,
    context: &AllocContext,
    task: &str,
    has_lost_dir: bool,
) -> bool {
    if context.task(task).is_none_or(|spec| spec.artifacts.is_empty()) {
        return false;
    }
    let lost = has_lost_dir
        .then_some(LostArtifacts::All)
        .or_else(|| shared.db.lost_artifacts(context.id, task))
        .or_else(|| has_lost_secret_artifact(shared, context, task).then_some(LostArtifacts::Secret));
    shared.db.put_lost_artifacts(context.id, task, lost);
    lost.is_some()
}

fn has_lost_secret_artifact(shared: &Shared, context: &AllocContext, task: &str) -> bool {
    let (Some(paths), Some(spec)) = (&context.paths, context.task(task)) else { return false };
    if std::fs::read_dir(paths.task(task).secrets).is_ok_and(|mut entries| entries.next().is_some()) {
        return false;
    }
    let Ok(scene) = Scene::of(shared, context, task) else { return true };
    let scope = Scope::new(&scene.node, &shared.config.region, &scene.host_env, &scene.secrets);
    let destination = |wanted: &model::Artifact| inside(paths, task, &scope.text(&wanted.destination)).ok();
    spec.artifacts.iter().filter_map(destination).any(|destination| is_secret(task, &destination))
}

fn is_secret(task: &str, destination: &Path) -> bool {
    destination.starts_with(Path::new(task).join("secrets"))
}

/// Fetches every artifact, or those that the task has lost.
pub(super) async fn fetch(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
) -> Result<(), SetupError> {
    let task = notes.task();
    let (Some(paths), Some(spec)) = (&context.paths, context.task(task)) else { return Ok(()) };
    let scene = Scene::of(shared, context, task).map_err(|error| SetupError::new(&error, false))?;
    let scope = Scope::new(&scene.node, &shared.config.region, &scene.host_env, &scene.secrets);
    let getter = getter(shared, context);
    let only_secret = shared.db.lost_artifacts(context.id, task) == Some(LostArtifacts::Secret);
    let mut destinations = BTreeSet::new();
    for wanted in &spec.artifacts {
        let failed = |error: &dyn std::error::Error, recoverable| {
            let message = format!(
                "failed to download artifact {:?}: {}",
                without_user(&wanted.source),
                with_causes(error)
            );
            SetupError { kind: TaskEventKind::ArtifactFailure { message: Name::from(message) }, recoverable }
        };
        let destination =
            inside(paths, task, &scope.text(&wanted.destination)).map_err(|error| failed(&error, false))?;
        if only_secret && !is_secret(task, &destination) {
            continue;
        }

        confine_fetchers(shared, context.id, Fetch::Artifact)
            .await
            .map_err(|error| SetupError::new(&error, true))?;
        let artifact = Artifact {
            source: scope.text(&wanted.source),
            options: scope.block(wanted.options.iter()),
            headers: scope.block(wanted.headers.iter()),
            mode: match wanted.mode.known() {
                Some(ArtifactMode::File) => Mode::File,
                Some(ArtifactMode::Dir) => Mode::Dir,
                Some(ArtifactMode::Any) | None => Mode::Any,
            },
            insecure: wanted.insecure,
        };
        destinations.insert(destination.clone());
        let target = Target { root: paths.root.clone(), staging: paths.downloads().join(task), destination };
        let owner = if wanted.chown { owner(shared, &scene, &scope.text(&spec.user)).await? } else { None };

        let subject = format!("Downloading {}", without_credentials(&wanted.source));
        let latest = Mutex::new(Transfer::default());
        let download =
            artifact::fetch(&getter, artifact, target, owner, |transfer| *latest.lock() = transfer);
        let describe = || {
            let Transfer { received, total } = *latest.lock();
            describe_bytes(&subject, received, total)
        };
        with_progress(notes, download, describe)
            .await
            .map_err(|error| failed(&error, error.is_recoverable()))?;
    }

    sync(paths.clone(), destinations).await?;
    shared.db.put_lost_artifacts(context.id, task, None);
    Ok(())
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
