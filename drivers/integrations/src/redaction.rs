//! Redaction of secret values in messages.
//!
//! Limits: a value is found as it is and as `{:?}` quotes it, not in parts or in other encodings.

/// Shorter values are not replaced: they would match parts of ordinary words.
const SHORTEST: usize = 4;

/// Replaces each secret by the text beside it; long ones first, since they may contain shorter ones.
pub fn replace_secrets(text: String, mut secrets: Vec<(&str, String)>) -> String {
    secrets.retain(|(secret, _)| secret.len() >= SHORTEST);
    secrets.sort_by_key(|(secret, _)| std::cmp::Reverse(secret.len()));
    let mut patterns: Vec<(String, &str)> = Vec::new();
    for (secret, shown) in &secrets {
        let quoted = format!("{secret:?}");
        let found = [&quoted[1..quoted.len() - 1], *secret].into_iter().filter(|form| text.contains(form));
        patterns.extend(found.map(|form| (form.to_owned(), shown.as_str())));
    }
    if patterns.is_empty() {
        return text;
    }

    // A single pass: secrets that occur in each other's replacements would otherwise multiply the text.
    let (mut result, mut hidden_until) = (String::new(), 0);
    for (at, letter) in text.char_indices() {
        match patterns.iter().find(|(secret, _)| text[at..].starts_with(secret)) {
            Some((secret, shown)) if at + secret.len() > hidden_until => {
                result.push_str(shown);
                hidden_until = at + secret.len();
            }
            _ if at >= hidden_until => result.push(letter),
            _ => {}
        }
    }
    result
}

/// Replaces each secret by `<redacted>`.
pub fn redacted(text: String, secrets: Vec<&str>) -> String {
    replace_secrets(text, secrets.into_iter().map(|secret| (secret, "<redacted>".to_owned())).collect())
}

#[cfg(test)]
mod tests {
    use super::redacted;

    #[test]
    fn a_replacement_is_not_searched_again() {
        assert_eq!(redacted("a hunter2".to_owned(), vec!["hunter2", "dact"]), "a <redacted>");
    }

    #[test]
    fn a_secret_is_found_in_quotes_too() {
        let secret = "pass\"word";
        let shown = redacted(format!("a bad {secret}: {secret:?}"), vec!["bad", "pass", secret]);
        assert_eq!(shown, "a bad <redacted>: \"<redacted>\"");
    }
}
