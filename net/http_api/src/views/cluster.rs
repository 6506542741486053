//! Namespaces and node pools, with the hashes by which regions compare them.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::{Namespace, NodePool};
use serde_json::Value;
use sha2::{Digest, Sha256};

/// Fields that say when and where a document was stored, and not what it is.
const NOT_CONTENT: [&str; 6] = ["Hash", "CreateIndex", "ModifyIndex", "CreateTime", "ModifyTime", "SecretID"];

/// The hash by which regions compare a document.
pub(crate) fn hash(mut document: Value) -> String {
    if let Some(object) = document.as_object_mut() {
        object.retain(|key, _| !NOT_CONTENT.contains(&key.as_str()));
    }
    STANDARD.encode(Sha256::digest(document.to_string()))
}

/// Adds a document's hash. A built-in document was stored by no entry, so it gets the index of the first one.
fn hashed(mut document: Value) -> Value {
    for index in ["CreateIndex", "ModifyIndex"] {
        if document[index] == 0 {
            document[index] = 1.into();
        }
    }
    document["Hash"] = hash(document.clone()).into();
    document
}

/// A namespace.
#[must_use]
pub fn namespace(namespace: &Namespace) -> Value {
    hashed(namespace.to_json())
}

/// A node pool.
#[must_use]
pub fn node_pool(pool: &NodePool) -> Value {
    let mut document = pool.shown().to_json();
    if pool.node_identity_ttl.0 == 0 {
        document["NodeIdentityTTL"] = NodePool::IDENTITY_TTL.0.into();
    }
    hashed(document)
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
