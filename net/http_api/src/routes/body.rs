//! Fields of the JSON body of a request.

use serde_json::Value;

/// A field of a body, whatever the case of its name.
pub(crate) fn field<'a>(body: &'a Value, name: &str) -> Option<&'a Value> {
    body.as_object()?.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}
