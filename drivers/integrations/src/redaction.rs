//! Redaction of secret values in messages.
//!
//! Limits: a value is found as it is and as `{:?}` quotes it, not in parts or in other encodings.

use primitives::lean::LeanSort as _;

/// Shorter values are not replaced: they would match parts of ordinary words.
const SHORTEST: usize = 4;

/// Replaces each secret by the text beside it; long ones first, since they may contain shorter ones.
pub fn replace_secrets(text: String, mut secrets: Vec<(&str, String)>) -> String {
    secrets.retain(|(secret, _)| secret.len() >= SHORTEST);
    secrets.lean_sort_by_key(|(secret, _)| std::cmp::Reverse(secret.len()));
    secrets.into_iter().fold(text, |text, (secret, shown)| {
        let quoted = format!("{secret:?}");
        let escaped = &quoted[1..quoted.len() - 1];
        text.split(escaped).map(|part| part.replace(secret, &shown)).collect::<Vec<_>>().join(&shown)
    })
}

/// Replaces each secret by `<redacted>`.
pub fn redacted(text: String, secrets: Vec<&str>) -> String {
    replace_secrets(text, secrets.into_iter().map(|secret| (secret, "<redacted>".to_owned())).collect())
}

#[cfg(test)]
mod tests {
    use super::redacted;

    #[test]
    fn a_secret_is_found_in_quotes_too() {
        let secret = "pass\"word";
        let shown = redacted(format!("a bad {secret}: {secret:?}"), vec!["bad", "pass", secret]);
        assert_eq!(shown, "a bad <redacted>: \"<redacted>\"");
    }
}
