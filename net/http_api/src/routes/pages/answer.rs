//! The JSON in which pages travel to the scripts of the web interface.

use schemars::JsonSchema;
use serde::Serialize;

/// A page of the web interface. It has neither title nor HTML if it is the one that the reader has.
#[derive(Serialize, JsonSchema)]
pub(super) struct WebPage<'a> {
    /// The fingerprint of the scripts and styles that it needs.
    pub(super) build: &'a str,
    /// The value of `have` with which to wait for a change.
    pub(super) hash: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) title: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) html: Option<&'a str>,
}

/// A job's plan for the web interface.
#[derive(Serialize, JsonSchema)]
pub(super) struct WebPlan {
    pub(super) html: String,
    /// The `JobModifyIndex` that the plan is based on.
    pub(super) index: u64,
}
