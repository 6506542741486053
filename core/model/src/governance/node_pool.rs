//! Node pools.

use primitives::Nanos;

use crate::document;
use crate::document::GoMap;

document! {
    /// A division of nodes.
    NodePool / NodePoolDraft {
        /// Its name.
        name: String = "Name" val show,
        /// Shown to people.
        description: String = "Description" val show,
        /// Free-form metadata.
        meta: GoMap = "Meta" val show,
        /// The scheduler settings for its nodes.
        scheduler: Option<NodePoolScheduler> = "SchedulerConfiguration" ptr show,
        /// The lifetime of its nodes' identities.
        node_identity_ttl: Nanos = "NodeIdentityTTL" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// The scheduler settings for the nodes of a pool.
    NodePoolScheduler / NodePoolSchedulerDraft {
        /// `pack`, `binpack` or `spread`; empty means the cluster's. Clients see it by [`NodePool::shown`].
        algorithm: String = "SchedulerAlgorithm" val show,
        /// The score of `binpack`, where the algorithm does not say it.
        binpack_score: String = "BinpackScore" omit omit,
        /// Lets memory_max go beyond what is free.
        memory_oversubscription: Option<bool> = "MemoryOversubscriptionEnabled" ptr show,
    }
}

impl NodePool {
    /// The lifetime of identities in pools that set none.
    pub const IDENTITY_TTL: Nanos = Nanos::from_mins(24 * 60);
}
