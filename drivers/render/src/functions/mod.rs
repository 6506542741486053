//! The functions of consul-template.
//!
//! What an operator denies fails with that reason. Functions that run programs or
//! write files do not exist here, whatever the operator allows.

mod consul;
mod data;
mod lists;
mod numbers;
mod places;
mod sources;
mod texts;
mod toml;
mod vault;
mod yaml;

use std::sync::Arc;

use gotmpl::{FuncMap, TemplateError, Value, ValueFunc};

use crate::methods::SCRATCH;
use crate::sprig::{self, bind};
use crate::template::World;

/// Functions of consul-template that fail with a clear message.
pub(crate) const UNSUPPORTED: [&str; 11] = [
    "executeTemplate",
    "exportedServices",
    "importedServices",
    "partitions",
    "peerings",
    "plugin",
    "spew_dump",
    "spew_printf",
    "spew_sdump",
    "spew_sprintf",
    "writeToFile",
];

/// Returns every function.
pub(crate) fn all(world: &Arc<World>, denied: &[String]) -> FuncMap {
    let groups = [
        texts::FUNCTIONS,
        lists::FUNCTIONS,
        numbers::FUNCTIONS,
        data::FUNCTIONS,
        data::ENCODERS,
        sources::FUNCTIONS,
        consul::FUNCTIONS,
        vault::FUNCTIONS,
    ];
    let mut all = sprig::task_functions(world);
    all.extend(bind(world, "", &groups));

    for name in UNSUPPORTED {
        all.insert(name.to_owned(), refused(world, name, "it is not supported"));
    }
    for (name, function) in &mut all {
        if denied.iter().any(|pattern| text::matches_wildcard(pattern, name)) {
            *function = refused(world, name, "the function is disabled on this client");
        }
    }

    let scratch = Value::Map(Arc::new([(SCRATCH.into(), Value::Bool(true))].into()));
    all.insert("scratch".to_owned(), Arc::new(move |_| Ok(scratch.clone())));
    all
}

fn refused(world: &Arc<World>, name: &str, reason: &'static str) -> ValueFunc {
    let (world, name) = (Arc::clone(world), name.to_owned());
    Arc::new(move |_| Err(world.public(TemplateError::Exec(format!("{name}: {reason}")))))
}
