//! Templates over a JSON document, for the command line's `-t`.
//!
//! Limits: the functions of Go's text/template, and those of sprig as `sprig_…`.

use std::collections::BTreeMap;
use std::sync::Arc;

use gotmpl::{TemplateError, Value};
use serde::{Deserialize, Serialize};

use crate::sprig;
use crate::template::{MAIN, Template, World, compile, describe};

/// The template cannot be parsed, or the document does not fit it.
#[derive(Debug, thiserror::Error, Serialize, Deserialize)]
#[error("{0}")]
pub struct FormatError(String);

impl From<TemplateError> for FormatError {
    fn from(error: TemplateError) -> Self {
        Self(describe(&error))
    }
}

/// Formats a document in this process, without the limits of a [`crate::Renderer`].
///
/// # Errors
/// See [`FormatError`].
pub fn format(template: &str, document: &serde_json::Value) -> Result<String, FormatError> {
    execute(template, &gotmpl::to_value(document)?, environment())
}

/// Returns the variables of this process, for `sprig_env`.
pub(crate) fn environment() -> BTreeMap<String, String> {
    std::env::vars_os()
        .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()))
        .collect()
}

pub(crate) fn execute(
    text: &str,
    document: &Value,
    env: BTreeMap<String, String>,
) -> Result<String, FormatError> {
    let world = Arc::new(World::of_command(env));
    let template = Template { text: text.to_owned(), ..Template::default() };

    let engine = compile(&template, &world, sprig::command_functions(&world))?;
    Ok(engine.execute_template_to_string(MAIN, document)?)
}
