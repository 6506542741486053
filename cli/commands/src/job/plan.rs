//! `job plan`.

use api::PlanOptions;
use api::view::{DiffKind, PlanResponse, TaskGroupUpdate};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Detail, Length, OutputArgs};
use frontend::job_file::{JobFile, JobFileArgs};
use frontend::{CommandError, CommandResult, Exit, Hints, shell_quote};

use crate::show::{self, PlanPage};

/// Show what would change if a job was run
///
/// Nothing is changed. The exit code is 0 if the job is unchanged or no allocation would be created or destroyed, 1 if
/// some would be, and 255 if the job could not be planned.
#[derive(clap::Args, Debug)]
pub(crate) struct PlanArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    file: JobFileArgs,

    /// Show the diff against the registered job
    #[arg(long, default_value = "true", value_name = "bool", action = clap::ArgAction::Set)]
    diff: bool,

    /// Print the response as JSON
    #[arg(long)]
    json_output: bool,

    /// Format the response with a Go template
    #[arg(long = "t", value_name = "template")]
    template: Option<String>,

    /// Override policies that only warn
    #[arg(long)]
    policy_override: bool,

    /// Show all fields of added blocks, full IDs, and the result for every node
    #[arg(long)]
    verbose: bool,

    /// Path of the job file; - reads stdin
    #[arg(value_name = "path")]
    path: String,
}

impl PlanArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.plan(context).await.map_err(|error| error.with_exit(Exit::PLAN_FAILED))
    }

    async fn plan(&self, context: &Context<'_>) -> CommandResult {
        let output = OutputArgs { json: self.json_output, template: self.template.clone() };
        output.check()?;
        let client = context.client(&self.global)?;
        let file = JobFile::load(&self.path, &self.file, &self.global, context)?;
        for warning in &file.warnings {
            context.ui.warn(&format!("Warning: {warning}"));
        }
        // The exit code needs the differences also where the page leaves them out.
        let diff = self.diff || !(self.json_output || self.template.is_some());
        let options = PlanOptions { diff, policy_override: self.policy_override, explain: self.verbose };
        let reply = file
            .scope(&client)
            .jobs()
            .plan(&file.job, options)
            .await
            .map_err(|error| CommandError::request("during plan", &error))?;
        let exit = exit_code(&reply.value);
        if output.is_machine() {
            output.print_data(context.ui, &reply.raw)?;
            return Ok(exit);
        }
        let page = PlanPage {
            plan: &reply.value,
            diff: self.diff,
            detail: if self.verbose { Detail::Whole } else { Detail::Folded },
            run_command: &self.run_command(context.hints, reply.value.job_modify_index),
            colour: context.colour(&self.global),
        };
        context.ui.print(&show::plan(&page, context.clock, Length::verbose(self.verbose)));
        if !reply.value.explained.is_empty() {
            context.ui.print(&format!("\n{}", show::planned(&file.job, reply.value.explained.clone())));
        }
        // Apart from the page, which is what scripts have always read.
        if let Some(why) = show::plan_why(&reply.value) {
            context.ui.warn(&format!("\n{why}"));
        }
        Ok(exit)
    }

    /// Returns the command that submits the planned job to the same target.
    fn run_command(&self, hints: &Hints, index: u64) -> String {
        let file = &self.file;
        let mut words = vec![hints.command(&format!("job run -check-index {index}"))];
        words.extend(file.json.then(|| "-json".to_owned()));
        words.extend((!file.hcl2_strict).then(|| "-hcl2-strict=false".to_owned()));
        words.extend(file.vault_namespace.iter().map(|namespace| quoted_flag("vault-namespace", namespace)));
        words.extend(file.vars.iter().map(|var| quoted_flag("var", var)));
        words.extend(file.var_files.iter().map(|path| quoted_flag("var-file", &path.to_string_lossy())));
        words.push(shell_quote(&self.path));
        words.join(" ")
    }
}

/// Writes a flag with double quotes, as Nomad does, unless a shell would interpret something between them.
fn quoted_flag(name: &str, value: &str) -> String {
    if value.contains(['"', '$', '`', '\\', '!']) {
        format!("-{name}={}", shell_quote(value))
    } else {
        format!("-{name}=\"{value}\"")
    }
}

/// Says whether allocations would be created or destroyed by a change of the job. What the scheduler would do anyway, such as
/// placing what found no room, is no change: scripts look for drift with this code.
fn exit_code(plan: &PlanResponse) -> Exit {
    if plan.diff.as_ref().is_some_and(|diff| diff.kind == DiffKind::None) {
        return Exit::OK;
    }
    let updates = plan.annotations.iter().flat_map(|annotations| annotations.desired_tg_updates.values());
    let changes = |update: &TaskGroupUpdate| {
        update.stop + update.place + update.migrate + update.destructive_update + update.canary > 0
    };
    if updates.into_iter().any(changes) { Exit::PLAN_CHANGES } else { Exit::OK }
}
