//! Rules for changing a registered volume, and for jobs that use one.

use model::{CsiVolume, Job, Sharing, Writers};
use state::State;

/// The reason for refusing a volume or a job.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// The key is fixed when a volume is created.
    #[error("{0} cannot be changed")]
    Fixed(&'static str),
    /// The key would change under running tasks.
    #[error("{0} cannot be changed while the volume is in use")]
    InUse(&'static str),
    /// The volume has this many bytes, which is more than it is to have.
    #[error("capacity_max is below the current capacity of {0} bytes: volumes cannot shrink")]
    Shrinks(i64),
    /// A canary would wait for the allocation that it is to run beside.
    #[error(
        "group {group:?} volume {volume:?}: canaries cannot be used with a volume that allows only one writer"
    )]
    Canaries {
        /// The group.
        group: String,
        /// The volume's name in the group.
        volume: String,
    },
}

/// The volume that results from registering `wanted` over `known`. What the plugin filled in is kept.
///
/// # Errors
/// The first change that is not allowed.
pub fn changed_volume(state: &State, known: &CsiVolume, wanted: CsiVolume) -> Result<CsiVolume, ChangeError> {
    let differs = |new: &str, old: &str| !new.is_empty() && new != old;
    let fixed = [
        ("plugin_id", differs(&wanted.plugin_id, &known.plugin_id)),
        ("external_id", differs(&wanted.external_id, &known.external_id)),
        ("clone_id", differs(&wanted.clone_id, &known.clone_id)),
        ("snapshot_id", differs(&wanted.snapshot_id, &known.snapshot_id)),
        ("parameters", !wanted.parameters.is_empty() && wanted.parameters != known.parameters),
        (
            "topology_request",
            wanted.requested_topologies.is_some()
                && wanted.requested_topologies != known.requested_topologies,
        ),
    ];
    if let Some((key, _)) = fixed.into_iter().find(|(_, changed)| *changed) {
        return Err(ChangeError::Fixed(key));
    }
    if state.require_unused(known).is_err() {
        if wanted.mount_options != known.mount_options {
            return Err(ChangeError::InUse("mount_options"));
        }
        if wanted.capabilities != known.capabilities {
            return Err(ChangeError::InUse("capability"));
        }
    }
    if (1..known.capacity).contains(&wanted.max_bytes) {
        return Err(ChangeError::Shrinks(known.capacity));
    }
    let CsiVolume { name, capabilities, mount_options, context, min_bytes, max_bytes, .. } = wanted;
    let context = if context.is_empty() { known.context.clone() } else { context };
    Ok(CsiVolume { name, capabilities, mount_options, context, min_bytes, max_bytes, ..known.clone() })
}

/// Whether a change asks for more space. A registered volume of unknown size counts as having what it asked for.
#[must_use]
pub fn needs_expansion(known: &CsiVolume, changed: &CsiVolume) -> bool {
    changed.min_bytes > known.capacity.max(known.min_bytes)
}

/// Checks that the deployments of a job can finish.
///
/// # Errors
/// A group with canaries writes to a volume that allows one writer.
pub fn check_canaries(job: &Job) -> Result<(), ChangeError> {
    for group in
        job.task_groups.iter().filter(|group| group.update.as_ref().is_some_and(|update| update.canary > 0))
    {
        let has_one_writer = |mode| Sharing::of(mode).is_some_and(|one| one.writers == Writers::One);
        if let Some(ask) = group.csi_volumes().find(|ask| !ask.read_only && has_one_writer(&ask.access_mode))
        {
            return Err(ChangeError::Canaries { group: group.name.clone(), volume: ask.name.clone() });
        }
    }
    Ok(())
}
