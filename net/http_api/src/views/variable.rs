//! Variables, as the API shows them.

use model::document::GoMap;
use model::{Nanos, Variable, VariableKey};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Id, Text};
use crate::authorize::Authorized;

/// Whether a view includes the ID of a lock, with which any writer could release it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockIds {
    /// For the holder of the lock, and for management tokens.
    Shown,
    /// The ID is empty.
    Hidden,
}

/// A variable's location and times of change, without its items.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct VariableMetadata<'a> {
    create_index: u64,
    create_time: i64,
    modify_index: u64,
    modify_time: i64,
    namespace: &'a str,
    path: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    lock: Option<HeldLock>,
}

/// A variable.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct VariableDetails<'a> {
    #[serde(flatten)]
    metadata: VariableMetadata<'a>,
    /// Missing after a lock is renewed or released.
    #[serde(skip_serializing_if = "Option::is_none")]
    items: Option<&'a GoMap>,
}

/// The lock of a variable.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct HeldLock {
    /// Empty unless the caller holds the lock or has a management token.
    #[serde(rename = "ID")]
    id: Id,
    lock_delay: Text<Nanos>,
    #[serde(rename = "TTL")]
    ttl: Text<Nanos>,
}

impl LockIds {
    /// Returns what a caller sees of a lock that it has not proved to hold.
    pub(crate) fn for_reader(caller: &Authorized) -> Self {
        if caller.is_management() { Self::Shown } else { Self::Hidden }
    }
}

impl<'a> VariableMetadata<'a> {
    pub(crate) fn new(variable: &'a Variable, lock_ids: LockIds) -> Self {
        let lock = variable.lock.as_ref().map(|lock| HeldLock {
            id: match lock_ids {
                LockIds::Shown => Id(lock.id.0),
                LockIds::Hidden => Id::default(),
            },
            lock_delay: Text(lock.delay),
            ttl: Text(lock.ttl),
        });
        Self {
            create_index: variable.create_index,
            create_time: variable.create_time.0,
            modify_index: variable.modify_index,
            modify_time: variable.modify_time.0,
            namespace: &variable.key.namespace,
            path: &variable.key.path,
            lock,
        }
    }

    /// Describes a variable that is not there, or of which the caller may only know that somebody else holds it.
    pub(crate) fn absent(key: &'a VariableKey) -> Self {
        Self { namespace: &key.namespace, path: &key.path, ..Self::default() }
    }

    pub(crate) const fn with_items(self, items: Option<&'a GoMap>) -> VariableDetails<'a> {
        VariableDetails { metadata: self, items }
    }
}
