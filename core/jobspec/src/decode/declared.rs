//! Decoding of any block by the keys that the model declares for it.

use model::BlockSchema;
use model::document::{AnyDraft, FieldDef, FieldType, Key, Slot, Syntax};
use serde_json::Value as Json;

use super::instance::{Decoder, Instance};
use super::irregular;
use super::reader::{LabelNames, Reader};

impl Decoder<'_> {
    /// Decodes a block and reports what is missing or unknown in it.
    pub(crate) fn draft<T: AnyDraft + Default>(&self, instance: &Instance<'_>) -> T {
        let mut draft = T::default();
        self.fill(instance, &mut draft);
        draft
    }

    fn fill(&self, instance: &Instance<'_>, draft: &mut dyn AnyDraft) {
        let mut reader = instance.reader(self);
        draft.for_each_field(&mut |field, slot| {
            if let Some(key) = field.key.filter(|key| key.is_required) {
                reader.require(key.name);
            }
            reader.field(field, slot, instance.label());
        });
        irregular::complete(&mut reader, draft, instance.label());
        reader.finish();
    }
}

impl Reader<'_> {
    /// Reads one field of a draft, if it has a key. `label` is that of the block being read.
    pub(super) fn field(&mut self, field: &FieldDef, slot: &mut dyn Slot, label: &str) {
        let Some(key) = field.key.as_ref().filter(|key| key.syntax != Syntax::ByHand) else { return };
        if let Some(block) = BlockSchema::of(field) {
            return self.nested(key.name, field, block, slot);
        }

        let value = if field.is_label() { Some(label.into()) } else { self.json(key, field.field_type) };
        if let Some(value) = value {
            // The value has the field's type, so only the range of a number can be wrong.
            if slot.set(&value).is_err() {
                self.out_of_range(key.name, value.is_array());
            }
        } else if let Some(default) = key.parser_default {
            slot.set_default(field, default);
        }
    }

    fn nested(&mut self, name: &'static str, field: &FieldDef, block: BlockSchema, slot: &mut dyn Slot) {
        let labels: LabelNames = if block.label().is_some() { &["name"] } else { &[] };
        let instances = if matches!(field.field_type, FieldType::Document(..)) {
            Vec::from_iter(self.only(name, labels))
        } else {
            self.instances(name, labels)
        };
        for instance in &instances {
            slot.add_block(instance.label(), &mut |draft| self.decoder.fill(instance, draft));
        }
    }

    /// Returns the value of a key that holds no documents.
    fn json(&mut self, key: &Key, field_type: FieldType) -> Option<Json> {
        let name = key.name;
        Some(match (field_type, key.syntax) {
            (FieldType::Text, _) => self.text(name)?.into(),
            (FieldType::Integer, _) => self.number(name)?.into(),
            (FieldType::Float, _) => self.fraction(name)?.into(),
            (FieldType::Flag, _) => self.flag(name)?.into(),
            (FieldType::Duration, _) => self.duration(name)?.0.into(),
            (FieldType::Free, _) => self.free_form(name)?.0,
            (FieldType::List(FieldType::Integer), _) => self.numbers(name)?.into(),
            (FieldType::List(_), _) => self.texts(name)?.into(),
            (FieldType::Map(FieldType::List(_)), _) => Json::from_iter(self.list_map_block(name)?),
            (FieldType::Map(_), Syntax::Block) => Json::from_iter(self.string_map_block(name)?),
            (FieldType::Map(_), Syntax::Attribute) => Json::from_iter(self.string_map_attribute(name)?),
            (FieldType::Map(_), _) => Json::from_iter(self.string_map(name)?),
            (FieldType::Document(..), _) => return None,
        })
    }
}
