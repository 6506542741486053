//! Templates over a JSON document, for the command line's `-t`.
//!
//! Limits: the functions of Go's text/template, and those of sprig as `sprig_…`.

use gotmpl::{TemplateError, Value};
use serde::{Deserialize, Serialize};

use crate::limits::MAX_LOOPS;
use crate::sprig::sprig_functions;
use crate::template::describe;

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
    execute(template, &gotmpl::to_value(document)?)
}

pub(crate) fn execute(template: &str, document: &Value) -> Result<String, FormatError> {
    let engine = gotmpl::Template::new("").max_range_iters(MAX_LOOPS).funcs(sprig_functions());
    Ok(engine.parse(template)?.execute_to_string(document)?)
}
