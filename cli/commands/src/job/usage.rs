//! `job usage`.

use api::view::{JobUsage, TaskUsageView, UsedView};
use frontend::format::{OutputArgs, Table, go_duration};
use frontend::{CommandError, CommandResult, Context, GlobalArgs};

use super::find::{find_job, in_namespace};

/// A suggestion that rests on less than this for each allocation comes with a warning.
const RELIABLE_SECONDS: u64 = 3_600;

/// Compare what a job's tasks reserve with what they use, and suggest resources
///
/// Clients keep a day of usage, also of allocations that have ended. The suggested cpu is a fifth above the 95th percentile
/// of the busiest allocation. The suggested memory is a quarter above the peak, or half above the limit at which a task was killed.
#[derive(clap::Args, Debug)]
pub(crate) struct UsageArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Look only at this much of the past, or from a time on
    #[arg(long, value_name = "time", default_value = "24h")]
    since: String,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,
}

impl UsageArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let job = find_job(&client, context, &self.job).await?;
        let reply = in_namespace(&client, &job).jobs().usage(&job.id, &self.since).await;
        let reply = reply.map_err(|error| CommandError::request("querying the usage", &error))?;
        self.output.print(context.ui, &reply.raw, || page(&reply.value))
    }
}

fn page(usage: &JobUsage) -> String {
    let mut parts = vec![table(&usage.tasks)];
    parts.extend(usage.tasks.iter().filter_map(|task| Some(suggestion(task, task.used.as_ref()?))));
    if parts.len() == 1 {
        parts.push("There are no measurements yet. Clients take one every 10 seconds.".to_owned());
    }
    if usage.nodes_answered < usage.nodes {
        parts.push(format!(
            "Only {} of the {} nodes that ran the job are included.",
            usage.nodes_answered, usage.nodes
        ));
    }
    parts.join("\n\n")
}

fn table(tasks: &[TaskUsageView]) -> String {
    let has_gpus = tasks.iter().any(|task| task.used.as_ref().is_some_and(|used| used.gpu_mean.is_some()));
    let heads =
        ["Group", "Task", "CPU Reserved", "Mean", "P95", "Peak", "Memory Reserved", "Peak", "GPU Mean"];
    let columns = heads.len() - usize::from(!has_gpus);

    let mut table = Table::new(&heads[..columns]);
    for TaskUsageView { task_group, task, reserved, used, .. } in tasks {
        let cell = |show: fn(&UsedView) -> String| used.as_ref().map_or_else(|| "-".to_owned(), show);
        let cells = [
            task_group.clone(),
            task.clone(),
            if reserved.cores > 0 {
                format!("{} cores", reserved.cores)
            } else {
                format!("{} MHz", reserved.cpu)
            },
            cell(|used| format!("{:.0} MHz", used.cpu_mean)),
            cell(|used| format!("{} MHz", used.cpu_p95)),
            cell(|used| format!("{} MHz", used.cpu_peak)),
            format!("{} MiB", reserved.memory_mb),
            cell(|used| format!("{:.0} MiB", used.memory_peak_mb.ceil())),
            cell(|used| used.gpu_mean.map_or_else(|| "-".to_owned(), |mean| format!("{mean:.0}%"))),
        ];
        table.row(cells.into_iter().take(columns));
    }
    table.render()
}

fn suggestion(task: &TaskUsageView, used: &UsedView) -> String {
    let allocations = if used.allocations == 1 {
        "1 allocation".to_owned()
    } else {
        format!("{} allocations", used.allocations)
    };
    let time = go_duration(used.seconds.saturating_mul(1_000_000_000));
    let mut lines = vec![format!(
        "# Task {:?} of group {:?}, from {time} of data in {allocations}",
        task.task, task.task_group
    )];
    if used.seconds.unsigned_abs() < RELIABLE_SECONDS * used.allocations {
        lines.push("# That is under an hour each, which may have missed its busiest times".to_owned());
    }
    if used.oom_kills > 0 {
        lines.push(format!("# Kills for lack of memory: {}. It may need more than this", used.oom_kills));
    }

    lines.push("resources {".to_owned());
    for (key, suggested, reserved) in [
        ("cpu   ", task.suggested.cpu, task.reserved.cpu),
        ("memory", task.suggested.memory_mb, task.reserved.memory_mb),
    ] {
        lines.extend((suggested > 0).then(|| format!("  {key} = {suggested} # now {reserved}")));
    }
    lines.push("}".to_owned());
    lines.join("\n")
}
