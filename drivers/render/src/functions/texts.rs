//! Texts, as consul-template shapes them.

use gotmpl::Value;
use regex::Regex;

use crate::sprig::{Arguments, Function};

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("indent", |of| {
        let width = usize::try_from(of.int(0)?).map_err(|_| of.failed("the width is negative"))?;
        let text = of.text(1)?;
        of.check_length(width.saturating_mul(text.lines().count()).saturating_add(text.len()))?;
        let lead = " ".repeat(width);
        let line = |line: &str| if line.is_empty() { String::new() } else { format!("{lead}{line}") };
        of.answer(text.split('\n').map(line).collect::<Vec<_>>().join("\n"))
    }),
    ("regexMatch", |of| Ok(Value::Bool(regex(of)?.is_match(&of.text(1)?)))),
    ("regexReplaceAll", |of| {
        of.answer(regex(of)?.replace_all(&of.text(2)?, of.text(1)?.as_str()).into_owned())
    }),
    ("replaceAll", |of| of.answer(of.text(2)?.replace(&of.text(0)?, &of.text(1)?))),
    ("split", |of| {
        let (separator, text) = (of.text(0)?, of.text(1)?);
        let parts = text.trim();
        let parts = if parts.is_empty() { Vec::new() } else { parts.split(&separator).collect() };
        Ok(Value::List(parts.into_iter().map(|part| Value::String(part.into())).collect()))
    }),
    ("splitToMap", |of| {
        let (between, within, text) = (of.text(0)?, of.text(1)?, of.text(2)?);
        let pairs = text.trim().split(&between).filter_map(|pair| pair.split_once(&within));
        let pairs = pairs.map(|(key, value)| (key.into(), Value::String(value.into())));
        Ok(of.world.maps.typed(pairs.collect(), Value::String("".into())))
    }),
    ("timestamp", |of| {
        let now = jiff::Timestamp::now();
        let nanos = i64::try_from(now.as_nanosecond()).unwrap_or(0);
        match of.values {
            [] => of.answer(now.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()),
            [Value::String(layout)] if &**layout == "unix" => of.answer(now.as_second().to_string()),
            _ => of.answer(crate::go_time(&of.text(0)?, nanos)),
        }
    }),
    ("toLower", |of| of.answer(of.text(0)?.to_lowercase())),
    ("toTitle", |of| {
        let text = of.text(0)?;
        let mut start = true;
        let letter = |letter: char| {
            let upper = start && letter.is_alphabetic();
            let within_word = letter.is_alphanumeric() || "_'.:".contains(letter);
            start = !within_word || (start && !upper);
            if upper { letter.to_uppercase().collect::<String>() } else { letter.to_string() }
        };
        of.answer(text.chars().map(letter).collect())
    }),
    ("toUpper", |of| of.answer(of.text(0)?.to_uppercase())),
    ("trim", |of| {
        let set = of.text(0)?;
        of.answer(of.text(1)?.trim_matches(|letter| set.contains(letter)).to_owned())
    }),
    ("trimPrefix", |of| {
        let (prefix, text) = (of.text(0)?, of.text(1)?);
        of.answer(text.strip_prefix(&prefix).unwrap_or(&text).to_owned())
    }),
    ("trimSpace", |of| of.answer(of.text(0)?.trim().to_owned())),
    ("trimSuffix", |of| {
        let (suffix, text) = (of.text(0)?, of.text(1)?);
        of.answer(text.strip_suffix(&suffix).unwrap_or(&text).to_owned())
    }),
    ("join", |of| {
        let separator = of.text(0)?;
        let parts: Vec<String> = of.list(1)?.iter().map(ToString::to_string).collect();
        of.answer(parts.join(&separator))
    }),
];

fn regex(of: &Arguments<'_>) -> Result<Regex, gotmpl::TemplateError> {
    Regex::new(&text::translate_go_regex(&of.text(0)?)).map_err(|error| of.failed(error))
}
