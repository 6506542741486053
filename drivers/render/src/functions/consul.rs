//! Functions that read Consul: keys, the catalog, health and certificates of the mesh.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use gotmpl::{TemplateError, Value};
use serde_json::{Value as Json, json};

use crate::need::Need;
use crate::query::{ConsulEndpoint as Endpoint, ConsulQuery};
use crate::sprig::{Arguments, Function};

/// States of health, the worst first.
const STATES: [&str; 4] = ["maintenance", "critical", "warning", "passing"];

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("key", |of| Ok(key(of, true)?.unwrap_or_else(|| Value::String("".into())))),
    ("keyExists", |of| Ok(Value::Bool(key(of, false)?.is_some()))),
    ("keyOrDefault", |of| {
        let default = of.present(1)?;
        Ok(key(of, false)?.filter(Value::is_truthy).unwrap_or_else(|| default.clone()))
    }),
    ("ls", |of| keys(of, is_child, false)),
    ("safeLs", |of| keys(of, is_child, true)),
    ("tree", |of| keys(of, is_leaf, false)),
    ("safeTree", |of| keys(of, is_leaf, true)),
    ("service", |of| health(of, Endpoint::Service)),
    ("connect", |of| health(of, Endpoint::Connect)),
    ("services", |of| {
        read(of, Endpoint::Services, &of.joined("")?, |_, response| {
            let services = response.as_object().into_iter().flatten();
            sorted(
                services.map(|(name, tags)| json!({ "Name": name, "Tags": sorted_texts(tags) })),
                &["Name"],
            )
        })
    }),
    ("node", |of| read(of, Endpoint::Node, &of.joined("")?, |_, response| node_with_services(response))),
    ("nodes", |of| {
        read(of, Endpoint::Nodes, &of.joined("")?, |query, response| {
            sorted(items(response).map(node), unless_near(query, &["Node", "Address"]))
        })
    }),
    ("datacenters", |of| {
        let reachable = of.values.first().is_some_and(Value::is_truthy);
        let endpoint = if reachable { Endpoint::ReachableDatacenters } else { Endpoint::Datacenters };
        read(of, endpoint, "", |_, response| sorted_texts(response))
    }),
    ("caRoots", |of| {
        let root = |root: &Json| {
            json!({
                "ID": root["ID"], "Name": root["Name"], "RootCertPEM": root["RootCert"], "Active": root["Active"],
                "CreateIndex": root["CreateIndex"], "ModifyIndex": root["ModifyIndex"],
            })
        };
        read(of, Endpoint::CaRoots, "", |_, response| items(&response["Roots"]).map(root).collect())
    }),
    ("caLeaf", |of| read(of, Endpoint::CaLeaf, &of.text(0)?, |_, response| leaf(response))),
];

fn parse(of: &Arguments<'_>, endpoint: Endpoint, text: &str) -> Result<ConsulQuery, TemplateError> {
    ConsulQuery::parse(endpoint, text).map_err(|problem| of.world.public(of.failed(problem)))
}

/// Reads a query and shapes its response; nil while there is none.
fn read(
    of: &Arguments<'_>,
    endpoint: Endpoint,
    text: &str,
    shape: impl FnOnce(&ConsulQuery, &Json) -> Json,
) -> Result<Value, TemplateError> {
    let query = parse(of, endpoint, text)?;
    let need = Need::Consul(query.clone());
    let Some(response) = of.world.response(of, &need)? else { return Ok(Value::Nil) };
    // The default of a key does not change its value.
    let view =
        if endpoint == Endpoint::Key { String::new() } else { format!("{} {}", of.name, of.joined("|")?) };
    Ok(of.world.view(need, &view, || shape(&query, response)))
}

fn key(of: &Arguments<'_>, required: bool) -> Result<Option<Value>, TemplateError> {
    // Consul would redirect to the path without double slashes.
    let mut path = of.text(0)?;
    while path.contains("//") {
        path = path.replace("//", "/");
    }
    if path.is_empty() {
        return Ok(None);
    }
    let value = read(of, Endpoint::Key, &path, |_, response| response.get(0).map(decoded).into())?;
    if required && value == Value::Nil {
        of.world.miss(Need::Consul(parse(of, Endpoint::Key, &path)?));
    }
    Ok(Some(value).filter(|value| *value != Value::Nil))
}

fn is_child(key: &str) -> bool {
    !key.contains('/')
}

fn is_leaf(key: &str) -> bool {
    !key.ends_with('/')
}

fn keys(of: &Arguments<'_>, wanted: fn(&str) -> bool, required: bool) -> Result<Value, TemplateError> {
    let prefix = of.text(0)?;
    if prefix.is_empty() {
        return Ok(Value::List([].into()));
    }
    let pairs = read(of, Endpoint::Keys, &prefix, |query, response| {
        let pair = |entry: &Json| {
            let key = text(&entry["Key"]).strip_prefix(&query.name)?.trim_start_matches('/');
            (!key.is_empty() && wanted(key)).then(|| json!({
                "Path": entry["Key"], "Key": key, "Value": decoded(entry), "CreateIndex": entry["CreateIndex"],
                "ModifyIndex": entry["ModifyIndex"], "LockIndex": entry["LockIndex"], "Flags": entry["Flags"],
                "Session": text(&entry["Session"]),
            }))
        };
        items(response).filter_map(pair).collect()
    })?;
    if required && !pairs.is_truthy() {
        of.world.miss(Need::Consul(parse(of, Endpoint::Keys, &prefix)?));
    }
    Ok(pairs)
}

fn decoded(entry: &Json) -> String {
    crate::from_bytes(&STANDARD.decode(text(&entry["Value"])).unwrap_or_default())
}

fn health(of: &Arguments<'_>, endpoint: Endpoint) -> Result<Value, TemplateError> {
    let selector = of.joined("|")?;
    let (name, states) = selector.split_once('|').unwrap_or((&selector, "passing"));
    if name.is_empty() {
        return Ok(Value::List([].into()));
    }
    let states: Vec<&str> = states.split(',').map(str::trim).collect();
    if !states.iter().all(|state| *state == "any" || STATES.contains(state)) {
        return Err(of.world.public(of.failed(format!("the filters are any, {}", STATES.join(", ")))));
    }
    read(of, endpoint, name, |query, response| {
        let wanted =
            items(response).filter(|entry| states.contains(&"any") || states.contains(&status(entry)));
        sorted(wanted.map(instance), unless_near(query, &["Node", "ID"]))
    })
}

/// The worst state among the checks of an instance and its node.
fn status(entry: &Json) -> &'static str {
    let is_in = |check: &Json, state: &str| {
        let id = text(&check["CheckID"]);
        let maintenance = id == "_node_maintenance" || id.starts_with("_service_maintenance:");
        state == if maintenance { "maintenance" } else { text(&check["Status"]) }
    };
    STATES
        .into_iter()
        .find(|state| items(&entry["Checks"]).any(|check| is_in(check, state)))
        .unwrap_or("passing")
}

fn instance(entry: &Json) -> Json {
    let (node, service) = (&entry["Node"], &entry["Service"]);
    let address = if text(&service["Address"]).is_empty() { &node["Address"] } else { &service["Address"] };
    let checks: Json = items(&entry["Checks"]).map(check).collect();
    json!({
        "Node": node["Node"], "NodeID": text(&node["ID"]), "NodeAddress": node["Address"],
        "NodeTaggedAddresses": node["TaggedAddresses"], "NodeMeta": node["Meta"], "ServiceMeta": service["Meta"],
        "Address": address, "ServiceTaggedAddresses": service["TaggedAddresses"], "ID": service["ID"],
        "Name": service["Service"], "Tags": sorted_texts(&service["Tags"]), "Checks": checks,
        "Status": status(entry), "Port": service["Port"].as_u64().unwrap_or(0), "Weights": service["Weights"],
    })
}

/// A check with the same fields whatever the version of Consul.
fn check(check: &Json) -> Json {
    let fields = json!({
        "Node": "", "CheckID": "", "Name": "", "Status": "", "Notes": "", "Output": "", "ServiceID": "",
        "ServiceName": "", "ServiceTags": null, "Type": "", "ExposedPort": 0,
        "Definition": {
            "Interval": "0s", "Timeout": "0s", "DeregisterCriticalServiceAfter": "0s", "HTTP": "", "Header": null,
            "Method": "", "Body": "", "TLSServerName": "", "TLSSkipVerify": false, "TCP": "", "TCPUseTLS": false,
            "UDP": "", "GRPC": "", "OSService": "", "GRPCUseTLS": false,
        },
        "CreateIndex": 0, "ModifyIndex": 0,
    });
    filled(fields, check)
}

/// Replaces defaults by what is given.
fn filled(default: Json, given: &Json) -> Json {
    match default {
        Json::Object(fields) => {
            fields.into_iter().map(|(name, field)| (name.clone(), filled(field, &given[name]))).collect()
        }
        _ if given.is_null() => default,
        _ => given.clone(),
    }
}

fn node(node: &Json) -> Json {
    let fields = ["ID", "Node", "Address", "Datacenter", "TaggedAddresses", "Meta"];
    fields.into_iter().map(|field| (field, node[field].clone())).collect()
}

fn node_with_services(response: &Json) -> Json {
    let service = |(_, service): (&String, &Json)| {
        json!({
            "ID": service["ID"], "Service": service["Service"], "Tags": sorted_texts(&service["Tags"]),
            "Meta": service["Meta"], "Port": service["Port"].as_u64().unwrap_or(0), "Address": text(&service["Address"]),
            "EnableTagOverride": service["EnableTagOverride"],
        })
    };
    let services = response["Services"].as_object().into_iter().flatten().map(service);
    json!({ "Node": response.get("Node").map(node), "Services": sorted(services, &["Service", "ID"]) })
}

/// A certificate with its times as Go prints them.
fn leaf(response: &Json) -> Json {
    let field = |(name, value): (&String, &Json)| {
        let time = text(value).parse::<jiff::Timestamp>().ok().filter(|_| name.starts_with("Valid"));
        let time = time.map(|time| time.strftime("%Y-%m-%d %H:%M:%S +0000 UTC").to_string());
        (name.clone(), time.map_or_else(|| value.clone(), Json::from))
    };
    response.as_object().into_iter().flatten().map(field).collect()
}

/// The fields to sort by; none where Consul has sorted by distance.
fn unless_near<'a>(query: &ConsulQuery, fields: &'a [&'a str]) -> &'a [&'a str] {
    if query.parameters.contains_key("near") { &[] } else { fields }
}

fn sorted(records: impl Iterator<Item = Json>, fields: &[&str]) -> Json {
    let mut records: Vec<Json> = records.collect();
    records.sort_by(|a, b| {
        fields.iter().map(|field| text(&a[field])).cmp(fields.iter().map(|field| text(&b[field])))
    });
    records.into()
}

pub(super) fn sorted_texts(list: &Json) -> Json {
    let mut texts: Vec<&str> = items(list).map(text).collect();
    texts.sort_unstable();
    texts.into()
}

fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list.as_array().into_iter().flatten()
}

fn text(json: &Json) -> &str {
    json.as_str().unwrap_or_default()
}
