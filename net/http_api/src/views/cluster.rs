//! Namespaces and node pools, with the hashes by which regions compare them.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::{Namespace, NodePool};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::Doc;

/// Fields that say when and where a document was stored, and not what it is.
const NOT_CONTENT: [&str; 6] = ["Hash", "CreateIndex", "ModifyIndex", "CreateTime", "ModifyTime", "SecretID"];

/// The index of a built-in document, which no entry of the log has stored.
const FIRST_INDEX: u64 = 1;

/// A namespace with the hash of its content.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct HashedNamespace {
    #[serde(flatten)]
    namespace: Doc<'static, Namespace>,
    hash: String,
}

/// A node pool with the hash of its content.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct HashedNodePool {
    #[serde(flatten)]
    pool: Doc<'static, NodePool>,
    hash: String,
}

impl From<&Namespace> for HashedNamespace {
    fn from(stored: &Namespace) -> Self {
        let namespace = Namespace {
            create_index: stored.create_index.max(FIRST_INDEX),
            modify_index: stored.modify_index.max(FIRST_INDEX),
            ..stored.clone()
        };
        Self { hash: hash(namespace.to_json()), namespace: Doc::owned(namespace) }
    }
}

impl From<&NodePool> for HashedNodePool {
    fn from(stored: &NodePool) -> Self {
        let ttl = stored.node_identity_ttl;
        let pool = NodePool {
            node_identity_ttl: if ttl.0 == 0 { NodePool::IDENTITY_TTL } else { ttl },
            create_index: stored.create_index.max(FIRST_INDEX),
            modify_index: stored.modify_index.max(FIRST_INDEX),
            ..stored.shown()
        };
        Self { hash: hash(pool.to_json()), pool: Doc::owned(pool) }
    }
}

/// The hash by which regions compare a document.
pub(crate) fn hash(mut document: Value) -> String {
    if let Some(object) = document.as_object_mut() {
        object.retain(|key, _| !NOT_CONTENT.contains(&key.as_str()));
    }
    STANDARD.encode(Sha256::digest(document.to_string()))
}

/// Returns the JSON of a namespace, as another region lists it.
#[must_use]
pub fn namespace(namespace: &Namespace) -> Value {
    json!(HashedNamespace::from(namespace))
}

/// Returns the JSON of a node pool, as another region lists it.
#[must_use]
pub fn node_pool(pool: &NodePool) -> Value {
    json!(HashedNodePool::from(pool))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_built_in_is_as_old_as_the_first_entry() {
        let of = |create_index| {
            namespace(&Namespace { create_index, modify_index: create_index, ..Namespace::default() })
        };
        assert_eq!((&of(0)["CreateIndex"], &of(0)["ModifyIndex"]), (&Value::from(1), &Value::from(1)));
        assert_eq!(of(7)["CreateIndex"], 7);
        assert_eq!(node_pool(&NodePool::default())["CreateIndex"], 1);
    }

    #[test]
    fn the_hash_of_a_pool_goes_by_what_it_says() {
        let of = |description: &str, modify_index| {
            let pool = NodePool { description: description.into(), modify_index, ..NodePool::default() };
            node_pool(&pool)["Hash"].as_str().unwrap().to_owned()
        };
        assert_eq!(of("a", 2), of("a", 3));
        assert_ne!(of("a", 2), of("b", 2));
    }
}
