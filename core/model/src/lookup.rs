//! Look-ups: the data that templates of a task read from the servers, over the connection of their client.
//!
//! Limits: [`MAX_QUESTIONS`] at a time. A server answers for the task that asks: it sees the services of its own
//! namespace, and once there are ACL tokens only the variables that its identity may read.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{AllocId, Name, Timestamp};

/// Questions of one [`LookUp`].
pub const MAX_QUESTIONS: usize = 1_024;

/// A call for what templates read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LookUp {
    /// The allocation whose templates ask.
    pub alloc: AllocId,
    /// Its task.
    pub task: Name,
    /// The templates' queries.
    pub questions: Vec<Question>,
    /// The answer may wait some seconds until something is newer than this index; 0 does not wait.
    pub newer_than: u64,
}

/// A query from a template.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Question {
    /// The names of all services.
    Services,
    /// The instances of a service.
    Service(Name),
    /// The variable at a path.
    Variable(Name),
    /// The variable at a path of a namespace, which may be another one.
    VariableOf {
        /// The namespace.
        namespace: Name,
        /// The path.
        path: Name,
    },
    /// The variables whose path begins so.
    Variables(Name),
}

/// The answers to a [`LookUp`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Findings {
    /// Index that they are as new as.
    pub index: u64,
    /// One for each question, in their order.
    pub answers: Vec<Finding>,
    /// One for each variable that the answers hold or list, in their order. Servers up to 0.2 send none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub revisions: Vec<VariableRevision>,
}

/// The creation and the last change of a variable.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VariableRevision {
    /// The index that created it.
    pub create_index: u64,
    /// The index that last changed it.
    pub modify_index: u64,
    /// The time of its creation.
    pub create_time: Timestamp,
    /// The time of its last change.
    pub modify_time: Timestamp,
}

/// The answer to a [`Question`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Finding {
    /// Names of services with the tags of their instances.
    Services(Vec<(Name, Vec<Name>)>),
    /// Instances of a service, by id.
    Service(Vec<FoundService>),
    /// The items of a variable; none when there is no such variable.
    Variable(Option<Items>),
    /// Paths of variables.
    Variables(Vec<Name>),
    /// The task may not know.
    Denied,
}

/// The items of a variable. Never shown by accident.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Items(pub BTreeMap<String, String>);

impl fmt::Debug for Items {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} items", self.0.len())
    }
}

/// An instance of a service, as a template shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundService {
    /// Its id.
    pub id: Name,
    /// Its namespace.
    pub namespace: Name,
    /// Its address.
    pub address: Name,
    /// Its port.
    pub port: u16,
    /// Its tags.
    pub tags: Vec<Name>,
    /// Id of its job.
    pub job: Name,
    /// Its allocation.
    pub alloc: AllocId,
    /// Id of its node; its name from servers up to 0.2.
    pub node: Name,
    /// Datacenter of its node.
    pub datacenter: Name,
}
