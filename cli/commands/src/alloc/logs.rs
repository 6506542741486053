//! `alloc logs`.

use api::{Client, JobQuery};
use frontend::format::Length;
use frontend::logs::{Labels, Prefixes, ReadMode, Selection, Streams, Tail, TaskOutput, follow_tasks};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};

use super::find::{alloc_with_task, choose_task, resolve_job};

/// Lines that -tail shows unless told otherwise.
const DEFAULT_LINES: u64 = 10;

/// Print the logs of a task
///
/// Prints stdout unless -stderr is given. With -f both are followed, each to its own stream, and a broken
/// connection is resumed where it ended.
#[derive(clap::Args, Debug)]
pub(crate) struct LogsArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Print stdout
    #[arg(long)]
    stdout: bool,

    /// Print stderr
    #[arg(long)]
    stderr: bool,

    /// Keep printing new output as it is written
    #[arg(long = "f")]
    follow: bool,

    /// Print only the end of the file
    #[arg(long)]
    tail: bool,

    /// With -tail: number of lines to print
    #[arg(long = "n", value_name = "lines")]
    lines: Option<u64>,

    /// With -tail: number of bytes to print, instead of lines
    #[arg(long = "c", value_name = "bytes")]
    bytes: Option<u64>,

    /// Task whose logs are printed
    #[arg(long = "task", value_name = "task", id = "task_flag")]
    task_flag: Option<String>,

    /// Treat the argument as a job ID and use the job's newest running allocation that has the task
    #[arg(long)]
    job: bool,

    /// With -job: print the logs of all the job's tasks, each line with its allocation and task; with -f, also those of
    /// new allocations, until the job ends
    #[arg(long, requires = "job")]
    all: bool,

    /// Use only allocations of this task group
    #[arg(long, value_name = "group")]
    group: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Allocation ID or ID prefix; with -job, a job ID or ID prefix
    #[arg(value_name = "allocation")]
    id: String,

    /// Name of the task, if the allocation has several
    #[arg(value_name = "task")]
    task: Option<String>,
}

impl LogsArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        if self.all {
            let (client, job) = resolve_job(&client, context, &self.id).await?;
            return self.print_all(&client, context, &job).await;
        }

        let alloc =
            alloc_with_task(&client, context, &self.id, self.job, self.group.as_deref(), self.named_task())
                .await?;
        let task = choose_task(&alloc, self.named_task())?;
        self.output(&alloc.id, &task).print(&client, context.ui).await?;
        Ok(Exit::OK)
    }

    /// Prints the logs of a whole job. One that cannot be read does not end the others.
    async fn print_all(&self, client: &Client, context: &Context<'_>, job: &str) -> CommandResult {
        let selection = Selection {
            job: Some(job.to_owned()),
            group: self.group.clone(),
            task: self.named_task().map(str::to_owned),
            streams: self.streams(),
            tail: self.wanted_tail(),
        };
        let colour = context.colour(&self.global);
        let prefixes = Prefixes { labels: Labels::Ids(Length::verbose(self.verbose)), colour };
        if self.follow {
            return follow_tasks(client, context, &selection, prefixes).await.map(|()| Exit::OK);
        }

        let reply = client.jobs().allocations(job, JobQuery::Current).await;
        let allocs = reply.map_err(|error| CommandError::request("querying job", &error))?.value;
        if allocs.iter().all(|alloc| selection.tasks(alloc).next().is_none()) {
            return Err(selection.no_match());
        }

        let mut exit = Exit::OK;
        let current = selection.current(&allocs).into_iter();
        let tasks = current.flat_map(|alloc| selection.started_tasks(alloc).map(move |task| (alloc, task)));
        for (number, (alloc, task)) in tasks.enumerate() {
            let prefix = Some(prefixes.render(alloc, task, number));
            let output = TaskOutput { prefix, ..self.output(&alloc.id, task) };
            if let Err(error) = output.print(client, context.ui).await {
                context.ui.error(&error);
                exit = Exit::FAILED;
            }
        }
        Ok(exit)
    }

    fn output(&self, alloc: &str, task: &str) -> TaskOutput {
        TaskOutput {
            alloc: alloc.to_owned(),
            task: task.to_owned(),
            streams: self.streams(),
            tail: self.wanted_tail(),
            mode: if self.follow { ReadMode::Follow } else { ReadMode::Once },
            prefix: None,
        }
    }

    fn named_task(&self) -> Option<&str> {
        self.task_flag.as_deref().or(self.task.as_deref())
    }

    const fn streams(&self) -> Streams {
        match (self.stdout, self.stderr, self.follow) {
            (false, true, _) => Streams::Stderr,
            (true, true, _) | (false, false, true) => Streams::Both,
            _ => Streams::Stdout,
        }
    }

    fn wanted_tail(&self) -> Option<Tail> {
        match (self.tail, self.lines, self.bytes) {
            (_, _, Some(bytes)) => Some(Tail::Bytes(bytes)),
            (_, Some(lines), None) => Some(Tail::Lines(lines)),
            (true, None, None) => Some(Tail::Lines(DEFAULT_LINES)),
            (false, None, None) => None,
        }
    }
}
