//! Metadata of an archive.
//!
//! Limits: a record.

use model::Timestamp;
use serde::{Deserialize, Serialize};

/// The origin of a saved state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin {
    /// Region of the servers.
    pub region: String,
    /// Term of the leader.
    pub term: u64,
    /// The time of saving.
    pub created: Timestamp,
}

/// The metadata of an archive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Meta {
    /// The layout.
    pub version: u32,
    /// Term, index and time in milliseconds, as one name.
    #[serde(rename = "ID")]
    pub id: String,
    /// The index of the state, as clients see it.
    pub index: u64,
    /// The term of the leader.
    pub term: u64,
    /// The region.
    pub region: String,
    /// The time of saving.
    pub created: Timestamp,
    /// Size of the state, in bytes.
    pub size: u64,
    /// The root keys that seal its variables; none in an archive that was saved without a key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub root_keys: Option<SealedKeys>,
}

/// Root keys in an archive, sealed with a key that operators keep.
///
/// They are a part of the description and no file of their own, since versions that do not know them refuse an archive
/// with a further file, and read this one without its keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct SealedKeys {
    /// Name of the key that they are sealed with.
    pub sealed_with: String,
    /// The number of keys.
    pub count: usize,
    /// The keys, in base64; left out where an archive is only looked at.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub data: String,
}
