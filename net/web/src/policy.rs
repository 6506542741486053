//! The content security policy of the interface.
//!
//! Limits: `ui.content_security_policy` replaces the sources of single directives; Trusted Types are always required.

use serde_json::Value;

/// Directives that can be configured: name, key in the agent's configuration as the API shows it, default sources.
const DIRECTIVES: [(&str, &str, &str); 7] = [
    ("default-src", "DefaultSrc", "'none'"),
    ("connect-src", "ConnectSrc", "'self'"),
    ("img-src", "ImgSrc", "'self' data:"),
    ("script-src", "ScriptSrc", "'self'"),
    ("style-src", "StyleSrc", "'self'"),
    ("form-action", "FormAction", "'self'"),
    ("frame-ancestors", "FrameAncestors", "'none'"),
];
const FIXED: &str = "base-uri 'none'; require-trusted-types-for 'script'; trusted-types nomadctl";

/// Returns the header's value for the configured lists of sources.
#[must_use]
pub fn policy(configured: &Value) -> String {
    let directives = DIRECTIVES.map(|(name, key, default)| {
        let sources: Vec<&str> =
            configured[key].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        if sources.is_empty() { format!("{name} {default}") } else { format!("{name} {}", sources.join(" ")) }
    });
    format!("{}; {FIXED}", directives.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_configured_directive_replaces_only_its_own_default() {
        let configured =
            policy(&serde_json::json!({ "FrameAncestors": ["'self'", "a.example"], "ImgSrc": [] }));
        assert_eq!(
            configured,
            policy(&Value::Null).replace("ancestors 'none'", "ancestors 'self' a.example")
        );
    }
}
