//! Translation of Go's regular expressions into the syntax of the `regex` crate.
//!
//! Go takes some punctuation literally that the crate refuses or treats as an operator. Limits: nothing is validated, and classes
//! such as `\w` keep the crate's Unicode meaning.

/// The length of the longest named class, `[:^xdigit:]`.
const MAX_NAMED_CLASS: usize = 11;

/// Escapes whatever Go reads as literal text in `pattern`.
#[must_use]
pub fn translate_go_regex(pattern: &str) -> String {
    let mut translated = String::with_capacity(pattern.len());
    let mut rest = pattern;

    while !rest.is_empty() {
        match take_token(&mut rest) {
            r"\Q" => {
                let (quoted, after) = rest.split_once(r"\E").unwrap_or((rest, ""));
                push_literal(&mut translated, quoted);
                rest = after;
            }
            "[" => translate_class(&mut rest, &mut translated),
            "{" if !starts_with_bounds(rest) => push_literal(&mut translated, "{"),
            token => translated.push_str(token),
        }
    }
    translated
}

/// Translates a character class whose opening bracket has been consumed.
fn translate_class(rest: &mut &str, translated: &mut String) {
    translated.push('[');
    for prefix in ['^', ']'] {
        if let Some(after) = rest.strip_prefix(prefix) {
            translated.push(prefix);
            *rest = after;
        }
    }

    let mut follows_class = false;
    while !rest.is_empty() {
        let token = take_named_class(rest).unwrap_or_else(|| take_token(rest));
        match token {
            "]" => return translated.push(']'),
            "[" | "&" | "~" => push_literal(translated, token),
            "-" if follows_class => push_literal(translated, token),
            _ => translated.push_str(token),
        }

        let classes = [r"\d", r"\D", r"\s", r"\S", r"\w", r"\W", r"\p", r"\P", "[:"];
        follows_class = classes.iter().any(|class| token.starts_with(class));
    }
}

/// Consumes one character or escape sequence.
fn take_token<'a>(rest: &mut &'a str) -> &'a str {
    let end = if [r"\p{", r"\P{", r"\x{"].iter().any(|escape| rest.starts_with(escape)) {
        rest.find('}').map(|at| at + 1)
    } else {
        let length = if rest.starts_with('\\') { 2 } else { 1 };
        rest.char_indices().nth(length).map(|(at, _)| at)
    };

    let (token, after) = rest.split_at(end.unwrap_or(rest.len()));
    *rest = after;
    token
}

/// Consumes a class such as `[:alpha:]`.
fn take_named_class<'a>(rest: &mut &'a str) -> Option<&'a str> {
    let end = rest.bytes().take(MAX_NAMED_CLASS).position(|byte| byte == b']')?;
    let (class, after) = rest.split_at(end + 1);
    if !class.starts_with("[:") || !class.ends_with(":]") {
        return None;
    }

    *rest = after;
    Some(class)
}

/// Whether the text after an opening brace completes a repetition such as `{2,5}`.
fn starts_with_bounds(rest: &str) -> bool {
    rest.starts_with(|c: char| c.is_ascii_digit())
        && rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == ',').starts_with('}')
}

fn push_literal(translated: &mut String, literal: &str) {
    for character in literal.chars() {
        if r"\.+*?()|[]{}^$&-~".contains(character) {
            translated.push('\\');
        }
        translated.push(character);
    }
}

#[cfg(test)]
mod tests {
    use super::translate_go_regex;

    #[test]
    fn punctuation_that_go_takes_literally_is_escaped() {
        for (go, expected) in [
            (r"[\w-.]+", r"[\w\-.]+"),
            (r"^\Qa.b\E.\Q(ü", r"^a\.b.\(ü"),
            (r"{name}x{,3}", r"\{name}x\{,3}"),
            (r"[[&&]", r"[\[\&\&]"),
        ] {
            assert_eq!(translate_go_regex(go), expected);
        }
    }

    #[test]
    fn other_patterns_stay_as_they_are_even_if_invalid() {
        for pattern in [r"^[a-z0-9-]{2,5}\[$", r"[^][:alpha:]]", r"\p{Greek}\x{1F}\\Q", "[", "\\", r"\p{"] {
            assert_eq!(translate_go_regex(pattern), pattern);
        }
    }
}
