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

use crate::methods::{self, SCRATCH};
use crate::sprig::{Arguments, Function, sprig_functions};
use crate::template::World;

/// Functions of consul-template that fail with a clear message.
const UNSUPPORTED: [&str; 11] = [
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
    let mut all = sprig_functions();
    let groups: [&[(&'static str, Function)]; 4] =
        [&texts::FUNCTIONS, &lists::FUNCTIONS, &numbers::FUNCTIONS, &data::FUNCTIONS];
    for (name, function) in groups.into_iter().flatten().copied() {
        all.insert(name.to_owned(), Arc::new(move |values| function(&Arguments { name, values })));
    }
    let groups: [&[(&'static str, sources::Source)]; 4] =
        [&sources::FUNCTIONS, &consul::FUNCTIONS, &vault::FUNCTIONS, &data::ENCODERS];
    for (name, function) in groups.into_iter().flatten().copied() {
        let world = Arc::clone(world);
        all.insert(name.to_owned(), Arc::new(move |values| function(&world, &Arguments { name, values })));
    }
    for name in UNSUPPORTED {
        all.insert(name.to_owned(), refused(world, name, "it is not supported"));
    }
    for name in denied {
        all.insert(name.clone(), refused(world, name, "the function is disabled on this client"));
    }
    for (name, function) in methods::FUNCTIONS {
        let world = Arc::clone(world);
        all.insert(name.to_owned(), Arc::new(move |values| function(&world, values)));
    }
    let own = Arc::clone(world);
    all.insert("index".to_owned(), Arc::new(move |values| index(&own, values)));
    let scratch = Value::Map(Arc::new([(SCRATCH.into(), Value::Bool(true))].into()));
    all.insert("scratch".to_owned(), Arc::new(move |_| Ok(scratch.clone())));
    all
}

/// As the engine's own, but for items of variables: a missing one is empty.
fn index(world: &World, values: &[Value]) -> Result<Value, TemplateError> {
    let Some((value, keys)) = values.split_first() else {
        return Err(TemplateError::ArgCount { name: "index".to_owned(), expected: 1, got: 0 });
    };
    keys.iter().try_fold(value.clone(), |value, key| {
        let found = match (&value, key) {
            // The engine's maps have only strings as keys, also that of `byPort`.
            (Value::Map(_), Value::Int(_) | Value::Uint(_)) => {
                value.index(&Value::String(key.to_string().into()))?
            }
            _ => value.index(key)?,
        };
        Ok(if found == Value::Nil { world.missing_entry(&value).unwrap_or(found) } else { found })
    })
}

fn refused(world: &Arc<World>, name: &str, reason: &'static str) -> ValueFunc {
    let (world, name) = (Arc::clone(world), name.to_owned());
    Arc::new(move |_| Err(world.public(TemplateError::Exec(format!("{name}: {reason}")))))
}
