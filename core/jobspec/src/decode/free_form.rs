//! Blocks without a schema: driver configuration, scaling policies, proxy configuration.
//!
//! Nested blocks become lists of objects under their type, labels become nested maps in one-element
//! lists, and an object given as an attribute becomes a one-element list too; what is nested in it stays as it is.
//! Limits: what is inside is for the driver to check.

use std::collections::BTreeMap;

use hcl2::diagnostic::Diagnostic;
use hcl2::functions::value_to_json;
use hcl2::syntax::Block;
use hcl2::values::{Kind, Value};
use model::document::Any;
use serde_json::{Map, Value as Json};

use super::instance::{BlockRef, Instance};
use super::reader::Reader;

impl Reader<'_> {
    /// Returns the only block of that type as a free-form object.
    pub(super) fn free_form(&mut self, kind: &'static str) -> Option<Any> {
        let instance = self.only(kind, &[])?;
        Some(Any(Json::Object(self.object_of(&instance))))
    }

    fn object_of(&self, instance: &Instance<'_>) -> Map<String, Json> {
        let inner = instance.reader(&self.decoder);
        let mut object = Map::new();
        for attribute in &instance.body().attributes {
            if let Some((value, _)) = inner.evaluated(attribute, &Kind::Any) {
                object.insert(attribute.name.to_string(), wrapped(&value));
            }
        }
        let mut kinds: BTreeMap<&str, Vec<&Block>> = BTreeMap::new();
        for block in &instance.body().blocks {
            let kind = match block.kind.as_ref() {
                "dynamic" => block.labels.first().map_or("", |label| &label.text),
                kind => kind,
            };
            kinds.entry(kind).or_default().push(block);
        }
        for (kind, blocks) in kinds {
            let items = inner.free_instances(&blocks);
            let items = items.iter().map(|instance| self.labelled_object(instance)).collect();
            object.insert(kind.to_owned(), Json::Array(items));
        }
        object
    }

    fn labelled_object(&self, instance: &Instance<'_>) -> Json {
        // Each label nests the content one level deeper.
        let depth = self.decoder.evaluator.descend(1 + instance.labels.len(), instance.block.kind_span);
        let Ok(_depth) = depth else { return Json::Null };

        let content = Json::Object(self.object_of(instance));
        instance.labels.iter().rev().fold(content, |inner, label| {
            Json::Object(Map::from_iter([(label.text.to_string(), Json::Array(vec![inner]))]))
        })
    }

    /// Returns blocks that no schema names, dynamic ones expanded; each counts as one of the job's.
    fn free_instances<'b>(&self, blocks: &[&'b Block]) -> Vec<Instance<'b>> {
        let mut found = Vec::new();
        for block in blocks {
            if block.kind.as_ref() == "dynamic" {
                self.expand(block, usize::MAX, &mut found);
                continue;
            }
            match self.decoder.evaluator.budget.block() {
                Ok(()) => found.push(Instance::plain(BlockRef::Written(block), self.scope.clone())),
                Err(error) => {
                    let finding = Diagnostic::error(block.kind_span, "Job too large", format!("{error}."));
                    self.decoder.report.add(finding);
                    return found;
                }
            }
        }
        found
    }
}

/// Returns the JSON of an attribute's value; an object comes in a list of its own.
fn wrapped(value: &Value) -> Json {
    match value {
        Value::Mapping(..) => Json::Array(vec![without_nulls(value)]),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Sequence(..) => {
            value_to_json(value)
        }
    }
}

fn without_nulls(value: &Value) -> Json {
    let Value::Mapping(_, entries) = value else { return value_to_json(value) };
    let entries = entries.iter().filter(|(_, value)| **value != Value::Null);
    Json::Object(entries.map(|(name, value)| (name.to_string(), without_nulls(value))).collect())
}
