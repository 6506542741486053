//! `volume status`.

use api::{Client, Query};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs};
use frontend::{CommandError, CommandResult, Exit};
use serde_json::Value;

use super::find::{find_csi, find_host, is_of_host};
use crate::{node, show};

/// Pages of external volumes that are shown for one plugin.
const MAX_PAGES: usize = 100;

/// The types of volumes.
#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// Host volumes.
    Host,
    /// CSI volumes.
    Csi,
}

/// List volumes, or show one with the allocations that use it
#[derive(clap::Args, Debug)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Type of the volumes: host or csi
    #[arg(long = "type", value_name = "type", value_enum)]
    kind: Option<Kind>,

    /// List only volumes on the node with this ID or ID prefix
    #[arg(long, value_name = "node")]
    node: Option<String>,

    /// List only volumes on nodes of this pool
    #[arg(long, value_name = "pool")]
    node_pool: Option<String>,

    /// Leave the allocations out
    #[arg(long)]
    short: bool,

    /// Show full IDs, and also list the volumes that each CSI plugin reports
    #[arg(long)]
    verbose: bool,

    /// Volume ID or ID prefix
    #[arg(value_name = "volume")]
    id: Option<String>,
}

impl StatusArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let Some(id) = &self.id else { return self.list(context, &client, length).await };
        let of_host = match self.kind {
            Some(kind) => kind == Kind::Host,
            None => is_of_host(&client, id).await?,
        };
        if of_host {
            let id = find_host(&client, id, length).await?;
            let asked = client.volumes().info(&id, Query::default()).await;
            let reply = asked.map_err(|error| CommandError::request("querying volume", &error))?;
            self.output.print(context.ui, &reply.raw, || {
                show::volume(&reply.value, context.clock, length, self.short)
            })?;
        } else {
            let id = find_csi(&client, id).await?;
            let asked = client.csi().info(&id).await;
            let reply = asked.map_err(|error| CommandError::request("querying volume", &error))?;
            self.output.print(context.ui, &reply.raw, || {
                show::csi_volume(&reply.value, context.clock, length, self.short)
            })?;
        }
        Ok(Exit::OK)
    }

    /// Lists the volumes of both types, or of one.
    async fn list(&self, context: &Context<'_>, client: &Client, length: Length) -> CommandResult {
        // Those of plugins belong to no node.
        let of_nodes = self.node.is_some() || self.node_pool.is_some();
        let both = self.kind.is_none() && !self.output.is_machine() && !of_nodes;
        if self.kind == Some(Kind::Csi) || both {
            let asked = client.csi().list(Query::default()).await;
            let reply = asked.map_err(|error| CommandError::request("querying CSI volumes", &error))?;
            let table = (!reply.value.is_empty()).then(|| show::csi_volume_list(&reply.value));
            let title = ("Container Storage Interface", "No CSI volumes");
            self.section(context, title, &reply.raw, table)?;
            if self.verbose && !self.output.is_machine() {
                list_external(context, client).await;
            }
        }
        if both {
            context.ui.print("");
        }
        if self.kind != Some(Kind::Csi) {
            let node = match &self.node {
                Some(prefix) => Some(node::find_node(client, prefix, length).await?),
                None => None,
            };
            let given = [("node_id", node), ("node_pool", self.node_pool.clone())];
            let params = given.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
            let asked = client.volumes().list(Query { params, ..Query::default() }).await;
            let reply = asked.map_err(|error| CommandError::request("querying volumes", &error))?;
            let table = (!reply.value.is_empty()).then(|| show::volume_list(&reply.value, length));
            let title = ("Dynamic Host Volumes", "No dynamic host volumes");
            self.section(context, title, &reply.raw, table)?;
        }
        Ok(Exit::OK)
    }

    fn section(
        &self,
        context: &Context<'_>,
        (title, none): (&str, &str),
        raw: &Value,
        table: Option<String>,
    ) -> Result<(), CommandError> {
        if self.output.is_machine() {
            self.output.print_data(context.ui, raw)?;
            return Ok(());
        }
        context.ui.print(title);
        match table {
            Some(table) => context.ui.print(&table),
            None => context.ui.warn(none),
        }
        Ok(())
    }
}

/// Lists the storage of each plugin that the caller may see. A plugin that cannot list is only worth a warning.
async fn list_external(context: &Context<'_>, client: &Client) {
    let Ok(plugins) = client.csi().plugins(Query::default()).await else { return };
    for plugin in plugins.value.iter().filter(|plugin| plugin.controllers_healthy > 0) {
        let (mut volumes, mut next_token) = (Vec::new(), None);
        for _ in 0..MAX_PAGES {
            let query = Query { per_page: 500, next_token: next_token.take(), ..Query::default() };
            match client.csi().external(query.with("plugin_id", plugin.id.clone())).await {
                Ok(page) => {
                    volumes.extend(page.value.volumes);
                    next_token = Some(page.value.next_token).filter(|token| !token.is_empty());
                }
                Err(error) => {
                    context.ui.warn(&format!("Cannot list the storage of plugin {}: {error}", plugin.id))
                }
            }
            if next_token.is_none() {
                break;
            }
        }
        if !volumes.is_empty() {
            context.ui.print(&format!(
                "\nStorage of Plugin {}\n{}",
                plugin.id,
                show::csi_external_volumes(&volumes)
            ));
        }
    }
}
