//! `job dispatch`.

use std::collections::BTreeMap;
use std::io::Read as _;

use api::DispatchRequest;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_and_report;
use frontend::format::{KeyValue, Length, canonical_json};
use frontend::{CommandError, CommandResult, Exit};

use super::find::{find_job_where, in_namespace};
use super::wait::WaitArgs;

/// Largest payload that is read, in bytes; the agent allows 16 KiB.
const MAX_PAYLOAD: u64 = 1 << 20;

/// Dispatch an instance of a parameterized job
///
/// The payload is read from a file, or from stdin when it is given as -.
#[derive(clap::Args, Debug)]
pub(crate) struct DispatchArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Metadata of the dispatched job, as key=value. May be repeated
    #[arg(long, value_name = "key=value", action = clap::ArgAction::Append)]
    meta: Vec<String>,

    /// Return as soon as the job is dispatched
    #[arg(long)]
    detach: bool,

    #[command(flatten)]
    wait: WaitArgs,

    /// Print the response as JSON and do not follow the evaluation
    #[arg(long)]
    json: bool,

    /// Token that prevents duplicates: the job is dispatched only once for each token, until that copy is garbage collected
    #[arg(long, value_name = "token")]
    idempotency_token: Option<String>,

    /// Text to include in the ID of the dispatched job
    #[arg(long, value_name = "prefix")]
    id_prefix_template: Option<String>,

    /// Priority of the dispatched job. Default: that of the parameterized job
    #[arg(long, value_name = "priority")]
    priority: Option<u32>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// ID or ID prefix of a parameterized job
    #[arg(value_name = "parameterized job")]
    job: String,

    /// File with the payload; - reads stdin
    #[arg(value_name = "input source")]
    input: Option<String>,
}

impl DispatchArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        if self.detach && self.wait.wants_results() {
            return Err(CommandError::usage("-exit-code and -logs cannot be used with -detach"));
        }
        let request = DispatchRequest {
            payload: self.payload(context)?,
            meta: meta(&self.meta)?,
            idempotency_token: self.idempotency_token.clone().unwrap_or_default(),
            id_prefix: self.id_prefix_template.clone().unwrap_or_default(),
            priority: self.priority,
        };
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let parameterized = |job: &api::view::JobStub| job.parameterized_job;
        let job = find_job_where(&client, context, &self.job, "parameterized", parameterized).await?;
        let client = in_namespace(&client, &job);
        let answer = client.jobs().dispatch(&job.id, &request).await;
        let reply = answer
            .map_err(|error| CommandError::from_api(format!("Failed to dispatch job: {error}"), &error))?;
        let answer = reply.value;
        let child = &answer.dispatched_job_id;
        let eval_id = Some(length.id(&answer.eval_id)).filter(|id| !id.is_empty());
        let head = KeyValue::new().add("Dispatched Job ID", child).add_some("Evaluation ID", eval_id);
        // Unlike `-json-output`, `-json` does not follow the evaluation.
        let may_follow = !self.json || context.ui.is_json();
        // A repeated idempotency token makes no evaluation, but its copy can be waited for. A periodic copy never ends.
        let waits = self.wait.is_wanted() && !job.periodic;
        if may_follow && !self.detach && !waits && eval_id.is_some() {
            context.ui.print(&format!("{}\n", head.render()));
            return follow_and_report(&client, context, length, &answer.eval_id, reply.raw).await;
        }

        if self.json {
            context.ui.print_data(&canonical_json(&reply.raw));
        } else {
            context.ui.print(&head.render());
        }
        if self.detach || !waits {
            return Ok(Exit::OK);
        }
        if !self.json {
            context.ui.print("");
        }
        self.wait.run(&client, context, (child, &answer.eval_id), self.json).await
    }

    fn payload(&self, context: &Context<'_>) -> Result<Vec<u8>, CommandError> {
        let unreadable =
            |error: std::io::Error| CommandError::io(format!("Error reading input data: {error}"));
        let Some(path) = &self.input else { return Ok(Vec::new()) };
        if path == "-" {
            return context.ui.read_input(MAX_PAYLOAD).map_err(unreadable);
        }
        let mut bytes = Vec::new();
        let file = std::fs::File::open(path).map_err(unreadable)?;
        file.take(MAX_PAYLOAD + 1).read_to_end(&mut bytes).map_err(unreadable)?;
        if bytes.len() as u64 > MAX_PAYLOAD {
            return Err(CommandError::io(format!(
                "Error reading input data: {path} is larger than {MAX_PAYLOAD} bytes"
            )));
        }
        Ok(bytes)
    }
}

fn meta(flags: &[String]) -> Result<BTreeMap<String, String>, CommandError> {
    let split = |flag: &String| match flag.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok((key.to_owned(), value.to_owned())),
        _ => Err(CommandError::usage(format!("Error parsing meta value {flag:?}: expected key=value"))),
    };
    flags.iter().map(split).collect()
}
