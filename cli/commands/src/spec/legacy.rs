//! Specifications in other formats than HCL2: JSON, and HCL1, in which names may be quoted.
//!
//! Limits: blocks with labels are read by the parser of HCL only.

use hcl::{Attribute, Block, Body, Expression, Identifier, Structure};
use hcl1::{Item, SyntaxError, Value};

/// Reads a text; what was an object, or a list of objects, is blocks.
pub(super) fn parse(text: &str) -> Result<Body, SyntaxError> {
    hcl1::parse(text).map(body)
}

fn body(items: Vec<Item>) -> Body {
    items.into_iter().flat_map(structures).collect::<Vec<Structure>>().into()
}

fn structures(item: Item) -> Vec<Structure> {
    let is_object = |value: &Value| matches!(value, Value::Object(_));
    // As it is written: with a dot, it would be no identifier of HCL.
    let name = Identifier::unchecked(item.key.as_str());
    let values = match item.value {
        Value::List(values) if !values.is_empty() && values.iter().all(is_object) => values,
        value => vec![value],
    };
    let structure = |value| match value {
        Value::Object(items) => {
            let mut block = Block::new(name.clone());
            block.body = body(items);
            Structure::Block(block)
        }
        value => Structure::Attribute(Attribute::new(name.clone(), expression(value))),
    };
    values.into_iter().map(structure).collect()
}

fn expression(value: Value) -> Expression {
    match value {
        Value::Null => Expression::Null,
        Value::Bool(flag) => flag.into(),
        Value::Number(_) => match value.to_json().as_i64() {
            Some(whole) => whole.into(),
            None => value.to_json().as_f64().unwrap_or_default().into(),
        },
        Value::Text(text) => text.into(),
        Value::List(values) => Expression::Array(values.into_iter().map(expression).collect()),
        // Objects in lists of other things mean nothing to any specification.
        Value::Object(_) => Expression::Null,
    }
}
