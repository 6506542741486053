//! Deployments by the beginning of their id.

use api::Client;
use api::view::DeploymentView;
use frontend::CommandError;
use frontend::format::Length;

use crate::id_prefix::IdPrefix;
use crate::show;

/// Returns the only deployment whose id begins so.
pub(super) async fn find_deployment(
    client: &Client,
    wanted: &str,
    length: Length,
) -> Result<DeploymentView, CommandError> {
    let list = async |query| client.deployments().list(query).await;
    let asked = IdPrefix::new(wanted)?.matches(list, |deployment| &deployment.id).await;
    let mut found = asked.map_err(|error| CommandError::request("retrieving deployment", &error))?;
    found.sort_by_key(|deployment| std::cmp::Reverse(deployment.create_index));
    match found.len() {
        0 => Err(CommandError::not_found(format!(
            "Error retrieving deployment: Deployment ID {wanted:?} matched no deployments"
        ))),
        1 => Ok(found.remove(0)),
        _ => {
            let table = show::deployment_list(&found, length);
            Err(CommandError::ambiguous(format!("Prefix {wanted:?} matched multiple deployments\n\n{table}")))
        }
    }
}
