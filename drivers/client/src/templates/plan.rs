//! The templates of a task, with every reference replaced.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use model::{Nanos, Template};
use render::{Inputs, Need};
use sandbox::beneath::{Links, Root};

use super::answers::TemplateData;
use crate::alloc_dir::{AllocPaths, Outside, inside};
use crate::shared::Shared;
use crate::task::file::{read, read_text};
use crate::task::{AllocContext, Scene, Scope, TemplateError};

/// A template of a task.
#[derive(Clone, Debug)]
pub(super) struct Planned {
    /// As the job has it.
    pub(super) spec: Template,
    /// Its destination, below the allocation's directory.
    pub(super) destination: PathBuf,
    source: Option<PathBuf>,
}

/// The templates of a task.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) paths: AllocPaths,
    pub(super) templates: Vec<Planned>,
    pub(super) task: String,
    /// Whether the task's `secret` blocks have yet to be read. Variables and paths that refer to them are left out.
    pub(super) lacks_secrets: bool,
    env: Arc<BTreeMap<String, String>>,
    secret_variables: Arc<BTreeSet<String>>,
    denied: Vec<String>,
    open_files: bool,
}

impl Plan {
    /// Resolves the templates of a task; none on a simulated node.
    pub(super) fn new(
        shared: &Shared,
        context: &AllocContext,
        task: &str,
    ) -> Result<Option<Self>, TemplateError> {
        let (Some(paths), Some(spec)) = (&context.paths, context.task(task)) else { return Ok(None) };
        let lacks_secrets =
            !spec.secrets.is_empty() && !spec.templates.is_empty() && !context.credentials.has_secrets(task);
        let scene = Scene::of(shared, context, task)?;
        let scope = Scope::new(&scene.node, &shared.config.region, &scene.host_env, &scene.secrets);
        let settings = &shared.config.templates;
        let place = |path: &str| inside(paths, task, &scope.text(path));
        let planned = |spec: &Template| {
            let source = match spec.source.as_str() {
                "" => None,
                path if settings.open_files && Path::new(path).is_absolute() => Some(PathBuf::from(path)),
                path => Some(place(path)?),
            };
            Ok(Planned { spec: spec.clone(), destination: place(&spec.destination)?, source })
        };
        let is_known = |text: &str| !(lacks_secrets && refers_to_secret(text));
        let templates = spec
            .templates
            .iter()
            .filter(|spec| is_known(&scope.text(&spec.source)) && is_known(&scope.text(&spec.destination)));
        let mut env = scene.env.clone();
        env.retain(|_, value| is_known(value.as_str()));
        let is_secret = |(name, value): &(&String, &String)| {
            name.contains("_TOKEN")
                || spec.env.get(name.as_str()).is_some_and(|declared| refers_to_secret(declared))
                || !is_known(value.as_str())
                || context.credentials.redact(task, (*value).clone()) != **value
        };
        Ok(Some(Self {
            secret_variables: Arc::new(
                scene.env.iter().filter(is_secret).map(|(name, _)| name.clone()).collect(),
            ),
            templates: templates.map(planned).collect::<Result<_, Outside>>()?,
            paths: paths.clone(),
            task: task.to_owned(),
            lacks_secrets,
            env: Arc::new(scope.with_node(env)),
            denied: settings.denied_functions.clone(),
            open_files: settings.open_files,
        }))
    }

    /// Returns what the templates can see.
    pub(super) fn inputs(&self, known: &TemplateData) -> Inputs {
        Inputs {
            env: Arc::clone(&self.env),
            secret_variables: Arc::clone(&self.secret_variables),
            answers: known.answers(),
            denied: self.denied.clone(),
        }
    }

    /// Returns a template with its text. Blocks.
    pub(super) fn load(&self, planned: &Planned) -> Result<render::Template, TemplateError> {
        let text = match &planned.source {
            None => planned.spec.data.clone(),
            Some(path) => {
                let read = if self.open_files && path.is_absolute() {
                    File::open(path).and_then(read_text)
                } else {
                    Root::open(&self.paths.root).and_then(|root| read(&root, path, Links::Inside))
                };
                read.map_err(|source| TemplateError::Source { path: path.clone(), source })?
            }
        };
        Ok(render::Template {
            text,
            left: planned.spec.left_delimiter.clone(),
            right: planned.spec.right_delimiter.clone(),
            error_on_missing_key: planned.spec.error_on_missing_key,
            destination: planned.destination.to_string_lossy().into_owned(),
        })
    }

    /// Returns the path of a file that is missing for good: it is outside of the allocation, or where only the templates
    /// of this task write before it runs, and none does.
    pub(super) fn never_there<'a>(&self, need: &'a Need) -> Option<&'a str> {
        let Need::File(path) = need else { return None };
        let is_absolute = Path::new(path).is_absolute();
        if self.open_files && is_absolute {
            return None;
        }
        let Ok(place) = inside(&self.paths, &self.task, path) else { return Some(path) };
        let own = place.strip_prefix(&self.task).unwrap_or(Path::new("alloc"));
        let shared = ["alloc", "local", "secrets"].iter().any(|dir| own.starts_with(dir));
        let rendered = self.templates.iter().any(|planned| planned.destination == place);
        (is_absolute && !shared && !rendered).then_some(path)
    }

    /// Returns the variables of the task's environment that hold a token or a secret.
    pub(super) fn secret_env(&self) -> impl Iterator<Item = (&str, &str)> {
        self.secret_variables.iter().filter_map(|name| Some((name.as_str(), self.env.get(name)?.as_str())))
    }

    /// Reads what was rendered to a destination.
    pub(super) fn rendered(&self, destination: &Path) -> Option<String> {
        read_text(self.open_rendered(destination)?).ok()
    }

    /// Opens the file at a destination. The task may have made it any size.
    pub(super) fn open_rendered(&self, destination: &Path) -> Option<File> {
        Root::open(&self.paths.root).and_then(|root| root.open_file(destination, Links::Refused)).ok()
    }

    /// Whether the file at a destination has exactly these bytes. It reads one more at most.
    pub(super) fn has_content(&self, destination: &Path, expected: &[u8]) -> bool {
        let Some(file) = self.open_rendered(destination) else { return false };
        let mut content = Vec::new();
        file.take(expected.len() as u64 + 1).read_to_end(&mut content).is_ok() && content == expected
    }

    /// Reads a file for a template.
    pub(super) fn file(&self, path: &str) -> Option<String> {
        if self.open_files && Path::new(path).is_absolute() {
            return File::open(path).and_then(read_text).ok();
        }
        let place = inside(&self.paths, &self.task, path).ok()?;
        Root::open(&self.paths.root).and_then(|root| read(&root, &place, Links::Inside)).ok()
    }
}

fn refers_to_secret(text: &str) -> bool {
    text.split("${").skip(1).any(|reference| reference.trim_start().starts_with("secret."))
}

/// Returns the minimum and maximum time for a change to settle.
pub(super) fn waits(shared: &Shared, spec: &Template) -> (Duration, Duration) {
    let settings = &shared.config.templates;
    let own = spec.wait.clone().unwrap_or_default();
    let or = |own: Option<Nanos>, otherwise: Duration| own.map_or(otherwise, Nanos::to_duration);
    let (min, max) = (or(own.min, settings.wait.0), or(own.max, settings.wait.1));
    let bounds = settings.wait_bounds.unwrap_or((Duration::ZERO, Duration::MAX));
    let min = min.clamp(bounds.0, bounds.1);
    (min, max.clamp(bounds.0, bounds.1).max(min))
}
