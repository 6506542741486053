//! Checks of a command's output against what its step expects.

use serde_json::Value;

use crate::process::Finished;

/// Tells whether both streams are JSON and the expectations hold. `steps.txt` explains their notation.
pub(super) fn is_expected(output: &Finished, expectations: &str) -> bool {
    let words: Vec<&str> = expectations.split_whitespace().collect();
    let setting = |prefix: &str| words.iter().find_map(|word| word.strip_prefix(prefix));

    let Some(messages) = json_lines(&output.stderr) else { return false };
    let kind = messages.iter().find_map(|message| message["kind"].as_str());
    let code = setting("exit=").map_or(i32::from(kind.is_some()), |code| code.parse().unwrap());
    if kind != setting("error=") || output.code != code {
        return false;
    }
    if !expects_output(expectations) {
        return output.stdout.is_empty();
    }

    let document = if words.contains(&"lines") {
        json_lines(&output.stdout).and_then(|mut lines| lines.pop())
    } else {
        serde_json::from_str(&output.stdout).ok()
    };
    let mut fields = words.iter().filter(|word| is_field(word));
    document.is_some_and(|document| fields.all(|word| field(&document, word).is_some()))
}

pub(super) fn expects_output(expectations: &str) -> bool {
    expectations.split_whitespace().any(is_field)
}

pub(super) fn reports_full_disk(output: &Finished) -> bool {
    output.code > 0 && output.stderr.contains("Error writing output: No space left on device")
}

/// Returns the value at `/pointer` unless it is null; for `/pointer=value`, only if it has that value.
pub(super) fn field(document: &Value, expectation: &str) -> Option<String> {
    let (pointer, expected) =
        expectation.split_once('=').map_or((expectation, None), |(left, right)| (left, Some(right)));
    let value = document.pointer(pointer).filter(|value| expected.is_some() || !value.is_null())?;
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    expected.is_none_or(|expected| expected == text).then_some(text)
}

fn is_field(word: &str) -> bool {
    word.starts_with(['/', '='])
}

fn json_lines(text: &str) -> Option<Vec<Value>> {
    text.lines().map(|line| serde_json::from_str(line).ok()).collect()
}
