//! The part of a record that a filter looks at, taken from its view without building the rest.
//!
//! Limits: only objects are narrowed. A list that a selector leads into is built whole.

use serde::ser::{Error as _, Impossible, SerializeMap, SerializeStruct};
use serde::{Serialize, Serializer};
use serde_json::{Error, Map, Value};

use super::MAX_DEPTH;
use super::syntax::Expression;

/// The wanted fields of an object.
#[derive(Debug, Default)]
pub(super) struct Projection {
    is_whole: bool,
    fields: Vec<(String, Projection)>,
}

/// An object of which only the wanted fields are kept.
pub(super) struct Narrowed<'a> {
    projection: &'a Projection,
    object: Map<String, Value>,
    /// The key of a map whose value comes next.
    key: Value,
}

impl Projection {
    pub(super) fn of(expression: &Expression) -> Self {
        let mut projection = Self::default();
        projection.add(expression);
        projection
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &String> {
        self.fields.iter().map(|(name, _)| name)
    }

    /// Returns the JSON of a view, as far as it is wanted.
    pub(super) fn apply(&self, view: &(impl Serialize + ?Sized)) -> Result<Value, Error> {
        let narrowed = if self.is_whole { None } else { view.serialize(self).ok() };
        narrowed.map_or_else(|| serde_json::to_value(view), Ok)
    }

    /// A name that a collection binds is added like a field, which does no harm.
    fn add(&mut self, expression: &Expression) {
        match expression {
            Expression::And(sides) | Expression::Or(sides) => sides.iter().for_each(|side| self.add(side)),
            Expression::Not(inner) => self.add(inner),
            Expression::Match(comparison) => self.add_path(&comparison.selector.path),
            Expression::Collection { selector, inner, .. } => {
                self.add_path(&selector.path);
                self.add(inner);
            }
        }
    }

    fn add_path(&mut self, path: &[String]) {
        let mut node = self;
        for part in path.iter().take(MAX_DEPTH) {
            let known = node.names().position(|name| name == part);
            let position = known.unwrap_or(node.fields.len());
            node.fields.extend(known.is_none().then(|| (part.clone(), Self::default())));
            node = &mut node.fields[position].1;
        }
        node.is_whole = true;
    }
}

impl Narrowed<'_> {
    fn offer(&mut self, key: &str, value: &(impl Serialize + ?Sized)) -> Result<(), Error> {
        if let Some((name, inner)) = self.projection.fields.iter().find(|(name, _)| name == key) {
            self.object.insert(name.clone(), inner.apply(value)?);
        }
        Ok(())
    }
}

impl SerializeStruct for Narrowed<'_> {
    type Ok = Value;
    type Error = Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, key: &'static str, value: &T) -> Result<(), Error> {
        self.offer(key, value)
    }

    fn end(self) -> Result<Value, Error> {
        Ok(Value::Object(self.object))
    }
}

impl SerializeMap for Narrowed<'_> {
    type Ok = Value;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        self.key = serde_json::to_value(key)?;
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        let key = self.key.take();
        self.offer(key.as_str().ok_or_else(not_an_object)?, value)
    }

    fn end(self) -> Result<Value, Error> {
        Ok(Value::Object(self.object))
    }
}

fn not_an_object() -> Error {
    Error::custom("not an object")
}

/// Implements the methods of a serializer for what cannot be narrowed.
macro_rules! refuse {
    ($output:ty: $($method:ident($($argument:ty),*)),* $(,)?) => {$(
        fn $method(self, $(_: $argument),*) -> Result<$output, Error> {
            Err(not_an_object())
        }
    )*};
}

impl<'a> Serializer for &'a Projection {
    type Ok = Value;
    type Error = Error;
    type SerializeMap = Narrowed<'a>;
    type SerializeStruct = Narrowed<'a>;
    type SerializeSeq = Impossible<Value, Error>;
    type SerializeTuple = Impossible<Value, Error>;
    type SerializeTupleStruct = Impossible<Value, Error>;
    type SerializeTupleVariant = Impossible<Value, Error>;
    type SerializeStructVariant = Impossible<Value, Error>;

    fn serialize_map(self, _: Option<usize>) -> Result<Narrowed<'a>, Error> {
        Ok(Narrowed { projection: self, object: Map::new(), key: Value::Null })
    }

    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Narrowed<'a>, Error> {
        self.serialize_map(None)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<Value, Error> {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        value: &T,
    ) -> Result<Value, Error> {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: ?Sized>(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        _: &T,
    ) -> Result<Value, Error> {
        Err(not_an_object())
    }

    refuse! { Value:
        serialize_i8(i8), serialize_i16(i16), serialize_i32(i32), serialize_i64(i64), serialize_f32(f32),
        serialize_u8(u8), serialize_u16(u16), serialize_u32(u32), serialize_u64(u64), serialize_f64(f64),
        serialize_bool(bool), serialize_char(char), serialize_str(&str), serialize_bytes(&[u8]), serialize_none(),
        serialize_unit(), serialize_unit_struct(&str), serialize_unit_variant(&str, u32, &str),
    }

    refuse! { Impossible<Value, Error>:
        serialize_seq(Option<usize>), serialize_tuple(usize), serialize_tuple_struct(&str, usize),
        serialize_tuple_variant(&str, u32, &str, usize), serialize_struct_variant(&str, u32, &str, usize),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::parse::parse;
    use super::*;

    #[test]
    fn only_what_the_selectors_name_is_kept() {
        let expression =
            parse("Meta.a == x and (any Groups as group { group.Count == 1 or ID.x == y })").unwrap();
        let groups = json!([{ "Count": 1, "Name": "g" }]);
        let view = json!({ "ID": "web", "Name": "web", "Meta": { "a": "x", "b": "y" }, "Groups": groups });
        let kept = Projection::of(&expression).apply(&view).unwrap();
        assert_eq!(kept, json!({ "ID": "web", "Meta": { "a": "x" }, "Groups": groups }));
    }
}
