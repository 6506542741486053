//! Reading a file or stdin.

use frontend::CommandError;
use frontend::Context;
use serde_json::Value;

/// Longest input in bytes.
const MAX_BYTES: u64 = 1 << 20;

/// Reads the text of a file, or of stdin for `-`.
pub(crate) fn read(context: &Context<'_>, path: &str) -> Result<String, CommandError> {
    hcl1::decode(bytes(context, path)?).map_err(|error| failed(path, &error))
}

/// Reads a file, or stdin for `-`, as it is: with a byte-order mark, if it has one.
pub(crate) fn read_exactly(context: &Context<'_>, path: &str) -> Result<String, CommandError> {
    String::from_utf8(bytes(context, path)?).map_err(|_| failed(path, &"it is not text in UTF-8"))
}

fn bytes(context: &Context<'_>, path: &str) -> Result<Vec<u8>, CommandError> {
    let bytes = if path == "-" {
        context.ui.read_input(MAX_BYTES + 1)
    } else {
        std::fs::File::open(path).and_then(|file| {
            let mut bytes = Vec::new();
            std::io::Read::read_to_end(&mut std::io::Read::take(file, MAX_BYTES + 1), &mut bytes)?;
            Ok(bytes)
        })
    };
    let bytes = bytes.map_err(|error| failed(path, &error))?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(failed(path, &format_args!("it is longer than {MAX_BYTES} bytes")));
    }
    Ok(bytes)
}

fn failed(path: &str, problem: &dyn std::fmt::Display) -> CommandError {
    CommandError::io(format!("Error reading {path}: {problem}"))
}

/// Reads a JSON object.
pub(crate) fn from_json(file: &str, text: &str) -> Result<Value, CommandError> {
    let failed = |problem: String| CommandError::invalid(format!("Error parsing {file}: {problem}"));
    let value: Value = serde_json::from_str(text).map_err(|error| failed(error.to_string()))?;
    if value.is_object() { Ok(value) } else { Err(failed("it must hold a JSON object".to_owned())) }
}
