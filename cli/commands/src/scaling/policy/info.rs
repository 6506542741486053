//! `scaling policy info`.

use api::{Query, segment};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{KeyValue, Length, OutputArgs, ordered_json};
use frontend::{CommandError, CommandResult};

use super::list::{ScalingPolicy, table, target};

/// Show a scaling policy
#[derive(clap::Args, Debug)]
pub(crate) struct InfoArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Show the full ID
    #[arg(long)]
    verbose: bool,

    /// ID or ID prefix of a scaling policy
    #[arg(value_name = "policy")]
    id: String,
}

impl InfoArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let length = Length::verbose(self.verbose);
        let client = context.client(&self.global)?;
        let querying = |error: api::ApiError| CommandError::request("querying scaling policy", &error);
        let listed = client.list::<ScalingPolicy>("/v1/scaling/policies", Query::default()).await;
        let mut found = listed.map_err(querying)?.value;
        found.retain(|policy| policy.id.starts_with(&self.id));
        let id = match &found[..] {
            [] => {
                let text = format!("No scaling policies with prefix or id {:?} found", self.id);
                return Err(CommandError::not_found(text));
            }
            [only] => &only.id,
            many => {
                let table = table(many, length);
                let text = format!("Prefix matched multiple scaling policies\n\n{table}");
                return Err(CommandError::ambiguous(text));
            }
        };
        let path = format!("/v1/scaling/policy/{}", segment(id));
        let reply = client.get::<ScalingPolicy>(&path, Query::default()).await.map_err(querying)?;
        self.output.print(context.ui, &reply.raw, || describe(&reply.value, length))
    }
}

/// Returns a policy as a block, and what it says to the autoscaler as JSON.
fn describe(policy: &ScalingPolicy, length: Length) -> String {
    let block = KeyValue::new()
        .add("ID", length.id(&policy.id))
        .add("Enabled", policy.enabled.to_string())
        .add("Target", target(policy))
        .add("Min", policy.min.unwrap_or(0).to_string())
        .add("Max", policy.max.unwrap_or(0).to_string())
        .render();
    let text = policy.policy.as_ref().map_or_else(|| "<empty>".to_owned(), ordered_json);
    format!("{block}\n\nPolicy:\n{text}")
}
