//! `volume delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{WHOLE_ID, find_host, is_of_host};
use super::secrets::SecretArgs;
use super::status::Kind;

/// Characters of a UUID that lists show. Fewer may be a name, or an empty variable, that matches one by chance.
const SHORT_ID: usize = 8;

/// Delete a volume and its data
///
/// Only a volume that no allocation uses can be deleted.
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    secrets: SecretArgs,

    /// Type of the volume: host or csi. Default: that of the volume with this ID
    #[arg(long = "type", value_name = "type", value_enum)]
    kind: Option<Kind>,

    /// Remove a host volume from the state even if its node does not answer
    #[arg(long)]
    force: bool,

    /// Volume ID; for a host volume, an ID prefix is enough
    #[arg(value_name = "volume")]
    id: String,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let of_host = match self.kind {
            Some(kind) => kind == Kind::Host,
            None => is_of_host(&client, &self.id).await?,
        };
        let (outcome, id) = if of_host {
            // A whole id is looked for by the server alone.
            let is_whole = self.id.len() == WHOLE_ID;
            let id =
                if is_whole { self.id.clone() } else { find_host(&client, &self.id, Length::Short).await? };
            // Without plugins no name can be meant, and scripts that give a short prefix go on working.
            let may_be_name = self.kind.is_none()
                && self.id.len() < SHORT_ID
                && !client.csi().plugins(api::Query::default()).await.is_ok_and(|all| all.value.is_empty());
            let is_vague = self.id.is_empty() || may_be_name;
            let question = format!("{:?} matches the host volume {id}. Delete it with its data?", self.id);
            if (is_vague && !context.ui.confirm(&question))
                || !self.may_end_claims(context, &client, &id).await
            {
                return Err(CommandError::failed("Nothing was deleted"));
            }
            (client.volumes().delete(&id, self.force).await, id)
        } else {
            (client.csi().delete(&self.id, &self.secrets.secrets()?).await, self.id.clone())
        };
        outcome.map_err(|error| CommandError::request("deleting volume", &error))?;

        let result = json!({ "ID": id, "Deleted": true });
        context.ui.report(&format!("Successfully deleted volume {:?}!", self.id), &result);
        Ok(Exit::OK)
    }

    /// Warns of the jobs that would return to a host volume, and asks if somebody is there to answer.
    async fn may_end_claims(&self, context: &Context<'_>, client: &api::Client, id: &str) -> bool {
        // The right to delete a volume does not include listing claims.
        let claims = client.volumes().claims(api::Query::default()).await;
        let mut claims = claims.map(|reply| reply.value).unwrap_or_default();
        claims.retain(|claim| claim.volume_id == id);
        for claim in &claims {
            context.ui.warn(&format!(
                "Group {:?} of job {:?} keeps its data on this volume, and will start without it.",
                claim.task_group_name, claim.job_id
            ));
        }

        claims.is_empty()
            || self.force
            || !context.ui.input_is_terminal()
            || context.ui.confirm("Delete it anyway?")
    }
}
