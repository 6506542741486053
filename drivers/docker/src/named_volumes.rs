//! Ownership of the daemon's named volumes. One belongs to the namespace whose task created it; one without that label is shared.

use driver::{StartError, TaskConfig};
use serde_json::{Value, json};
use text::percent_encode;

use crate::api::{Call, Error};
use crate::daemon::{Connection, reason};

const NAMESPACE_LABEL: &str = "nomadctl.namespace";

/// Creates the named volumes among a container's `mounts` for the task's namespace, and refuses those of another.
pub(crate) async fn claim(
    connection: &Connection,
    task: &TaskConfig,
    mounts: &Value,
) -> Result<(), StartError> {
    let namespace = task.labels.get("namespace").map_or("default", String::as_str);
    for mount in mounts.as_array().map_or(&[][..], Vec::as_slice) {
        let (Some("volume"), Some(name)) = (mount["Type"].as_str(), mount["Source"].as_str()) else {
            continue;
        };
        let mut labels = mount["VolumeOptions"]["Labels"].clone();
        labels[NAMESPACE_LABEL] = namespace.into();

        let volume = get_or_create(connection, name, &labels).await.map_err(|error| {
            StartError::Recoverable(format!("cannot create volume {name:?}: {}", reason(&error)))
        })?;
        if volume["Labels"][NAMESPACE_LABEL].as_str().is_some_and(|owner| owner != namespace) {
            return Err(StartError::Fatal(format!(
                "cannot mount volume {name:?}: it belongs to another namespace"
            )));
        }
    }
    Ok(())
}

/// The daemon leaves an existing volume as it is, so the first of two racing tasks wins.
async fn get_or_create(connection: &Connection, name: &str, labels: &Value) -> Result<Value, Error> {
    let create = Call::new("POST", "/volumes/create").json(&json!({ "Name": name, "Labels": labels }));
    connection.api.bytes(create).await?;

    let path = format!("/volumes/{}", percent_encode(name));
    connection.api.get(&path).await
}
