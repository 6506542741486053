//! `alloc logs`.

use api::{Client, JobQuery, LogOrigin, LogQuery};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use futures::StreamExt as _;
use futures::future::try_join_all;

use super::find::{alloc_or_job, choose_task};
use super::labelled::Labelled;
use super::tail::{Tail, Target, copy_with, reading};

/// Lines that -tail shows unless told otherwise.
const DEFAULT_LINES: u64 = 10;
/// Tasks that are followed at once. Each takes two of the 100 connections that an agent allows an address.
const MAX_FOLLOWED: usize = 40;

/// An allocation id, a task, and `stdout` or `stderr`.
type Log<'a> = (&'a str, &'a str, &'static str);

/// Print the logs of a task
///
/// Prints stdout unless -stderr is given. With -f both are followed, each to its own stream.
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

    /// Treat the argument as a job ID and use the job's newest running allocation
    #[arg(long)]
    job: bool,

    /// With -job: print the logs of all running allocations, or of all allocations if none runs; each line names its
    /// allocation and task
    #[arg(long, requires = "job")]
    all: bool,

    /// Use only allocations of this task group
    #[arg(long, value_name = "group")]
    group: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Allocation ID or ID prefix; with -job, a job ID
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
            return self.print_all(&client, context).await;
        }
        let alloc = alloc_or_job(&client, context, &self.id, self.job, self.group.as_deref()).await?;
        let task = choose_task(&alloc, self.named_task())?;
        let streams = self.streams().iter().map(|&(kind, target)| {
            self.print(&client, context, (&alloc.id, &task, kind), move |bytes| {
                target.write(context.ui, bytes)
            })
        });
        try_join_all(streams).await?;
        Ok(Exit::OK)
    }

    fn named_task(&self) -> Option<&str> {
        self.task_flag.as_deref().or(self.task.as_deref())
    }

    /// Returns the logs of a task to print, each with its destination.
    const fn streams(&self) -> &'static [(&'static str, Target)] {
        match (self.stdout, self.stderr, self.follow) {
            (false, true, _) => &[("stderr", Target::Out)],
            (true, true, _) | (false, false, true) => &[("stdout", Target::Out), ("stderr", Target::Err)],
            _ => &[("stdout", Target::Out)],
        }
    }

    /// Prints the logs of a whole job. One that cannot be read does not end the others.
    async fn print_all(&self, client: &Client, context: &Context<'_>) -> CommandResult {
        let tasks = self.tasks_of_job(client).await?;
        let logs = tasks.iter().flat_map(|task| self.streams().iter().map(move |stream| (task, *stream)));
        let printed = logs.map(|((alloc, task), (kind, target))| async move {
            let label = format!("{} {task}", Length::verbose(self.verbose).id(alloc));
            let mut lines = Labelled::new(&label);
            let write = |bytes: &[u8]| target.write(context.ui, &lines.push(bytes));
            let result = self.print(client, context, (alloc, task, kind), write).await;
            target.write(context.ui, &lines.flush());
            result.inspect_err(|error| context.ui.warn(&format!("{label}: {}", error.message))).is_ok()
        });
        let at_once = if self.follow { 2 * MAX_FOLLOWED } else { 1 };
        let read: Vec<bool> = futures::stream::iter(printed).buffer_unordered(at_once).collect().await;
        Ok(if read.contains(&false) { Exit::FAILED } else { Exit::OK })
    }

    /// Lists the allocation ids and task names that `-all` stands for.
    async fn tasks_of_job(&self, client: &Client) -> Result<Vec<(String, String)>, CommandError> {
        let asked = client.jobs().allocations(&self.id, JobQuery::Current).await;
        let mut allocs = asked.map_err(|error| CommandError::request("querying job", &error))?.value;
        allocs.retain(|alloc| self.group.as_ref().is_none_or(|group| alloc.task_group == *group));
        if allocs.iter().any(|alloc| alloc.client_status == "running") {
            allocs.retain(|alloc| alloc.client_status == "running");
        }
        let mut tasks = Vec::new();
        for alloc in allocs {
            let names = alloc.task_states.into_keys();
            let wanted = names.filter(|task| self.named_task().is_none_or(|named| named == task));
            tasks.extend(wanted.map(|task| (alloc.id.clone(), task)));
        }
        match tasks.len() {
            0 => Err(CommandError::failed(format!("No matching tasks of job {:?} found", self.id))),
            count if self.follow && count > MAX_FOLLOWED => Err(CommandError::failed(format!(
                "Cannot follow {count} tasks, at most {MAX_FOLLOWED}: choose some with -group or -task"
            ))),
            _ => Ok(tasks),
        }
    }

    async fn print(
        &self,
        client: &Client,
        context: &Context<'_>,
        log: Log<'_>,
        write: impl FnMut(&[u8]),
    ) -> Result<(), CommandError> {
        let tail = self.wanted_tail();
        if !self.follow && tail.is_none() {
            return print_log(client, context, log, write).await;
        }
        let (alloc, task, kind) = log;
        let origin = tail.map_or(LogOrigin::Start(0), |tail| LogOrigin::End(tail.offset()));
        let query = LogQuery { task: task.to_owned(), kind, origin, follow: self.follow };
        let stream = client.client().logs(alloc, &query).await.map_err(reading)?;
        copy_with(stream, context, tail, write).await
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

/// Prints a whole log. Without frames a long one comes in half the time.
pub(crate) async fn print_log(
    client: &Client,
    context: &Context<'_>,
    (alloc, task, kind): Log<'_>,
    mut write: impl FnMut(&[u8]),
) -> Result<(), CommandError> {
    let query = LogQuery { task: task.to_owned(), kind, origin: LogOrigin::Start(0), follow: false };
    let mut body = client.client().plain_logs(alloc, &query).await.map_err(reading)?;
    while let Some(bytes) = body.chunk().await.map_err(reading)?
        && !context.ui.is_closed()
    {
        write(&bytes);
    }
    Ok(())
}
