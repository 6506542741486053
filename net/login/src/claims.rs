//! The claims that binding rules see.

use std::collections::BTreeMap;

use model::AuthMethodConfig;
use serde_json::{Value, json};

use crate::LoginError;

/// Claims under the names that a way to log in gives them.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Claims {
    /// Those with one value.
    pub values: BTreeMap<String, String>,
    /// Those with several.
    pub lists: BTreeMap<String, Vec<String>>,
}

impl Claims {
    /// The document that selectors are about.
    #[must_use]
    pub fn to_json(&self) -> Value {
        json!({ "value": self.values, "list": self.lists })
    }
}

/// Finds a claim by its name, or by a path such as `/resource/roles`.
fn find<'a>(claims: &'a Value, path: &str) -> Option<&'a Value> {
    let found = if path.starts_with('/') { claims.pointer(path) } else { claims.get(path) };
    found.filter(|value| !value.is_null())
}

fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        Value::Null | Value::Array(_) | Value::Object(_) => None,
    }
}

/// Takes the claims that a way to log in names out of a token.
///
/// # Errors
/// A claim has another form than its mapping.
pub fn claims_of(config: &AuthMethodConfig, claims: &Value) -> Result<Claims, LoginError> {
    let mut found = Claims::default();
    let wrong = |path: &str, wanted: &str| LoginError::Token(format!("claim {path:?} is not {wanted}"));
    for (path, name) in &config.claims {
        if let Some(value) = find(claims, path) {
            found.values.insert(name.clone(), text(value).ok_or_else(|| wrong(path, "a single value"))?);
        }
    }
    for (path, name) in &config.list_claims {
        if let Some(value) = find(claims, path) {
            let items: Option<Vec<String>> = match value {
                Value::Array(items) => items.iter().map(text).collect(),
                one => text(one).map(|one| vec![one]),
            };
            found.lists.insert(name.clone(), items.ok_or_else(|| wrong(path, "a list of values"))?);
        }
    }
    Ok(found)
}
