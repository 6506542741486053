//! `operator diagnose`: tests of the network path from this host to each server.

mod checks;
mod report;
mod run;

pub(super) use run::DiagnoseArgs;
