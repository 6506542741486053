//! Frames of a stream: JSON objects one after another, without anything between them.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use schemars::JsonSchema;
use serde::Serialize;

/// The heartbeat that an idle stream sends to show that it is alive.
pub(super) const ALIVE: Bytes = Bytes::from_static(b"{}");

/// A piece of a file or log. One without fields is a heartbeat.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct FileFrame<'a> {
    /// The bytes, in base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) data: Option<&'a str>,
    /// The file that they come from.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) file: Option<&'a str>,
    /// Something that happened to the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) file_event: Option<&'a str>,
    /// The position after the bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) offset: Option<u64>,
}

impl FileFrame<'_> {
    pub(crate) fn encode(&self) -> Bytes {
        serde_json::to_vec(self).expect("texts and numbers can be encoded").into()
    }
}

/// Some bytes of a file, with the offset behind them. Built by hand: escaping base64 would cost more than reading.
pub(super) fn data(bytes: &[u8], file: &str, end: u64) -> Bytes {
    let mut text = String::with_capacity(bytes.len() / 3 * 4 + file.len() + 64);
    text.push_str("{\"Data\":\"");
    STANDARD.encode_string(bytes, &mut text);
    text.push_str("\",\"File\":");
    text.push_str(&serde_json::to_string(file).expect("a text can be encoded"));
    text.push_str(",\"Offset\":");
    text.push_str(&end.to_string());
    text.push('}');
    Bytes::from(text)
}

/// Something that happened to a file.
pub(super) fn event(what: &str, file: &str, offset: u64) -> Bytes {
    FileFrame { data: None, file: Some(file), file_event: Some(what), offset: Some(offset) }.encode()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_is_json_whatever_the_file_is_called() {
        assert_eq!(data(b"ne\n", "a.0", 5), r#"{"Data":"bmUK","File":"a.0","Offset":5}"#);
        let odd: serde_json::Value = serde_json::from_slice(&data(b"x", "a\"\\\n", 1)).unwrap();
        assert_eq!(odd["File"], "a\"\\\n");
    }
}
