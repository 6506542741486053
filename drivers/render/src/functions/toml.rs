//! TOML in consul-template's layout: plain keys first, then tables, indented by their depth.

use serde_json::{Map, Value};

/// Encodes a table.
pub(super) fn encode(table: &Map<String, Value>) -> String {
    let mut lines = Vec::new();
    write_table(table, &[], &mut lines);
    lines.join("\n").trim().to_owned()
}

fn write_table(table: &Map<String, Value>, path: &[String], lines: &mut Vec<String>) {
    let indent = "  ".repeat(path.len());
    let present = table.iter().filter(|(_, value)| !value.is_null());
    let (plain, nested): (Vec<_>, Vec<_>) = present.partition(|(_, value)| tables(value).is_empty());
    lines.extend(plain.into_iter().map(|entry| format!("{indent}{}", assignment(entry))));
    for (name, value) in nested {
        let path = [path, &[key(name)]].concat();
        let header = if value.is_array() { format!("[{}]", path.join(".")) } else { path.join(".") };
        for table in tables(value) {
            if value.is_array() || path.len() == 1 {
                lines.push(String::new());
            }
            lines.push(format!("{indent}[{header}]"));
            write_table(table, &path, lines);
        }
    }
}

/// The tables of a value that consists of nothing else.
fn tables(value: &Value) -> Vec<&Map<String, Value>> {
    let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    items.iter().map(Value::as_object).collect::<Option<_>>().unwrap_or_default()
}

fn assignment((name, value): (&String, &Value)) -> String {
    format!("{} = {}", key(name), inline(value))
}

fn inline(value: &Value) -> String {
    match value {
        Value::Array(items) => format!("[{}]", items.iter().map(inline).collect::<Vec<_>>().join(", ")),
        Value::Object(table) => {
            format!("{{{}}}", table.iter().map(assignment).collect::<Vec<_>>().join(", "))
        }
        scalar => scalar.to_string(),
    }
}

fn key(name: &str) -> String {
    let is_bare =
        !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    if is_bare { name.to_owned() } else { Value::from(name).to_string() }
}
