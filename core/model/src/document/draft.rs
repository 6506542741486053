//! Drafts of any type, for code that fills them by their tables of fields.

use serde_json::Value;

use super::{DecodeError, Drafted, Field, FieldDef, JsonPath};

/// A function that is called with drafts.
pub type VisitDraft<'a> = &'a mut dyn FnMut(&mut dyn AnyDraft);

/// The draft of any document.
pub trait AnyDraft: std::any::Any {
    /// Calls `visit` with each field, in declaration order.
    fn for_each_field(&mut self, visit: &mut dyn FnMut(&FieldDef, &mut dyn Slot));
}

/// One field of a draft.
pub trait Slot {
    /// Whether it has a value.
    fn is_set(&self) -> bool;
    /// Whether it is unset or holds its type's zero.
    fn is_empty(&self) -> bool;
    /// Sets it.
    ///
    /// # Errors
    /// The value does not fit the field's type.
    fn set(&mut self, value: &Value) -> Result<(), DecodeError>;
    /// See [`Field::add_block`].
    fn add_block(&mut self, label: &str, fill: VisitDraft<'_>);
    /// See [`Field::for_each_block`].
    fn for_each_block(&mut self, visit: VisitDraft<'_>);

    /// Sets it to a default that its key declares.
    fn set_default(&mut self, field: &FieldDef, text: &str) {
        self.set(&field.default_json(text)).expect("a declared default has its field's type");
    }
}

/// The field of a draft that stands for a `T`.
pub struct SlotOf<'a, T: Field>(pub &'a mut Drafted<T>);

impl<T: Field> Slot for SlotOf<'_, T> {
    fn is_set(&self) -> bool {
        self.0.is_some()
    }

    fn is_empty(&self) -> bool {
        self.0.is_none() || *self.0 == T::default().draft()
    }

    fn set(&mut self, value: &Value) -> Result<(), DecodeError> {
        *self.0 = T::from_json(value, &mut JsonPath::default())?;
        Ok(())
    }

    fn add_block(&mut self, label: &str, fill: VisitDraft<'_>) {
        T::add_block(self.0, label, fill);
    }

    fn for_each_block(&mut self, visit: VisitDraft<'_>) {
        if let Some(draft) = self.0 {
            T::for_each_block(draft, visit);
        }
    }
}

/// Fills in the declared defaults of a draft's own keys.
pub(crate) fn fill_own_defaults(draft: &mut dyn AnyDraft) {
    draft.for_each_field(&mut |field, slot| {
        if let Some(key) = &field.key
            && let Some(default) = key.default
            && (!slot.is_set() || (key.empty_is_unset && slot.is_empty()))
        {
            slot.set_default(field, default);
        }
    });
}

/// Fills in the declared defaults of a draft and of the blocks that it has.
pub(crate) fn fill_defaults(draft: &mut dyn AnyDraft) {
    fill_own_defaults(draft);
    draft.for_each_field(&mut |field, slot| {
        if field.key.is_some_and(|key| key.gets_defaults) {
            slot.for_each_block(&mut fill_defaults);
        }
    });
}
