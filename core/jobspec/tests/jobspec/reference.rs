//! Generator of the manual's job reference. `UPDATE_DOCS=1` rewrites the page.

use model::BlockSchema;
use model::document::{FieldDef, FieldType, Key, OnChange, Syntax};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../cli/docs/job-reference.md");

const INTRODUCTION: &str = r#"# Job reference

Every block and key of a job file, generated from their declarations. `nomadctl help job.group.update` shows one block.
[Job files](job-files.md) introduces the language, and the [driver reference](driver-reference.md) has the keys of a task's `config`.

A heading is the path to a block: `job.group.update` is `update` in a `group` of the `job`. The smallest job has a
[`group`](#jobgroup) with one [`task`](#jobgrouptask).

| type | written as |
|---|---|
| string, number, bool | `driver = "docker"`, `count = 3`, `leader = true` |
| duration | `delay = "1m30s"`, with the units `ms`, `s`, `m` and `h`; a bare number is in nanoseconds |
| list | `tags = ["web", "v2"]` |
| map | `env { MODE = "fast" }` as a block, or `env = { MODE = "fast" }` as an attribute |
| block | `update { canary = 1 }`, at most once; several keys need a line each |
| blocks | the same, any number of times |
| labelled blocks | `port "http" { to = 80 }` |

A key for which no default is given is empty, 0 or `false`. A change leaves allocations running, unless the key or a block around
it says that it replaces them; [`update`](#jobgroupupdate) sets the pace of that.
"#;

/// The first release of each feature level.
const RELEASES: [&str; 4] = ["0.1.0", "0.2.0", "0.3.0", "0.4.0"];

#[test]
fn the_job_reference_is_current() {
    let about = "A workload, written `job \"NAME\" { … }`. A file has exactly one.";
    let mut places = Vec::new();
    add_places(
        &Place {
            path: "job".to_owned(),
            block: BlockSchema::job(),
            about,
            on_change: OnChange::InPlace,
            is_shorthand: false,
        },
        &mut places,
    );

    let (mut page, mut pointers) = (INTRODUCTION.to_owned(), String::new());
    for place in &places {
        let home = home(place.block, &places);
        if home == place.path {
            page += &section(place, &places);
        } else {
            pointers += &format!("\n## `{}`\n\nSee {}.\n", place.path, link(home, home));
        }
    }
    page += &pointers;

    if std::env::var_os("UPDATE_DOCS").is_some_and(|value| value == "1") {
        std::fs::write(PAGE, &page).unwrap();
    }
    assert!(
        std::fs::read_to_string(PAGE).unwrap() == page,
        "{PAGE} is stale: run this test with UPDATE_DOCS=1"
    );
}

/// A place where a block is allowed.
#[derive(Clone)]
struct Place {
    path: String,
    block: BlockSchema,
    about: &'static str,
    on_change: OnChange,
    is_shorthand: bool,
}

fn add_places(place: &Place, places: &mut Vec<Place>) {
    places.push(place.clone());
    for (key, field) in place.block.keys() {
        let Some(block) = BlockSchema::of(field) else { continue };
        let inner = Place {
            path: format!("{}.{}", place.path, key.name),
            block,
            about: field.doc,
            on_change: if place.on_change == OnChange::InPlace { key.on_change } else { place.on_change },
            is_shorthand: place.is_shorthand
                || place.block.shorthands().iter().any(|short| short.name == key.name),
        };
        add_places(&inner, places);
    }
}

/// Returns the path under which a block is described: the shortest, preferably within a group.
fn home(block: BlockSchema, places: &[Place]) -> &str {
    let own = places.iter().filter(|place| place.block.document == block.document && !place.is_shorthand);
    own.map(|place| place.path.as_str())
        .min_by_key(|path| (!path.starts_with("job.group"), path.matches('.').count()))
        .expect("every block is a field of another")
}

fn section(place: &Place, places: &[Place]) -> String {
    let mut text = format!("\n## `{}`\n\n{}{}\n\n", place.path, place.about, change_note(place.on_change));
    if let Some(label) = place.block.label() {
        text += &format!("Label: {}\n\n", label.doc);
    }
    text += "| key | type | default | meaning |\n|---|---|---|---|\n";

    let mut keys = place.block.keys();
    keys.sort_by_key(|(_, field)| BlockSchema::of(field).is_some());
    text.extend(keys.iter().map(|(key, field)| row(key, field, places)));
    text
}

fn row(key: &Key, field: &FieldDef, places: &[Place]) -> String {
    let name = match BlockSchema::of(field) {
        Some(block) => link(key.name, home(block, places)),
        None => format!("`{}`", key.name),
    };
    let default = match key.default.or(key.parser_default) {
        None | Some("" | "[]" | "{}") => String::new(),
        Some(value) => format!("`{value}`"),
    };

    let mut meaning = field.doc.to_owned();
    if !field.values.is_empty() {
        meaning += &format!(" Values: `{}`.", field.values.join("`, `"));
    }
    if key.is_required {
        meaning += " Required.";
    }
    meaning += &change_note(key.on_change);
    if key.level > 0 {
        meaning += &format!(" Needs servers of {} or later.", RELEASES[usize::from(key.level)]);
    }
    format!("| {name} | {} | {default} | {meaning} |\n", type_name(key, field))
}

fn type_name(key: &Key, field: &FieldDef) -> &'static str {
    let block = BlockSchema::of(field);
    match (field.field_type, key.syntax) {
        (FieldType::Document(..) | FieldType::Free, _) => "block",
        _ if block.and_then(BlockSchema::label).is_some() => "labelled blocks",
        _ if block.is_some() => "blocks",
        (FieldType::Text, _) => "string",
        (FieldType::Integer | FieldType::Float, _) => "number",
        (FieldType::Flag, _) => "bool",
        (FieldType::Duration, _) => "duration",
        (FieldType::List(FieldType::Integer), _) => "list of numbers",
        (FieldType::List(_), _) => "list of strings",
        (FieldType::Map(_), Syntax::Block) => "map, as a block",
        (FieldType::Map(_), Syntax::Attribute) => "map, as an attribute",
        (FieldType::Map(_), _) => "map",
    }
}

fn change_note(on_change: OnChange) -> String {
    match on_change {
        OnChange::InPlace => String::new(),
        OnChange::Replace => " A change replaces allocations.".to_owned(),
        OnChange::ReplaceIf(condition) => format!(" A change replaces allocations if {condition}."),
    }
}

fn link(text: &str, path: &str) -> String {
    format!("[`{text}`](#{})", path.replace('.', ""))
}
