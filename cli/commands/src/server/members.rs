//! `server members`.

use std::collections::{BTreeMap, BTreeSet};

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Exit};

use crate::show;

/// List servers
///
/// If the leader of a region cannot be determined, the table is still printed and the exit code is 1. With -json or -t, leaders are not looked up.
#[derive(clap::Args, Debug)]
pub(crate) struct MembersArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Also show the tags of each server
    #[arg(long, alias = "detailed")]
    verbose: bool,
}

impl MembersArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let asked = client.agent().members().await;
        let reply = asked.map_err(|error| CommandError::request("querying servers", &error))?;
        // Programs expect the list alone, as Nomad's command line prints it.
        let members = reply.raw.get("Members").unwrap_or(&reply.raw);
        if self.output.is_machine() {
            return self.output.print_data(context.ui, members);
        }
        // A region whose servers have all left has no leader to ask for.
        let present = reply.value.members.iter().filter(|member| member.status != "left");
        let tags = present.filter_map(|member| member.tags.get("region"));
        let regions: BTreeSet<&String> = tags.collect();
        let mut leaders = BTreeMap::new();
        let mut failures = Vec::new();
        for region in regions {
            let why = match client.status().leader(Some(region)).await {
                Ok(leader) if leader.value.is_empty() => "No cluster leader".to_owned(),
                Ok(leader) => {
                    leaders.insert(region.clone(), leader.value);
                    continue;
                }
                Err(error) => error.to_string(),
            };
            failures.push(format!("Error determining leaders: region {region:?}: {why}"));
        }
        context.ui.print(&show::members(&reply.value, &leaders, self.verbose));
        context.web_hint(&client, "and manage Nomad servers", "servers");
        if failures.is_empty() { Ok(Exit::OK) } else { Err(CommandError::failed(failures.join("\n"))) }
    }
}
