//! `scaling policy list`.

use std::collections::BTreeMap;

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs, Table};
use frontend::{CommandError, CommandResult, Exit};
use serde::Deserialize;
use serde_json::Value;

/// List scaling policies
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// List only policies of this job
    #[arg(long, value_name = "id")]
    job: Option<String>,

    /// List only policies of this type: horizontal, vertical_cpu or vertical_mem
    #[arg(long = "type", value_name = "type")]
    kind: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let wanted = [("job", &self.job), ("type", &self.kind)];
        let query = wanted.into_iter().fold(Query::default(), |query, (name, value)| match value {
            Some(value) => query.with(name, value),
            None => query,
        });
        let asked = client.list::<ScalingPolicy>("/v1/scaling/policies", query).await;
        let reply = asked.map_err(|error| CommandError::request("listing scaling policies", &error))?;
        if self.output.is_machine() {
            self.output.print_data(context.ui, &reply.raw)?;
        } else if reply.value.is_empty() {
            context.ui.print("No policies found");
        } else {
            context.ui.print(&table(&reply.value, Length::verbose(self.verbose)));
        }
        Ok(Exit::OK)
    }
}

/// The fields of a scaling policy that the commands show. Lists have no `min`, `max` and `policy`.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct ScalingPolicy {
    #[serde(rename = "ID")]
    pub(super) id: String,
    pub(super) enabled: bool,
    #[serde(rename = "Type")]
    pub(super) kind: String,
    pub(super) target: Option<BTreeMap<String, String>>,
    pub(super) min: Option<i64>,
    pub(super) max: Option<i64>,
    pub(super) policy: Option<Value>,
}

/// Returns policies as a table.
pub(super) fn table(policies: &[ScalingPolicy], length: Length) -> String {
    let mut table = Table::new(&["ID", "Enabled", "Type", "Target"]);
    for policy in policies {
        table.row([
            length.id(&policy.id).to_owned(),
            policy.enabled.to_string(),
            policy.kind.clone(),
            target(policy),
        ]);
    }
    table.render()
}

/// Formats the scaling target, from the namespace to the task.
pub(super) fn target(policy: &ScalingPolicy) -> String {
    let part = |name: &&str| Some(format!("{name}:{}", policy.target.as_ref()?.get(*name)?));
    let parts: Vec<String> = ["Namespace", "Job", "Group", "Task"].iter().filter_map(part).collect();
    parts.join(",")
}
