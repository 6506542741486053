//! Files and logs as JSON, one object for each line.
//!
//! Limits: a line is split after [`MAX_LINE`] bytes. No byte is lost: a piece without a line break is marked `Partial`, and one
//! that is not UTF-8 also comes as `Base64`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use crate::Ui;

/// Longest line that is held back until its end arrives.
const MAX_LINE: usize = 1 << 20;

/// Prints a stream of bytes as JSON objects.
#[derive(Debug)]
pub struct JsonLines<'a> {
    ui: &'a Ui,
    fields: Value,
    line: Vec<u8>,
}

impl<'a> JsonLines<'a> {
    /// Starts a stream whose objects all begin with `fields`.
    #[must_use]
    pub fn new(ui: &'a Ui, fields: Value) -> Self {
        Self { ui, fields, line: Vec::new() }
    }

    /// Prints the lines that a chunk completes.
    pub fn push(&mut self, chunk: &[u8]) {
        for &byte in chunk {
            self.line.push(byte);
            if byte == b'\n' || self.line.len() >= MAX_LINE {
                self.finish();
            }
        }
    }

    /// Prints the line that has begun, if any.
    pub fn finish(&mut self) {
        if self.line.is_empty() {
            return;
        }

        let is_partial = self.line.pop_if(|last| *last == b'\n').is_none();
        let mut event = self.fields.clone();
        event["Line"] = String::from_utf8_lossy(&self.line).into();
        if std::str::from_utf8(&self.line).is_err() {
            event["Base64"] = STANDARD.encode(&self.line).into();
        }
        if is_partial {
            event["Partial"] = true.into();
        }

        self.ui.event(&event);
        self.line.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::OutputMode;

    #[test]
    fn every_byte_can_be_recovered() {
        let (ui, captured) = Ui::captured("");
        ui.set_mode(OutputMode::Json);

        let mut lines = JsonLines::new(&ui, serde_json::json!({}));
        lines.push(b"caf\xc3");
        lines.push(b"\xa9\r\n\n\xff\nend");
        lines.finish();

        let expected = [
            r#"{"Line":"café\r"}"#,
            r#"{"Line":""}"#,
            "{\"Line\":\"\u{fffd}\",\"Base64\":\"/w==\"}",
            r#"{"Line":"end","Partial":true}"#,
        ];
        assert_eq!(captured.stdout().lines().collect::<Vec<_>>(), expected);
    }
}
