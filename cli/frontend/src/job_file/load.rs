//! Reading and parsing a job file.
//!
//! Purpose: path or stdin, variables from flags, files and `NOMAD_VAR_*`, and the text that is sent along.
//! Limits: the job file and each variables file may have as many bytes as the parser reads.

use std::collections::BTreeSet;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use api::{Client, Submission};
use hcl2::diagnostic::{Diagnostics, RenderStyle};
use hcl2::limits::Limits;
use hcl2::source::{Format, Source};
use hcl2::variables::{Inputs, SuppliedVariables};
use serde_json::Value;

use super::JobFileArgs;
use super::files::LocalFiles;
use crate::format::ibytes;
use crate::{CommandError, Context, Environment, ErrorKind, GlobalArgs};

/// A job file that was accepted.
#[derive(Clone, Debug)]
pub struct JobFile {
    /// The job as the API takes it.
    pub job: Value,
    /// The text it was made from.
    pub submission: Submission,
    /// Warnings about it, one line each.
    pub warnings: Vec<String>,
    /// The variables that it took from flags and the environment.
    pub supplied: SuppliedVariables,
}

impl JobFile {
    /// Reads the job file at `path`; `-` is stdin.
    pub fn load(
        path: &str,
        args: &JobFileArgs,
        global: &GlobalArgs,
        context: &Context<'_>,
    ) -> Result<JobFile, CommandError> {
        JobFile::load_tracked(path, args, global, context, &mut BTreeSet::new())
    }

    /// Like [`JobFile::load`], and adds the paths that functions such as `file()` look at to `accessed`, even if it fails.
    pub fn load_tracked(
        path: &str,
        args: &JobFileArgs,
        global: &GlobalArgs,
        context: &Context<'_>,
        accessed: &mut BTreeSet<PathBuf>,
    ) -> Result<JobFile, CommandError> {
        Self::parse(path, read_source(path, context)?, args, global, context, accessed)
    }

    /// Like [`JobFile::load`], but recognizes the API's JSON by itself, for commands whose `-json` selects the output.
    pub fn load_any_format(
        path: &str,
        args: &JobFileArgs,
        global: &GlobalArgs,
        context: &Context<'_>,
    ) -> Result<JobFile, CommandError> {
        let text = read_source(path, context)?;
        let args = JobFileArgs { json: is_api_json(&text), ..args.clone() };
        Self::parse(path, text, &args, global, context, &mut BTreeSet::new())
    }

    fn parse(
        path: &str,
        text: String,
        args: &JobFileArgs,
        global: &GlobalArgs,
        context: &Context<'_>,
        accessed: &mut BTreeSet<PathBuf>,
    ) -> Result<JobFile, CommandError> {
        let var_files =
            args.var_files.iter().map(|path| read_variables(path)).collect::<Result<Vec<_>, _>>()?;
        let vars = variable_flags(&args.vars)?;
        let var_texts: Vec<String> = var_files.iter().map(|file| file.text.clone()).collect();
        let inputs = Inputs {
            vars,
            var_files,
            env_vars: environment_variables(context.env),
            strict: args.hcl2_strict,
            shared: args.shares_variables,
            seed: seed()?,
        };
        let format = if args.json { Format::ApiJson } else { Format::Hcl };
        let source = Source { file_name: path.to_owned(), text: text.clone(), format };
        let files = LocalFiles::new(context.env);
        let style = if context.colour(global) { RenderStyle::Coloured } else { RenderStyle::Plain };
        let parsed = jobspec::parse(source, &inputs, Some(&files), jobspec::Limits::own());
        accessed.extend(files.accessed.take());
        let parsed = parsed.map_err(|found| refused(path, args.json, &found, style))?;
        let (mut job, warnings) = (parsed.job.to_json(), parsed.warning_lines().collect());
        let submission = submission(text, args.json, var_texts, &parsed.supplied);
        if let Some(namespace) = &args.vault_namespace {
            job["VaultNamespace"] = Value::String(namespace.clone());
        }
        Ok(JobFile { job, submission, warnings, supplied: parsed.supplied })
    }

    /// Fails as [`JobFile::load`] would if `path` names no file. The file is not opened, since a pipe can be read only once.
    pub fn require(path: &str, context: &Context<'_>) -> Result<(), CommandError> {
        if path == "-" || Path::new(path).exists() {
            return Ok(());
        }
        read_source(path, context).map(drop)
    }

    /// Returns a text field of the job.
    #[must_use]
    pub fn text(&self, field: &str) -> Option<&str> {
        self.job.get(field).and_then(Value::as_str).filter(|text| !text.is_empty())
    }

    /// Returns the client for the region and namespace that the job names.
    #[must_use]
    pub fn scope(&self, client: &Client) -> Client {
        client.scoped(self.text("Region"), self.text("Namespace"))
    }
}

/// Tells the API's JSON from HCL, whose own JSON syntax has the key `job` in lower case.
fn is_api_json(text: &str) -> bool {
    let text = text.trim_start_matches('\u{feff}').trim_start();
    text.starts_with('{') && !serde_json::from_str::<Value>(text).is_ok_and(|json| json.get("job").is_some())
}

/// Makes what is sent along with the job: its text, and what its variables were given.
fn submission(
    source: String,
    json: bool,
    mut variables: Vec<String>,
    supplied: &SuppliedVariables,
) -> Submission {
    variables.extend(supplied.complex.iter().map(|(name, value)| format!("{name} = {value}")));
    Submission {
        source,
        format: if json { "json" } else { "hcl2" }.to_owned(),
        variable_flags: supplied.simple.clone(),
        variables: variables.join("\n"),
    }
}

/// Returns how many bytes a job or variables file may have.
fn max_file() -> u64 {
    Limits::own().source_bytes as u64
}

fn failed(text: impl std::fmt::Display) -> CommandError {
    CommandError::invalid(format!("Error getting job struct: {text}"))
}

/// Words a refused file: Nomad's lines first, then the excerpts.
fn refused(path: &str, json: bool, found: &Diagnostics, style: RenderStyle) -> CommandError {
    let what = if json {
        "Failed to parse JSON job: ".to_owned()
    } else {
        format!("Error parsing job file from {path}:\n")
    };
    failed(format!("{what}{}\n\n{}", found.to_one_line(), found.to_rich_text(style)))
}

fn read_source(path: &str, context: &Context<'_>) -> Result<String, CommandError> {
    let unreadable = |reason: String| {
        failed(format!("Error getting jobfile from {path:?}: {reason}")).of_kind(ErrorKind::Io)
    };
    if path.contains("://") {
        return Err(unreadable("only paths and - are read; download the file first".to_owned()));
    }
    let bytes = if path == "-" {
        context.ui.read_input(max_file()).map_err(|error| unreadable(error.to_string()))?
    } else {
        read_file(Path::new(path)).map_err(unreadable)?
    };
    hcl1::decode(bytes).map_err(|error| unreadable(error.to_string()))
}

fn read_variables(path: &Path) -> Result<Source, CommandError> {
    let name = path.to_string_lossy().into_owned();
    let unreadable = |reason: String| {
        failed(format!("Error reading variables file {name:?}: {reason}")).of_kind(ErrorKind::Io)
    };
    let bytes = read_file(path).map_err(unreadable)?;
    let text = hcl1::decode(bytes).map_err(|error| unreadable(error.to_string()))?;
    Ok(Source { file_name: name, text, format: Format::Hcl })
}

fn read_file(path: &Path) -> Result<Vec<u8>, String> {
    let open = |error: std::io::Error| match error.kind() {
        std::io::ErrorKind::NotFound => format!("open {}: no such file or directory", path.display()),
        _ => format!("open {}: {error}", path.display()),
    };
    let file = std::fs::File::open(path).map_err(open)?;
    let mut bytes = Vec::new();
    let limit = max_file();
    file.take(limit + 1)
        .read_to_end(&mut bytes)
        .map_err(|error| format!("read {}: {error}", path.display()))?;
    if bytes.len() as u64 > limit {
        return Err(format!("{} is larger than {limit} bytes ({})", path.display(), ibytes(limit)));
    }
    Ok(bytes)
}

fn variable_flags(flags: &[String]) -> Result<Vec<(String, String)>, CommandError> {
    let split = |flag: &String| match flag.split_once('=') {
        Some((name, value)) if !name.is_empty() => Ok((name.to_owned(), value.to_owned())),
        _ => {
            Err(failed(format!("invalid -var value {flag:?}: expected key=value")).of_kind(ErrorKind::Usage))
        }
    };
    flags.iter().map(split).collect()
}

fn environment_variables(env: &Environment) -> Vec<(String, String)> {
    let named = |(name, value): (&str, &str)| {
        name.strip_prefix("NOMAD_VAR_").map(|name| (name.to_owned(), value.to_owned()))
    };
    env.iter().filter_map(named).collect()
}

/// Draws the seed of `uuidv4` and `bcrypt`.
fn seed() -> Result<[u8; 32], CommandError> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed).map_err(|error| failed(format!("cannot draw random numbers: {error}")))?;
    Ok(seed)
}
