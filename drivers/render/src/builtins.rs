//! The engine's built-in functions, adapted to the Go types that it does not know.
//!
//! A number from Vault is a string, as in Nomad, but acts as a number where only that makes sense. Integers likewise act
//! as floats, which all numbers from `parseJSON` are in Go.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use gotmpl::{TemplateError, Value};
use parking_lot::Mutex;

use crate::sprig::{Arguments, Function, go_type};

pub(crate) const FUNCTIONS: &[(&str, Function)] = &[
    ("eq", compare),
    ("ne", compare),
    ("lt", compare),
    ("le", compare),
    ("gt", compare),
    ("ge", compare),
    ("index", index),
    ("printf", printf),
];

/// The original functions, by name and number of arguments. The engine offers them only to templates.
#[derive(Default)]
pub(crate) struct Builtins(Mutex<BTreeMap<(String, usize), gotmpl::Template>>);

impl Builtins {
    pub(crate) fn call(&self, name: &str, arguments: Vec<Value>) -> gotmpl::Result<String> {
        let mut templates = self.0.lock();
        let template = match templates.entry((name.to_owned(), arguments.len())) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let operands: Vec<_> = (0..arguments.len()).map(|at| format!("(index . {at})")).collect();
                entry.insert(
                    gotmpl::Template::new("").parse(&format!("{{{{{name} {}}}}}", operands.join(" ")))?,
                )
            }
        };
        template.execute_to_string(&Value::List(arguments.into()))
    }
}

fn compare(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let numbers: Vec<Value> = of.values.iter().map(|value| of.world.scalars.to_number(value)).collect();
    let operands = if numbers.iter().any(|value| value.as_float().is_none()) {
        of.values.to_vec()
    } else if numbers.iter().any(|value| matches!(value, Value::Float(_))) {
        numbers.into_iter().map(to_float).collect()
    } else {
        numbers
    };
    Ok(Value::Bool(of.world.builtins.call(of.name, operands)? == "true"))
}

fn index(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let Some((value, keys)) = of.values.split_first() else {
        return Err(TemplateError::ArgCount { name: "index".to_owned(), expected: 1, got: 0 });
    };
    keys.iter().try_fold(value.clone(), |value, key| {
        let found = match (&value, key) {
            // The engine's maps have only strings as keys, also that of `byPort`.
            (Value::Map(_), Value::Int(_) | Value::Uint(_)) => {
                value.index(&Value::String(key.to_string().into()))?
            }
            (Value::Map(_), _) => value.index(key)?,
            _ => value.index(&of.world.scalars.to_number(key))?,
        };
        Ok(if found == Value::Nil { of.world.maps.zero_value(&value).unwrap_or(found) } else { found })
    })
}

/// Converts each operand to what its verb expects.
fn printf(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let original = of.text(0)?;
    let (mut format, mut arguments) = (original.clone(), of.values.to_vec());

    let (mut rest, mut position) = (original.as_str(), 0_usize);
    while let Some((_, directive)) = rest.split_once('%')
        && let Some(verb_at) = directive.find(|letter: char| letter.is_ascii_alphabetic() || letter == '%')
    {
        let (options, verb) = (&directive[..verb_at], &directive[verb_at..=verb_at]);
        rest = &directive[verb_at + 1..];
        if verb == "%" {
            continue;
        }

        let explicit = options.rsplit_once('[').and_then(|(_, index)| index.split_once(']')?.0.parse().ok());
        position = explicit.unwrap_or_else(|| position.saturating_add(1 + options.matches('*').count()));
        let Some(operand) = of.values.get(position) else { continue };
        arguments[position] = match verb {
            "T" => {
                let end = original.len() - rest.len();
                format.replace_range(end - 1..end, "s");
                Value::String(go_type(of.world, operand).into())
            }
            "s" | "q" | "v" => of.world.shown(operand),
            "e" | "E" | "f" | "F" | "g" | "G" => to_float(of.world.scalars.to_number(operand)),
            _ => of.world.scalars.to_number(operand),
        };
    }

    arguments[0] = Value::String(format.into());
    Ok(Value::String(of.world.builtins.call(of.name, arguments)?.into()))
}

fn to_float(value: Value) -> Value {
    value.as_float().map_or(value, Value::Float)
}
