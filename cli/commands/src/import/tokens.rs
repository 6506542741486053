//! Tokens keep their public ids and their secrets, so that whoever has one goes on.

use api::{ApiError, Query, Request, segment};
use model::AclTokenDraft;
use serde_json::{Value, json};

use super::dangling_links::DanglingLinks;
use super::item::{Item, Kind};
use super::reader::text;
use super::survey::{Listing, Pair, Survey};

/// Compares the tokens that have not ended.
pub(super) async fn tokens(survey: &Survey<'_>) -> Result<Vec<Item>, ApiError> {
    let whole = |token: &Value| format!("/v1/acl/token/{}", segment(text(token, "AccessorID")));
    let is_valid = |token: &Value| {
        let token = AclTokenDraft::from_json(&json!({ "ExpirationTime": token["ExpirationTime"] }));
        token.is_ok_and(|token| !token.resolve().is_expired(survey.now))
    };
    let pairs = survey
        .pairs(&Listing {
            path: "/v1/acl/tokens",
            whole: Some(&whole),
            identity: &|_, token| text(token, "AccessorID").to_owned(),
            is_named: true,
            counts: &is_valid,
        })
        .await?;
    let own = survey.here.client.config().token.as_deref();
    let dangling = DanglingLinks::read(&survey.there).await?;
    Ok(pairs.items(|pair| {
        let mut pair = pair.clone();
        let notes = dangling.prune_token(&mut pair.there);
        Item { notes, ..item(&pair, own) }
    }))
}

fn item(pair: &Pair, own: Option<&str>) -> Item {
    let Pair { there, here } = pair;
    let (accessor, secret) = (text(there, "AccessorID"), text(there, "SecretID"));
    let item = Item::new(Kind::Tokens, "", format!("{accessor} {}", text(there, "Name")).trim_end());
    if own == Some(secret) {
        // The token that this command uses here was made with the secret of the old one.
        return item;
    }
    if secret.is_empty() && here.is_none() {
        return item.refuse("its secret cannot be read there");
    }
    let content = content(there);
    if content["Type"] == "client" && content["Policies"] == json!([]) && content["Roles"] == json!([]) {
        return item.refuse("it has no policy or role left, so it grants nothing");
    }
    let mut body = content.clone();
    body["AccessorID"] = accessor.into();
    let request = if here.is_some() {
        Request::put(format!("/v1/acl/token/{}", segment(accessor)), Query::default(), body)
    } else {
        body["SecretID"] = secret.into();
        body["ExpirationTime"] = there["ExpirationTime"].clone();
        Request::put("/v1/acl/token", Query::default().with("import", "true"), body)
    };
    item.compare(&content, here.as_ref().map(self::content).as_ref(), request)
}

/// Extracts the fields of a token that users set. Its roles have different ids in each cluster.
fn content(token: &Value) -> Value {
    let names = |field: &str, name: fn(&Value) -> Value| -> Vec<Value> {
        token.get(field).and_then(Value::as_array).into_iter().flatten().map(name).collect()
    };
    json!({
        "Name": text(token, "Name"), "Type": text(token, "Type"), "Global": token["Global"],
        "Policies": names("Policies", Value::clone),
        "Roles": names("Roles", |role| json!({ "Name": text(role, "Name") })),
    })
}
