//! The steps between the decision to start a task and its start.
//!
//! ```text
//!  directory ▶ volumes ▶ identities ▶ tokens ▶ mesh ▶ payload ▶ secrets ▶ artifacts ▶ templates ▶ start
//! ```
//! A task goes through those that it needs, each time it starts; no agent fetches its artifacts again once it has started,
//! unless they are lost. A step that was cut off by the end of an agent is done again from its beginning.

use model::{CONSUL_IDENTITY, Job, Task};

/// A step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    /// Its directories, and the check that nothing is asked for that is not obeyed.
    Directory,
    /// The volumes of its group; waits until their storage is there.
    Volumes,
    /// Tokens with which it says who it is; waits for a server.
    Identities,
    /// Logins to Vault and Consul; waits until they answer.
    Tokens,
    /// The certificates and routes of a mesh proxy; waits for a server.
    Mesh,
    /// The payload of the dispatch, as a file.
    Payload,
    /// Variables that only it may read; waits until they are there.
    Secrets,
    /// Files and archives from elsewhere.
    Artifacts,
    /// Rendered files; waits until everything that they show is there.
    Templates,
}

impl Step {
    /// The steps that a task needs, in their order.
    pub(super) fn of(task: &Task, job: &Job) -> Vec<Self> {
        let payload = task.dispatch_payload.is_some() && job.payload.is_some();
        let identities = task.identity.iter().chain(&task.identities).any(|one| one.env || one.file);
        let volumes = job.task_groups.iter().any(|group| !group.volumes.is_empty());
        let steps = [
            (Self::Directory, true),
            (Self::Volumes, volumes),
            (Self::Identities, identities),
            (Self::Tokens, task.vault.is_some() || task.has_identity(CONSUL_IDENTITY)),
            (Self::Mesh, task.is_mesh_proxy()),
            (Self::Payload, payload),
            (Self::Secrets, !task.secrets.is_empty()),
            (Self::Artifacts, !task.artifacts.is_empty()),
            (Self::Templates, !task.templates.is_empty()),
        ];
        steps.into_iter().filter(|(_, needed)| *needed).map(|(step, _)| step).collect()
    }

    /// Whether a stop ends it at once. The others are short, and must not go on beside what cleans up.
    #[must_use]
    pub const fn may_be_interrupted(self) -> bool {
        matches!(
            self,
            Self::Volumes
                | Self::Identities
                | Self::Tokens
                | Self::Mesh
                | Self::Secrets
                | Self::Artifacts
                | Self::Templates
        )
    }
}
