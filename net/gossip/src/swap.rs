//! Whole views of a pool, as two servers swap them on a stream.

use serde::{Deserialize, Serialize};

use crate::{Identity, KeyOrder, MAX_MEMBERS, Profile};

/// All that a server knows of a pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct View {
    /// The server whose view this is.
    pub this: Identity,
    /// The members that are alive, suspected or down.
    pub members: Vec<foca::Member<Identity>>,
    /// The profiles that they advertise.
    pub profiles: Vec<Profile>,
}

impl View {
    /// Whether it is as large as a view may be.
    pub(crate) fn fits(&self) -> bool {
        self.members.len() <= MAX_MEMBERS && self.profiles.len() <= MAX_MEMBERS
    }
}

/// The views that two servers swap: that of the region only when they share it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Swap {
    pub(crate) lan: Option<View>,
    pub(crate) wan: View,
}

/// A request from one server to another on a stream.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Question {
    Swap(Box<Swap>),
    Keys(KeyOrder),
}

/// The response to a [`Question`].
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename = "Answer")]
pub(crate) enum GossipResponse {
    Swap(Box<Swap>),
    Keys(Result<Vec<String>, String>),
}
