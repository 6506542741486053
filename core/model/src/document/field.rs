//! Operations that every field of a document has: be drafted, resolved, written and read.

use std::collections::BTreeMap;
use std::fmt::Debug;

use serde_json::Value;

use super::{DecodeError, FieldType, JsonPath, Key, VisitDraft};

/// Fields with this Go name are never shown by the API.
pub const SECRET: &str = "SecretID";

/// The form of an empty field in the API's JSON.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    /// `null` while it is not set (a pointer in the API's terms).
    Pointer,
    /// The zero of its type while it is not set.
    Value,
    /// Left out of the JSON while it is not set.
    Omitted,
    /// Never there.
    Absent,
}

/// The shape of a field's content, for code that walks documents.
#[derive(Debug, Clone, Copy)]
pub enum Kind {
    /// A string, number, boolean, duration or free-form value.
    Scalar,
    /// A list of scalars.
    List,
    /// A map of strings to scalars.
    Map,
    /// A document.
    Document(fn() -> &'static [FieldDef]),
    /// A list of documents.
    Documents(fn() -> &'static [FieldDef]),
    /// A map of names to documents.
    NamedDocuments(fn() -> &'static [FieldDef]),
}

/// The type of a field's innermost values, inside any lists and maps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Leaf {
    /// A string.
    Text,
    /// A number.
    Number,
    /// A boolean.
    Flag,
    /// A number of nanoseconds.
    Duration,
    /// Any JSON value.
    Free,
    /// Fields of its own.
    Document,
}

/// One row of a document's table of fields.
#[derive(Debug, Clone, Copy)]
pub struct FieldDef {
    /// Name in Rust: `max_parallel`.
    pub name: &'static str,
    /// Its comment.
    pub doc: &'static str,
    /// Its key, if job files can set it.
    pub key: Option<Key>,
    /// The allowed values, if they are a closed set.
    pub values: &'static [&'static str],
    /// Name in the API's JSON: `MaxParallel`.
    pub go: &'static str,
    /// Name in canonical JSON, which is nearly always the same.
    pub shown: &'static str,
    /// Its type.
    pub field_type: FieldType,
    /// The shape of its content.
    pub kind: Kind,
    /// The type of its innermost values.
    pub leaf: Leaf,
    /// Its form in a draft's JSON when it is unset.
    pub draft: Form,
    /// Its form in the canonical JSON when it is empty.
    pub canonical: Form,
}

impl FieldDef {
    /// Whether canonical JSON has the field while it holds `value`.
    pub fn is_shown(&self, value: &dyn AnyField) -> bool {
        match self.canonical {
            Form::Pointer | Form::Value => true,
            Form::Omitted => !value.is_default(),
            Form::Absent => false,
        }
    }
}

/// A type that can be a field of a document.
pub trait Field: Clone + PartialEq + Default + Debug + 'static {
    /// The same with everything inside optional.
    type Draft: Clone + PartialEq + Debug;
    /// Its type in tables of fields.
    const TYPE: FieldType;
    /// The allowed values, if they are a closed set.
    const VALUES: &'static [&'static str] = &[];

    /// The canonical value of a draft; the type's default where there is none.
    fn resolve(draft: Option<Self::Draft>) -> Self;
    /// A draft with everything set.
    fn draft(&self) -> Option<Self::Draft>;
    /// JSON of a canonical value. Empty lists and maps are `null`.
    fn to_json(&self) -> Value;
    /// JSON of a draft.
    fn draft_to_json(draft: &Self::Draft) -> Value;
    /// JSON of a draft that is not set and is no pointer.
    fn zero_json() -> Value;
    /// Reads a draft; `null` is none.
    ///
    /// # Errors
    /// [`DecodeError`] names the place.
    fn from_json(value: &Value, path: &mut JsonPath) -> Result<Option<Self::Draft>, DecodeError>;

    /// Adds an empty draft to a field that holds documents, and has it filled. A map keeps it under `label`.
    fn add_block(_slot: &mut Option<Self::Draft>, _label: &str, _fill: VisitDraft<'_>) {}
    /// Visits the drafts in a field that holds documents.
    fn for_each_block(_draft: &mut Self::Draft, _visit: VisitDraft<'_>) {}
    /// The highest feature level among the job keys that are used within it.
    fn key_level(&self) -> u8 {
        0
    }
}

/// The field of a draft that stands for a `T`.
pub type Drafted<T> = Option<<T as Field>::Draft>;

/// A field of any type, for loops over all fields of a document.
pub trait AnyField: std::any::Any {
    /// Whether it holds its type's default, which JSON and the compact form may leave out.
    fn is_default(&self) -> bool;
    /// See [`Field::to_json`].
    fn json(&self) -> Value;
    /// See [`Field::key_level`].
    fn inner_level(&self) -> u8;
    /// Whether another field has the same type and value.
    fn equals(&self, other: &dyn AnyField) -> bool;
}

impl<T: Field> AnyField for T {
    fn is_default(&self) -> bool {
        *self == T::default()
    }

    fn json(&self) -> Value {
        self.to_json()
    }

    fn inner_level(&self) -> u8 {
        self.key_level()
    }

    fn equals(&self, other: &dyn AnyField) -> bool {
        (other as &dyn std::any::Any).downcast_ref::<T>() == Some(self)
    }
}

/// A struct made by `document!`.
pub trait Document: Field {
    /// Its table of fields, in declaration order.
    fn fields() -> &'static [FieldDef];
    /// Calls `read` with the value of each of [`Self::fields`].
    fn with_values<R>(&self, read: impl FnOnce(&[&dyn AnyField]) -> R) -> R;
}

impl<T: Field> Field for Option<T> {
    type Draft = T::Draft;
    const TYPE: FieldType = T::TYPE;
    const VALUES: &'static [&'static str] = T::VALUES;
    fn resolve(draft: Option<Self::Draft>) -> Self {
        draft.map(|draft| T::resolve(Some(draft)))
    }
    fn draft(&self) -> Option<Self::Draft> {
        self.as_ref().and_then(T::draft)
    }
    fn to_json(&self) -> Value {
        self.as_ref().map_or(Value::Null, T::to_json)
    }
    fn draft_to_json(draft: &Self::Draft) -> Value {
        T::draft_to_json(draft)
    }
    fn zero_json() -> Value {
        Value::Null
    }
    fn from_json(value: &Value, path: &mut JsonPath) -> Result<Option<Self::Draft>, DecodeError> {
        T::from_json(value, path)
    }
    fn add_block(slot: &mut Option<Self::Draft>, label: &str, fill: VisitDraft<'_>) {
        T::add_block(slot, label, fill);
    }
    fn for_each_block(draft: &mut Self::Draft, visit: VisitDraft<'_>) {
        T::for_each_block(draft, visit);
    }
    fn key_level(&self) -> u8 {
        self.as_ref().map_or(0, T::key_level)
    }
}

/// Items of a list that get room before they have been read and counted.
const MAX_PREALLOCATED: usize = 1_024;

/// Reads an item of a list or map. `null` stands for the default, which takes as much memory as any other draft.
fn item_from_json<T: Field>(item: &Value, path: &mut JsonPath) -> Result<Option<T::Draft>, DecodeError> {
    if let Some(draft) = T::from_json(item, path)? {
        return Ok(Some(draft));
    }
    path.draft(size_of::<T::Draft>())?;
    Ok(T::default().draft())
}

impl<T: Field> Field for Vec<T> {
    type Draft = Vec<T::Draft>;
    const TYPE: FieldType = FieldType::List(&T::TYPE);
    fn resolve(draft: Option<Self::Draft>) -> Self {
        draft.unwrap_or_default().into_iter().map(|item| T::resolve(Some(item))).collect()
    }
    fn draft(&self) -> Option<Self::Draft> {
        if self.is_empty() { None } else { Some(self.iter().filter_map(T::draft).collect()) }
    }
    fn to_json(&self) -> Value {
        if self.is_empty() { Value::Null } else { self.iter().map(T::to_json).collect() }
    }
    fn draft_to_json(draft: &Self::Draft) -> Value {
        draft.iter().map(T::draft_to_json).collect()
    }
    fn zero_json() -> Value {
        Value::Null
    }
    fn from_json(value: &Value, path: &mut JsonPath) -> Result<Option<Self::Draft>, DecodeError> {
        let items = match value {
            Value::Null => return Ok(None),
            Value::Array(items) => items,
            Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Object(_) => {
                return Err(path.wrong_type("a list", value));
            }
        };
        let mut drafts = Vec::with_capacity(items.len().min(MAX_PREALLOCATED));
        for (index, item) in items.iter().enumerate() {
            let draft = path.step(format!("[{index}]"), |path| item_from_json::<T>(item, path))?;
            drafts.extend(draft);
        }
        Ok(Some(drafts))
    }
    fn add_block(slot: &mut Option<Self::Draft>, label: &str, fill: VisitDraft<'_>) {
        let mut item = None;
        T::add_block(&mut item, label, fill);
        slot.get_or_insert_default().extend(item);
    }
    fn for_each_block(draft: &mut Self::Draft, visit: VisitDraft<'_>) {
        draft.iter_mut().for_each(|item| T::for_each_block(item, visit));
    }
    fn key_level(&self) -> u8 {
        self.iter().map(T::key_level).max().unwrap_or(0)
    }
}

impl<T: Field> Field for BTreeMap<String, T> {
    type Draft = BTreeMap<String, T::Draft>;
    const TYPE: FieldType = FieldType::Map(&T::TYPE);
    fn resolve(draft: Option<Self::Draft>) -> Self {
        draft.unwrap_or_default().into_iter().map(|(key, item)| (key, T::resolve(Some(item)))).collect()
    }
    fn draft(&self) -> Option<Self::Draft> {
        if self.is_empty() {
            return None;
        }
        Some(self.iter().filter_map(|(key, item)| Some((key.clone(), item.draft()?))).collect())
    }
    fn to_json(&self) -> Value {
        if self.is_empty() {
            return Value::Null;
        }
        Value::Object(self.iter().map(|(key, item)| (key.clone(), item.to_json())).collect())
    }
    fn draft_to_json(draft: &Self::Draft) -> Value {
        Value::Object(draft.iter().map(|(key, item)| (key.clone(), T::draft_to_json(item))).collect())
    }
    fn zero_json() -> Value {
        Value::Null
    }
    fn from_json(value: &Value, path: &mut JsonPath) -> Result<Option<Self::Draft>, DecodeError> {
        let entries = match value {
            Value::Null => return Ok(None),
            Value::Object(entries) => entries,
            Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Array(_) => {
                return Err(path.wrong_type("an object", value));
            }
        };
        let mut drafts = BTreeMap::new();
        for (key, item) in entries {
            let draft = path.step(key.clone(), |path| item_from_json::<T>(item, path))?;
            if let Some(draft) = draft {
                drafts.insert(key.clone(), draft);
            }
        }
        Ok(Some(drafts))
    }
    fn add_block(slot: &mut Option<Self::Draft>, label: &str, fill: VisitDraft<'_>) {
        let mut item = None;
        T::add_block(&mut item, label, fill);
        slot.get_or_insert_default().extend(item.map(|item| (label.to_owned(), item)));
    }
    fn for_each_block(draft: &mut Self::Draft, visit: VisitDraft<'_>) {
        draft.values_mut().for_each(|item| T::for_each_block(item, visit));
    }
    fn key_level(&self) -> u8 {
        self.values().map(T::key_level).max().unwrap_or(0)
    }
}
