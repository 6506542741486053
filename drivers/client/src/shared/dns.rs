//! The client's side of its DNS server: the last catalog, and the containers that may ask.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::Path;
use std::sync::Arc;

use driver::TaskId;
use model::Name;
use model::catalog::Catalog;
use parking_lot::Mutex;
use resolver::{Directory, Settings, Zone};

pub(crate) struct Dns {
    /// Whether new allocations get it. Those that have it keep it.
    pub(crate) is_offered: bool,
    pub(crate) directory: Directory,
    /// The task and the namespace at each address in a container engine's own network.
    pub(crate) containers: Mutex<BTreeMap<IpAddr, (TaskId, Name)>>,
    pub(crate) written: Mutex<Written>,
}

/// The contents of the directory, as far as this agent has written them.
#[derive(Default)]
pub(crate) struct Written {
    pub(crate) settings: Option<Settings>,
    pub(crate) zones: BTreeMap<Name, Zone>,
    /// The catalog and the namespaces that the zones were made from.
    pub(crate) catalog: Option<(Arc<Catalog>, BTreeSet<Name>)>,
}

impl Dns {
    pub(crate) fn new(state_dir: &Path, is_offered: bool) -> Self {
        Self {
            is_offered,
            directory: directory(state_dir),
            containers: Mutex::default(),
            written: Mutex::default(),
        }
    }
}

pub(crate) fn directory(state_dir: &Path) -> Directory {
    Directory::new(state_dir.join("dns"))
}
