//! Volumes by the beginning of their id.

use api::view::VolumeView;
use api::{Client, Query};
use frontend::CommandError;
use frontend::format::Length;

use crate::show;

/// The length of a host volume's whole id, which needs no lookup.
pub(super) const WHOLE_ID: usize = 36;

/// Returns the id of the only volume of a host whose id begins so.
pub(super) async fn find_host(client: &Client, prefix: &str, length: Length) -> Result<String, CommandError> {
    let found: Vec<VolumeView> = hosts(client, prefix).await?;
    let table = |several: &[VolumeView]| show::volume_list(several, length);
    let none = format!("Error listing host volumes: no volumes with prefix or ID {prefix:?} found");
    only(&found, prefix, |volume| &volume.id, table, none)
}

/// Returns the id of the only volume of a CSI plugin whose id begins so.
pub(super) async fn find_csi(client: &Client, prefix: &str) -> Result<String, CommandError> {
    let asked = client.csi().list(Query::prefix(prefix)).await;
    let found = asked.map_err(|error| CommandError::request("querying volumes", &error))?.value;
    let none = format!("Error querying volume: no volumes with prefix or ID {prefix:?} found");
    only(&found, prefix, |volume| &volume.id, show::csi_volume_list, none)
}

/// Whether a volume of a host is meant. The whole id of a CSI volume, such as `db`, goes before the beginning of a UUID.
pub(super) async fn is_of_host(client: &Client, prefix: &str) -> Result<bool, CommandError> {
    let found = hosts(client, prefix).await?;
    if found.is_empty() || found.iter().any(|volume| volume.id == prefix) {
        return Ok(!found.is_empty());
    }
    let asked = client.csi().list(Query::prefix(prefix)).await;
    let of_plugins = asked.map_err(|error| CommandError::request("querying volumes", &error))?.value;
    Ok(of_plugins.iter().all(|volume| volume.id != prefix))
}

async fn hosts(client: &Client, prefix: &str) -> Result<Vec<VolumeView>, CommandError> {
    let asked = client.volumes().list(Query::prefix(prefix)).await;
    Ok(asked.map_err(|error| CommandError::request("listing host volumes", &error))?.value)
}

fn only<T>(
    found: &[T],
    wanted: &str,
    id: impl Fn(&T) -> &String,
    table: impl Fn(&[T]) -> String,
    none: String,
) -> Result<String, CommandError> {
    let exact = found.iter().find(|volume| *id(volume) == wanted);
    match (exact, found) {
        (Some(volume), _) | (None, [volume]) => Ok(id(volume).clone()),
        (None, []) => Err(CommandError::not_found(none)),
        (None, several) => {
            let text = format!("Prefix matched multiple volumes\n\n{}", table(several));
            Err(CommandError::ambiguous(text))
        }
    }
}
