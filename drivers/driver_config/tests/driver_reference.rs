//! Generator of the manual's driver reference. `UPDATE_DOCS=1` rewrites the page.

use driver_config::tasks::DRIVERS;
use driver_config::{Field, Kind};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../cli/docs/driver-reference.md");

const INTRODUCTION: &str = "# Driver reference

The keys of a task's `config` block, generated from the tables of the built-in drivers. `nomadctl help driver.docker` shows one
driver. [Drivers](drivers.md) says what each needs and how an agent configures it, and the [job reference](job-reference.md) has
the rest of a task.
";

#[test]
fn the_driver_reference_is_current_and_has_a_sentence_for_every_key() {
    let mut sections = Vec::new();
    for (driver, fields) in DRIVERS {
        let about = format!("The `config` block of a task with `driver = \"{driver}\"`.");
        add_sections(&format!("driver.{driver}"), &about, fields, &mut sections);
    }

    let mut page = INTRODUCTION.to_owned();
    for (at, Section { path, about, keys, rows }) in sections.iter().enumerate() {
        page += &format!("\n## `{path}`\n\n");
        page += &match sections[..at].iter().find(|earlier| earlier.keys == *keys) {
            Some(first) => format!("See {}.\n", link(&first.path, &first.path)),
            None => format!("{about}\n\n| key | type | meaning |\n|---|---|---|\n{rows}"),
        };
    }

    if std::env::var_os("UPDATE_DOCS").is_some_and(|value| value == "1") {
        std::fs::write(PAGE, &page).unwrap();
    }
    assert!(
        std::fs::read_to_string(PAGE).unwrap() == page,
        "{PAGE} is stale: run this test with UPDATE_DOCS=1"
    );
}

struct Section {
    path: String,
    about: String,
    /// Names and sentences, by which a block is recognised in another place.
    keys: Vec<(&'static str, &'static str)>,
    rows: String,
}

fn add_sections(path: &str, about: &str, fields: &[Field], sections: &mut Vec<Section>) {
    sections.push(Section {
        path: path.to_owned(),
        about: about.to_owned(),
        keys: fields.iter().map(|field| (field.name, field.doc)).collect(),
        rows: fields.iter().map(|field| row(path, field)).collect(),
    });
    for field in fields {
        if let Kind::Block(inner) | Kind::Blocks(inner) = field.kind {
            add_sections(&format!("{path}.{}", field.name), field.doc, inner, sections);
        }
    }
}

fn row(path: &str, field: &Field) -> String {
    let Field { name, kind, required, doc } = *field;
    assert!(doc.ends_with('.'), "{path}.{name} needs a sentence");

    let is_block = matches!(kind, Kind::Block(_) | Kind::Blocks(_));
    let name = if is_block { link(name, &format!("{path}.{name}")) } else { format!("`{name}`") };
    let kind = match kind {
        Kind::Text => "string",
        Kind::Bool => "bool",
        // Larger bounds only guard against overflow.
        Kind::Int { min, max } if max < i64::from(i32::MAX) => &format!("number, {min} to {max}"),
        Kind::Int { .. } => "number",
        Kind::Duration => "duration",
        Kind::TextList => "list of strings",
        Kind::TextMap => "map",
        Kind::Block(_) => "block",
        Kind::Blocks(_) => "blocks",
    };
    format!("| {name} | {kind} | {doc}{} |\n", if required { " Required." } else { "" })
}

fn link(text: &str, path: &str) -> String {
    format!("[`{text}`](#{})", path.replace('.', ""))
}
