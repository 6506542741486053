//! Needs of a template: the data that it reads from outside, and the answers.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::query::{ConsulQuery, VaultOperation, VaultQuery};

/// Something that a template reads.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Need {
    /// The text of a file; the template waits until it exists.
    File(String),
    /// The items of a variable; the template waits until it exists.
    Variable(NamespacedName),
    /// Whether there is a variable.
    VariableExists(NamespacedName),
    /// The paths of variables below a prefix.
    Variables(NamespacedName),
    /// The instances of a service.
    Service(NamespacedName),
    /// The names of all services of a namespace; empty means the task's own.
    Services(String),
    /// An address of the host, as a template of go-sockaddr chooses it.
    Address(String),
    /// Something from Consul.
    Consul(ConsulQuery),
    /// Something from Vault.
    Vault(VaultQuery),
    /// A secret variable of the environment. It is never answered, only missed while its value is unknown.
    Env(String),
}

impl Need {
    /// Estimates the bytes of memory that it takes.
    pub(crate) fn size(&self) -> usize {
        let mut size = size_of::<Self>() + self.to_string().len();
        if let Self::Consul(ConsulQuery { parameters: pairs, .. })
        | Self::Vault(VaultQuery { data: pairs, .. }) = self
        {
            size += pairs
                .iter()
                .map(|(key, value)| 2 * size_of::<String>() + key.len() + value.len())
                .sum::<usize>();
        }
        if let Self::Vault(VaultQuery { operation: VaultOperation::Certificate(destination), .. }) = self {
            size += destination.len();
        }
        size
    }
}

/// A name, and where it is looked for.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NamespacedName {
    /// The namespace; empty means the task's own.
    pub namespace: String,
    /// The name, or the path.
    pub name: String,
}

impl fmt::Display for NamespacedName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        if self.namespace.is_empty() { Ok(()) } else { write!(f, "@{}", self.namespace) }
    }
}

impl fmt::Display for Need {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) => write!(f, "file({path})"),
            Self::Variable(path) => write!(f, "nomad.var.block({path})"),
            Self::VariableExists(path) => write!(f, "nomad.var.exists({path})"),
            Self::Variables(prefix) => write!(f, "nomad.var.list({prefix})"),
            Self::Service(name) => write!(f, "nomad.service({name})"),
            Self::Services(namespace) if namespace.is_empty() => f.write_str("nomad.services"),
            Self::Services(namespace) => write!(f, "nomad.services(?ns={namespace})"),
            Self::Address(chain) => write!(f, "sockaddr({chain})"),
            Self::Consul(query) => query.fmt(f),
            Self::Vault(query) => query.fmt(f),
            Self::Env(name) => write!(f, "env({name})"),
        }
    }
}

/// The answer to a [`Need`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NeedValue {
    /// There is none.
    Missing,
    /// The task may not know.
    Denied,
    /// It cannot be, for this reason.
    Refused(String),
    /// The text of a file, or an address.
    Text(String),
    /// A variable with its items.
    Variable(VariableMetadata, BTreeMap<String, String>),
    /// Variables without their items.
    Variables(Vec<VariableMetadata>),
    /// Instances of a service.
    Service(Vec<Instance>),
    /// Services by name.
    Services(Vec<ServiceName>),
    /// The response of Consul or Vault; null for a key or a list that does not exist.
    Json(Arc<serde_json::Value>),
}

/// A variable without its items.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VariableMetadata {
    /// Its namespace.
    pub namespace: String,
    /// Its path.
    pub path: String,
    /// The index that created it.
    pub create_index: u64,
    /// The index that last changed it.
    pub modify_index: u64,
    /// The time of its creation, in Unix nanoseconds.
    pub create_time: i64,
    /// The time of its last change, in Unix nanoseconds.
    pub modify_time: i64,
}

/// A service without its instances.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceName {
    /// Its name.
    pub name: String,
    /// The tags of all instances.
    pub tags: Vec<String>,
}

/// An instance of a service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instance {
    /// Its id.
    pub id: String,
    /// Name of its service.
    pub name: String,
    /// Its namespace.
    pub namespace: String,
    /// Its network address.
    pub address: String,
    /// Its port.
    pub port: u16,
    /// Its tags.
    pub tags: Vec<String>,
    /// Id of its job.
    pub job: String,
    /// Id of its allocation.
    pub alloc: String,
    /// Id of its node.
    pub node: String,
    /// Datacenter of its node.
    pub datacenter: String,
}
