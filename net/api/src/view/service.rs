//! Services that are registered natively.

use super::view;

view! {
    /// The services of a namespace.
    NamespaceServicesView {
        /// The namespace.
        namespace: String,
        /// Its services.
        services: Vec<ServiceStub>,
    }

    /// A service by its name.
    ServiceStub {
        /// Name.
        service_name: String,
        /// Tags of all its registrations.
        tags: Vec<String>,
    }

    /// One registration of a service.
    ServiceView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Name.
        service_name: String,
        /// Namespace.
        namespace: String,
        /// Job that registered it.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Allocation that registered it.
        #[serde(rename = "AllocID")]
        alloc_id: String,
        /// Node of the allocation.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Datacenter of the node.
        datacenter: String,
        /// Host or address.
        address: String,
        /// Port; 0 is none.
        port: u32,
        /// Tags.
        tags: Vec<String>,
        /// `passing`, `warning`, `pending` or `critical`; only from the route for health.
        health: String,
        /// Its checks; only from that route.
        checks: Vec<ServiceCheckView>,
    }

    /// A check as the servers know it.
    ServiceCheckView {
        /// Name.
        name: String,
        /// Its result, in the words of `health`.
        status: String,
    }

    /// A rule about calls through the mesh.
    IntentionView {
        /// The caller, as `namespace/service`.
        source: String,
        /// The service that is called.
        destination: String,
        /// `allow` or `deny`.
        action: String,
        /// A note for people.
        description: String,
        /// Its rank among intentions that match.
        precedence: u8,
    }

    /// The answer to whether one service may call another.
    IntentionCheckView {
        /// The caller, as `namespace/service`.
        source: String,
        /// The service that is called.
        destination: String,
        /// Whether it may.
        allowed: bool,
        /// The reason, to follow "allowed" or "denied".
        reason: String,
        /// The intention that decides, if any matches.
        intention: Option<IntentionView>,
    }
}
