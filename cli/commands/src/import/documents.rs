//! Things that are compared and written as whole documents: node pools, quotas, namespaces and what belongs to ACLs.
//!
//! Limits: tokens have rules of their own, see `tokens`.

use api::{ApiError, Query, Request, segment};
use model::document::{DecodeError, Field, JsonPath};
use model::{
    AclAuthMethod, AclBindingRule, AclPolicy, AclRole, Namespace, NamespaceDraft, Nanos, NodePool, QuotaSpec,
};
use serde_json::Value;

use super::dangling_links::DanglingLinks;
use super::item::{Item, Kind};
use super::reader::text;
use super::survey::{Listing, Pair, Regions, Survey};

/// The fields that each cluster assigns itself.
const OF_THE_CLUSTER: [&str; 6] = ["ID", "Hash", "CreateIndex", "ModifyIndex", "CreateTime", "ModifyTime"];
/// Durations that some of these documents show as text.
const DURATIONS: [&str; 5] =
    ["NodeIdentityTTL", "MaxTokenTTL", "ExpirationLeeway", "NotBeforeLeeway", "ClockSkewLeeway"];
/// The placeholder for a secret. When written back, it keeps the stored secret.
const REDACTED: &str = "redacted";

/// The rules for reading, comparing and writing one kind.
struct Rule {
    kind: Kind,
    list: &'static str,
    /// Returns the path of one full entry, for lists that show only a part.
    whole: Option<fn(&Value) -> String>,
    /// Fields by which it is found in the other cluster.
    identity: &'static [&'static str],
    /// Extracts the content that is compared.
    content: fn(&Value, &Regions) -> Result<Value, DecodeError>,
    /// Returns the path to write it to, given the matching entry here, if any.
    path: fn(&Value, Option<&Value>) -> String,
}

const RULES: [Rule; 7] = [
    Rule {
        kind: Kind::NodePools,
        list: "/v1/node/pools",
        whole: None,
        identity: &["Name"],
        content: |pool, _| {
            let mut content = content::<NodePool>(pool)?;
            if content["NodeIdentityTTL"] == 0 {
                content["NodeIdentityTTL"] = NodePool::IDENTITY_TTL.0.into();
            }
            Ok(content)
        },
        path: |_, _| "/v1/node/pools".to_owned(),
    },
    Rule {
        kind: Kind::Quotas,
        list: "/v1/quotas",
        whole: None,
        identity: &["Name"],
        content: quota,
        path: |_, _| "/v1/quota".to_owned(),
    },
    Rule {
        kind: Kind::Namespaces,
        list: "/v1/namespaces",
        whole: None,
        identity: &["Name"],
        content: |namespace, _| {
            content::<Namespace>(&NamespaceDraft::from_json(namespace)?.into_namespace().to_json())
        },
        path: |_, _| "/v1/namespace".to_owned(),
    },
    Rule {
        kind: Kind::Policies,
        list: "/v1/acl/policies",
        whole: Some(policy_path),
        identity: &["Name"],
        content: |policy, _| content::<AclPolicy>(policy),
        path: |policy, _| policy_path(policy),
    },
    Rule {
        kind: Kind::Roles,
        list: "/v1/acl/roles",
        whole: None,
        identity: &["Name"],
        content: |role, _| content::<AclRole>(role),
        path: |_, known| at("/v1/acl/role", known, "ID"),
    },
    Rule {
        kind: Kind::AuthMethods,
        list: "/v1/acl/auth-methods",
        whole: Some(|method| at("/v1/acl/auth-method", Some(method), "Name")),
        identity: &["Name"],
        content: auth_method,
        path: |_, known| at("/v1/acl/auth-method", known, "Name"),
    },
    Rule {
        kind: Kind::BindingRules,
        list: "/v1/acl/binding-rules",
        whole: Some(|rule| at("/v1/acl/binding-rule", Some(rule), "ID")),
        identity: &["AuthMethod", "BindType", "BindName", "Selector"],
        content: |rule, _| content::<AclBindingRule>(rule),
        path: |_, known| at("/v1/acl/binding-rule", known, "ID"),
    },
];

/// Compares everything of a kind; nothing for kinds that have a module of their own.
pub(super) async fn documents(survey: &Survey<'_>, kind: Kind) -> Result<Vec<Item>, ApiError> {
    let Some(rule) = RULES.iter().find(|rule| rule.kind == kind) else { return Ok(Vec::new()) };
    let pairs = survey
        .pairs(&Listing {
            path: rule.list,
            whole: rule.whole.as_ref().map(|whole| whole as &dyn Fn(&Value) -> String),
            identity: &|_, entry| name(rule, entry),
            is_named: kind != Kind::BindingRules,
            counts: &|entry| match kind {
                // These two are everywhere and cannot be changed.
                Kind::NodePools => !["all", "default"].contains(&text(entry, "Name")),
                Kind::Namespaces => survey.takes(text(entry, "Name")),
                _ => true,
            },
        })
        .await?;
    if kind == Kind::Roles {
        let dangling = DanglingLinks::read(&survey.there).await?;
        return Ok(pairs.items(|pair| role_item(rule, pair.clone(), &survey.regions, &dangling)));
    }
    Ok(pairs.items(|pair| item(rule, pair, &survey.regions)))
}

fn role_item(rule: &Rule, mut pair: Pair, regions: &Regions, dangling: &DanglingLinks) -> Item {
    if dangling.is_empty_role(&pair.there) {
        return item(rule, &pair, regions)
            .refuse("all its policies were deleted there, so it grants nothing");
    }

    let notes = dangling.prune_role(&mut pair.there);
    Item { notes, ..item(rule, &pair, regions) }
}

fn item(rule: &Rule, pair: &Pair, regions: &Regions) -> Item {
    let item = Item::new(rule.kind, "", name(rule, &pair.there));
    let here = pair.here.as_ref();
    let contents = (rule.content)(&pair.there, regions)
        .and_then(|there| Ok((there, here.map(|here| (rule.content)(here, regions)).transpose()?)));
    let (there, known) = match contents {
        Ok(contents) => contents,
        Err(error) => return item.refuse(error.to_string()),
    };
    let mut body = there.clone();
    if let Some(id) = here.and_then(|here| here.get("ID")) {
        body["ID"] = id.clone();
    }
    let is_secret =
        |method: &Value| method.pointer("/Config/OIDCClientSecret").is_some_and(|it| it == REDACTED);
    let has_secret = here.is_some_and(is_secret);
    if has_secret {
        body["Config"]["OIDCClientSecret"] = REDACTED.into();
    }
    let request = Request::put((rule.path)(&pair.there, here), Query::default(), body);
    let mut item = item.compare(&there, known.as_ref(), request);
    if is_secret(&pair.there) && !has_secret {
        item.notes.push(format!(
            "its OIDCClientSecret cannot be read there: '{} acl auth-method update' sets it",
            frontend::PROGRAM
        ));
    }
    if pair.there.pointer("/Config/OIDCClientAssertion").is_some_and(|assertion| !assertion.is_null()) {
        return item.refuse("it has an OIDCClientAssertion, where this cluster knows only OIDCClientSecret");
    }
    item
}

/// Returns the name of an entry: all its identifying fields, in one line.
fn name(rule: &Rule, entry: &Value) -> String {
    let parts = rule.identity.iter().map(|field| text(entry, field)).filter(|part| !part.is_empty());
    parts.collect::<Vec<_>>().join(" ")
}

fn policy_path(policy: &Value) -> String {
    at("/v1/acl/policy", Some(policy), "Name")
}

/// The path of one entry below `path`, or `path` itself.
fn at(path: &str, entry: Option<&Value>, field: &str) -> String {
    entry.map_or_else(|| path.to_owned(), |entry| format!("{path}/{}", segment(text(entry, field))))
}

/// Reads a document as this release knows it and returns what people decide of it.
pub(super) fn content<T: Field>(document: &Value) -> Result<Value, DecodeError> {
    let mut document = document.clone();
    read_durations(&mut document);
    if let Some(config) = document.get_mut("Config") {
        read_durations(config);
    }
    let draft = T::from_json(&document, &mut JsonPath::default())?;
    let mut content = T::resolve(draft).to_json();
    if let Some(fields) = content.as_object_mut() {
        fields.retain(|name, _| !OF_THE_CLUSTER.contains(&name.as_str()));
    }
    Ok(content)
}

/// Turns durations that are shown as text into numbers. What is none is left for the reader to refuse.
fn read_durations(document: &mut Value) {
    for name in DURATIONS {
        let Some(value) = document.get_mut(name) else { continue };
        match value.as_str() {
            Some("") => *value = 0.into(),
            Some(text) => {
                if let Ok(Nanos(nanos)) = text.parse() {
                    *value = nanos.into();
                }
            }
            None => {}
        }
    }
}

/// A quota limits what is used in a region, which may be called otherwise here.
fn quota(quota: &Value, regions: &Regions) -> Result<Value, DecodeError> {
    let mut content = content::<QuotaSpec>(quota)?;
    for limit in content["Limits"].as_array_mut().into_iter().flatten() {
        if let Some(fields) = limit.as_object_mut() {
            fields.remove("Hash");
        }
        if text(limit, "Region") == regions.there {
            limit["Region"] = regions.here.clone().into();
        }
    }
    Ok(content)
}

/// The secret of a way to log in cannot be read, so it does not count.
fn auth_method(method: &Value, _: &Regions) -> Result<Value, DecodeError> {
    let mut content = content::<AclAuthMethod>(method)?;
    if let Some(config) = content["Config"].as_object_mut() {
        config.remove("OIDCClientSecret");
    }
    Ok(content)
}
