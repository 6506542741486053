//! Messages between a renderer and its child: a length, then MessagePack.
//!
//! Both sides are the same build of the program, so the format is free to change.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::{self, Read, Write};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::template::{Inputs, Template};

#[derive(Serialize, Deserialize)]
pub(super) enum Request<'a> {
    /// Answered with a `Result<Rendered, RenderError>` for each template.
    Render { templates: Cow<'a, [Template]>, inputs: Cow<'a, Inputs> },
    /// Answered with a `Result<String, FormatError>`.
    Format { template: Cow<'a, str>, document: Cow<'a, serde_json::Value>, env: BTreeMap<String, String> },
}

pub(super) fn send(mut stream: impl Write, message: &impl Serialize) -> io::Result<()> {
    let bytes = msgpack::to_vec(message).map_err(io::Error::other)?;
    stream.write_all(&bytes.len().to_ne_bytes())?;
    stream.write_all(&bytes)
}

/// Reads a message. The child's limits bound the size of a reply.
pub(super) fn receive<T: DeserializeOwned>(mut stream: impl Read) -> io::Result<T> {
    let mut length = [0; size_of::<usize>()];
    stream.read_exact(&mut length)?;

    let mut bytes = vec![0; usize::from_ne_bytes(length)];
    stream.read_exact(&mut bytes)?;
    msgpack::from_slice(&bytes).map_err(io::Error::other)
}
