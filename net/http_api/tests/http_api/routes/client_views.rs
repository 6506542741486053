//! The client's structs against the schemas of the answers that they read.
//!
//! Every field of such a struct has a default, so a misspelt one would silently read as zero.

use std::collections::BTreeSet;

use api::view;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Value, json};

use super::openapi::{DOCUMENT, TABLE, answer_schema, operations_of};

/// Fields that only Nomad, older agents or other answers have, as `Struct.Field`.
const SENT_BY_OTHERS: &[&str] = &[
    // The struct also reads the ports of a network, whose address is the network's.
    "AddressPort.HostIP",
    // The struct also reads the roles of a token.
    "AclLink.ID",
];

/// Compares each struct that the server does not share with the routes that fill it whole.
fn rows() -> Vec<Vec<Difference>> {
    vec![
        row::<Vec<view::AllocStub>>("get", "/v1/allocations"),
        row::<view::AllocView>("get", "/v1/allocation/:id"),
        row::<Vec<view::AllocStub>>("get", "/v1/job/*id/allocations"),
        row::<Vec<view::AllocStub>>("get", "/v1/evaluation/:id/allocations"),
        row::<Vec<view::AllocStub>>("get", "/v1/deployment/allocations/:id"),
        row::<Vec<view::AllocView>>("get", "/v1/node/:id/allocations"),
        row::<view::AclPolicyView>("get", "/v1/acl/policy/:name"),
        row::<view::AclTokenView>("get", "/v1/acl/token/self"),
        row::<view::AclTokenView>("get", "/v1/acl/token/:accessor"),
        row::<Vec<view::AclRoleView>>("get", "/v1/acl/roles"),
        row::<view::AclRoleView>("get", "/v1/acl/role/:id"),
        row::<view::AclRoleView>("get", "/v1/acl/role/name/:name"),
        row::<view::AclAuthMethodView>("get", "/v1/acl/auth-method/:name"),
        row::<view::AclBindingRuleView>("get", "/v1/acl/binding-rule/:id"),
        row::<Vec<view::QuotaView>>("get", "/v1/quotas"),
        row::<view::QuotaView>("get", "/v1/quota/:name"),
        row::<view::QuotaUsageView>("get", "/v1/quota/usage/:name"),
        row::<view::VariableView>("get", "/v1/var/*path"),
        row::<view::VariableView>("put", "/v1/var/*path"),
        row::<view::HostStats>("get", "/v1/client/stats"),
        row::<view::ResourceUsage>("get", "/v1/client/allocation/:id/stats"),
        row::<view::SchedulerAnswer>("get", "/v1/operator/scheduler/configuration"),
        row::<view::RegisterResponse>("put", "/v1/jobs"),
        row::<view::RegisterResponse>("put", "/v1/job/*id/evaluate"),
        row::<view::RegisterResponse>("put", "/v1/job/*id/scale"),
        row::<view::RegisterResponse>("put", "/v1/job/*id/revert"),
        row::<view::PlanResponse>("put", "/v1/job/*id/plan"),
        row::<view::ValidateResponse>("put", "/v1/validate/job"),
        row::<view::VersionsView>("get", "/v1/job/*id/versions"),
        row::<view::ScaleStatusView>("get", "/v1/job/*id/scale"),
        row::<Vec<view::JobStub>>("get", "/v1/jobs"),
        row::<view::JobView>("get", "/v1/job/*id"),
        row::<view::JobSummary>("get", "/v1/job/*id/summary"),
        row::<Vec<view::EvalView>>("get", "/v1/job/*id/evaluations"),
        row::<Option<view::DeploymentView>>("get", "/v1/job/*id/deployment"),
        row::<Vec<view::DeploymentView>>("get", "/v1/job/*id/deployments"),
        row::<Vec<view::EvalView>>("get", "/v1/evaluations"),
        row::<view::EvalView>("get", "/v1/evaluation/:id"),
        row::<Vec<view::DeploymentView>>("get", "/v1/deployments"),
        row::<view::DeploymentView>("get", "/v1/deployment/:id"),
        row::<Vec<view::NodeStub>>("get", "/v1/nodes"),
        row::<view::NodeView>("get", "/v1/node/:id"),
        row::<Vec<view::NodePoolView>>("get", "/v1/node/pools"),
        row::<view::NodePoolView>("get", "/v1/node/pool/:name"),
        row::<Vec<view::NodeStub>>("get", "/v1/node/pool/:name/nodes"),
        row::<Vec<view::JobStub>>("get", "/v1/node/pool/:name/jobs"),
        row::<Vec<view::NamespaceView>>("get", "/v1/namespaces"),
        row::<view::NamespaceView>("get", "/v1/namespace/:name"),
        row::<view::VolumeView>("get", "/v1/volume/host/:id"),
        row::<Vec<view::VolumeClaimView>>("get", "/v1/volumes/claims"),
        row::<view::CsiVolumeView>("get", "/v1/volume/csi/*id"),
        row::<view::CsiExternalVolumesView>("get", "/v1/volumes/external"),
        row::<view::CsiSnapshotsView>("get", "/v1/volumes/snapshot"),
        row::<view::CsiPluginView>("get", "/v1/plugin/csi/:id"),
        row::<Vec<view::ServiceView>>("get", "/v1/health/services"),
    ]
}

struct Difference {
    /// `Struct.Field` of the client.
    field: String,
    problem: String,
}

/// A walk through the schemas of one of the client's types and of one answer.
struct Comparison<'a> {
    route: String,
    /// The target of the references in the client's schemas.
    client_root: &'a Value,
    /// Ends the walk through recursive types.
    visited: Vec<(&'a Value, Vec<&'a Value>)>,
    differences: Vec<Difference>,
}

/// A schema that has a `type`, and the name of its definition.
struct Shape<'a> {
    name: &'a str,
    schema: &'a Value,
}

fn row<T: JsonSchema>(method: &str, path: &str) -> Vec<Difference> {
    let mut generator = SchemaGenerator::default();
    let client = generator.subschema_for::<T>().to_value();
    let client_root = &json!({ "$defs": generator.definitions() });
    let mut comparison = Comparison {
        route: format!("{method} {path}"),
        client_root,
        visited: Vec::new(),
        differences: Vec::new(),
    };

    let method = method.to_uppercase().parse().unwrap();
    let routes = TABLE.all_routes().filter(|route| route.path == path && route.method.takes(&method));
    match routes.flat_map(operations_of).find_map(answer_schema) {
        Some(server) => comparison.compare(&T::schema_name(), &client, &[server]),
        None => comparison.report(&T::schema_name(), "has no schema"),
    }
    comparison.differences
}

impl<'a> Comparison<'a> {
    /// Compares what the client expects in a field with the alternatives that the server may send there.
    fn compare(&mut self, field: &str, client: &'a Value, server: &[&'a Value]) {
        let expected = shapes(self.client_root, "", client);
        let sent: Vec<_> = server.iter().flat_map(|schema| shapes(&DOCUMENT, "", schema)).collect();
        let (expected_types, sent_types) = (types(&expected), types(&sent));
        // Free-form data fits everything, and so does a field that is always null.
        if expected_types.is_empty() || sent_types.is_empty() {
            return;
        }

        let widens = sent_types.contains("integer") && expected_types.contains("number");
        if expected_types.is_disjoint(&sent_types) && !widens {
            return self.report(field, &format!("expects {expected_types:?}, but is {sent_types:?}"));
        }
        let sent: Vec<_> = sent.iter().map(|shape| shape.schema).collect();
        for shape in &expected {
            self.compare_members(field, shape, &sent);
        }
    }

    fn compare_members(&mut self, field: &str, client: &Shape<'a>, server: &[&'a Value]) {
        if self.visited.iter().any(|seen| std::ptr::eq(seen.0, client.schema) && seen.1 == server) {
            return;
        }
        self.visited.push((client.schema, server.to_vec()));

        for keyword in ["items", "additionalProperties"] {
            let sent: Vec<_> = server.iter().filter_map(|schema| schema.get(keyword)).collect();
            self.compare(field, &client.schema[keyword], &sent);
        }
        for (key, expected) in client.schema["properties"].as_object().into_iter().flatten() {
            let field = format!("{}.{key}", client.name);
            let sent: Vec<_> = server.iter().filter_map(|schema| member(schema, key)).collect();
            if sent.is_empty() {
                self.report(&field, "is missing");
            }
            self.compare(&field, expected, &sent);
        }
    }

    fn report(&mut self, field: &str, problem: &str) {
        self.differences
            .push(Difference { field: field.to_owned(), problem: format!("{problem} in {}", self.route) });
    }
}

/// Follows references and alternatives.
fn shapes<'a>(root: &'a Value, name: &'a str, schema: &'a Value) -> Vec<Shape<'a>> {
    let mut found = Vec::from_iter(schema.get("type").map(|_| Shape { name, schema }));
    if let Some(target) = schema["$ref"].as_str() {
        let definition = root.pointer(target.trim_start_matches('#')).unwrap();
        found.extend(shapes(root, target.rsplit('/').next().unwrap(), definition));
    }
    let parts = ["anyOf", "oneOf", "allOf"].into_iter().filter_map(|keyword| schema[keyword].as_array());
    found.extend(parts.flatten().flat_map(|part| shapes(root, name, part)));
    found
}

/// Returns the JSON types other than null, which the client reads as the default.
fn types<'a>(shapes: &[Shape<'a>]) -> BTreeSet<&'a str> {
    let names = shapes.iter().flat_map(|shape| match &shape.schema["type"] {
        Value::Array(names) => names.as_slice(),
        name => std::slice::from_ref(name),
    });
    names.filter_map(Value::as_str).filter(|name| *name != "null").collect()
}

/// Returns the schema of a key in a struct or a map.
fn member<'a>(schema: &'a Value, key: &str) -> Option<&'a Value> {
    match schema.get("properties") {
        Some(properties) => properties.get(key),
        None => schema.get("additionalProperties"),
    }
}

#[test]
fn the_server_sends_every_field_that_the_client_reads() {
    let mut failures = BTreeSet::new();
    let mut unused = BTreeSet::from_iter(SENT_BY_OTHERS.iter().copied());
    for Difference { field, problem } in rows().into_iter().flatten() {
        unused.remove(field.as_str());
        if !SENT_BY_OTHERS.contains(&field.as_str()) {
            failures.insert(format!("{field} {problem}\n"));
        }
    }
    failures.extend(unused.iter().map(|field| format!("{field} needs no exception\n")));
    assert!(failures.is_empty(), "{}", String::from_iter(failures));
}

#[test]
fn a_wrong_name_and_a_wrong_type_are_noticed() {
    #[derive(JsonSchema, serde::Serialize)]
    #[serde(rename_all = "PascalCase")]
    struct Wrong {
        id: String,
        name: u64,
        namespace: String,
    }

    let found = row::<Vec<Wrong>>("get", "/v1/allocations");
    assert_eq!(Vec::from_iter(found.iter().map(|difference| &difference.field)), ["Wrong.Id", "Wrong.Name"]);
}
