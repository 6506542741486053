//! Environment variables of the command that formats its output.

use regex::{Captures, Regex};

use super::Function;

pub(super) const COMMAND_FUNCTIONS: &[(&str, Function)] = &[
    ("env", |of| of.answer(of.world.variable(&of.text(0)?).unwrap_or_default().to_owned())),
    ("expandenv", |of| {
        let references = Regex::new(r"\$(?:\{([^}]*)\}|([A-Za-z0-9_]+))").expect("the pattern is valid");
        let value = |reference: &Captures<'_>| {
            let (_, [name]) = reference.extract();
            of.world.variable(name).unwrap_or_default()
        };
        of.answer(references.replace_all(&of.text(0)?, value).into_owned())
    }),
];
