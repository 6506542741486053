//! Tests of the public interface: recorded jobs, limits, diagnostics.

#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the tests read recorded files and the clock; the library does not"
)]

mod claims;
mod diagnostics;
mod expressions;
mod gangs;
mod golden;
mod hostile;
mod json_form;
mod keys;
mod language;
mod layout;
mod meaning;
mod mesh;
mod reference;
mod replay;
mod round_trip;
mod variable_values;
mod verdicts;
mod written;
