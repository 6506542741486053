//! Functions that read Vault.

use std::collections::BTreeMap;

use gotmpl::{TemplateError, Value};
use serde_json::{Value as Json, json};

use super::consul::sorted_texts;
use crate::need::Need;
use crate::query::{VaultOperation, VaultQuery};
use crate::sprig::{Arguments, Function};

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("secret", |of| {
        read(of, if of.values.len() > 1 { VaultOperation::Write } else { VaultOperation::Read }, secret)
    }),
    ("secrets", |of| read(of, VaultOperation::List, |response| sorted_texts(&response["data"]["keys"]))),
    ("pkiCert", |of| {
        read(of, VaultOperation::Certificate(of.world.destination.clone()), |bundle| {
            // Older templates say `.Data.Cert`.
            let mut both = bundle.as_object().cloned().unwrap_or_default();
            both.insert("Data".to_owned(), bundle.clone());
            both.into()
        })
    }),
];

fn read(
    of: &Arguments<'_>,
    operation: VaultOperation,
    shape: fn(&Json) -> Json,
) -> Result<Value, TemplateError> {
    let path = of.text(0)?.trim().trim_matches('/').to_owned();
    if path.is_empty() {
        return Err(of.world.public(of.failed("the path is empty")));
    }
    let mut data = BTreeMap::new();
    for at in 1..of.values.len() {
        let pair = of.text(at)?;
        match pair.split_once('=') {
            Some((key, value)) => drop(data.insert(key.trim().to_owned(), value.trim().to_owned())),
            // An empty argument makes it a write without data.
            None if pair.is_empty() => {}
            None => return Err(of.world.public(of.failed(format!("argument {} is not key=value", at + 1)))),
        }
    }
    let need = Need::Vault(VaultQuery { operation, path, data });
    let Some(response) = of.world.response(of, &need)? else { return Ok(Value::Nil) };
    Ok(of.world.view(need, "", || shape(response)))
}

fn secret(response: &Json) -> Json {
    let part = |name: &str| response.get(name).filter(|part| part.is_object());
    let auth = part("auth").map(|auth| json!({
        "ClientToken": auth["client_token"], "Accessor": auth["accessor"], "Policies": auth["policies"],
        "Metadata": auth["metadata"], "LeaseDuration": auth["lease_duration"], "Renewable": auth["renewable"],
    }));
    let wrapped = part("wrap_info").map(|info| {
        json!({
            "Token": info["token"], "TTL": info["ttl"], "CreationTime": info["creation_time"],
            "WrappedAccessor": info["wrapped_accessor"].as_str().unwrap_or_default(),
        })
    });
    json!({
        "RequestID": response["request_id"], "LeaseID": response["lease_id"],
        "LeaseDuration": response["lease_duration"], "Renewable": response["renewable"], "Data": response["data"],
        "Warnings": response["warnings"], "Auth": auth, "WrapInfo": wrapped,
    })
}
