//! A deserialiser without input: it makes up what a type asks for.

use std::fmt;

use serde::de::value::{StrDeserializer, U32Deserializer};
use serde::de::{
    DeserializeSeed, Deserializer, EnumAccess, Error as _, IntoDeserializer, MapAccess, SeqAccess,
    VariantAccess, Visitor,
};

use super::recorder::{Form, Recorder, UNSEEN};

/// Bytes of an id, of which most types with bytes are made.
const BYTES: [u8; 16] = [0; 16];

/// An error from reading a type.
#[derive(Debug)]
pub(super) struct Refused {
    text: String,
    /// Whether a field was asked for that the writer does not know.
    missing: bool,
    /// Whether the type that checks what it reads is noted.
    noted: bool,
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl std::error::Error for Refused {}

impl serde::de::Error for Refused {
    fn custom<T: fmt::Display>(text: T) -> Self {
        Self { text: text.to_string(), missing: false, noted: false }
    }

    fn missing_field(field: &'static str) -> Self {
        Self { text: format!("missing field `{field}`"), missing: true, noted: true }
    }
}

/// Makes up a value of whatever type is read.
pub(super) struct Reader<'a>(pub(super) &'a mut Recorder);

/// Answers a question for a plain value.
macro_rules! plain {
    ($($method:ident => $kind:literal $visit:ident $value:expr;)*) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
            $kind.clone_into(&mut self.0.kind);
            visitor.$visit($value)
        })*
    };
}

impl<'de> Deserializer<'de> for Reader<'_> {
    type Error = Refused;

    fn is_human_readable(&self) -> bool {
        false
    }

    plain! {
        deserialize_bool => "flag" visit_bool false;
        deserialize_i8 => "number" visit_i8 0;
        deserialize_i16 => "number" visit_i16 0;
        deserialize_i32 => "number" visit_i32 0;
        deserialize_i64 => "number" visit_i64 0;
        deserialize_i128 => "number" visit_i128 0;
        deserialize_u8 => "number" visit_u8 0;
        deserialize_u16 => "number" visit_u16 0;
        deserialize_u32 => "number" visit_u32 0;
        deserialize_u64 => "number" visit_u64 0;
        deserialize_u128 => "number" visit_u128 0;
        deserialize_f32 => "number" visit_f32 0.0;
        deserialize_f64 => "number" visit_f64 0.0;
        deserialize_char => "text" visit_char '0';
        // Some texts hold JSON.
        deserialize_str => "text" visit_str "0";
        deserialize_string => "text" visit_string "0".to_owned();
        deserialize_identifier => "text" visit_str "0";
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        "anything".clone_into(&mut self.0.kind);
        visitor.visit_unit()
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        visitor.visit_unit()
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        "bytes".clone_into(&mut self.0.kind);
        visitor.visit_bytes(&BYTES)
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        "bytes".clone_into(&mut self.0.kind);
        visitor.visit_byte_buf(if self.0.sparse { Vec::new() } else { BYTES.to_vec() })
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        if self.0.sparse {
            self.0.kind = format!("{UNSEEN}?");
            return visitor.visit_none();
        }
        let value = visitor.visit_some(Reader(self.0))?;
        self.0.kind.push('?');
        Ok(value)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        "nothing".clone_into(&mut self.0.kind);
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Refused> {
        self.deserialize_unit(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Refused> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        let mut kinds = Vec::new();
        let left = usize::from(!self.0.sparse);
        let value = visitor.visit_seq(Items { recorder: self.0, left, kinds: &mut kinds })?;
        self.0.kind = format!("[{}]", kinds.first().map_or(UNSEEN, String::as_str));
        Ok(value)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Refused> {
        let mut kinds = Vec::new();
        let value = visitor.visit_seq(Items { recorder: self.0, left: length, kinds: &mut kinds })?;
        self.0.kind = format!("({})", kinds.join(", "));
        Ok(value)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Refused> {
        self.deserialize_tuple(length, visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        let mut kinds = Vec::new();
        let left = usize::from(!self.0.sparse);
        let value = visitor.visit_map(Entries { recorder: self.0, left, kinds: &mut kinds })?;
        self.0.kind = match kinds.as_slice() {
            [key, value] => format!("{{{key}: {value}}}"),
            _ => format!("{{{UNSEEN}}}"),
        };
        Ok(value)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Refused> {
        let value = within(self.0, name, |recorder| read_fields(recorder, name, fields, visitor))?;
        name.clone_into(&mut self.0.kind);
        Ok(value)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Refused> {
        let value = within(self.0, name, |recorder| {
            let at = recorder.choose(name, variants);
            let before = std::mem::take(&mut recorder.open);
            let full = recorder.variant(name, variants, at);
            let value = visitor.visit_enum(Variant { recorder: &mut *recorder, at, full });
            let open = std::mem::replace(&mut recorder.open, before) || value.is_err();
            recorder.chosen(name, variants, at, open);
            value
        })?;
        name.clone_into(&mut self.0.kind);
        Ok(value)
    }
}

/// Reads a type of this name; one that is part of itself, or that checks what it reads, gets as little as possible.
fn within<T>(
    recorder: &mut Recorder,
    name: &'static str,
    read: impl FnOnce(&mut Recorder) -> Result<T, Refused>,
) -> Result<T, Refused> {
    let before = recorder.sparse;
    recorder.sparse |= recorder.within.contains(&name) || recorder.checks(name);
    recorder.within.push(name);
    let value = read(recorder);
    recorder.within.pop();
    recorder.last = name;
    recorder.sparse = before;
    value
}

/// Reads the fields of a struct, or of a variant with fields, and notes them.
fn read_fields<'de, V: Visitor<'de>>(
    recorder: &mut Recorder,
    name: &str,
    fields: &'static [&'static str],
    visitor: V,
) -> Result<V::Value, Refused> {
    if recorder.form != Form::Named {
        let mut kinds = Vec::new();
        let value =
            visitor.visit_seq(Items { recorder: &mut *recorder, left: fields.len(), kinds: &mut kinds })?;
        let fields: Vec<String> =
            fields.iter().zip(kinds).map(|(field, kind)| format!("{field}: {kind}")).collect();
        recorder.note(format!("{name} in order"), &fields.join(", "));
        return Ok(value);
    }
    let known: Vec<&str> =
        fields.iter().copied().filter(|field| recorder.is_written(&format!("{name}.{field}"))).collect();
    let value = visitor.visit_map(Fields { recorder: &mut *recorder, name, fields: &known, at: 0 });
    value.inspect_err(|error| {
        if error.missing && recorder.missing.is_none() {
            recorder.missing = Some(format!("{name}: {error}"));
        }
    })
}

/// The fields of a struct.
struct Fields<'a> {
    recorder: &'a mut Recorder,
    name: &'a str,
    fields: &'a [&'a str],
    at: usize,
}

impl<'de> MapAccess<'de> for Fields<'_> {
    type Error = Refused;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Refused> {
        let Some(field) = self.fields.get(self.at) else { return Ok(None) };
        let key: StrDeserializer<'_, Refused> = (*field).into_deserializer();
        seed.deserialize(key).map(Some)
    }

    fn next_value_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<T::Value, Refused> {
        let value = seed.deserialize(Reader(self.recorder)).map_err(|mut error| {
            if !error.noted {
                self.recorder.refused();
                error.noted = true;
            }
            error
        })?;
        let kind = std::mem::take(&mut self.recorder.kind);
        self.recorder.note(format!("{}.{}", self.name, self.fields[self.at]), &kind);
        self.at += 1;
        Ok(value)
    }
}

/// The items of a list, a tuple or a struct without names.
struct Items<'a> {
    recorder: &'a mut Recorder,
    left: usize,
    kinds: &'a mut Vec<String>,
}

impl<'de> SeqAccess<'de> for Items<'_> {
    type Error = Refused;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Refused> {
        if self.left == 0 {
            return Ok(None);
        }
        self.left -= 1;
        let value = seed.deserialize(Reader(self.recorder))?;
        self.kinds.push(std::mem::take(&mut self.recorder.kind));
        Ok(Some(value))
    }
}

/// The entries of a map whose keys are data.
struct Entries<'a> {
    recorder: &'a mut Recorder,
    left: usize,
    kinds: &'a mut Vec<String>,
}

impl<'de> MapAccess<'de> for Entries<'_> {
    type Error = Refused;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Refused> {
        if self.left == 0 {
            return Ok(None);
        }
        self.left -= 1;
        let key = seed.deserialize(Reader(self.recorder))?;
        self.kinds.push(std::mem::take(&mut self.recorder.kind));
        Ok(Some(key))
    }

    fn next_value_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<T::Value, Refused> {
        let value = seed.deserialize(Reader(self.recorder))?;
        self.kinds.push(std::mem::take(&mut self.recorder.kind));
        Ok(value)
    }
}

/// One variant of an enum.
struct Variant<'a> {
    recorder: &'a mut Recorder,
    at: usize,
    full: String,
}

impl<'de> EnumAccess<'de> for Variant<'_> {
    type Error = Refused;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), Refused> {
        let at = u32::try_from(self.at).map_err(Refused::custom)?;
        let number: U32Deserializer<Refused> = at.into_deserializer();
        Ok((seed.deserialize(number)?, self))
    }
}

impl<'de> VariantAccess<'de> for Variant<'_> {
    type Error = Refused;

    fn unit_variant(self) -> Result<(), Refused> {
        self.recorder.note(self.full, "");
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Refused> {
        let value = seed.deserialize(Reader(self.recorder))?;
        let kind = std::mem::take(&mut self.recorder.kind);
        self.recorder.note(self.full, &kind);
        Ok(value)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Refused> {
        let value = Reader(self.recorder).deserialize_tuple(length, visitor)?;
        let kind = std::mem::take(&mut self.recorder.kind);
        self.recorder.note(self.full, &kind);
        Ok(value)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Refused> {
        read_fields(self.recorder, &self.full, fields, visitor)
    }
}
