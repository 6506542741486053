//! The names of all functions, for checking a template without rendering it.

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use crate::{functions, sprig};

/// The functions of Go's text/template, which the engine does not list.
const BUILT_IN: [&str; 19] = [
    "and", "call", "eq", "ge", "gt", "html", "index", "js", "le", "len", "lt", "ne", "not", "or", "print",
    "printf", "println", "slice", "urlquery",
];

static NAMES: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
    functions::all(&Arc::default(), &[]).into_keys().chain(BUILT_IN.map(str::to_owned)).collect()
});

/// Returns the names of all functions, the unsupported ones included.
pub fn function_names() -> impl Iterator<Item = &'static str> {
    NAMES.iter().map(String::as_str)
}

/// Returns the names of the functions that a command's `-t` has besides Go's own.
pub fn command_function_names() -> impl Iterator<Item = String> {
    sprig::command_functions(&Arc::default()).into_keys()
}

/// The result of looking up a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FunctionSupport {
    /// It works, unless a client denies it.
    Supported,
    /// Nomad has it, but a call fails here.
    Unsupported,
    /// There is no such function.
    Unknown {
        /// A function with a similar name.
        suggestion: Option<&'static str>,
    },
}

impl FunctionSupport {
    /// Looks up a function by its name.
    #[must_use]
    pub fn of(name: &str) -> Self {
        if functions::UNSUPPORTED.contains(&name) {
            Self::Unsupported
        } else if NAMES.contains(name) {
            Self::Supported
        } else {
            let prefixed = NAMES.get(&format!("sprig_{name}")).map(String::as_str);
            Self::Unknown {
                suggestion: prefixed.or_else(|| text::nearest_name(name, NAMES.iter().map(String::as_str))),
            }
        }
    }
}
