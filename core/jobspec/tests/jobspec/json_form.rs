//! Templates and plain text in the JSON form. The expected results are those of Nomad 2.0.5.

use jobspec::{Format, Inputs, Limits, Source, parse};
use serde_json::{Value, json};

const TEXTS: [&str; 4] = ["${HOME}", "%{http_code}", "$${y}", "${1+1}"];

/// Adds a job with this `meta` to a file, and returns what becomes of it.
fn read_meta(mut file: Value, meta: &Value, var_files: &[Value]) -> Value {
    let source =
        |json: &Value| Source { file_name: "x".to_owned(), text: json.to_string(), format: Format::Hcl };
    file["job"] = json!({ "j": { "meta": meta } });
    let inputs = Inputs { var_files: var_files.iter().map(source).collect(), ..Inputs::default() };
    json!(parse(source(&file), &inputs, None, Limits::default()).expect("accepted").job.meta)
}

#[test]
fn the_values_of_variables_are_plain_text() {
    for text in TEXTS {
        let (value, meta) = (json!({ text: text }), json!("${var.v}"));
        assert_eq!(read_meta(json!({ "variable": { "v": {} } }), &meta, &[json!({ "v": value })]), value);
        assert_eq!(read_meta(json!({ "variable": [{ "v": [{ "default": value }] }] }), &meta, &[]), value);
        assert_eq!(read_meta(json!({ "variables": { "v": value } }), &meta, &[]), value);
    }
}

#[test]
fn only_the_condition_of_a_declaration_is_a_template() {
    for text in TEXTS {
        let validation = json!({ "condition": "${var.v == 1}", "error_message": format!("Not {text}.") });
        let variable =
            json!({ "type": "number ", "default": 1, "description": text, "validation": validation });
        let meta = read_meta(json!({ "variable": { "v": variable } }), &json!({ "x": "${var.v}" }), &[]);
        assert_eq!(meta, json!({ "x": "1" }));
    }
}

#[test]
fn the_keys_of_values_are_templates() {
    for (key, expected) in [("${local.k}", "K"), ("$${a}", "${a}"), ("${attr.a.b}", "${attr.a.b}")] {
        let file = json!({ "locals": { "k": "K", "map": { key: "1" } } });
        for meta in [json!({ key: "1" }), json!("${local.map}")] {
            assert_eq!(read_meta(file.clone(), &meta, &[]), json!({ expected: "1" }), "{meta}");
        }
    }
}

#[test]
fn a_strip_marker_reaches_one_line() {
    let meta = json!({ "x": "a \n\n ${~ 1 ~} \n\n b" });
    assert_eq!(read_meta(json!({}), &meta, &[]), json!({ "x": "a \n\n1\n b" }));
}
