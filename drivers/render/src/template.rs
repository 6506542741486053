//! Rendering a template with what is known.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use gotmpl::{FuncMap, TemplateError, Value};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::builtins::{self, Builtins};
use crate::go_maps::GoMaps;
use crate::kinds::Kinds;
use crate::limits::{Limit, MAX_LOOPS, MAX_MESSAGE, MAX_TEXT};
use crate::need::{Need, NeedValue};
use crate::query::{ConsulEndpoint, VaultOperation};
use crate::records::Records;
use crate::scalars::Scalars;
use crate::sprig::{Arguments, bind};
use crate::{functions, methods, syntax};

/// The name of a template's own tree, beside those that it defines.
pub(crate) const MAIN: &str = "template";

/// A template.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Template {
    /// Its text.
    pub text: String,
    /// Opens an action; `{{` when empty.
    pub left: String,
    /// Closes an action; `}}` when empty.
    pub right: String,
    /// Fails when a map has no such key.
    pub error_on_missing_key: bool,
    /// The file that it is rendered to; `pkiCert` issues one certificate for each.
    pub destination: String,
}

/// Everything that the templates of a task can see.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inputs {
    /// The task's environment.
    pub env: Arc<BTreeMap<String, String>>,
    /// The variables of the environment that hold a token or another secret. A template waits for one that `env` lacks.
    pub secret_variables: Arc<BTreeSet<String>>,
    /// The data that has been fetched so far.
    pub answers: Arc<BTreeMap<Need, NeedValue>>,
    /// The functions that templates may not call.
    pub denied: Vec<String>,
}

/// The result of a rendering.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rendered {
    /// The text, for [`crate::to_bytes`]; only worth something when nothing is unknown or missing.
    pub text: String,
    /// Everything that was read.
    pub needs: BTreeSet<Need>,
    /// The needs that have no answer yet: resolve them, then render again.
    pub unknown: BTreeSet<Need>,
    /// The needs that are required but do not exist.
    pub missing: BTreeSet<Need>,
}

impl Rendered {
    /// Estimates the bytes of memory that it takes.
    #[must_use]
    pub fn size(&self) -> usize {
        let needs = self.needs.iter().chain(&self.unknown).chain(&self.missing);
        self.text.len() + needs.map(Need::size).sum::<usize>()
    }
}

/// An error from rendering a template.
#[derive(Debug, thiserror::Error, Serialize, Deserialize)]
pub enum RenderError {
    /// It is no template, or what it reads does not fit it.
    #[error("line {line}: {problem}")]
    Template {
        /// The line of the template that cannot be done.
        line: usize,
        /// A description of the problem.
        problem: String,
    },
    /// It exceeds a limit.
    #[error(transparent)]
    Limit(#[from] Limit),
}

/// The state that the functions of one rendering share.
#[derive(Default)]
pub(crate) struct World {
    pub(crate) env: Arc<BTreeMap<String, String>>,
    answers: Arc<BTreeMap<Need, NeedValue>>,
    read: Mutex<Read>,
    pub(crate) scratch: Mutex<BTreeMap<Arc<str>, Value>>,
    pub(crate) kinds: Kinds,
    pub(crate) records: Records,
    pub(crate) maps: GoMaps,
    pub(crate) scalars: Scalars,
    pub(crate) builtins: Builtins,
    /// Whether this formats the output of a command, where fields may be null or unknown.
    pub(crate) is_command: bool,
    pub(crate) destination: String,
    secret_variables: Arc<BTreeSet<String>>,
    /// Whether one of them was read.
    read_secret_variable: AtomicBool,
    /// Whether the error that ended the rendering is known to quote no data.
    error_is_public: AtomicBool,
    pub(crate) error_on_missing_key: bool,
    /// The line that runs.
    pub(crate) line: AtomicUsize,
}

#[derive(Default)]
struct Read {
    needs: BTreeSet<Need>,
    unknown: BTreeSet<Need>,
    missing: BTreeSet<Need>,
}

impl World {
    /// Makes the state for formatting the output of a command.
    pub(crate) fn of_command(env: BTreeMap<String, String>) -> Self {
        Self { env: Arc::new(env), is_command: true, ..Self::default() }
    }

    /// Returns a variable of the environment.
    pub(crate) fn variable(&self, name: &str) -> Option<&str> {
        if self.secret_variables.contains(name) {
            self.read_secret_variable.store(true, Ordering::Relaxed);
            if !self.env.contains_key(name) {
                self.miss(Need::Env(name.to_owned()));
            }
        }
        self.env.get(name).map(String::as_str)
    }

    /// Returns what is known of a need, and remembers that it was read.
    pub(crate) fn answer(&self, need: Need) -> Option<&NeedValue> {
        let answer = self.answers.get(&need);
        let mut read = self.read.lock();
        if answer.is_none() {
            read.unknown.insert(need.clone());
        }
        read.needs.insert(need);
        answer
    }

    /// Returns the response of Consul or Vault. Without one the template has to wait.
    pub(crate) fn response(
        &self,
        of: &Arguments<'_>,
        need: &Need,
    ) -> Result<Option<&serde_json::Value>, TemplateError> {
        if self.is_premature(need) {
            return Ok(None);
        }
        match self.answer(need.clone()) {
            Some(NeedValue::Json(response)) => return Ok(Some(response)),
            Some(NeedValue::Refused(reason)) => return Err(self.public(of.failed(reason))),
            Some(_) => self.miss(need.clone()),
            None => {}
        }
        Ok(None)
    }

    /// Whether a new request to Vault has to wait for a later pass: its arguments, or the branch that it is in, may come
    /// from a placeholder, and it would create a credential that nobody uses. Reads do not wait for each other.
    fn is_premature(&self, need: &Need) -> bool {
        if !matches!(need, Need::Vault(_)) || self.answers.contains_key(need) {
            return false;
        }
        let reads =
            |need: &Need| matches!(need, Need::Vault(query) if query.operation == VaultOperation::Read);
        let read = self.read.lock();
        read.unknown.iter().chain(&read.missing).any(|open| !reads(need) || !reads(open))
    }

    /// Marks an error that quotes no data, and so can be shown even if the template reads secrets.
    pub(crate) fn public(&self, error: TemplateError) -> TemplateError {
        self.error_is_public.store(true, Ordering::Relaxed);
        error
    }

    /// Whether nil passes for an empty argument. It stands in for data that has not arrived, and the template has to run
    /// on to name all that it needs.
    pub(crate) fn tolerates_nil(&self) -> bool {
        let read = self.read.lock();
        self.is_command || !read.unknown.is_empty() || !read.missing.is_empty()
    }

    /// Remembers that something must be there.
    pub(crate) fn miss(&self, need: Need) {
        self.read.lock().missing.insert(need);
    }
}

/// Renders a template in this process, without a limit on memory, stack or time. Use [`crate::Renderer`] for those of users.
///
/// # Errors
/// What is wrong with the template, with its line. What it tripped over because something is not known yet is no error.
pub fn render(template: &Template, inputs: &Inputs) -> Result<Rendered, RenderError> {
    let world = Arc::new(World {
        env: Arc::clone(&inputs.env),
        answers: Arc::clone(&inputs.answers),
        destination: template.destination.clone(),
        secret_variables: Arc::clone(&inputs.secret_variables),
        error_on_missing_key: template.error_on_missing_key,
        line: AtomicUsize::new(1),
        ..World::default()
    });
    let result = execute(template, &world, &inputs.denied);
    let read = std::mem::take(&mut *world.read.lock());
    let complete = read.unknown.is_empty() && read.missing.is_empty();
    let text = match result {
        Ok(text) => text,
        Err(gotmpl::TemplateError::Write) => return Err(Limit::Text.into()),
        // The functions answered with nothing: what came of that means nothing.
        Err(error) if !complete && !is_syntax(&error) => String::new(),
        Err(error) => {
            let read_secret =
                read.needs.iter().any(is_secret) || world.read_secret_variable.load(Ordering::Relaxed);
            let may_leak = read_secret && !world.error_is_public.load(Ordering::Relaxed);
            let error = if may_leak { withhold(error, template) } else { error };
            return Err(explain(error, world.line.load(Ordering::Relaxed)));
        }
    };
    Ok(Rendered { text, needs: read.needs, unknown: read.unknown, missing: read.missing })
}

fn is_secret(need: &Need) -> bool {
    matches!(need, Need::Vault(_) | Need::Variable(_))
        || matches!(need, Need::Consul(query) if query.endpoint == ConsulEndpoint::CaLeaf)
        || matches!(need, Need::File(path) if path.split('/').any(|part| part == "secrets"))
}

/// Reduces an error to the name of its function: the rest may quote a secret, in any encoding.
fn withhold(error: TemplateError, template: &Template) -> TemplateError {
    let problem = match &error {
        TemplateError::Exec(problem) => problem.clone(),
        TemplateError::MissingKey { .. }
        | TemplateError::UndefinedFunction(_)
        | TemplateError::UndefinedTemplate(_)
        | TemplateError::UndefinedVariable(_)
        | TemplateError::NotIterable(_)
        | TemplateError::RangeIterLimit
        | TemplateError::RecursionLimit
        | TemplateError::ArgCount { .. }
        | TemplateError::IndexOutOfRange { .. } => return error,
        other => other.to_string(),
    };
    let function = problem.split_once(": ").map(|(name, _)| name).filter(|name| template.text.contains(name));
    let function = function.unwrap_or("an action");
    TemplateError::Exec(format!(
        "{function} failed (details are withheld because the template reads secrets)"
    ))
}

fn is_syntax(error: &gotmpl::TemplateError) -> bool {
    matches!(error, gotmpl::TemplateError::Parse { .. } | gotmpl::TemplateError::Lex { .. })
}

/// Says what is wrong, and where.
fn explain(error: gotmpl::TemplateError, line: usize) -> RenderError {
    use gotmpl::TemplateError::{Exec, Lex, Parse, UndefinedFunction};
    let (line, mut problem) = match error {
        Parse { line, message, .. } | Lex { line, message, .. } => (line, message),
        Exec(problem) => (line, problem),
        UndefinedFunction(name) => (line, format!("function {name:?} is not defined")),
        other => (line, describe(&other)),
    };
    problem.truncate(problem.floor_char_boundary(MAX_MESSAGE));
    RenderError::Template { line, problem }
}

/// Words an error of the engine, which does not say how high its limits are.
pub(crate) fn describe(error: &TemplateError) -> String {
    match error {
        TemplateError::RangeIterLimit => Limit::Loops.to_string(),
        TemplateError::RecursionLimit => Limit::Recursion.to_string(),
        other => other.to_string(),
    }
}

fn execute(template: &Template, world: &Arc<World>, denied: &[String]) -> gotmpl::Result<String> {
    let engine = compile(template, world, functions::all(world, denied))?;
    let no_data = Value::Map(Arc::default());
    world.kinds.add(no_data.clone(), Vec::new(), Some(Value::Nil));

    let mut text = Bounded(String::new());
    engine.execute_template_fmt(&mut text, MAIN, &no_data)?;
    Ok(text.0)
}

/// Prepares a template to run as [`MAIN`].
pub(crate) fn compile(
    template: &Template,
    world: &Arc<World>,
    functions: FuncMap,
) -> gotmpl::Result<gotmpl::Template> {
    let (mut main, defined) = syntax::parse(template)?;
    methods::rewrite(&mut main);

    let mut engine = gotmpl::Template::new(MAIN)
        .max_range_iters(MAX_LOOPS)
        .funcs(functions)
        .funcs(bind(world, "", &[builtins::FUNCTIONS, methods::FUNCTIONS]))
        .add_parse_tree(MAIN, main);
    for mut define in defined {
        methods::rewrite(&mut define.body);
        engine = engine.add_parse_tree(&define.name, define.body);
    }
    Ok(engine)
}

/// A text that takes no more than [`MAX_TEXT`].
struct Bounded(String);

impl std::fmt::Write for Bounded {
    fn write_str(&mut self, text: &str) -> std::fmt::Result {
        if self.0.len() + text.len() > MAX_TEXT {
            return Err(std::fmt::Error);
        }
        self.0.push_str(text);
        Ok(())
    }
}
