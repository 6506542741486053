//! Rendered files that are the environment of their task.
//!
//! Lines are `NAME=value`, with `export` before if somebody wants it. A value has parts in single, double or no quotes,
//! up to a `#`. In double quotes the escapes of JSON hold, so that a template hands on any text by `toJSON`.

use std::collections::BTreeMap;
use std::str::Chars;

use sandbox::beneath::{Links, Root};

use super::TemplateError;
use super::file::read;
use crate::alloc_dir::{AllocPaths, inside};
use crate::shared::render_budget::{MAX_ENV_BYTES, MAX_ENV_LINES};

/// The running size of a task's environment files, which the task can write to.
#[derive(Default)]
pub(crate) struct TotalSize {
    bytes: usize,
    lines: usize,
}

impl TotalSize {
    /// Counts a file before it is parsed.
    pub(crate) fn add(&mut self, text: &str) -> Result<(), TemplateError> {
        self.bytes += text.len();
        self.lines += text.lines().count();
        if self.bytes > MAX_ENV_BYTES || self.lines > MAX_ENV_LINES {
            return Err(TemplateError::EnvironmentTooLarge);
        }
        Ok(())
    }
}

/// Reads the variables of every `env` template; `destinations` are as the job has them, with references replaced.
pub(crate) fn env_of_templates(
    paths: &AllocPaths,
    task: &str,
    destinations: impl Iterator<Item = String>,
) -> Result<BTreeMap<String, String>, TemplateError> {
    let (mut env, mut size) = (BTreeMap::new(), TotalSize::default());
    for destination in destinations {
        let path = inside(paths, task, &destination)?;
        let text = Root::open(&paths.root).and_then(|root| read(&root, &path, Links::Refused));
        let text = text.map_err(|source| TemplateError::Source { path: path.clone(), source })?;
        size.add(&text)?;
        env.extend(parse(&text).map_err(|line| TemplateError::Environment { path, line })?);
    }
    Ok(env)
}

/// Reads an environment, or names the line that is none.
pub(crate) fn parse(text: &str) -> Result<BTreeMap<String, String>, usize> {
    let mut env = BTreeMap::new();
    for (number, line) in (1..).zip(text.lines()) {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let (key, value) = line.split_once('=').ok_or(number)?;
        let key = key.trim();
        let key = key.strip_prefix("export ").map_or(key, str::trim_start);
        let begins = key.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_');
        let value = value_of(value.trim()).filter(|value| !value.contains('\0'));
        if !begins || key.contains(|c: char| c.is_whitespace() || c.is_control()) {
            return Err(number);
        }
        env.insert(key.to_owned(), value.ok_or(number)?);
    }
    Ok(env)
}

fn value_of(text: &str) -> Option<String> {
    let mut value = String::new();
    // Blanks at the end count only in quotes.
    let mut kept = 0;
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '#' => break,
            ' ' | '\t' => {
                value.push(letter);
                continue;
            }
            '"' | '\'' => {
                let mut ahead = letters.clone();
                match quoted(letter, &mut ahead) {
                    Some(part) => {
                        value.push_str(&part);
                        letters = ahead;
                    }
                    // An apostrophe.
                    None if kept > 0 => value.push(letter),
                    None => return None,
                }
            }
            _ => value.push(letter),
        }
        kept = value.len();
    }
    value.truncate(kept);
    Some(value)
}

/// Reads up to the quote that ends a part.
fn quoted(quote: char, letters: &mut Chars<'_>) -> Option<String> {
    let mut part = String::new();
    loop {
        match letters.next()? {
            letter if letter == quote => return Some(part),
            '\\' if quote == '"' => part.push(match letters.next()? {
                'b' => '\u{8}',
                'f' => '\u{c}',
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'u' => unicode(letters)?,
                other => other,
            }),
            letter => part.push(letter),
        }
    }
}

/// Reads the digits of `\uXXXX`; letters beyond the first 65,536 are written as two of them.
fn unicode(letters: &mut Chars<'_>) -> Option<char> {
    let first = digits(letters)?;
    let mut ahead = letters.clone();
    let has_second = (ahead.next(), ahead.next()) == (Some('\\'), Some('u'));
    let second = if has_second { digits(&mut ahead) } else { None };
    let both = [first, second.unwrap_or(0)];
    match char::decode_utf16(both).next() {
        Some(Ok(letter)) => {
            if letter.len_utf16() == 2 {
                *letters = ahead;
            }
            Some(letter)
        }
        // Half of a pair stands for nothing.
        _ => Some(char::REPLACEMENT_CHARACTER),
    }
}

fn digits(letters: &mut Chars<'_>) -> Option<u16> {
    let mut number = 0;
    for _ in 0..4 {
        number = (number << 4) | u16::try_from(letters.next()?.to_digit(16)?).ok()?;
    }
    Some(number)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::Arc;

    use super::parse;

    #[test]
    fn environments_are_read_and_other_lines_are_named() {
        for (line, value) in [
            ("A=1", "1"),
            ("export  A = two words # note", "two words"),
            ("A=1#note", "1"),
            ("A=\"x\\n\\\"y\\\"\" # z", "x\n\"y\""),
            ("A='#$ '", "#$ "),
            ("A=", ""),
            ("A=x\"y\"z 'a b'\"\\t\"", "xyz a b\t"),
            ("A=\"\\u0026 \\ud83d\\udd25 \\u00fc\\/\\b\"", "& \u{1f525} ü/\u{8}"),
            ("A=it's so", "it's so"),
            ("A=\"\\ud83dx\"", "\u{fffd}x"),
        ] {
            let found = parse(line).expect("environment");
            assert_eq!(found, BTreeMap::from([("A".to_owned(), value.to_owned())]), "{line}");
        }
        let found = parse("# all\n\ncom.acme/x:y=1\n_A=2\n").expect("environment");
        assert_eq!(found.keys().collect::<Vec<_>>(), ["_A", "com.acme/x:y"]);
        assert_eq!(parse("A=1\nnonsense"), Err(2));
        for line in ["A B=1", "A=\"open", "=1", "1A=1", "A=\"\\u12\"", "A=\"\\u0000\""] {
            assert_eq!(parse(line), Err(1), "{line}");
        }
    }

    #[test]
    fn every_text_comes_through_a_template_unchanged() {
        let hard = "p&ss<w>ord'#\"\\ $x \u{2028}\u{1f525}\n\t\u{8}\u{c}\r ";
        let env = Arc::new(BTreeMap::from([("X".to_owned(), hard.to_owned())]));
        let inputs = render::Inputs { env, ..render::Inputs::default() };
        for function in ["toJSON", "toUnescapedJSON", "sprig_toJson"] {
            let text = format!("A={{{{ env \"X\" | {function} }}}} # note");
            let template = render::Template { text, ..render::Template::default() };
            let rendered = render::render(&template, &inputs).expect("text");
            let found = parse(&rendered.text).expect("environment");
            assert_eq!(found["A"], hard, "{}", rendered.text);
        }
    }
}
