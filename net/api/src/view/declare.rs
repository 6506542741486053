//! The macro that declares views, and the reading of their JSON.
//!
//! Reading starts from the default and overwrites the fields that come, which takes a fraction of the code that serde
//! derives.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{DeserializeSeed, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// Declares a struct of which every field may be missing or `null`; names are Pascal case unless renamed.
macro_rules! view {
    ($($(#[$meta:meta])* $name:ident {
        $($(#[doc = $doc:literal])* $(#[serde(rename = $key:literal)])? $field:ident: $kind:ty,)*
    })*) => {$(
        $(#[$meta])*
        #[derive(Clone, Debug, Default, PartialEq)]
        pub struct $name {
            $($(#[doc = $doc])* pub $field: $kind,)*
        }

        impl $crate::view::declare::View for $name {
            const FIELDS: &'static [(&'static str, &'static str)] = &[$((stringify!($field), concat!($($key)?)),)*];

            fn read_field<'de, A: serde::de::MapAccess<'de>>(
                &mut self,
                field: &str,
                map: &mut A,
            ) -> Result<(), A::Error> {
                match field {
                    $(stringify!($field) => $crate::view::declare::read_into(&mut self.$field, map),)*
                    _ => map.next_value::<serde::de::IgnoredAny>().map(drop),
                }
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                $crate::view::declare::read(deserializer)
            }
        }
    )*};
}
pub(crate) use view;

/// A struct that [`view!`] declared.
pub(crate) trait View: Default {
    /// Each field's name in Rust, and its key where that is not the name in Pascal case.
    const FIELDS: &'static [(&'static str, &'static str)];

    /// Reads the next value of `map` into `field`, or passes over it if there is no such field.
    fn read_field<'de, A: MapAccess<'de>>(&mut self, field: &str, map: &mut A) -> Result<(), A::Error>;
}

/// Reads a view from an object.
pub(crate) fn read<'de, T: View, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    deserializer.deserialize_map(ObjectVisitor(PhantomData))
}

/// Reads the next value of `map` into a field.
#[inline(never)]
pub(crate) fn read_into<'de, T, A>(field: &mut T, map: &mut A) -> Result<(), A::Error>
where
    T: Deserialize<'de> + Default,
    A: MapAccess<'de>,
{
    map.next_value::<Option<T>>().map(|value| *field = value.unwrap_or_default())
}

/// Reads `null` as the default value.
pub(crate) fn or_default<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

struct ObjectVisitor<T>(PhantomData<T>);

impl<'de, T: View> Visitor<'de> for ObjectVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<T, A::Error> {
        let mut view = T::default();
        while let Some(field) = map.next_key_seed(FieldName(T::FIELDS))? {
            view.read_field(field, &mut map)?;
        }
        Ok(view)
    }
}

/// Reads a key as the name of one of these fields; an unknown key is the empty name.
struct FieldName(&'static [(&'static str, &'static str)]);

impl<'de> DeserializeSeed<'de> for FieldName {
    type Value = &'static str;

    #[inline(never)]
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for FieldName {
    type Value = &'static str;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the name of a field")
    }

    fn visit_str<E>(self, key: &str) -> Result<Self::Value, E> {
        let is_it = |&&(field, renamed): &&(&str, &str)| match renamed {
            "" => is_in_pascal_case(field, key),
            _ => renamed == key,
        };
        Ok(self.0.iter().find(is_it).map_or("", |(field, _)| field))
    }
}

/// Tells whether `key` is the name of `field` in Pascal case.
fn is_in_pascal_case(field: &str, key: &str) -> bool {
    let mut key = key.bytes();
    let mut begins_word = true;
    for letter in field.strip_prefix("r#").unwrap_or(field).bytes() {
        let expected = if begins_word { letter.to_ascii_uppercase() } else { letter };
        begins_word = letter == b'_';
        if !begins_word && key.next() != Some(expected) {
            return false;
        }
    }
    key.next().is_none()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::view::JobStub;

    use super::is_in_pascal_case;

    #[test]
    fn keys_are_matched_whole_and_in_their_case() {
        assert!(is_in_pascal_case("create_index", "CreateIndex"));
        assert!(is_in_pascal_case("r#type", "Type"));
        for key in ["Create", "CreateIndexes", "createIndex", "Create_Index", ""] {
            assert!(!is_in_pascal_case("create_index", key), "{key}");
        }
    }

    #[test]
    fn null_and_unknown_keys_change_nothing_and_a_wrong_type_is_an_error() {
        let read = serde_json::from_value::<JobStub>;
        let job = read(json!({"ID": "web", "Id": "other", "Name": null, "New": [1]})).unwrap();
        assert_eq!(job, JobStub { id: "web".to_owned(), ..JobStub::default() });
        assert!(read(json!({"ID": 1})).is_err());
    }
}
