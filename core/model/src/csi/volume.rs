//! CSI volumes as users register them.

use std::collections::BTreeMap;

use crate::document::GoMap;
use crate::volume::{VolumeProblem, check_capabilities, check_parts, check_sizes};
use crate::{
    MountOptions, Name, TaskGroup, VariableKey, VolumeCapability, VolumeRequest, VolumeType, document,
};

document! {
    /// A volume that the nodes of a storage plugin can mount.
    CsiVolume / CsiVolumeDraft {
        /// Its id, by which jobs ask for it; unique in its namespace.
        id: String = "ID" val show,
        /// Its name.
        name: String = "Name" val show,
        /// Id by which the plugin knows it.
        external_id: String = "ExternalID" val show,
        /// Its namespace.
        namespace: String = "Namespace" val show,
        /// The plugin.
        plugin_id: String = "PluginID" val show,
        /// The topologies in which it can be mounted; empty means everywhere.
        topologies: Vec<CsiTopology> = "Topologies" val show,
        /// The topologies in which it can be mounted, as given at registration.
        requested_topologies: Option<CsiTopologyRequest> = "RequestedTopologies" ptr show,
        /// The ways in which it may be used.
        capabilities: Vec<VolumeCapability> = "RequestedCapabilities" val show,
        /// The default mount options, for those that a job does not set.
        mount_options: Option<MountOptions> = "MountOptions" ptr show,
        /// Credentials for the plugin. Empty in the state, which keeps them sealed beside the volume.
        secrets: GoMap = "Secrets" val show,
        /// The parameters that the plugin got when it created the volume.
        parameters: GoMap = "Parameters" val show,
        /// The context that the plugin needs back when it mounts the volume.
        context: GoMap = "Context" val show,
        /// Its size in bytes; 0 where nobody says.
        capacity: i64 = "Capacity" val show,
        /// The least size that was asked for, in bytes.
        min_bytes: i64 = "RequestedCapacityMin" val show,
        /// The largest size that was asked for, in bytes.
        max_bytes: i64 = "RequestedCapacityMax" val show,
        /// The volume that it was copied from.
        clone_id: String = "CloneID" val show,
        /// The snapshot that it was made from.
        snapshot_id: String = "SnapshotID" val show,
        /// The time of registration, in ns since the epoch.
        create_time: i64 = "CreateTime" val show,
        /// The time of the last change, in ns since the epoch.
        modify_time: i64 = "ModifyTime" val show,
        /// Index that registered it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// A place from which a volume can be reached.
    CsiTopology / CsiTopologyDraft {
        /// The labels that the plugin gives to nodes in this place, such as `rack`.
        segments: GoMap = "Segments" val show,
    }
}

document! {
    /// The places from which a volume is to be reached.
    CsiTopologyRequest / CsiTopologyRequestDraft {
        /// One of these.
        required: Vec<CsiTopology> = "Required" val show,
        /// These before others, when a plugin makes the volume.
        preferred: Vec<CsiTopology> = "Preferred" val show,
    }
}

impl CsiVolume {
    /// Checks what somebody wants to register.
    ///
    /// # Errors
    /// The first thing that is wrong.
    pub fn check(&self) -> Result<(), VolumeProblem> {
        if self.id.is_empty() {
            return Err(VolumeProblem::NoId);
        }
        if self.plugin_id.is_empty() {
            return Err(VolumeProblem::NoPlugin);
        }
        if !self.clone_id.is_empty() && !self.snapshot_id.is_empty() {
            return Err(VolumeProblem::TwoSources);
        }
        if self.capabilities.is_empty() {
            return Err(VolumeProblem::NoCapability);
        }
        check_parts(&[
            self.capabilities.len(),
            self.topologies.len(),
            self.parameters.len(),
            self.context.len(),
            self.secrets.len(),
        ])?;
        check_capabilities(&self.capabilities, |_| true)?;
        check_sizes(self.min_bytes, self.max_bytes)
    }

    /// Its namespace and id.
    #[must_use]
    pub fn key(&self) -> (Name, Name) {
        (Name::from(self.namespace.as_str()), Name::from(self.id.as_str()))
    }

    /// The id that its plugin is given.
    #[must_use]
    pub fn remote_id(&self) -> &str {
        if self.external_id.is_empty() { &self.id } else { &self.external_id }
    }

    /// The name under which its secrets are sealed. No variable has it, because paths have no colon.
    #[must_use]
    pub fn secrets_key(&self) -> VariableKey {
        VariableKey::new(self.namespace.as_str(), format!("csi:{}", self.id))
    }

    /// Whether a plugin that is there can mount it.
    #[must_use]
    pub fn is_reached_from(&self, topology: &BTreeMap<Name, Name>) -> bool {
        let is_there = |place: &CsiTopology| {
            let mut segments = place.segments.iter();
            segments.all(|(key, value)| topology.get(key.as_str()).is_some_and(|here| **here == **value))
        };
        self.topologies.is_empty() || self.topologies.iter().any(is_there)
    }
}

impl TaskGroup {
    /// The volumes of storage plugins that it asks for.
    pub fn csi_volumes(&self) -> impl Iterator<Item = &VolumeRequest> {
        self.volumes.values().filter(|volume| volume.volume_type == VolumeType::Csi)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn volume() -> CsiVolume {
        let capability = VolumeCapability {
            attachment_mode: "file-system".into(),
            access_mode: "multi-node-multi-writer".into(),
        };
        let (id, plugin_id) = ("db".to_owned(), "ebs".to_owned());
        CsiVolume { id, plugin_id, capabilities: vec![capability], ..CsiVolume::default() }
    }

    #[test]
    fn the_first_mistake_of_a_volume_is_named() {
        let check = |change: fn(&mut CsiVolume)| {
            let mut volume = volume();
            change(&mut volume);
            volume.check().map_err(|problem| problem.to_string())
        };
        assert_eq!(check(|_| {}), Ok(()));
        for (change, text) in [
            ((|volume| volume.id.clear()) as fn(&mut CsiVolume), "missing volume ID"),
            (|volume| volume.plugin_id.clear(), "missing plugin ID"),
            (|volume| volume.capabilities.clear(), "must include at least one capability"),
            (|volume| volume.capabilities[0].access_mode = "".into(), "invalid access mode: \"\""),
            (|volume| volume.min_bytes = -1, "capacity_max (0) must be larger than capacity_min (-1)"),
            (
                |volume| (volume.clone_id, volume.snapshot_id) = ("a".into(), "b".into()),
                "only one of clone_id and snapshot_id is allowed",
            ),
        ] {
            assert_eq!(check(change), Err(text.to_owned()));
        }
    }

    #[test]
    fn a_volume_is_reached_where_one_of_its_places_is() {
        let place = |segments: &[(&str, &str)]| CsiTopology {
            segments: segments.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect(),
        };
        let here: BTreeMap<Name, Name> =
            [("rack", "r1"), ("zone", "a")].map(|(key, value)| (key.into(), value.into())).into();
        let mut volume = volume();
        assert!(volume.is_reached_from(&here));
        volume.topologies = vec![place(&[("rack", "r2")]), place(&[("rack", "r1"), ("zone", "b")])];
        assert!(!volume.is_reached_from(&here));
        volume.topologies.push(place(&[("rack", "r1")]));
        assert!(volume.is_reached_from(&here));
        assert!(!volume.is_reached_from(&BTreeMap::new()));
    }
}
