//! Variables: settings and secrets of jobs. Their contents are compared and never shown.

use api::{ApiError, Query, Request, segment};
use serde_json::{Value, json};

use super::item::{Item, Kind};
use super::reader::text;
use super::survey::{Listing, Pair, Survey, namespace};

/// Compares the variables of the wanted namespaces.
pub(super) async fn variables(survey: &Survey<'_>) -> Result<Vec<Item>, ApiError> {
    let mut pairs = survey
        .pairs(&Listing {
            path: "/v1/vars",
            whole: Some(&|variable| path(text(variable, "Path"))),
            identity: &|_, variable| format!("{}/{}", namespace(variable), text(variable, "Path")),
            is_named: true,
            counts: &|_| true,
        })
        .await?;
    // A variable without items only exists to hold a lock, and is created again by whoever acquires that here.
    pairs.all.retain(|pair| pair.there["Items"].as_object().is_some_and(|items| !items.is_empty()));
    Ok(pairs.items(item))
}

fn item(pair: &Pair) -> Item {
    let Pair { there, here } = pair;
    let (namespace, name) = (namespace(there), text(there, "Path"));
    let item = Item::new(Kind::Variables, namespace, name);
    // Nobody's change since it was read is lost.
    let index = here.as_ref().map_or(0, |here| here["ModifyIndex"].as_u64().unwrap_or(0));
    let body = json!({ "Namespace": namespace, "Path": name, "Items": there["Items"] });
    let request = Request::put(path(name), Query::default().with("cas", index.to_string()), body);
    let content = |variable: &Value| json!({ "Items": variable["Items"] });
    item.compare(&content(there), here.as_ref().map(content).as_ref(), request)
}

fn path(name: &str) -> String {
    let segments: Vec<String> = name.split('/').map(segment).collect();
    format!("/v1/var/{}", segments.join("/"))
}
