//! The OpenAPI document is well formed, and describes every JSON answer that any test gets from its `World`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use boon::{Compiler, SchemaIndex, Schemas};
use http_api::filter::Filter;
use http_api::route::{Cleaned, Route, RouteTable, clean};
use http_api::routes;
use regex::Regex;
use serde_json::{Deserializer, Value, json};

use super::fake::Fake;

pub(super) static TABLE: LazyLock<RouteTable<Fake>> = LazyLock::new(routes::all);
pub(super) static DOCUMENT: LazyLock<Value> = LazyLock::new(|| TABLE.openapi());

/// The name under which the validator knows the schemas. Nothing is fetched.
const RESOURCE: &str = "https://nomadctl.invalid/answers.json";

/// The compiled schemas of all answers.
pub(super) struct Contract {
    schemas: Schemas,
    by_operation: BTreeMap<&'static str, SchemaIndex>,
}

impl Contract {
    pub(super) fn get() -> &'static Self {
        static CONTRACT: LazyLock<Contract> = LazyLock::new(Contract::compile);
        &CONTRACT
    }

    /// Asserts that the body of a successful answer fits its route's schema, if the document lists the route.
    pub(super) fn assert_describes(&self, method: &str, uri: &str, body: &str) {
        let Cleaned::Path(path) = clean(uri.split('?').next().unwrap()) else { panic!("{uri} has no route") };
        let route = TABLE.find(&method.parse().unwrap(), &path).unwrap().route;
        let Some(operation) = operations_of(route).next() else { return };

        for value in Deserializer::from_str(body).into_iter::<Value>() {
            let Some(schema) = self.by_operation.get(id_of(operation)) else {
                panic!("{method} {} answers with JSON, but declares no schema", route.path);
            };
            if let Err(error) = self.schemas.validate(&value.unwrap(), *schema) {
                panic!("the answer to {method} {uri} does not fit its schema: {error:#}");
            }
        }
    }

    fn compile() -> Self {
        let answers: BTreeMap<&str, &Value> = operations()
            .filter_map(|operation| Some((id_of(operation), answer_schema(operation)?)))
            .collect();
        let mut compiler = Compiler::new();
        compiler
            .add_resource(RESOURCE, json!({ "$defs": answers, "components": DOCUMENT["components"] }))
            .unwrap();

        let mut schemas = Schemas::new();
        let compile = |id| (id, compiler.compile(&format!("{RESOURCE}#/$defs/{id}"), &mut schemas).unwrap());
        let by_operation = answers.into_keys().map(compile).collect();
        Self { schemas, by_operation }
    }
}

/// Returns a route's entries in the document, one for each method.
pub(super) fn operations_of(route: &Route<Fake>) -> impl Iterator<Item = &'static Value> {
    route.openapi_methods().iter().map(|method| &DOCUMENT["paths"][route.openapi_path()][method])
}

/// Returns the schema of an operation's JSON answer, or of each value in its stream.
pub(super) fn answer_schema(operation: &Value) -> Option<&Value> {
    let content = &operation["responses"]["200"]["content"]["application/json"];
    content.get("schema").or_else(|| content.get("x-itemSchema"))
}

fn operations() -> impl Iterator<Item = &'static Value> {
    TABLE.all_routes().flat_map(operations_of)
}

fn parameter<'a>(operation: &'a Value, name: &str) -> Option<&'a Value> {
    operation["parameters"].as_array().unwrap().iter().find(|parameter| parameter["name"] == name)
}

fn id_of(operation: &Value) -> &str {
    operation["operationId"].as_str().unwrap()
}

/// This also finds a route whose entry has replaced that of another.
#[test]
fn operation_ids_are_unique() {
    let mut seen = BTreeSet::new();
    let repeated: Vec<_> = operations().map(id_of).filter(|id| !seen.insert(*id)).collect();
    assert!(repeated.is_empty(), "{repeated:?}");
}

#[test]
fn every_reference_has_a_target() {
    let (text, reference) = (DOCUMENT.to_string(), Regex::new(r##""\$ref":"#?([^"]*)""##).unwrap());
    let mut targets: BTreeSet<_> = reference.captures_iter(&text).map(|found| found[1].to_owned()).collect();
    assert!(!targets.is_empty());
    targets.retain(|target| DOCUMENT.pointer(target).is_none());
    assert!(targets.is_empty(), "{targets:?}");
}

#[test]
fn no_two_paths_differ_only_in_the_names_of_parameters() {
    let (mut seen, parameter) = (BTreeSet::new(), Regex::new(r"\{[^}]*\}").unwrap());
    let paths = DOCUMENT["paths"].as_object().unwrap().keys();
    let repeated: Vec<_> =
        paths.filter(|path| !seen.insert(parameter.replace_all(path, "{}").into_owned())).collect();
    assert!(repeated.is_empty(), "{repeated:?}");
}

/// Schemars numbers the second type of a name, and the number would become part of generated clients.
#[test]
fn no_two_types_have_the_same_name() {
    let schemas = DOCUMENT["components"]["schemas"].as_object().unwrap();
    let is_numbered = |name: &&String| name.strip_suffix('2').is_some_and(|stem| schemas.contains_key(stem));
    let numbered: Vec<_> = schemas.keys().filter(is_numbered).collect();
    assert!(numbered.is_empty(), "{numbered:?}");
}

#[test]
fn an_answer_of_another_shape_is_noticed() {
    let Contract { schemas, by_operation } = Contract::get();
    let fits = |answer: Value| schemas.validate(&answer, by_operation["get_allocations"]).is_ok();
    assert_eq!([json!([]), json!([{ "ID": 1 }])].map(fits), [true, false]);
}

#[test]
fn filters_know_every_map_of_the_records_that_they_see() {
    let (schemas, reference) = (&DOCUMENT["components"]["schemas"], Regex::new(r"schemas/(\w+)").unwrap());
    let lists = operations().filter(|operation| parameter(operation, "filter").is_some());
    let mut pending: Vec<&Value> = lists.filter_map(answer_schema).collect();
    pending.extend(["Job", "Evaluation", "Allocation", "NodeDetails"].map(|name| &schemas[name]));
    let mut seen = BTreeSet::new();
    while let Some(schema) = pending.pop() {
        let text = schema.to_string();
        let names = reference.captures_iter(&text).map(|found| found[1].to_owned());
        pending.extend(names.filter(|name| seen.insert(name.clone())).map(|name| &schemas[name]));

        let fields = schema["properties"].as_object().into_iter().flatten();
        for (name, _) in fields.filter(|(_, field)| field.get("additionalProperties").is_some()) {
            let filter = Filter::parse(&format!("{name}.key == x")).unwrap();
            assert!(filter.matches(&json!({ name: null })).is_ok(), "add {name} to MAPS in filter/select.rs");
        }
    }
}

#[test]
fn statuses_headers_and_parameters_are_those_of_the_handler() {
    let get = |path: &str| &DOCUMENT["paths"][path]["get"];
    assert!(DOCUMENT["paths"]["/v1/var/{path}"]["delete"]["responses"]["204"].is_object());
    for header in ["X-Nomad-Index", "X-Nomad-NextToken"] {
        assert!(get("/v1/jobs")["responses"]["200"]["headers"][header].is_object(), "{header}");
    }
    assert_eq!(parameter(get("/v1/event/stream"), "topic").unwrap()["schema"]["type"], "array");
    assert_eq!(parameter(get("/v1/job/{id}/submission"), "version").unwrap()["required"], true);
    assert_eq!(["/v1/jobs", "/v1/history"].map(|path| parameter(get(path), "wait").is_some()), [true, false]);
}
