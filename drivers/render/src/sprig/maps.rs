//! Maps, and choices between values.

use std::sync::Arc;

use gotmpl::{TemplateError, Value};

use super::arguments::text_of;
use super::{Arguments, Function};
use crate::go_maps::{Entries, GoMaps};

type SprigResult = Result<Value, TemplateError>;

/// The outcome for a key that both maps of a merge have. An empty value always gives way.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Conflict {
    Keep,
    Overwrite,
}

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("dict", dict),
    ("get", |of| Ok(of.map(0)?.get(of.text(1)?.as_str()).cloned().unwrap_or(Value::String("".into())))),
    ("hasKey", |of| Ok(Value::Bool(of.map(0)?.contains_key(of.text(1)?.as_str())))),
    ("keys", |of| {
        let mut keys = Vec::new();
        for at in 0..of.values.len() {
            keys.extend(of.map(at)?.keys().map(|key| Value::String(Arc::clone(key))));
        }
        Ok(Value::List(keys.into()))
    }),
    ("values", |of| Ok(Value::List(of.map(0)?.values().cloned().collect()))),
    ("pick", |of| chosen(of, true)),
    ("omit", |of| chosen(of, false)),
    ("merge", |of| merge(of, Conflict::Keep)),
    ("mergeOverwrite", |of| merge(of, Conflict::Overwrite)),
    ("set", |of| {
        let (key, value) = (of.text(1)?, of.value(2)?.clone());
        Ok(of.world.maps.update(of.map(0)?, |entries| drop(entries.insert(key.into(), value))))
    }),
    ("unset", |of| {
        let key = of.text(1)?;
        Ok(of.world.maps.update(of.map(0)?, |entries| drop(entries.remove(key.as_str()))))
    }),
    ("pluck", |of| {
        let key = of.text(0)?;
        Ok(Value::List(of.rest(1).iter().filter_map(|map| map.field(&key)).cloned().collect()))
    }),
    ("deepCopy", |of| of.value(0).map(deep_copy)),
    ("deepEqual", |of| Ok(Value::Bool(of.value(0)? == of.value(1)?))),
    ("all", |of| Ok(Value::Bool(of.values.iter().all(Value::is_truthy)))),
    ("any", |of| Ok(Value::Bool(of.values.iter().any(Value::is_truthy)))),
    ("dig", dig),
    ("default", |of| {
        let given = of.values.get(1).filter(|value| value.is_truthy());
        Ok(given.map_or_else(|| of.value(0), Ok)?.clone())
    }),
    ("coalesce", |of| Ok(of.values.iter().find(|value| value.is_truthy()).cloned().unwrap_or(Value::Nil))),
    ("ternary", |of| Ok(of.value(usize::from(!of.value(2)?.is_truthy()))?.clone())),
    ("empty", |of| Ok(Value::Bool(!of.value(0)?.is_truthy()))),
    ("required", |of| match of.value(1)? {
        value if value.is_truthy() => Ok(value.clone()),
        _ => Err(TemplateError::Exec(of.text(0)?)),
    }),
];

fn dict(of: &Arguments<'_>) -> SprigResult {
    let entry =
        |pair: &[Value]| (text_of(&pair[0]).into(), pair.get(1).cloned().unwrap_or(Value::String("".into())));
    Ok(Value::Map(Arc::new(of.values.chunks(2).map(entry).collect())))
}

fn chosen(of: &Arguments<'_>, named: bool) -> SprigResult {
    let names: Vec<String> = of.rest(1).iter().map(text_of).collect();
    let kept = of.map(0)?.iter().filter(|(key, _)| names.iter().any(|name| **name == ***key) == named);
    Ok(Value::Map(Arc::new(kept.map(|(key, value)| (Arc::clone(key), value.clone())).collect())))
}

/// Adds the entries of the further maps to the first, in place. Inner maps are merged too.
pub(crate) fn merge(of: &Arguments<'_>, conflict: Conflict) -> SprigResult {
    let target = of.map(0)?;
    (1..of.values.len())
        .try_fold(of.value(0)?.clone(), |_, at| Ok(merge_into(&of.world.maps, target, of.map(at)?, conflict)))
}

fn merge_into(maps: &GoMaps, target: &Arc<Entries>, source: &Entries, conflict: Conflict) -> Value {
    maps.update(target, |entries| {
        for (key, value) in source {
            let merged = match (entries.get(key), value) {
                (Some(Value::Map(target)), Value::Map(source)) => merge_into(maps, target, source, conflict),
                (Some(present), _) if conflict == Conflict::Keep && present.is_truthy() => continue,
                _ => value.clone(),
            };
            entries.insert(Arc::clone(key), merged);
        }
    })
}

fn deep_copy(value: &Value) -> Value {
    match value {
        Value::List(items) => Value::List(items.iter().map(deep_copy).collect()),
        Value::Map(entries) => Value::Map(Arc::new(
            entries.iter().map(|(key, value)| (Arc::clone(key), deep_copy(value))).collect(),
        )),
        scalar => scalar.clone(),
    }
}

/// `dig "a" "b" DEFAULT MAP`
fn dig(of: &Arguments<'_>) -> SprigResult {
    let count = of.values.len();
    if count < 3 {
        return Err(of.failed("at least a key, a default and a map are needed"));
    }
    let mut found = of.value(count - 1)?;
    for key in &of.values[..count - 2] {
        match found.field(&text_of(key)) {
            Some(value) => found = value,
            None => return Ok(of.value(count - 2)?.clone()),
        }
    }
    Ok(found.clone())
}
