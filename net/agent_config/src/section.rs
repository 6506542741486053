//! Taking values out of a block by name; what is left over is unknown.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use hcl1::{Item, Value};
use primitives::Nanos;
use text::nearest_name;

use super::ConfigError;
use super::ignored_keys::{self, Effect};

/// What an error says that a count must be.
pub(crate) const COUNT: &str = "a whole number, 0 or more";

/// A block whose values are taken one after another.
pub(crate) struct Section<'a> {
    file: &'a str,
    path: String,
    items: Vec<Item>,
    known: Vec<&'static str>,
    notes: Vec<String>,
    keys: Option<KeyList>,
}

/// Paths of all keys that were asked for.
pub(crate) type KeyList = Rc<RefCell<Vec<String>>>;

/// Stands for any label where keys are listed; the only `keyring` that works has this one.
const LABEL: &str = "aead";

impl<'a> Section<'a> {
    pub(crate) fn new(file: &'a str, path: impl Into<String>, items: Vec<Item>) -> Self {
        Self { file, path: path.into(), items, known: Vec::new(), notes: Vec::new(), keys: None }
    }

    /// An empty block that lists the keys that are asked for, those of all inner blocks included.
    pub(crate) fn listing(path: String, keys: &KeyList) -> Self {
        Self { keys: Some(keys.clone()), ..Self::new("", path, Vec::new()) }
    }

    /// Takes every value of a key, in order. Key names match in any case.
    fn take(&mut self, key: &'static str) -> Vec<Item> {
        self.known.push(key);
        if let Some(keys) = &self.keys {
            keys.borrow_mut().push(self.name(key));
        }
        let (found, rest) =
            std::mem::take(&mut self.items).into_iter().partition(|item| item.key.eq_ignore_ascii_case(key));
        self.items = rest;
        found
    }

    fn last(&mut self, key: &'static str) -> Option<Item> {
        self.take(key).pop().filter(|item| item.value != Value::Null)
    }

    fn name(&self, key: &str) -> String {
        if self.path.is_empty() { key.to_owned() } else { format!("{}.{key}", self.path) }
    }

    fn wrong(&self, item: &Item, wanted: &'static str) -> ConfigError {
        ConfigError::WrongType {
            file: self.file.to_owned(),
            line: item.line,
            key: self.name(&item.key),
            wanted,
        }
    }

    /// Reads a text, which may be written as a number; an empty one changes nothing.
    pub(crate) fn text(&mut self, key: &'static str, into: &mut String) -> Result<(), ConfigError> {
        match self.last(key) {
            None => {}
            Some(Item { value: Value::Text(text), .. }) if text.is_empty() => {}
            Some(Item { value: Value::Text(text), .. }) => *into = text,
            Some(Item { value: Value::Number(number), .. }) => *into = number.to_string(),
            Some(item) => return Err(self.wrong(&item, "a string")),
        }
        Ok(())
    }

    /// Reads one of a few words as its meaning.
    pub(crate) fn word<T: Copy>(
        &mut self,
        key: &'static str,
        wanted: &'static str,
        words: &[(&str, T)],
        into: &mut T,
    ) -> Result<(), ConfigError> {
        let Some(item) = self.last(key) else { return Ok(()) };
        let found = words.iter().find(|(word, _)| matches!(&item.value, Value::Text(text) if text == word));
        *into = found.ok_or_else(|| self.wrong(&item, wanted))?.1;
        Ok(())
    }

    /// Reads something that can be switched on: what another file or a flag switched on stays on.
    pub(crate) fn flag(&mut self, key: &'static str, into: &mut bool) -> Result<(), ConfigError> {
        let mut given = false;
        self.choice(key, &mut given)?;
        *into |= given;
        Ok(())
    }

    /// Reads a choice between two ways, such as something that is on unless it is switched off: the last word holds.
    pub(crate) fn choice(&mut self, key: &'static str, into: &mut bool) -> Result<(), ConfigError> {
        let mut given = None;
        self.open_choice(key, &mut given)?;
        *into = given.unwrap_or(*into);
        Ok(())
    }

    /// The same where saying nothing is a third way.
    pub(crate) fn open_choice(
        &mut self,
        key: &'static str,
        into: &mut Option<bool>,
    ) -> Result<(), ConfigError> {
        let Some(item) = self.last(key) else { return Ok(()) };
        *into = Some(truth(&item.value).ok_or_else(|| self.wrong(&item, "true or false"))?);
        Ok(())
    }

    pub(crate) fn number<T: TryFrom<i64>>(
        &mut self,
        key: &'static str,
        wanted: &'static str,
        into: &mut T,
    ) -> Result<(), ConfigError> {
        let Some(item) = self.last(key) else { return Ok(()) };
        let whole = match &item.value {
            #[expect(clippy::cast_possible_truncation, reason = "checked: whole and far below 2^63")]
            Value::Number(number) if number.fract() == 0.0 && number.abs() < 9.0e15 => Some(*number as i64),
            Value::Text(text) => text.parse().ok(),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::List(_) | Value::Object(_) => None,
        };
        *into = whole.and_then(|whole| T::try_from(whole).ok()).ok_or_else(|| self.wrong(&item, wanted))?;
        Ok(())
    }

    /// Reads a number of which 0 means that nothing is said.
    pub(crate) fn amount<T: TryFrom<i64> + Default + PartialEq>(
        &mut self,
        key: &'static str,
        wanted: &'static str,
        into: &mut T,
    ) -> Result<(), ConfigError> {
        let mut given = T::default();
        self.number(key, wanted, &mut given)?;
        if given != T::default() {
            *into = given;
        }
        Ok(())
    }

    /// Reads percent; what is measured is whole, so a fraction counts as the next whole number.
    pub(crate) fn percent(&mut self, key: &'static str, into: &mut u8) -> Result<(), ConfigError> {
        let Some(item) = self.last(key) else { return Ok(()) };
        match item.value {
            #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "checked: 0 to 100")]
            Value::Number(percent) if (0.0..=100.0).contains(&percent) => *into = percent.ceil() as u8,
            _ => return Err(self.wrong(&item, "a number of percent")),
        }
        Ok(())
    }

    pub(crate) fn duration(&mut self, key: &'static str, into: &mut Nanos) -> Result<(), ConfigError> {
        let Some(item) = self.last(key) else { return Ok(()) };
        let parsed = match &item.value {
            Value::Text(text) => text.parse().ok().filter(|span| *span >= Nanos::ZERO),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::List(_) | Value::Object(_) => None,
        };
        *into = parsed.ok_or_else(|| self.wrong(&item, "a duration such as \"30s\""))?;
        Ok(())
    }

    pub(crate) fn texts(&mut self, key: &'static str) -> Result<Option<Vec<String>>, ConfigError> {
        self.valid_texts(key, "a list of strings", |_| true)
    }

    /// Reads a list of strings, each of which must pass a test.
    pub(crate) fn valid_texts(
        &mut self,
        key: &'static str,
        wanted: &'static str,
        is_valid: fn(&str) -> bool,
    ) -> Result<Option<Vec<String>>, ConfigError> {
        let Some(item) = self.last(key) else { return Ok(None) };
        let texts =
            match &item.value {
                Value::List(values) => values
                    .iter()
                    .map(|value| {
                        if let Value::Text(text) = value {
                            is_valid(text).then(|| text.clone())
                        } else {
                            None
                        }
                    })
                    .collect(),
                Value::Null | Value::Bool(_) | Value::Number(_) | Value::Text(_) | Value::Object(_) => None,
            };
        texts.map(Some).ok_or_else(|| self.wrong(&item, wanted))
    }

    /// Merges maps of scalars; numbers and truth values become text.
    pub(crate) fn map(
        &mut self,
        key: &'static str,
        into: &mut BTreeMap<String, String>,
    ) -> Result<(), ConfigError> {
        for item in self.take(key) {
            let bodies = bodies(&item.value).ok_or_else(|| self.wrong(&item, "a map"))?;
            for entry in bodies.into_iter().flatten() {
                let text = match &entry.value {
                    Value::Text(text) => text.clone(),
                    Value::Bool(flag) => flag.to_string(),
                    Value::Number(number) => number.to_string(),
                    Value::Null | Value::List(_) | Value::Object(_) => {
                        let inner = Item { key: format!("{key}.{}", entry.key), ..entry.clone() };
                        return Err(self.wrong(&inner, "a string"));
                    }
                };
                into.insert(entry.key.clone(), text);
            }
        }
        Ok(())
    }

    /// Takes a block and hands it to `read`, once for each time it was written.
    pub(crate) fn block(
        &mut self,
        key: &'static str,
        mut read: impl FnMut(&mut Section<'a>) -> Result<(), ConfigError>,
    ) -> Result<(), ConfigError> {
        for item in self.take(key) {
            for items in bodies(&item.value).ok_or_else(|| self.wrong(&item, "a block"))? {
                let mut section = Section::new(self.file, self.name(key), items.to_vec());
                read(&mut section)?;
                self.notes.extend(section.finish()?);
            }
        }
        if let Some(keys) = &self.keys {
            read(&mut Section::listing(self.name(key), keys))?;
        }
        Ok(())
    }

    /// Takes labelled blocks and hands each to `read` with its label.
    pub(crate) fn named(
        &mut self,
        key: &'static str,
        mut read: impl FnMut(&str, &mut Section<'a>) -> Result<(), ConfigError>,
    ) -> Result<(), ConfigError> {
        for item in self.take(key) {
            let unlabelled = || self.wrong(&item, "a labelled block");
            let mut labelled = Vec::new();
            for body in bodies(&item.value).ok_or_else(unlabelled)?.into_iter().flatten() {
                let named = bodies(&body.value).ok_or_else(unlabelled)?;
                labelled.extend(named.into_iter().map(|items| (&body.key, items)));
            }
            for (label, items) in labelled {
                let path = format!("{} \"{label}\"", self.name(key));
                let mut section = Section::new(self.file, path, items.to_vec());
                read(label, &mut section)?;
                self.notes.extend(section.finish()?);
            }
        }
        if let Some(keys) = &self.keys {
            read(LABEL, &mut Section::listing(self.name(key), keys))?;
        }
        Ok(())
    }

    /// Takes a free-form block as JSON.
    /// Blocks that occur several times become a list if their key `repeats`.
    pub(crate) fn json(
        &mut self,
        key: &'static str,
        repeats: &dyn Fn(&str) -> bool,
    ) -> Option<serde_json::Value> {
        self.take(key).pop().map(|item| unwrapped(to_json(&item.value, repeats)))
    }

    /// Says that a value which was taken has no effect.
    pub(crate) fn note(&mut self, key: &str, why: &str) {
        self.notes.push(format!("{}: {} has no effect: {why}", self.file, self.name(key)));
    }

    /// Says that the whole block has no effect.
    pub(crate) fn skip(&mut self, why: &str) {
        self.items.clear();
        self.notes.push(format!("{}: {} has no effect: {why}", self.file, self.path));
    }

    /// Warns of each key that has not been taken, instead of refusing it.
    pub(crate) fn ignore_rest(&mut self, why: &str) {
        for item in std::mem::take(&mut self.items) {
            self.notes.push(format!(
                "{}:{}: {} has no effect: {why}",
                self.file,
                item.line,
                self.name(&item.key)
            ));
        }
    }

    /// Refuses what nobody knows; returns what was given and has no effect, with the reason.
    pub(crate) fn finish(mut self) -> Result<Vec<String>, ConfigError> {
        for item in std::mem::take(&mut self.items) {
            let (file, line, key) = (self.file.to_owned(), item.line, self.name(&item.key));
            match ignored_keys::effect(&key) {
                Some(Effect::Holds(_)) => {}
                Some(Effect::None(why)) => {
                    self.notes.push(format!("{file}:{line}: {key} has no effect: {why}"));
                }
                Some(Effect::Missing(gap)) => {
                    self.notes.push(format!("{file}:{line}: {key} has no effect: {gap}"));
                }
                Some(Effect::Refused(why)) => return Err(ConfigError::Unsupported { file, line, key, why }),
                None => {
                    let hint = nearest_name(&item.key, self.known.iter().copied()).map(str::to_owned);
                    return Err(ConfigError::UnknownKey { file, line, key, hint });
                }
            }
        }
        Ok(self.notes)
    }
}

/// A truth value, also as the text or the number that stands for one.
fn truth(value: &Value) -> Option<bool> {
    match value {
        Value::Bool(flag) => Some(*flag),
        Value::Number(number) if *number == 0.0 => Some(false),
        Value::Number(number) if (*number - 1.0).abs() < f64::EPSILON => Some(true),
        Value::Text(text) => match text.to_ascii_lowercase().as_str() {
            "1" | "t" | "true" => Some(true),
            "0" | "f" | "false" => Some(false),
            _ => None,
        },
        Value::Null | Value::Number(_) | Value::List(_) | Value::Object(_) => None,
    }
}

/// The bodies of a block: JSON writes one that may be repeated as a list of objects.
fn bodies(value: &Value) -> Option<Vec<&[Item]>> {
    match value {
        Value::Object(items) => Some(vec![items]),
        Value::List(values) => values.iter().map(object).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::Text(_) => None,
    }
}

fn object(value: &Value) -> Option<&[Item]> {
    if let Value::Object(items) = value { Some(items) } else { None }
}

fn to_json(value: &Value, repeats: &dyn Fn(&str) -> bool) -> serde_json::Value {
    let Value::Object(items) = value else { return value.to_json() };
    let mut fields = serde_json::Map::new();
    for item in items {
        let value = to_json(&item.value, repeats);
        match fields.get_mut(&item.key).filter(|_| value.is_object() && repeats(&item.key)) {
            Some(serde_json::Value::Array(blocks)) => blocks.push(value),
            Some(first) => *first = vec![first.take(), value].into(),
            None => drop(fields.insert(item.key.clone(), value)),
        }
    }
    fields.into()
}

/// Settings without the lists that JSON may put around their blocks.
fn unwrapped(settings: serde_json::Value) -> serde_json::Value {
    use serde_json::Value::{Array, Object};
    match settings {
        Array(mut one) if one.len() == 1 && one[0].is_object() => unwrapped(one.remove(0)),
        Object(fields) => fields.into_iter().map(|(key, value)| (key, unwrapped(value))).collect(),
        other => other,
    }
}
