//! Lists.

use gotmpl::{TemplateError, Value};

use super::arguments::text_of;
use super::{Arguments, Function};

/// Longest list that a function makes.
const MAX_ITEMS: usize = 1_000_000;

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("list", |of| Ok(Value::List(of.values.into()))),
    ("tuple", |of| Ok(Value::List(of.values.into()))),
    ("join", |of| of.answer(texts(of, 1)?.join(&of.text(0)?))),
    ("toStrings", |of| Ok(Value::List(texts(of, 0)?.into_iter().map(text).collect()))),
    ("splitList", |of| Ok(Value::List(split(&of.text(1)?, &of.text(0)?, usize::MAX).into()))),
    ("split", |of| Ok(numbered(of, split(&of.text(1)?, &of.text(0)?, usize::MAX)))),
    ("splitn", |of| {
        let limit = usize::try_from(of.int(1)?).unwrap_or(usize::MAX);
        Ok(numbered(of, split(&of.text(2)?, &of.text(0)?, limit)))
    }),
    ("chunk", |of| {
        let size = usize::try_from(of.int(0)?).ok().filter(|size| *size > 0);
        let chunks = of.list(1)?.chunks(size.ok_or_else(|| of.failed("the size must be above 0"))?);
        Ok(Value::List(chunks.map(|chunk| Value::List(chunk.into())).collect()))
    }),
    ("first", |of| Ok(of.list(0)?.first().cloned().unwrap_or(Value::Nil))),
    ("last", |of| Ok(of.list(0)?.last().cloned().unwrap_or(Value::Nil))),
    ("rest", |of| Ok(Value::List(of.list(0)?.get(1..).unwrap_or_default().into()))),
    ("initial", |of| {
        let items = of.list(0)?;
        Ok(Value::List(items[..items.len().saturating_sub(1)].into()))
    }),
    ("reverse", |of| Ok(Value::List(of.list(0)?.iter().rev().cloned().collect()))),
    ("uniq", |of| {
        let mut seen: Vec<String> = Vec::new();
        let mut is_new = |item: &&Value| {
            let shown = format!("{item:?}");
            let new = !seen.contains(&shown);
            seen.push(shown);
            new
        };
        Ok(Value::List(of.list(0)?.iter().filter(|item| is_new(item)).cloned().collect()))
    }),
    ("sortAlpha", |of| {
        let mut sorted = texts(of, 0)?;
        sorted.sort();
        Ok(Value::List(sorted.into_iter().map(text).collect()))
    }),
    ("has", |of| Ok(Value::Bool(of.list(1)?.iter().any(|item| same(item, &of.values[0]))))),
    ("without", |of| {
        let kept = of.list(0)?.iter().filter(|item| !of.rest(1).iter().any(|other| same(item, other)));
        Ok(Value::List(kept.cloned().collect()))
    }),
    ("compact", |of| Ok(Value::List(of.list(0)?.iter().filter(|item| item.is_truthy()).cloned().collect()))),
    ("append", |of| Ok(Value::List(of.list(0)?.iter().chain([of.value(1)?]).cloned().collect()))),
    ("prepend", |of| Ok(Value::List([of.value(1)?].into_iter().chain(of.list(0)?).cloned().collect()))),
    ("concat", |of| {
        let mut all = Vec::new();
        for at in 0..of.values.len() {
            all.extend_from_slice(of.list(at)?);
        }
        Ok(Value::List(all.into()))
    }),
    ("slice", |of| {
        let items = of.list(0)?;
        let place = |at: usize, otherwise: usize| match of.values.get(at) {
            Some(_) => Ok(usize::try_from(of.int(at)?).unwrap_or(0).min(items.len())),
            None => Ok::<usize, TemplateError>(otherwise),
        };
        Ok(Value::List(items.get(place(1, 0)?..place(2, items.len())?).unwrap_or_default().into()))
    }),
    ("until", |of| Ok(Value::List(numbers(of, 0, of.int(0)?, of.int(0)?.signum())?.into()))),
    ("untilStep", |of| Ok(Value::List(numbers(of, of.int(0)?, of.int(1)?, of.int(2)?)?.into()))),
    ("seq", |of| {
        let count = of.values.len();
        let (start, last) = if count > 1 { (of.int(0)?, of.int(count - 1)?) } else { (1, of.int(0)?) };
        let direction = if last < start { -1 } else { 1 };
        let step = if count > 2 { of.int(1)? } else { direction };

        let items = numbers(of, start, last.saturating_add(direction), step)?;
        of.answer(items.iter().map(text_of).collect::<Vec<_>>().join(" "))
    }),
];

fn text(text: String) -> Value {
    Value::String(text.into())
}

/// Splits into at most `limit` parts. An empty separator splits between characters.
fn split(whole: &str, separator: &str, limit: usize) -> Vec<Value> {
    let value = |part: &str| Value::String(part.into());
    if separator.is_empty() {
        whole.splitn(limit.saturating_add(1), "").skip(1).filter(|part| !part.is_empty()).map(value).collect()
    } else {
        whole.splitn(limit, separator).map(value).collect()
    }
}

fn numbered(of: &Arguments<'_>, parts: Vec<Value>) -> Value {
    let entries = parts.into_iter().enumerate().map(|(at, part)| (format!("_{at}").into(), part));
    of.world.maps.typed(entries.collect(), text(String::new()))
}

/// The items of a list as texts; one value counts as a list of one.
fn texts(of: &Arguments<'_>, at: usize) -> Result<Vec<String>, TemplateError> {
    match of.value(at)? {
        Value::List(items) => {
            Ok(items.iter().filter(|item| !matches!(item, Value::Nil)).map(text_of).collect())
        }
        Value::Nil => Ok(Vec::new()),
        other => Ok(vec![text_of(other)]),
    }
}

fn same(a: &Value, b: &Value) -> bool {
    format!("{a:?}") == format!("{b:?}")
}

/// Counts from `start` to just before `end`. A step that leads elsewhere gives nothing.
fn numbers(of: &Arguments<'_>, start: i64, end: i64, step: i64) -> Result<Vec<Value>, TemplateError> {
    let numbers: Vec<Value> = std::iter::successors(Some(start), |number| number.checked_add(step))
        .take_while(|number| step != 0 && end.cmp(number) == step.cmp(&0))
        .take(MAX_ITEMS + 1)
        .map(Value::Int)
        .collect();
    if numbers.len() > MAX_ITEMS {
        return Err(of.failed(format!("the list has more than {MAX_ITEMS} numbers")));
    }
    Ok(numbers)
}
