//! Functions that read from outside: the environment, files, variables, services.

use std::sync::Arc;

use gotmpl::{TemplateError, Value};
use sha2::{Digest, Sha256};

use super::places;
use crate::need::{Instance, Need, NeedValue};
use crate::sprig::Arguments;
use crate::template::World;

pub(super) type Source = fn(&World, &Arguments<'_>) -> Result<Value, TemplateError>;

pub(super) const FUNCTIONS: [(&str, Source); 11] = [
    ("env", |world, of| Ok(text(world.variable(&of.text(0)?).unwrap_or_default()))),
    ("envOrDefault", |world, of| {
        let found = world.variable(&of.text(0)?).filter(|value| !value.is_empty());
        found.map_or_else(|| of.value(1).cloned(), |value| Ok(text(value)))
    }),
    ("mustEnv", |world, of| {
        let name = of.text(0)?;
        let missing = || world.public(of.failed(format!("the task has no environment variable {name:?}")));
        world.variable(&name).map(text).ok_or_else(missing)
    }),
    ("file", |world, of| {
        let need = Need::File(of.text(0)?);
        match world.answer(need.clone()) {
            Some(NeedValue::Text(found)) => return Ok(text(found)),
            Some(_) => world.miss(need),
            None => {}
        }
        Ok(text(""))
    }),
    ("nomadVar", |world, of| {
        let place = places::variable(world, of, &of.text(0)?)?;
        let need = Need::Variable(place.clone());
        match world.answer(need.clone()) {
            Some(NeedValue::Items(items)) => {
                let own = world.env.get("NOMAD_NAMESPACE").map_or("", String::as_str);
                let namespace = if place.namespace.is_empty() { own } else { &place.namespace };
                return Ok(world.kinds.variable(&place, namespace, items));
            }
            Some(NeedValue::Denied) => return Err(world.public(of.failed("permission denied"))),
            Some(_) => world.miss(need),
            None => {}
        }
        Ok(Value::Map(Arc::default()))
    }),
    ("nomadVarExists", |world, of| {
        let found = world.answer(Need::VariableExists(places::variable(world, of, &of.text(0)?)?));
        Ok(Value::Bool(matches!(found, Some(NeedValue::Items(_)))))
    }),
    ("nomadVarList", |world, of| variables(world, of, false)),
    ("nomadVarListSafe", |world, of| variables(world, of, true)),
    ("nomadService", |world, of| service(world, of)),
    ("nomadServices", |world, of| {
        let asked = if of.values.is_empty() { String::new() } else { of.text(0)? };
        let (place, tag) = places::service(world, of, &asked)?;
        if !place.name.is_empty() || !tag.is_empty() {
            return Err(
                of.failed(format!("{asked:?} is not understood: only \"?ns=\" and a namespace may be given"))
            );
        }
        let Some(NeedValue::Services(services)) = world.answer(Need::Services(place.namespace)) else {
            return Ok(list([]));
        };
        Ok(list(services.iter().map(|service| {
            let tags = list(service.tags.iter().map(|tag| text(tag)));
            map([("Name", text(&service.name)), ("Tags", tags)])
        })))
    }),
    ("sockaddr", |world, of| {
        let words: Vec<String> = of.values.iter().map(ToString::to_string).collect();
        match world.answer(Need::Address(words.join(" "))) {
            Some(NeedValue::Text(found)) => Ok(text(found)),
            Some(NeedValue::Refused(reason)) => Err(of.failed(reason)),
            _ => Ok(text("")),
        }
    }),
];

fn variables(world: &World, of: &Arguments<'_>, must_have_some: bool) -> Result<Value, TemplateError> {
    let prefix = if of.values.is_empty() { String::new() } else { of.text(0)? };
    let need = Need::Variables(places::variable(world, of, &prefix)?);
    let Some(answer) = world.answer(need.clone()) else { return Ok(list([])) };
    let NeedValue::Variables(found) = answer else { return Ok(list([])) };
    if must_have_some && found.is_empty() {
        world.miss(need);
    }
    Ok(list(found.iter().map(|found| world.kinds.metadata(found))))
}

/// `nomadService "name"`, or `nomadService 2 "key" "name"`: the same few for the same key, as long as they are there.
fn service(world: &World, of: &Arguments<'_>) -> Result<Value, TemplateError> {
    let chooses = of.values.len() == 3;
    let (place, tag) = places::service(world, of, &of.text(if chooses { 2 } else { 0 })?)?;
    let Some(NeedValue::Service(found)) = world.answer(Need::Service(place)) else { return Ok(list([])) };
    let tagged = |instance: &&Instance| tag.is_empty() || instance.tags.contains(&tag);
    let mut found: Vec<&Instance> = found.iter().filter(tagged).collect();
    if chooses {
        let (count, key) = (usize::try_from(of.int(0)?).unwrap_or(0), of.text(1)?);
        found.sort_by_cached_key(|instance| Sha256::digest(format!("{key}\u{0}{}", instance.id)).to_vec());
        found.truncate(count);
        found.sort_by(|a, b| a.id.cmp(&b.id));
    }
    Ok(list(found.into_iter().map(instance)))
}

fn instance(found: &Instance) -> Value {
    map([
        ("ID", text(&found.id)),
        ("Name", text(&found.name)),
        ("Namespace", text(&found.namespace)),
        ("Node", text(&found.node)),
        ("Address", text(&found.address)),
        ("Port", Value::Int(found.port.into())),
        ("Datacenter", text(&found.datacenter)),
        ("Tags", list(found.tags.iter().map(|tag| text(tag)))),
        ("JobID", text(&found.job)),
        ("AllocID", text(&found.alloc)),
    ])
}

fn text(text: &str) -> Value {
    Value::String(text.into())
}

fn list(items: impl IntoIterator<Item = Value>) -> Value {
    Value::List(items.into_iter().collect())
}

fn map<const N: usize>(entries: [(&str, Value); N]) -> Value {
    Value::Map(Arc::new(entries.map(|(key, value)| (key.into(), value)).into()))
}
