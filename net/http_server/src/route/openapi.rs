//! The OpenAPI document of a route table.
//!
//! Limits: a route that takes both PUT and POST is listed under PUT. The web interface's own routes are left out.

use schemars::generate::SchemaSettings;
use schemars::transform::{RecursiveTransform, ReplaceBoolSchemas, Transform as _};
use schemars::{Schema, SchemaGenerator};
use serde_json::{Map, Value, json};
use wire::http::{ERROR_KIND, ErrorKind};

use super::handler::{Content, SchemaFn};
use super::{Method, Reach, Route, RouteTable};
use crate::authorize::Scope;

const DESCRIPTION: &str = "Nomad's HTTP API with nomadctl's additions. `nomadctl help api` explains blocking queries, pages and errors.";
const EVERYWHERE: [(&str, &str); 2] = [("region", "string"), ("namespace", "string")];
const ON_READS: [(&str, &str); 1] = [("stale", "boolean")];
const ON_BLOCKING_READS: [(&str, &str); 2] = [("index", "integer"), ("wait", "string")];

/// A field that is always in an answer may be missing from a request, so each direction has its own generator.
struct Schemas {
    requests: SchemaGenerator,
    answers: SchemaGenerator,
}

impl<B: ?Sized> RouteTable<B> {
    /// Describes the routes in OpenAPI 3.1.
    #[must_use]
    pub fn openapi(&self) -> Value {
        let settings = SchemaSettings::draft2020_12()
            .with(|settings| settings.definitions_path = "/components/schemas".into())
            .with_transform(simplify);
        let mut schemas = Schemas {
            requests: settings.clone().for_deserialize().into_generator(),
            answers: settings.for_serialize().into_generator(),
        };

        let mut paths = json!({});
        for route in self.all_routes() {
            for method in route.openapi_methods() {
                paths[route.openapi_path()][method] = schemas.operation(route, method);
            }
        }

        let mut definitions = schemas.answers.take_definitions(true);
        definitions.extend(schemas.requests.take_definitions(true));
        definitions.sort_keys();
        json!({
            "openapi": "3.1.0",
            "info": { "title": "nomadctl", "version": env!("CARGO_PKG_VERSION"), "description": DESCRIPTION },
            "security": [{}, { "token": [] }],
            "paths": paths,
            "components": {
                "schemas": definitions,
                "responses": { "Error": error_response() },
                "securitySchemes": { "token": { "type": "http", "scheme": "bearer" } },
            },
        })
    }
}

impl<B: ?Sized> Route<B> {
    /// Returns its path as OpenAPI writes it.
    #[must_use]
    pub fn openapi_path(&self) -> String {
        let segment =
            |segment: &str| parameter_name(segment).map_or(segment.to_owned(), |name| format!("{{{name}}}"));
        self.path.split('/').map(segment).collect::<Vec<_>>().join("/")
    }

    /// Returns the methods under which the document lists it.
    #[must_use]
    pub fn openapi_methods(&self) -> &'static [&'static str] {
        let only_refuses =
            self.method == Method::Any && self.scope == Scope::Open && self.handler.answer.is_none();
        if only_refuses || ["/ui", "/v1/ui/"].iter().any(|start| self.path.starts_with(start)) {
            return &[];
        }
        match self.method {
            Method::Any if self.handler.request.is_some() => &["put"],
            Method::Get | Method::Any => &["get"],
            Method::Write | Method::Put => &["put"],
            Method::Post => &["post"],
            Method::Delete => &["delete"],
            Method::GetOrWrite => &["get", "post"],
        }
    }
}

impl Schemas {
    fn operation<B: ?Sized>(&mut self, route: &Route<B>, method: &str) -> Value {
        let path = route.path.trim_start_matches("/v1");
        let spelled = path.replace([':', '*'], "by/");
        let words: Vec<&str> =
            spelled.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();

        let status = route.handler.status.as_str();
        let mut operation = json!({
            "operationId": format!("{method}_{}", words.join("_")),
            "tags": [words.first()],
            "parameters": parameters(route),
            "responses": { status: success_response(route), "default": { "$ref": "#/components/responses/Error" } },
        });
        if let Some(request) = route.handler.request.filter(|_| method != "get") {
            operation["requestBody"] = json!({ "content": content(request, &mut self.requests) });
        }
        if let Some(answer) = route.handler.answer {
            operation["responses"][status]["content"] = content(answer, &mut self.answers);
        }
        operation
    }
}

/// Takes out what some generators of clients refuse: `true` as a schema, and defaults, which are all zero here.
fn simplify(schema: &mut Schema) {
    let mut objects_only = ReplaceBoolSchemas::default();
    objects_only.skip_additional_properties = true;
    objects_only.transform(schema);
    RecursiveTransform(|schema: &mut Schema| drop(schema.remove("default"))).transform(schema);
}

fn parameter_name(segment: &str) -> Option<&str> {
    segment.strip_prefix([':', '*'])
}

fn blocks<B: ?Sized>(route: &Route<B>) -> bool {
    route.reach == Reach::Region && route.method != Method::Write && route.handler.blocks
}

fn parameters<B: ?Sized>(route: &Route<B>) -> Value {
    let of_reads = ON_READS.iter().filter(|_| route.reach == Reach::Region);
    let of_blocking = ON_BLOCKING_READS.iter().filter(|_| blocks(route));
    let mut by_name = Map::new();
    for (name, schema_type) in
        route.handler.parameters.iter().chain(&EVERYWHERE).chain(of_blocking).chain(of_reads)
    {
        let mut parameter = json!({ "name": name, "in": "query", "schema": { "type": schema_type } });
        if *schema_type == "array" {
            parameter["schema"]["items"] = json!({ "type": "string" });
        }
        if route.handler.required.contains(name) {
            parameter["required"] = json!(true);
        }
        by_name.entry(*name).or_insert(parameter);
    }

    let in_path = route.path.split('/').filter_map(parameter_name);
    in_path
        .map(|name| json!({ "name": name, "in": "path", "required": true, "schema": { "type": "string" } }))
        .chain(by_name.into_values())
        .collect()
}

fn content(content: Content, generator: &mut SchemaGenerator) -> Value {
    let mut generate = |schema: SchemaFn| {
        let mut schema = schema(generator);
        simplify(&mut schema);
        schema
    };
    match content {
        Content::Json(schema) => json!({ "application/json": { "schema": generate(schema) } }),
        // OpenAPI 3.1 has no way to describe the items of a stream.
        Content::JsonStream(schema) => json!({ "application/json": { "x-itemSchema": generate(schema) } }),
        Content::Other(media_type) if media_type.starts_with("text/") => {
            json!({ media_type: { "schema": { "type": "string" } } })
        }
        Content::Other(media_type) => {
            json!({ media_type: { "schema": { "type": "string", "format": "binary" } } })
        }
    }
}

fn success_response<B: ?Sized>(route: &Route<B>) -> Value {
    let mut response = json!({ "description": "Success" });
    if blocks(route) || matches!(route.reach, Reach::Leader | Reach::AuthoritativeRegion) {
        response["headers"]["X-Nomad-Index"] = json!({ "schema": { "type": "integer" } });
    }
    if route.handler.parameters.iter().any(|(name, _)| *name == "next_token") {
        response["headers"]["X-Nomad-NextToken"] = json!({ "schema": { "type": "string" } });
    }
    response
}

fn error_response() -> Value {
    let kinds = json!({ "type": "string", "enum": ErrorKind::ALL.map(ErrorKind::as_str) });
    json!({
        "description": "An error, as a sentence",
        "headers": { ERROR_KIND.as_str(): { "schema": kinds } },
        "content": { "text/plain": { "schema": { "type": "string" } } },
    })
}
