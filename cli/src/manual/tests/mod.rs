//! Tests of the manual: its pages against the code, `help`, and the layout.
//!
//! With `UPDATE_DOCS=1`, stale generated pages are rewritten instead of failing.

mod generated;
mod help;
mod layout;
mod names;
