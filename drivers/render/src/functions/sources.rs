//! Functions that read from outside: the environment, files, variables, services.

use std::sync::Arc;

use gotmpl::{TemplateError, Value};
use serde_json::{Value as Json, json};
use sha2::{Digest, Sha256};

use super::consul::sorted_texts;
use super::places;
use crate::need::{Instance, Need, NeedValue};
use crate::sprig::{Arguments, Function};

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("env", |of| Ok(text(of.world.variable(&of.text(0)?).unwrap_or_default()))),
    ("envOrDefault", |of| {
        let found = of.world.variable(&of.text(0)?).filter(|value| !value.is_empty());
        found.map_or_else(|| of.present(1).cloned(), |value| Ok(text(value)))
    }),
    ("mustEnv", |of| {
        let name = of.text(0)?;
        let missing = || of.world.public(of.failed(format!("the task has no environment variable {name:?}")));
        of.world.variable(&name).map(text).ok_or_else(missing)
    }),
    ("file", |of| {
        let need = Need::File(of.text(0)?);
        match of.world.answer(need.clone()) {
            Some(NeedValue::Text(found)) => return Ok(text(found)),
            Some(_) => of.world.miss(need),
            None => {}
        }
        Ok(text(""))
    }),
    ("nomadVar", |of| {
        let place = places::variable(of, &of.text(0)?)?;
        let need = Need::Variable(place);
        match of.world.answer(need.clone()) {
            Some(NeedValue::Variable(metadata, items)) => {
                return Ok(of.world.kinds.variable(of.world, metadata, items));
            }
            Some(NeedValue::Denied) => return Err(of.world.public(of.failed("permission denied"))),
            Some(_) => of.world.miss(need),
            None => {}
        }
        Ok(Value::Map(Arc::default()))
    }),
    ("nomadVarExists", |of| {
        let found = of.world.answer(Need::VariableExists(places::variable(of, &of.text(0)?)?));
        Ok(Value::Bool(matches!(found, Some(NeedValue::Variable(..)))))
    }),
    ("nomadVarList", |of| variables(of, false)),
    ("nomadVarListSafe", |of| variables(of, true)),
    ("nomadService", service),
    ("nomadServices", |of| {
        let query = if of.values.is_empty() { String::new() } else { of.text(0)? };
        let (place, tag) = places::service(of, &query)?;
        if !place.name.is_empty() || !tag.is_empty() {
            return Err(
                of.failed(format!("{query:?} is not understood: only \"?ns=\" and a namespace may be given"))
            );
        }
        let Some(NeedValue::Services(services)) = of.world.answer(Need::Services(place.namespace)) else {
            return Ok(list([]));
        };
        Ok(list(services.iter().map(|service| {
            let tags = list(service.tags.iter().map(|tag| text(tag)));
            map([("Name", text(&service.name)), ("Tags", tags)])
        })))
    }),
    ("sockaddr", |of| match of.world.answer(Need::Address(of.joined(" ")?)) {
        Some(NeedValue::Text(found)) => Ok(text(found)),
        Some(NeedValue::Refused(reason)) => Err(of.failed(reason)),
        _ => Ok(text("")),
    }),
];

fn variables(of: &Arguments<'_>, must_have_some: bool) -> Result<Value, TemplateError> {
    let prefix = if of.values.is_empty() { String::new() } else { of.text(0)? };
    let need = Need::Variables(places::variable(of, &prefix)?);
    let Some(answer) = of.world.answer(need.clone()) else { return Ok(list([])) };
    let NeedValue::Variables(found) = answer else { return Ok(list([])) };
    if must_have_some && found.is_empty() {
        of.world.miss(need);
    }
    Ok(list(found.iter().map(|found| of.world.kinds.metadata(of.world, found))))
}

/// `nomadService "name"`, or `nomadService 2 "key" "name"`: the same few for the same key, as long as they are there.
fn service(of: &Arguments<'_>) -> Result<Value, TemplateError> {
    let chooses = of.values.len() == 3;
    let (place, tag) = places::service(of, &of.text(if chooses { 2 } else { 0 })?)?;
    let need = Need::Service(place);
    let Some(NeedValue::Service(instances)) = of.world.answer(need.clone()) else { return Ok(list([])) };
    let Value::List(records) = of.world.view(need, "", || instances.iter().map(record).collect()) else {
        return Ok(list([]));
    };

    let mut found: Vec<(&Instance, &Value)> = instances.iter().zip(records.iter()).collect();
    found.retain(|(instance, _)| tag.is_empty() || instance.tags.contains(&tag));
    if chooses {
        let (count, key) = (usize::try_from(of.int(0)?).unwrap_or(0), of.text(1)?);
        found.sort_by_cached_key(|(instance, _)| {
            Sha256::digest(format!("{key}\u{0}{}", instance.id)).to_vec()
        });
        found.truncate(count);
    }

    for &(instance, record) in &found {
        // Nomad lacks this field, so it stays out of JSON.
        of.world.kinds.add(record.clone(), vec![("Namespace", text(&instance.namespace))], None);
    }
    Ok(list(found.into_iter().map(|(_, record)| record.clone())))
}

fn record(instance: &Instance) -> Json {
    json!({
        "ID": instance.id, "Name": instance.name, "Node": instance.node, "Address": instance.address,
        "Port": instance.port, "Datacenter": instance.datacenter, "Tags": sorted_texts(&json!(instance.tags)),
        "JobID": instance.job, "AllocID": instance.alloc,
    })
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
