//! Lists and maps.

use std::collections::BTreeMap;
use std::sync::Arc;

use gotmpl::{TemplateError, Value};

use crate::go_maps::Entries;
use crate::sprig::{Arguments, Conflict, Function, merge};

/// Longest list that `loop` makes.
const MAX_LOOP: i64 = 1_000_000;
/// Deepest map that `explode` makes.
const MAX_DEPTH: usize = 100;

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("byKey", by_key),
    ("byMeta", by_meta),
    ("byPort", |of| Ok(grouped(of, of.list(0)?.iter().map(|service| (field(service, "Port"), service))))),
    ("byTag", by_tag),
    ("contains", |of| Ok(Value::Bool(holds(of.value(1)?, of.value(0)?)))),
    ("containsAll", |of| found(of, |missing, _| !missing)),
    ("containsAny", |of| found(of, |_, present| present)),
    ("containsNone", |of| found(of, |_, present| !present)),
    ("containsNotAll", |of| found(of, |missing, _| missing)),
    ("explode", |of| {
        let value = |pair: &Value| pair.field("Value").cloned().unwrap_or(Value::Nil);
        explode(of, of.list(0)?.iter().map(|pair| (field(pair, "Key"), value(pair))))
    }),
    ("explodeMap", |of| explode(of, of.map(0)?.iter().map(|(key, value)| (key.to_string(), value.clone())))),
    ("in", |of| Ok(Value::Bool(holds(of.value(0)?, of.value(1)?)))),
    ("loop", |of| {
        let (start, end) = if of.values.len() > 1 { (of.int(0)?, of.int(1)?) } else { (0, of.int(0)?) };
        if end.saturating_sub(start) > MAX_LOOP {
            return Err(of.failed(format!("more than {MAX_LOOP} passes")));
        }
        Ok(Value::List((start..end).map(Value::Int).collect()))
    }),
    ("mergeMap", |of| merge(of, Conflict::Keep)),
    ("mergeMapWithOverride", |of| merge(of, Conflict::Overwrite)),
];

/// Whether a list has an item, or a text a part.
fn holds(within: &Value, wanted: &Value) -> bool {
    match (within, wanted) {
        (Value::List(items), wanted) => items.contains(wanted),
        (Value::String(text), Value::String(part)) => text.contains(&**part),
        _ => false,
    }
}

/// Looks for the values of the first list in the second: whether one is missing, whether one is there.
fn found(of: &Arguments<'_>, judge: fn(bool, bool) -> bool) -> Result<Value, TemplateError> {
    let (wanted, within) = (of.list(0)?, of.value(1)?);
    let there = wanted.iter().filter(|value| holds(within, value)).count();
    Ok(Value::Bool(judge(there < wanted.len(), there > 0)))
}

/// A field as text; empty if there is none.
fn field(value: &Value, name: &str) -> String {
    value.field(name).map(ToString::to_string).unwrap_or_default()
}

fn grouped<'a>(of: &Arguments<'_>, members: impl IntoIterator<Item = (String, &'a Value)>) -> Value {
    let mut groups: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    for (name, member) in members {
        groups.entry(name).or_default().push(member.clone());
    }
    let groups = groups.into_iter().map(|(name, group)| (name.into(), Value::List(group.into())));
    of.world.maps.typed(groups.collect(), Value::List([].into()))
}

fn by_tag(of: &Arguments<'_>) -> Result<Value, TemplateError> {
    let mut members = Vec::new();
    for service in of.list(0)? {
        if let Some(Value::List(tags)) = service.field("Tags") {
            members.extend(tags.iter().map(|tag| (tag.to_string(), service)));
        }
    }
    Ok(grouped(of, members))
}

/// Groups services by the values of metadata keys: `"zone,rank|int"` gives names such as `west_00007`.
fn by_meta(of: &Arguments<'_>) -> Result<Value, TemplateError> {
    let keys = of.text(0)?;
    let mut members = Vec::new();
    for service in of.list(1)? {
        let meta =
            |key: &str| Some(field(service.field("ServiceMeta")?, key)).filter(|value| !value.is_empty());
        let part = |key: &str| match key.strip_suffix("|int") {
            Some(key) => meta(key)
                .map_or(Ok(0), |value| value.parse::<i64>())
                .map(|number| format!("{number:05}"))
                .map_err(|_| of.failed(format!("the value of {key:?} is not a number"))),
            None => Ok(meta(key).unwrap_or_else(|| format!("_no_{key}_"))),
        };
        let name = keys.split(',').map(part).collect::<Result<Vec<_>, _>>()?.join("_");
        members.push((
            name.replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '-', "_"),
            service,
        ));
    }
    Ok(grouped(of, members))
}

/// Groups the pairs of `tree` by their first folder, which is removed from their keys.
fn by_key(of: &Arguments<'_>) -> Result<Value, TemplateError> {
    let mut folders: BTreeMap<Arc<str>, Entries> = BTreeMap::new();
    for pair in of.list(0)? {
        if let (Value::Map(fields), Some((folder, key))) = (pair, field(pair, "Key").split_once('/')) {
            let mut fields = Entries::clone(fields);
            fields.insert("Key".into(), Value::String(key.into()));
            folders.entry(folder.into()).or_default().insert(key.into(), Value::Map(Arc::new(fields)));
        }
    }
    let folders = folders.into_iter().map(|(name, pairs)| (name, Value::Map(Arc::new(pairs))));
    Ok(of.world.maps.typed(folders.collect(), Value::Map(Arc::default())))
}

/// `a/b` becomes a map in a map.
fn explode(of: &Arguments<'_>, pairs: impl Iterator<Item = (String, Value)>) -> Result<Value, TemplateError> {
    let mut root = BTreeMap::new();
    for (key, value) in pairs {
        let mut parts: Vec<&str> = key.split('/').filter(|part| !part.is_empty()).collect();
        if parts.len() > MAX_DEPTH {
            return Err(of.failed(format!("a key has more than {MAX_DEPTH} parts")));
        }
        let Some(last) = parts.pop() else { continue };
        let mut map = &mut root;
        for part in parts {
            let inner = map.entry(Arc::from(part)).or_insert_with(|| Value::Map(Arc::default()));
            let Value::Map(inner) = inner else { return Err(of.failed(format!("{key:?} is below a value"))) };
            map = Arc::make_mut(inner);
        }
        map.insert(Arc::from(last), value);
    }
    Ok(Value::Map(Arc::new(root)))
}
