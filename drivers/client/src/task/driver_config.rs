//! Evaluation of a task's `config` block, whose strings are HCL templates.

use std::collections::BTreeMap;
use std::{io, thread};

use driver::ConfigMap;
use hcl2::driver_config::{STACK_BYTES, Variables, interpolate};
use hcl2::limits::LimitError;
use serde_json::Value;

use super::interpolate::Scope;

/// An error from evaluating a `config` block.
#[derive(Debug, thiserror::Error)]
pub(crate) enum EvaluateError {
    #[error(transparent)]
    Limit(#[from] LimitError),
    #[error(transparent)]
    Thread(#[from] io::Error),
    #[error("the evaluator panicked")]
    Panicked,
}

/// Replaces the references and expressions in a block.
pub(super) fn evaluate(config: &mut ConfigMap, scope: &Scope<'_>) -> Result<(), EvaluateError> {
    if !config.values().any(has_brace) {
        return Ok(());
    }

    // A deeply nested expression would overflow the stack of the runtime's threads.
    thread::scope(|threads| {
        let builder = thread::Builder::new().stack_size(STACK_BYTES);
        let evaluator = builder.spawn_scoped(threads, move || interpolate(config.values_mut(), scope))?;
        Ok(evaluator.join().map_err(|_| EvaluateError::Panicked)??)
    })
}

fn has_brace(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains('{'),
        Value::Array(items) => items.iter().any(has_brace),
        Value::Object(entries) => entries.iter().any(|(key, entry)| key.contains('{') || has_brace(entry)),
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}

impl Variables for Scope<'_> {
    fn get(&self, reference: &str) -> Option<String> {
        self.lookup(reference)
    }

    fn environment(&self) -> &BTreeMap<String, String> {
        self.env
    }

    fn all(&self) -> BTreeMap<String, String> {
        let mut all = self.with_node(self.env.clone());
        all.extend(self.secrets.iter().map(|(name, value)| (format!("secret.{name}"), value.clone())));
        all
    }
}
