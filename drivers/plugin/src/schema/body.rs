//! Evaluation of a schema on the body of a block. In JSON, a block, a list of one block and a map all mean the same.

use driver::ConfigMap;
use driver::config::{ConfigError, ConfigErrors, found, objects, unknown_key};
use serde_json::Value;

use super::convert::convert;
use crate::proto::hclspec::{BlockList, Spec};

/// Returns the block as the plugin decodes it, or every mistake with its place.
pub(crate) fn encode(spec: Option<&Spec>, config: &ConfigMap) -> Result<Vec<u8>, ConfigErrors> {
    let mut errors = Vec::new();
    let mut value = decode(spec, config, "config", &mut errors);
    if let Some(errors) = ConfigErrors::collect(errors) {
        return Err(errors);
    }
    value.sort_all_objects();
    msgpack::to_vec(&value).map_err(|error| ConfigError::new("config", error.to_string()).into())
}

fn decode(spec: Option<&Spec>, config: &ConfigMap, path: &str, errors: &mut Vec<ConfigError>) -> Value {
    let mut body = Body { config, path, known: Vec::new(), errors };
    let value = spec.map(|spec| body.evaluate(spec, "")).unwrap_or_default();
    for key in config.keys().filter(|key| !body.known.contains(&key.as_str())) {
        body.errors.push(ConfigError::new(format!("{path}.{key}"), unknown_key(key, &body.known)));
    }
    value
}

struct Body<'a> {
    config: &'a ConfigMap,
    path: &'a str,
    /// The keys that the schema has asked for.
    known: Vec<&'a str>,
    errors: &'a mut Vec<ConfigError>,
}

impl<'a> Body<'a> {
    /// `key` is the name of an attribute or block that has none of its own.
    fn evaluate(&mut self, spec: &'a Spec, key: &'a str) -> Value {
        self.try_evaluate(spec, key).unwrap_or_default()
    }

    fn try_evaluate(&mut self, spec: &'a Spec, key: &'a str) -> Option<Value> {
        Some(match spec {
            Spec { object: Some(object), .. } => {
                object.attributes.iter().map(|(key, spec)| (key.clone(), self.evaluate(spec, key))).collect()
            }
            Spec { array: Some(array), .. } => {
                array.values.iter().map(|spec| self.evaluate(spec, key)).collect()
            }
            Spec { attr: Some(attr), .. } => {
                let (value, path) = self.get(&attr.name, key, attr.required)?;
                convert(&attr.kind, value, &path, self.errors)
            }
            Spec { block_attrs: Some(attrs), .. } => {
                let (value, path) = self.get(&attrs.name, key, attrs.required)?;
                convert(&format!("map({})", attrs.kind), value, &path, self.errors)
            }
            Spec { block: Some(block), .. } => {
                let (value, path) = self.get(&block.name, key, block.required)?;
                self.labelled(block.nested.as_ref(), 0, value, &path)
            }
            Spec { block_map: Some(map), .. } => {
                let (value, path) = self.get(&map.name, key, false)?;
                self.labelled(map.nested.as_ref(), map.labels.len(), value, &path)
            }
            Spec { block_list: Some(list), .. } | Spec { block_set: Some(list), .. } => {
                let (value, path) = self.get(&list.name, key, list.min_items > 0)?;
                self.list(list, value, &path)
            }
            Spec { fallback: Some(fallback), .. } => {
                let primary = self.evaluate(fallback.primary.as_ref()?, key);
                if primary.is_null() { self.evaluate(fallback.default.as_ref()?, key) } else { primary }
            }
            Spec { literal: Some(text), .. } => match hcl1::parse(&format!("value = {text}\n")) {
                Ok(items) => items.first()?.value.to_json(),
                Err(_) => {
                    self.fail(self.path, format!("cannot evaluate the plugin's default for {key:?}: {text}"))
                }
            },
            _ => self.fail(self.path, format!("the plugin's schema for {key:?} is of an unknown kind")),
        })
    }

    /// Returns a value with its place.
    fn get(&mut self, name: &'a str, key: &'a str, required: bool) -> Option<(&'a Value, String)> {
        let name = if name.is_empty() { key } else { name };
        self.known.push(name);
        let value = self.config.get(name).filter(|value| !value.is_null());
        if value.is_none() && required {
            self.fail(self.path, format!("missing required key {name:?}"));
        }
        Some((value?, format!("{}.{name}", self.path)))
    }

    /// Decodes blocks with that many labels into nested maps; without labels there must be exactly one.
    fn labelled(&mut self, spec: Option<&Spec>, labels: usize, value: &Value, path: &str) -> Value {
        match (labels, objects(value).as_deref()) {
            (0, Some([block])) => decode(spec, block, path, self.errors),
            (0, _) | (_, None) => self.fail(path, format!("expected one block, found {}", found(value))),
            (_, Some(blocks)) => {
                let mut grouped = std::collections::BTreeMap::<&String, Vec<Value>>::new();
                for (label, inner) in blocks.iter().copied().flatten() {
                    let inner = inner.as_array().map_or(std::slice::from_ref(inner), Vec::as_slice);
                    grouped.entry(label).or_default().extend_from_slice(inner);
                }
                let entry = |(label, inner): (&String, Vec<Value>)| {
                    (
                        label.clone(),
                        self.labelled(spec, labels - 1, &inner.into(), &format!("{path}.{label}")),
                    )
                };
                grouped.into_iter().map(entry).collect()
            }
        }
    }

    fn list(&mut self, list: &BlockList, value: &Value, path: &str) -> Value {
        let Some(blocks) = objects(value) else {
            return self.fail(path, format!("expected blocks, found {}", found(value)));
        };
        let count = blocks.len() as u64;
        if count < list.min_items {
            return self.fail(path, format!("expected at least {} blocks, found {count}", list.min_items));
        }
        if list.max_items > 0 && count > list.max_items {
            return self.fail(path, format!("expected at most {} blocks, found {count}", list.max_items));
        }
        let each = blocks.into_iter().enumerate();
        each.map(|(index, block)| {
            decode(list.nested.as_ref(), block, &format!("{path}[{index}]"), self.errors)
        })
        .collect()
    }

    fn fail(&mut self, path: &str, message: String) -> Value {
        self.errors.push(ConfigError::new(path, message));
        Value::Null
    }
}
