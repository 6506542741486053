//! Host volumes: every volume that a group asks for must be on the node, and writable if it is written. A dynamic one
//! must be of the job's namespace and may be used only in the ways that it was made for.

use std::borrow::Cow;
use std::collections::BTreeSet;

use model::{HostVolume, Job, Node, TaskGroup, VolumeRequest};
use state::State;

/// One volume of the group.
#[derive(Debug, Clone)]
struct Request {
    ask: VolumeRequest,
    /// Ids of the volumes that the group stays with; none while any will do.
    held: Option<BTreeSet<String>>,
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
        if self.held.as_ref().is_some_and(|held| !held.contains(&*volume.id)) {
            return false;
        }
        let fits = |wanted: &str, offered: &str| wanted.is_empty() || wanted == offered;
        let mut modes = terms.modes.iter();
        *terms.namespace == *namespace
            && (terms.modes.is_empty()
                || modes.any(|mode| fits(&ask.access_mode, &mode.0) && fits(&ask.attachment_mode, &mode.1)))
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
        let of_hosts = group.volumes.values().filter(|volume| volume.volume_type != "csi");
        Self {
            namespace: job.namespace.clone(),
            requests: of_hosts.map(|volume| Request { ask: volume.clone(), held: None }).collect(),
            per_alloc: group.volumes.values().any(|volume| volume.per_alloc),
        }
    }

    /// Keeps a sticky group with its volumes, once as many of them are claimed as it has allocations.
    pub(crate) fn hold(&mut self, state: &State, job: &Job, group: &TaskGroup) {
        let key = job.key();
        for request in self.requests.iter_mut().filter(|request| request.ask.sticky) {
            let claims = state
                .volume_claims()
                .filter(|claim| claim.volume_name == request.ask.source && claim.is_of(&key, &group.name));
            let held: BTreeSet<String> = claims.map(|claim| claim.volume_id.clone()).collect();
            let enough = i64::try_from(held.len()).is_ok_and(|held| held > 0 && held >= group.count);
            request.held = enough.then_some(held);
        }
    }

    /// The first volume that the node cannot give to the allocation of this number.
    pub(crate) fn missing(&self, node: &Node, index: u32) -> Option<Cow<'_, str>> {
        let sources = self.requests.iter().map(|request| (request, request.ask.source_of(index)));
        let mut missing = sources.filter(|(request, source)| {
            let volume = node.host_volumes.get(&**source);
            !volume.is_some_and(|volume| request.is_met_by(volume, &self.namespace))
        });
        missing.next().map(|(_, source)| source)
    }
}
