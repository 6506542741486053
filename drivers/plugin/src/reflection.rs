//! Fields and calls that are newer than the published protocol, found by name through the plugin's gRPC reflection.
//!
//! Concatenating encoded messages merges them, so such fields are encoded here and appended to the known ones.
//! Names are compared without case and underscores. Whatever a plugin does not declare is left out.

use std::collections::BTreeMap;
use std::time::Duration;

use grpc::Channel;
use prost::encoding::{self, DecodeContext, WireType};
use serde_json::Value;

use crate::proto::reflection::{Field, MessageType, Method, Request, Response};

const TIMEOUT: Duration = Duration::from_secs(10);
/// Types of fields in a descriptor: int64, uint64, int32, bool, uint32 and enum are plain varints.
const VARINTS: [i32; 6] = [3, 4, 5, 8, 13, 14];
const STRING: i32 = 9;
const MESSAGE: i32 = 11;

/// The calls and messages of one service.
#[derive(Default)]
pub(crate) struct Descriptors {
    methods: Vec<Method>,
    messages: BTreeMap<String, Vec<Field>>,
}

/// The type of a message; without fields if the plugin does not declare it.
#[derive(Clone, Copy)]
pub(crate) struct Shape<'a> {
    descriptors: &'a Descriptors,
    fields: &'a [Field],
}

impl Descriptors {
    /// Asks the plugin. The result is empty if it has no reflection.
    pub(crate) async fn fetch(channel: &Channel, service: &str) -> Self {
        let request = Request { file_containing_symbol: service.to_owned() };
        let mut found = Self::default();
        for version in ["v1", "v1alpha"] {
            let method = format!("/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo");
            if let Ok(Response { files: Some(files) }) = channel.unary(&method, &request, TIMEOUT).await {
                for file in files.files {
                    found.methods.extend(file.services.into_iter().flat_map(|service| service.methods));
                    found.add(&format!(".{}", file.package), file.messages);
                }
                break;
            }
        }
        found
    }

    fn add(&mut self, scope: &str, messages: Vec<MessageType>) {
        for message in messages {
            let name = format!("{scope}.{}", message.name);
            self.add(&name, message.nested);
            self.messages.insert(name, message.fields);
        }
    }

    pub(crate) fn method(&self, name: &str) -> Option<&Method> {
        self.methods.iter().find(|method| method.name == name)
    }

    pub(crate) fn request(&self, method: &str) -> Shape<'_> {
        self.shape(self.method(method).map(|method| &method.input_type))
    }

    pub(crate) fn response(&self, method: &str) -> Shape<'_> {
        self.shape(self.method(method).map(|method| &method.output_type))
    }

    fn shape(&self, name: Option<&String>) -> Shape<'_> {
        Shape {
            descriptors: self,
            fields: name.and_then(|name| self.messages.get(name)).map_or(&[], Vec::as_slice),
        }
    }
}

impl<'a> Shape<'a> {
    /// Returns the type of a field whose number is known.
    pub(crate) fn field(self, number: u32) -> Self {
        self.descriptors
            .shape(self.fields.iter().find(|field| field.number == number).map(|field| &field.type_name))
    }

    fn named(self, name: &str) -> Option<&'a Field> {
        let plain = |name: &str| name.replace('_', "").to_ascii_lowercase();
        let mut valid = self
            .fields
            .iter()
            .filter(|field| (encoding::MIN_TAG..=encoding::MAX_TAG).contains(&field.number));
        valid.find(|field| plain(&field.name) == plain(name))
    }

    /// Encodes those members of a JSON object that the message has, with a matching type.
    pub(crate) fn encode(self, object: &Value) -> Vec<u8> {
        let mut out = Vec::new();
        for (name, value) in object.as_object().into_iter().flatten() {
            let Some(&Field { number, kind, .. }) = self.named(name) else { continue };
            for item in value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice) {
                match (item, item.as_u64().or(item.as_bool().map(u64::from))) {
                    (_, Some(value)) if VARINTS.contains(&kind) => {
                        encoding::uint64::encode(number, &value, &mut out)
                    }
                    (Value::String(text), _) if kind == STRING => {
                        encoding::string::encode(number, text, &mut out)
                    }
                    (Value::Object(_), _) if kind == MESSAGE => {
                        encoding::bytes::encode(number, &self.field(number).encode(item), &mut out);
                    }
                    _ => {}
                }
            }
        }
        out
    }

    /// Whether a boolean field is set in an encoded message.
    pub(crate) fn is_set(self, name: &str, mut message: &[u8]) -> bool {
        let Some(field) = self.named(name) else { return false };
        while let Ok((number, wire)) = encoding::decode_key(&mut message) {
            if number == field.number && wire == WireType::Varint {
                return encoding::decode_varint(&mut message).is_ok_and(|value| value != 0);
            }
            if encoding::skip_field(wire, number, &mut message, DecodeContext::default()).is_err() {
                break;
            }
        }
        false
    }
}
