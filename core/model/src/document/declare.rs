//! The declaration macro. Its output is described in the parent module.
//!
//! The work for a field is a call of a function that is never inlined, so that it is compiled once for each type of field.

use serde::de::MapAccess;
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{DecodeError, Field, Form, JsonPath};

/// Declares a document: the canonical struct, its draft, their JSON and their table of fields.
///
/// A field is `name: Type = "GoName" draft_form canonical_form`, where the draft form is `ptr` (null while
/// unset), `val` (zero while unset), `omit` (left out while unset) or `none` (never in a draft's JSON), and
/// the canonical form is `show`, `omit` (left out while empty) or `none`. A second Go name after the first
/// is the one canonical JSON uses.
#[macro_export]
macro_rules! document {
    ($(#[doc = $doc:literal])* $name:ident / $draft:ident {
        $( $(#[doc = $fdoc:literal])* $field:ident : $type:ty = $go:literal $(/ $server:literal)? $dform:ident $cform:ident ),* $(,)?
    }) => {
        $(#[doc = $doc])*
        #[derive(Debug, Clone, PartialEq, Default)]
        pub struct $name {
            $( $(#[doc = $fdoc])* pub $field: $type, )*
        }

        impl serde::Serialize for $name {
            #[inline(never)]
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                use serde::ser::SerializeStruct;
                let set = [ $( !$crate::document::is_default(&self.$field), )* ];
                let count = $crate::document::count_set(&set);
                let mut fields = serializer.serialize_struct(stringify!($name), count)?;
                let mut set = set.iter();
                $( $crate::document::write_field(&mut fields, $go, &self.$field, &mut set)?; )*
                fields.end()
            }
        }

        impl $crate::document::Compact for $name {
            const NAME: &'static str = stringify!($name);
            const FIELDS: &'static [&'static str] = &[ $( $go, )* ];

            fn read_field<'de, A: serde::de::MapAccess<'de>>(
                &mut self,
                name: &str,
                map: &mut A,
            ) -> Result<(), A::Error> {
                match name {
                    $( $go => $crate::document::read_into(&mut self.$field, map), )*
                    _ => map.next_value::<serde::de::IgnoredAny>().map(drop),
                }
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                $crate::document::Compact::read(deserializer)
            }
        }

        #[doc = concat!("A draft of [`", stringify!($name), "`]: what job files and the API accept.")]
        #[derive(Debug, Clone, PartialEq, Default)]
        pub struct $draft {
            $( $(#[doc = $fdoc])* pub $field: Option<<$type as $crate::document::Field>::Draft>, )*
        }

        impl $crate::document::Field for $name {
            type Draft = $draft;
            const KIND: $crate::document::Kind =
                $crate::document::Kind::Document(<$name as $crate::document::Document>::fields);
            const LEAF: $crate::document::Leaf = $crate::document::Leaf::Document;

            fn resolve(draft: Option<Self::Draft>) -> Self {
                let draft = draft.unwrap_or_default();
                Self { $( $field: <$type as $crate::document::Field>::resolve(draft.$field), )* }
            }
            fn draft(&self) -> Option<Self::Draft> {
                Some($draft { $( $field: $crate::document::Field::draft(&self.$field), )* })
            }
            fn to_json(&self) -> serde_json::Value {
                let mut object = serde_json::Map::new();
                $( $crate::document!(@canonical $cform object self.$field, $crate::document!(@name $go $($server)?)); )*
                serde_json::Value::Object(object)
            }
            fn draft_to_json(draft: &Self::Draft) -> serde_json::Value {
                let mut object = serde_json::Map::new();
                $( $crate::document::put_draft_json::<$type>(&mut object, $go, draft.$field.as_ref(), $crate::document!(@form $dform)); )*
                serde_json::Value::Object(object)
            }
            fn zero_json() -> serde_json::Value {
                Self::draft_to_json(&$draft::default())
            }
            fn from_json(
                value: &serde_json::Value,
                path: &mut $crate::document::JsonPath,
            ) -> Result<Option<Self::Draft>, $crate::document::DecodeError> {
                if value.is_null() {
                    return Ok(None);
                }
                let Some(object) = value.as_object() else { return Err(path.wrong_type("an object", value)) };
                path.draft(std::mem::size_of::<$draft>())?;
                let mut draft = $draft::default();
                for (key, item) in object {
                    $( if key.eq_ignore_ascii_case($go) {
                        $crate::document::read_json::<$type>(&mut draft.$field, key, item, path)?;
                        continue;
                    } )*
                }
                Ok(Some(draft))
            }
        }

        impl $crate::document::Document for $name {
            fn fields() -> &'static [$crate::document::FieldDef] {
                const FIELDS: &[$crate::document::FieldDef] = &[ $( $crate::document::FieldDef {
                    name: stringify!($field),
                    go: $go,
                    kind: <$type as $crate::document::Field>::KIND,
                    leaf: <$type as $crate::document::Field>::LEAF,
                    draft: $crate::document!(@form $dform),
                    canonical: $crate::document!(@form $cform),
                } ),* ];
                FIELDS
            }
        }

        impl $draft {
            /// The JSON that the API shows of it.
            #[must_use]
            pub fn to_json(&self) -> serde_json::Value {
                <$name as $crate::document::Field>::draft_to_json(self)
            }

            /// Reads the API's JSON; field names match in any case, unknown ones are ignored.
            ///
            /// # Errors
            /// Names the first place whose value has the wrong type.
            pub fn from_json(value: &serde_json::Value) -> Result<Self, $crate::document::DecodeError> {
                let mut path = $crate::document::JsonPath::default();
                Ok(<$name as $crate::document::Field>::from_json(value, &mut path)?.unwrap_or_default())
            }

            /// The canonical document; fields that are not set take their type's default.
            #[must_use]
            pub fn resolve(self) -> $name {
                <$name as $crate::document::Field>::resolve(Some(self))
            }
        }

        impl $name {
            /// The JSON that the API shows of it.
            #[must_use]
            pub fn to_json(&self) -> serde_json::Value {
                $crate::document::Field::to_json(self)
            }

            /// A draft with every field set.
            #[must_use]
            pub fn to_draft(&self) -> $draft {
                $crate::document::Field::draft(self).unwrap_or_default()
            }
        }
    };

    (@name $go:literal) => { $go };
    (@name $go:literal $server:literal) => { $server };

    (@form ptr) => { $crate::document::Form::Pointer };
    (@form val) => { $crate::document::Form::Value };
    (@form show) => { $crate::document::Form::Value };
    (@form omit) => { $crate::document::Form::Omitted };
    (@form none) => { $crate::document::Form::Absent };

    (@canonical show $object:ident $value:expr, $go:expr) => {
        $crate::document::put_json(&mut $object, $go, &$value);
    };
    (@canonical omit $object:ident $value:expr, $go:expr) => {
        if !$crate::document::is_default(&$value) {
            $crate::document::put_json(&mut $object, $go, &$value);
        }
    };
    (@canonical none $object:ident $value:expr, $go:expr) => {};
}

/// Whether a value is its type's default, which JSON and the compact form may leave out.
#[inline(never)]
pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Adds a field of a canonical document to its JSON.
#[inline(never)]
pub fn put_json<T: Field>(object: &mut Map<String, Value>, key: &str, field: &T) {
    object.insert(key.to_owned(), field.to_json());
}

/// Adds a field of a draft to its JSON.
#[inline(never)]
pub fn put_draft_json<T: Field>(
    object: &mut Map<String, Value>,
    key: &str,
    field: Option<&T::Draft>,
    form: Form,
) {
    let json = match (field, form) {
        (_, Form::Absent) | (None, Form::Omitted) => return,
        (Some(set), Form::Pointer | Form::Value | Form::Omitted) => T::draft_to_json(set),
        (None, Form::Pointer) => Value::Null,
        (None, Form::Value) => T::zero_json(),
    };
    object.insert(key.to_owned(), json);
}

/// Reads the JSON at `key` into a field of a draft.
///
/// # Errors
/// Names the first place whose value has the wrong type.
#[inline(never)]
pub fn read_json<T: Field>(
    field: &mut Option<T::Draft>,
    key: &str,
    json: &Value,
    path: &mut JsonPath,
) -> Result<(), DecodeError> {
    *field = path.step(key, |path| T::from_json(json, path))?;
    Ok(())
}

/// Writes a field of the compact form, if the next of `set` says so.
///
/// # Errors
/// Those of the serializer.
#[inline(never)]
pub fn write_field<T: Serialize, S: SerializeStruct>(
    fields: &mut S,
    key: &'static str,
    field: &T,
    set: &mut std::slice::Iter<'_, bool>,
) -> Result<(), S::Error> {
    if matches!(set.next(), Some(true)) { fields.serialize_field(key, field) } else { fields.skip_field(key) }
}

/// Counts the fields that are set. Within the macro this would be compiled once for each document.
#[must_use]
pub fn count_set(set: &[bool]) -> usize {
    set.iter().filter(|&&is_set| is_set).count()
}

/// Reads the next value of the compact form into a field.
///
/// # Errors
/// The value has another type.
#[inline(never)]
pub fn read_into<'de, T: Deserialize<'de>, A: MapAccess<'de>>(
    field: &mut T,
    map: &mut A,
) -> Result<(), A::Error> {
    map.next_value().map(|value| *field = value)
}
