//! Services.

use serde_json::{Value, json};
use state::State;
use state::apply::ServiceChange;

/// One registration of a service, with the place of its allocation.
#[must_use]
pub fn service(state: &State, change: &ServiceChange) -> Value {
    let (job, service, instance) = (&change.job, &change.service, &change.service.instance);
    let datacenter = state.node(change.node).map_or("", |node| &*node.datacenter);
    json!({
        "Address": &*instance.address, "AllocID": change.alloc.to_string(), "CreateIndex": service.create_index,
        "Datacenter": datacenter, "ID": &*instance.id, "JobID": &*job.id, "ModifyIndex": service.modify_index,
        "Namespace": &*job.namespace, "NodeID": change.node.to_string(), "Port": instance.port,
        "ServiceName": &*instance.name,
        "Tags": instance.tags.iter().map(|tag| Value::from(&**tag)).collect::<Vec<_>>(),
    })
}
