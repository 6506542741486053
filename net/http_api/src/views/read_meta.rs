//! The headers of a read, which some of Nomad's answers repeat in their body.

use schemars::JsonSchema;
use serde::Serialize;

use crate::Contact;

#[derive(Clone, Copy, Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ReadMeta {
    index: u64,
    known_leader: bool,
    last_contact: u64,
    next_token: &'static str,
}

impl ReadMeta {
    pub(crate) const fn new(index: u64, contact: Contact) -> Self {
        Self {
            index,
            known_leader: contact.known_leader,
            last_contact: contact.last_contact_ms,
            next_token: "",
        }
    }
}
