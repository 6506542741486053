//! The declarations of job keys against the code that has to agree with them.

use model::document::{AnyDraft, Document, FieldDef, Kind, OnChange};
use model::{Job, JobDraft, Restart, RestartDraft, RestartMode, needs_replacement};
use serde_json::json;

use crate::diff::{full, job, leaf, map_leaf};

/// Places where a key that may replace allocations does not, in a job that sets every field.
const EXEMPT: [&str; 5] = [
    // The job's gang hides it.
    "/TaskGroups/0/Gang/",
    // Only the group's `render_templates` counts.
    "/Tasks/0/RestartPolicy/",
    // The services of tasks cannot be in the mesh.
    "/Tasks/0/Services/",
    // A dynamic port has no `static`.
    "/TaskGroups/0/Networks/0/DynamicPorts/0/Value",
    "/Tasks/0/Resources/Networks/0/DynamicPorts/0/Value",
];

#[test]
fn changing_a_key_replaces_allocations_exactly_if_it_is_declared_to() {
    let json = full(Job::fields());
    let old = job(&json);
    let mut wrong = Vec::new();
    for_each_attribute(Job::fields(), "", false, &mut |pointer, field, is_declared| {
        let mut changed = json.clone();
        let value = changed.pointer_mut(pointer).unwrap();
        match field.kind {
            Kind::List => value[0] = leaf(field.leaf, 2),
            Kind::Map => value["other"] = map_leaf(field.go, 2),
            _ => *value = leaf(field.leaf, 2),
        }

        let expected = is_declared && !EXEMPT.iter().any(|place| pointer.contains(place));
        if needs_replacement(&old, &job(&changed), &old.task_groups[0].name) != expected {
            wrong.push(pointer.to_owned());
        }
    });
    assert!(wrong.is_empty(), "job/replacement.rs disagrees with the declarations of {wrong:#?}");
}

/// Visits each attribute with its JSON pointer, and with whether it or a block around it may replace allocations.
fn for_each_attribute(
    fields: &[FieldDef],
    pointer: &str,
    replaces: bool,
    visit: &mut dyn FnMut(&str, &FieldDef, bool),
) {
    for field in fields.iter().filter(|field| !field.is_label()) {
        let Some(key) = field.key else { continue };
        let pointer = format!("{pointer}/{}", field.go);
        let replaces = replaces || key.on_change != OnChange::InPlace;
        match field.kind {
            Kind::Scalar | Kind::List | Kind::Map => visit(&pointer, field, replaces),
            Kind::Document(inner) => for_each_attribute(inner(), &pointer, replaces, visit),
            Kind::Documents(inner) => for_each_attribute(inner(), &(pointer + "/0"), replaces, visit),
            Kind::NamedDocuments(inner) => for_each_attribute(inner(), &(pointer + "/key"), replaces, visit),
        }
    }
}

#[test]
fn every_default_is_a_value_of_its_key() {
    fn check(draft: &mut dyn AnyDraft) {
        draft.for_each_field(&mut |field, slot| {
            for default in field.key.iter().flat_map(|key| [key.default, key.parser_default]).flatten() {
                assert_eq!(slot.set(&field.default_json(default)), Ok(()), "{}", field.name);
                assert!(
                    field.values.is_empty() || default.is_empty() || field.values.contains(&default),
                    "{}",
                    field.name
                );
            }
            slot.add_block("label", &mut check);
        });
    }
    check(&mut JobDraft::default());
}

#[test]
fn a_choice_keeps_any_text_in_json_stored_forms_and_messages() {
    for (text, known) in
        [("fail", Some(RestartMode::Fail)), ("FAIL", None), ("no \"word\"", None), ("", None)]
    {
        let restart = RestartDraft::from_json(&json!({ "Mode": text })).unwrap().resolve();
        assert_eq!(restart.mode.known(), known);
        assert_eq!(restart.to_json()["Mode"], text);
        assert_eq!(format!("{0} {0:?}", restart.mode), format!("{text} {text:?}"));

        let stored = if text.is_empty() { json!({}) } else { json!({ "Mode": text }) };
        assert_eq!(serde_json::to_value(&restart).unwrap(), stored);
        assert_eq!(serde_json::from_value::<Restart>(stored).unwrap(), restart);
    }
}
