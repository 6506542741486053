//! The functions of sprig, named `sprig_…`.
//!
//! Limits: no `getHostByName`. A function fails where sprig would return the text of an error as its result. A text that a
//! function makes has at most 16 MiB.

mod arguments;
mod certificates;
mod convert;
mod crypto;
mod dates;
mod environment;
mod lists;
mod maps;
mod master_password;
mod numbers;
mod paths;
mod random;
#[cfg(test)]
mod tests;
mod texts;
mod versions;

use std::sync::Arc;

use gotmpl::{FuncMap, Value};

use crate::template::World;
use arguments::text_of;
pub(super) use arguments::{Arguments, Function, float_of, int_of};
pub(super) use convert::{base64_decode, escape_html, go_type, json};
pub(super) use dates::{json_method, time_method};
pub(super) use maps::{Conflict, merge};
pub(super) use versions::version_method;

type Group = &'static [(&'static str, Function)];

const PREFIX: &str = "sprig_";

const GROUPS: &[Group] = &[
    certificates::FUNCTIONS,
    convert::FUNCTIONS,
    crypto::FUNCTIONS,
    dates::FUNCTIONS,
    lists::FUNCTIONS,
    maps::FUNCTIONS,
    numbers::FUNCTIONS,
    paths::FUNCTIONS,
    random::FUNCTIONS,
    texts::FUNCTIONS,
    versions::FUNCTIONS,
];

/// Functions that Nomad offers to `-t`, but not to tasks.
const COMMAND_GROUPS: &[Group] =
    &[dates::COMMAND_FUNCTIONS, environment::COMMAND_FUNCTIONS, random::COMMAND_FUNCTIONS];

/// Other names of functions.
const ALIASES: &[(&str, &str)] = &[
    ("date_in_zone", "dateInZone"),
    ("date_modify", "dateModify"),
    ("int64", "int"),
    ("mustAppend", "append"),
    ("mustChunk", "chunk"),
    ("mustCompact", "compact"),
    ("mustDeepCopy", "deepCopy"),
    ("mustFirst", "first"),
    ("mustHas", "has"),
    ("mustInitial", "initial"),
    ("mustLast", "last"),
    ("mustMerge", "merge"),
    ("mustMergeOverwrite", "mergeOverwrite"),
    ("mustPrepend", "prepend"),
    ("mustPush", "append"),
    ("mustRegexFind", "regexFind"),
    ("mustRegexFindAll", "regexFindAll"),
    ("mustRegexMatch", "regexMatch"),
    ("mustRegexReplaceAll", "regexReplaceAll"),
    ("mustRegexReplaceAllLiteral", "regexReplaceAllLiteral"),
    ("mustRegexSplit", "regexSplit"),
    ("mustRest", "rest"),
    ("mustReverse", "reverse"),
    ("mustSlice", "slice"),
    ("mustToJson", "toJson"),
    ("mustToPrettyJson", "toPrettyJson"),
    ("mustToRawJson", "toRawJson"),
    ("mustUniq", "uniq"),
    ("mustWithout", "without"),
    ("must_date_modify", "mustDateModify"),
    ("osBase", "base"),
    ("osClean", "clean"),
    ("osDir", "dir"),
    ("osExt", "ext"),
    ("osIsAbs", "isAbs"),
    ("push", "append"),
    ("trimall", "trimAll"),
    ("typeIsLike", "typeIs"),
];

/// Returns the functions for the templates of tasks.
pub(crate) fn task_functions(world: &Arc<World>) -> FuncMap {
    with_aliases(bind(world, PREFIX, GROUPS))
}

/// Returns the functions for the output of commands.
pub(crate) fn command_functions(world: &Arc<World>) -> FuncMap {
    with_aliases(bind(world, PREFIX, &[GROUPS, COMMAND_GROUPS].concat()))
}

/// Binds functions to a rendering.
pub(crate) fn bind(world: &Arc<World>, prefix: &str, groups: &[Group]) -> FuncMap {
    let mut functions = FuncMap::new();
    for (name, function) in groups.concat() {
        let (world, name) = (Arc::clone(world), format!("{prefix}{name}"));
        functions.insert(
            name.clone(),
            Arc::new(move |values: &[Value]| function(&Arguments { world: &world, name: &name, values })),
        );
    }
    functions
}

fn with_aliases(mut functions: FuncMap) -> FuncMap {
    for (alias, name) in ALIASES {
        if let Some(function) = functions.get(&format!("{PREFIX}{name}")).cloned() {
            functions.insert(format!("{PREFIX}{alias}"), function);
        }
    }
    functions
}
