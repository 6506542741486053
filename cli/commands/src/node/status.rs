//! `node status`.

use api::view::{AllocView, DeviceGroupView, NodeStub, NodeView};
use api::{ApiError, Client, Query, Reply};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs, PageArgs, document};
use frontend::{CommandError, CommandResult, Exit};

use super::find::{named_node, querying};
use crate::show::{self, NodeColumns, NodePage};
use crate::status::DetailArgs;

/// Allocations that are asked for their usage, at most.
const MAX_USAGE: usize = 50;

/// Show nodes
///
/// Without a node all nodes are listed.
#[derive(clap::Args, Debug, Default)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    page: PageArgs,

    /// Also list the number of running allocations of each node
    #[arg(long)]
    allocs: bool,

    /// Also list the operating system of each node
    #[arg(long)]
    os: bool,

    /// List only the IDs
    #[arg(long)]
    quiet: bool,

    /// Show the node and its allocations only
    #[arg(long)]
    short: bool,

    /// Show detailed CPU and disk usage of the host
    #[arg(long)]
    stats: bool,

    /// Show the node of the agent that the command connects to
    #[arg(long = "self", id = "own")]
    own: bool,

    /// Show full IDs and more details
    #[arg(long)]
    verbose: bool,

    /// Node ID or ID prefix
    #[arg(value_name = "node")]
    id: Option<String>,
}

impl StatusArgs {
    /// Arguments for another command that shows a node.
    pub(crate) fn of(global: GlobalArgs, output: OutputArgs, detail: DetailArgs, id: String) -> StatusArgs {
        let DetailArgs { verbose, short, stats, .. } = detail;
        StatusArgs { global, output, short, stats, verbose, id: Some(id), ..StatusArgs::default() }
    }

    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        match named_node(&client, self.own, self.id.as_deref(), length).await? {
            Some(id) => self.show(&client, context, &id, length).await,
            None => self.list(&client, context, length).await,
        }
    }

    async fn list(&self, client: &Client, context: &Context<'_>, length: Length) -> CommandResult {
        let mut query = self.page.query();
        if self.os {
            query = query.with("os", "true");
        }
        let reply = client.nodes().list(query).await.map_err(querying)?;
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        if self.quiet {
            let ids: Vec<&str> = reply.value.iter().map(|node| node.id.as_str()).collect();
            context.ui.print(&ids.join("\n"));
            return Ok(Exit::OK);
        }
        let running =
            if self.allocs { Some(running(client, &reply.value).await.map_err(querying)?) } else { None };
        context.ui.print(&show::node_list(&reply.value, length, &NodeColumns { os: self.os, running }));
        context.next_page(&reply.meta.next_token);
        context.web_hint(client, "and manage Nomad clients", "clients");
        Ok(Exit::OK)
    }

    async fn show(&self, client: &Client, context: &Context<'_>, id: &str, length: Length) -> CommandResult {
        let mut node = document::NODE.of(client.nodes().info(id).await.map_err(querying)?);
        let devices = devices(client, &node.value).await.map_err(querying)?;
        if self.output.is_machine() {
            if let Some(devices) = devices {
                node.raw["AllocatedDevices"] = devices.raw;
            }
            return self.output.print_data(context.ui, &node.raw);
        }
        let allocs = client.nodes().allocations(id).await;
        let allocs =
            allocs.map_err(|error| CommandError::request("querying node allocations", &error))?.value;
        let mut page = NodePage {
            node: node.value,
            allocs,
            devices: devices.map(|reply| reply.value).unwrap_or_default(),
            short: self.short,
            hints: context.hints.clone(),
            stats: self.stats,
            ..NodePage::default()
        };
        // The caller may be allowed to see nodes but not volumes.
        if !page.node.csi_nodes.is_empty()
            && let Ok(volumes) = client.csi().list(Query::default().with("node_id", id)).await
        {
            page.csi_volumes = volumes.value.into_iter().map(|volume| volume.id).collect();
        }
        if !self.short && page.node.status == "ready" {
            // A node that does not answer is shown without its measurements.
            page.host = client.client().host_stats(id).await.ok().map(|reply| reply.value);
            let running = page.allocs.iter().filter(|alloc| alloc.client_status == "running");
            let asked: Vec<&AllocView> = running.take(MAX_USAGE).filter(|_| page.host.is_some()).collect();
            for alloc in asked {
                let usage = client.client().alloc_stats(&alloc.id).await;
                page.usage.extend(usage.ok().map(|reply| reply.value));
            }
        }
        context.ui.print(&show::node_status(&page, context.clock, length));
        context.web_hint(client, "client details and metrics", &format!("clients/{id}"));
        Ok(Exit::OK)
    }
}

/// Reads the use of a node's devices, if it has any and the agent can tell.
async fn devices(client: &Client, node: &NodeView) -> Result<Option<Reply<Vec<DeviceGroupView>>>, ApiError> {
    if node.node_resources.devices.is_empty() {
        return Ok(None);
    }

    match client.nodes().devices(&node.id).await {
        // Older agents and Nomad do not have the route, and answer with various errors.
        Err(error) if error.status().is_some() => Ok(None),
        result => result.map(Some),
    }
}

/// Counts the running allocations of nodes.
async fn running(client: &Client, nodes: &[NodeStub]) -> Result<Vec<usize>, ApiError> {
    let mut counts = Vec::new();
    for node in nodes {
        let allocs = client.nodes().allocations(&node.id).await?.value;
        counts.push(allocs.iter().filter(|alloc| alloc.client_status == "running").count());
    }
    Ok(counts)
}
