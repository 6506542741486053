//! `node pool apply`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use primitives::Nanos;
use serde_json::json;

use crate::spec::{self, Spec};

/// Create or change a node pool
///
/// The file holds one block, node_pool "name" { … }, or with -json the pool in the API's JSON; - reads stdin.
#[derive(clap::Args, Debug)]
pub(crate) struct ApplyArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Read the file as JSON
    #[arg(long = "json", id = "json_input")]
    json: bool,

    /// File with the node pool, or - for stdin
    #[arg(value_name = "input")]
    input: String,
}

impl ApplyArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let text = spec::read(context, &self.input)?;
        let pool =
            if self.json { spec::from_json(&self.input, &text)? } else { node_pool(&self.input, &text)? };
        let name = pool.get("Name").and_then(serde_json::Value::as_str).unwrap_or_default().to_owned();
        let client = context.client(&self.global)?;
        let response = client.node_pools().apply(pool.clone()).await;
        response.map_err(|error| CommandError::request("applying node pool", &error))?;
        context.ui.report(&format!("Successfully applied node pool {name:?}!"), &pool);
        Ok(Exit::OK)
    }
}

/// The pool that HCL describes, as the API has it.
fn node_pool(file: &str, text: &str) -> Result<serde_json::Value, CommandError> {
    let file = Spec::parse(file, text)?;
    let (name, pool) = file.only_block("node_pool")?;
    pool.check_names(&["description", "node_identity_ttl"], &["meta", "scheduler_config"])?;
    let scheduler = pool.block("scheduler_config")?;
    if let Some(scheduler) = &scheduler {
        scheduler
            .check_names(&["scheduler_algorithm", "binpack_score", "memory_oversubscription_enabled"], &[])?;
    }
    let scheduler = scheduler.map(|scheduler| {
        Ok::<_, CommandError>(json!({
            "SchedulerAlgorithm": scheduler.text("scheduler_algorithm")?.unwrap_or_default(),
            "BinpackScore": scheduler.text("binpack_score")?.unwrap_or_default(),
            "MemoryOversubscriptionEnabled": scheduler.flag("memory_oversubscription_enabled")?,
        }))
    });
    let mut value = json!({
        "Name": name,
        "Description": pool.text("description")?.unwrap_or_default(),
        "Meta": pool.map("meta")?,
        "SchedulerConfiguration": scheduler.transpose()?,
    });
    if let Some(text) = pool.text("node_identity_ttl")? {
        let ttl: Nanos = text.parse().map_err(|error| pool.wrong("node_identity_ttl", &error))?;
        value["NodeIdentityTTL"] = ttl.0.into();
    }
    Ok(value)
}
