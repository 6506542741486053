//! Texts.

use gotmpl::{TemplateError, Value};
use regex::{NoExpand, Regex};

use super::{Arguments, Function};

type SprigResult = Result<Value, TemplateError>;

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("upper", |of| of.answer(of.text(0)?.to_uppercase())),
    ("lower", |of| of.answer(of.text(0)?.to_lowercase())),
    ("title", |of| of.answer(title(&of.text(0)?))),
    ("untitle", |of| of.answer(untitle(&of.text(0)?))),
    ("trim", |of| of.answer(of.text(0)?.trim().to_owned())),
    ("trimAll", |of| {
        let set = of.text(0)?;
        of.answer(of.text(1)?.trim_matches(|letter| set.contains(letter)).to_owned())
    }),
    ("trimPrefix", |of| {
        let (prefix, text) = (of.text(0)?, of.text(1)?);
        of.answer(text.strip_prefix(&prefix).unwrap_or(&text).to_owned())
    }),
    ("trimSuffix", |of| {
        let (suffix, text) = (of.text(0)?, of.text(1)?);
        of.answer(text.strip_suffix(&suffix).unwrap_or(&text).to_owned())
    }),
    ("replace", |of| of.answer(of.text(2)?.replace(&of.text(0)?, &of.text(1)?))),
    ("contains", |of| Ok(Value::Bool(of.text(1)?.contains(&of.text(0)?)))),
    ("hasPrefix", |of| Ok(Value::Bool(of.text(1)?.starts_with(&of.text(0)?)))),
    ("hasSuffix", |of| Ok(Value::Bool(of.text(1)?.ends_with(&of.text(0)?)))),
    ("quote", |of| {
        let texts = of.values.iter().filter(|value| !matches!(value, Value::Nil)).map(super::text_of);
        let quote = |text: String| {
            of.world.builtins.call("printf", vec![Value::String("%q".into()), Value::String(text.into())])
        };
        of.answer(texts.map(quote).collect::<Result<Vec<_>, _>>()?.join(" "))
    }),
    ("squote", |of| of.answer(each(of, |text| format!("'{text}'")))),
    ("repeat", repeat),
    ("substr", substr),
    ("trunc", trunc),
    ("abbrev", |of| of.answer(abbreviate(&of.text(1)?, 0, of.int(0)?))),
    ("abbrevboth", |of| of.answer(abbreviate(&of.text(2)?, of.int(0)?, of.int(1)?))),
    ("swapcase", |of| {
        let swap = |letter: char| {
            if letter.is_uppercase() {
                letter.to_lowercase().to_string()
            } else {
                letter.to_uppercase().to_string()
            }
        };
        of.answer(of.text(0)?.chars().map(swap).collect())
    }),
    ("cat", |of| of.answer(each(of, str::to_owned))),
    ("indent", |of| of.answer(indent(of)?)),
    ("nindent", |of| of.answer(format!("\n{}", indent(of)?))),
    ("nospace", |of| of.answer(of.text(0)?.split_whitespace().collect())),
    ("initials", |of| {
        of.answer(of.text(0)?.split_whitespace().filter_map(|word| word.chars().next()).collect())
    }),
    ("snakecase", |of| of.answer(words(&of.text(0)?).join("_"))),
    ("kebabcase", |of| of.answer(words(&of.text(0)?).join("-"))),
    ("camelcase", |of| of.answer(words(&of.text(0)?).iter().map(|word| title(word)).collect())),
    ("plural", |of| of.answer(of.text(usize::from(of.int(2)? != 1))?)),
    ("wrap", |of| of.answer(wrap(&of.text(1)?, of.int(0)?, LongWords::Keep).join("\n"))),
    ("wrapWith", |of| {
        let separator = Some(of.text(1)?).filter(|separator| !separator.is_empty());
        of.answer(wrap(&of.text(2)?, of.int(0)?, LongWords::Break).join(separator.as_deref().unwrap_or("\n")))
    }),
    ("regexMatch", |of| Ok(Value::Bool(regex(of)?.is_match(&of.text(1)?)))),
    ("regexFind", |of| {
        let text = of.text(1)?;
        of.answer(regex(of)?.find(&text).map_or(String::new(), |found| found.as_str().to_owned()))
    }),
    ("regexFindAll", |of| {
        let (text, most) = (of.text(1)?, usize::try_from(of.int(2)?).unwrap_or(usize::MAX));
        let found = regex(of)?;
        Ok(Value::List(
            found.find_iter(&text).take(most).map(|part| Value::String(part.as_str().into())).collect(),
        ))
    }),
    ("regexReplaceAll", |of| {
        of.answer(regex(of)?.replace_all(&of.text(1)?, of.text(2)?.as_str()).into_owned())
    }),
    ("regexReplaceAllLiteral", |of| {
        of.answer(regex(of)?.replace_all(&of.text(1)?, NoExpand(&of.text(2)?)).into_owned())
    }),
    ("regexSplit", regex_split),
    ("regexQuoteMeta", |of| {
        let escape =
            |letter: char| r"\.+*?()|[]{}^$".contains(letter).then_some('\\').into_iter().chain([letter]);
        of.answer(of.text(0)?.chars().flat_map(escape).collect())
    }),
    ("hello", |of| of.answer("Hello!".to_owned())),
    ("fail", |of| Err(TemplateError::Exec(of.text(0)?))),
];

fn regex(of: &Arguments<'_>) -> Result<Regex, TemplateError> {
    Regex::new(&text::translate_go_regex(&of.text(0)?)).map_err(|error| of.failed(error))
}

fn regex_split(of: &Arguments<'_>) -> SprigResult {
    let (separator, text) = (regex(of)?, of.text(1)?);
    let limit = of.values.get(2).and_then(|limit| usize::try_from(super::int_of(limit)).ok());
    let Some(cuts) = limit.unwrap_or(usize::MAX).checked_sub(1) else { return Ok(Value::List([].into())) };

    // In Go, an empty match at either end makes no part.
    let matches = separator.find_iter(&text).filter(|found| found.end() > 0 && found.start() < text.len());
    let (mut parts, mut start) = (Vec::new(), 0);
    for found in matches.take(cuts) {
        parts.push(Value::String(text[start..found.start()].into()));
        start = found.end();
    }
    parts.push(Value::String(text[start..].into()));
    Ok(Value::List(parts.into()))
}

fn each(of: &Arguments<'_>, write: impl Fn(&str) -> String) -> String {
    let given = of.values.iter().filter(|value| !matches!(value, Value::Nil));
    given.map(|value| write(&super::text_of(value))).collect::<Vec<_>>().join(" ")
}

fn title(text: &str) -> String {
    let mut start = true;
    let mut out = String::new();
    for letter in text.chars() {
        if start {
            out.extend(letter.to_uppercase());
        } else {
            out.push(letter);
        }
        start = letter.is_whitespace() || (letter.is_ascii_punctuation() && letter != '_');
    }
    out
}

fn untitle(text: &str) -> String {
    let words = text.split_inclusive(char::is_whitespace).map(str::chars);
    words
        .flat_map(|mut letters| letters.next().into_iter().flat_map(char::to_lowercase).chain(letters))
        .collect()
}

/// Splits at spaces, dashes, underscores and before capitals; in lower case.
fn words(text: &str) -> Vec<String> {
    let mut words: Vec<String> = vec![String::new()];
    let mut after_lower = false;
    let mut letters = text.chars().peekable();
    while let Some(letter) = letters.next() {
        let before_lower = letters.peek().is_some_and(|next| next.is_lowercase());
        let ends_acronym =
            before_lower && words.last().is_some_and(|word| word.ends_with(char::is_alphabetic));
        let separates = letter.is_whitespace() || letter == '-' || letter == '_';
        if separates || (letter.is_uppercase() && (after_lower || ends_acronym)) {
            words.push(String::new());
        }
        if !separates && let Some(word) = words.last_mut() {
            word.extend(letter.to_lowercase());
        }
        after_lower = letter.is_lowercase() || letter.is_ascii_digit();
    }
    words.retain(|word| !word.is_empty());
    words
}

fn repeat(of: &Arguments<'_>) -> SprigResult {
    let (times, text) = (usize::try_from(of.int(0)?).unwrap_or(0), of.text(1)?);
    of.check_length(times.saturating_mul(text.len()))?;
    of.answer(text.repeat(times))
}

fn substr(of: &Arguments<'_>) -> SprigResult {
    let text: Vec<char> = of.text(2)?.chars().collect();
    let place = |at: i64, otherwise: usize| usize::try_from(at).map_or(otherwise, |at| at.min(text.len()));
    let (start, end) = (place(of.int(0)?, 0), place(of.int(1)?, text.len()));
    of.answer(text.get(start..end).unwrap_or_default().iter().collect())
}

fn trunc(of: &Arguments<'_>) -> SprigResult {
    let (length, text) = (of.int(0)?, of.text(1)?);
    let kept = usize::try_from(length.unsigned_abs()).unwrap_or(usize::MAX);
    let count = text.chars().count();
    if length >= 0 {
        return of.answer(text.chars().take(kept).collect());
    }
    of.answer(text.chars().skip(count.saturating_sub(kept)).collect())
}

/// Shortens a text to `width` characters that include the one at `offset`, with dots for what is left out.
fn abbreviate(text: &str, offset: i64, width: i64) -> String {
    let [offset, width] = [offset, width].map(|number| usize::try_from(number).unwrap_or(0));
    let (length, min_width) = (text.chars().count(), if offset > 0 { 7 } else { 4 });
    if width < min_width || length <= width {
        return text.to_owned();
    }

    let part = |start: usize, count: usize| text.chars().skip(start).take(count).collect::<String>();
    let tail = length - (width - 3);
    match offset.min(tail) {
        ..=4 => format!("{}...", part(0, width - 3)),
        start if start < tail => format!("...{}...", part(start, width - 6)),
        start => format!("...{}", part(start, width - 3)),
    }
}

fn indent(of: &Arguments<'_>) -> Result<String, TemplateError> {
    let (width, text) = (usize::try_from(of.int(0)?).unwrap_or(0), of.text(1)?);
    of.check_length(width.saturating_mul(text.lines().count()))?;
    let lead = " ".repeat(width);
    Ok(format!("{lead}{}", text.replace('\n', &format!("\n{lead}"))))
}

#[derive(Clone, Copy)]
enum LongWords {
    Keep,
    Break,
}

/// Breaks lines at spaces, and keeps all other white space.
fn wrap(text: &str, width: i64, long_words: LongWords) -> Vec<&str> {
    let width = usize::try_from(width).unwrap_or(0).max(1);
    let (mut lines, mut rest) = (Vec::new(), text);
    while let Some((edge, letter)) = rest.char_indices().nth(width) {
        let space = rest[..edge + letter.len_utf8()].rfind(' ');
        let (line, next) = match (space, long_words) {
            _ if rest.starts_with(' ') => {
                rest = &rest[1..];
                continue;
            }
            (Some(space), _) => (&rest[..space], &rest[space + 1..]),
            (None, LongWords::Break) => rest.split_at(edge),
            (None, LongWords::Keep) => match rest.split_once(' ') {
                Some(halves) => halves,
                None => break,
            },
        };
        lines.push(line);
        rest = next;
    }
    lines.push(rest);
    lines
}
