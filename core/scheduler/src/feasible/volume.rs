//! Host volumes: every volume that a group asks for must be on the node, and writable if it is written. A dynamic one
//! must be of the job's namespace and may be used only in the ways that it was made for.

use std::borrow::Cow;

use model::{HostVolume, Job, Node, NodeId, TaskGroup, VolumeRequest, VolumeType};
use state::State;
use state::storage::VolumeOwners;

/// One volume of the group.
#[derive(Debug, Clone)]
struct Request {
    ask: VolumeRequest,
    /// Set for a new placement if the volume is sticky.
    owners: Option<VolumeOwners>,
}

impl Request {
    /// Whether a volume of this name does.
    fn is_met_by(&self, volume: &HostVolume, namespace: &str) -> bool {
        let ask = &self.ask;
        if volume.read_only && !ask.read_only {
            return false;
        }
        if volume.id.is_empty() {
            return !ask.sticky;
        }
        let Some(terms) = &volume.terms else { return false };
        let fits = |wanted: &str, offered: &str| wanted.is_empty() || wanted == offered;
        let mut modes = terms.modes.iter();
        *terms.namespace == *namespace
            && (terms.modes.is_empty()
                || modes.any(|mode| {
                    fits(ask.access_mode.as_str(), &mode.0) && fits(ask.attachment_mode.as_str(), &mode.1)
                }))
    }
}

/// The volumes of hosts that a group asks for.
#[derive(Debug, Clone)]
pub(crate) struct VolumeCheck {
    namespace: String,
    requests: Vec<Request>,
    /// Whether the allocations of the group have volumes of their own.
    pub(crate) per_alloc: bool,
}

impl VolumeCheck {
    pub(crate) fn of(job: &Job, group: &TaskGroup) -> Self {
        let of_hosts = group.volumes.values().filter(|volume| volume.volume_type != VolumeType::Csi);
        Self {
            namespace: job.namespace.clone(),
            requests: of_hosts.map(|volume| Request { ask: volume.clone(), owners: None }).collect(),
            per_alloc: group.has_volumes_by_instance(),
        }
    }

    /// Keeps each instance with its sticky volumes. Those of a system job cannot leave theirs.
    pub(crate) fn hold(&mut self, state: &State, job: &Job, group: &TaskGroup) {
        for request in
            self.requests.iter_mut().filter(|request| request.ask.sticky && !job.kind().is_system())
        {
            request.owners = Some(VolumeOwners::of(state, job, &group.name, &request.ask));
        }
    }

    /// Gives the sticky volumes of a node to an instance that the plan has placed there.
    pub(crate) fn assign(&mut self, index: u32, node: NodeId) {
        for owners in self.requests.iter_mut().filter_map(|request| request.owners.as_mut()) {
            owners.assign(index, node);
        }
    }

    /// Whether nodes with like volumes can get different verdicts.
    pub(crate) fn is_unique(&self) -> bool {
        self.requests.iter().any(|request| request.owners.is_some())
    }

    /// Whether an instance has a sticky volume on a node.
    pub(crate) fn is_home(&self, node: &Node, index: u32) -> bool {
        let mut owners = self.requests.iter().filter_map(|request| request.owners.as_ref());
        owners.any(|owners| owners.home(index) == Some(node.id))
    }

    /// Says which claim keeps an instance off a node, if one does.
    pub(crate) fn claim_in_the_way(&self, node: &Node, index: u32) -> Option<String> {
        self.requests.iter().find_map(|Request { ask, owners }| {
            let (source, owners) =
                (&ask.source, owners.as_ref().filter(|owners| !owners.admits(index, node.id))?);
            match owners.home(index) {
                Some(home) => Some(format!(
                    "instance {index} has its sticky volume {source:?} on node {}",
                    home.short()
                )),
                None => node
                    .host_volumes
                    .contains_key(source.as_str())
                    .then(|| format!("sticky volume {source:?} is not free for instance {index}")),
            }
        })
    }

    /// The first volume that the node cannot give to the allocation of this number.
    pub(crate) fn missing(&self, node: &Node, index: u32) -> Option<Cow<'_, str>> {
        let sources = self.requests.iter().map(|request| (request, request.ask.source_of(index)));
        let mut missing = sources.filter(|(request, source)| {
            let volume = node.host_volumes.get(&**source);
            !volume.is_some_and(|volume| request.is_met_by(volume, &self.namespace))
                || request.owners.as_ref().is_some_and(|owners| !owners.admits(index, node.id))
        });
        missing.next().map(|(_, source)| source)
    }
}
