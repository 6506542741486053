//! `alloc fs`.

use api::{Client, LogOrigin};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::logs::Tail;
use frontend::{CommandError, CommandResult, Exit};

use super::find::alloc_or_job;
use super::tail::copy;
use crate::show;

/// Lines that -tail shows unless told otherwise.
const DEFAULT_LINES: u64 = 10;

/// List and print files of an allocation
///
/// A directory is listed, a file is printed.
#[derive(clap::Args, Debug)]
pub(crate) struct FsArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Show sizes in bytes
    #[arg(long = "H")]
    exact: bool,

    /// Show information about the file instead of its contents
    #[arg(long)]
    stat: bool,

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

    /// Treat the argument as a job ID and use the job's newest running allocation
    #[arg(long)]
    job: bool,

    /// Choose an allocation of this task group
    #[arg(long, value_name = "group")]
    group: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Allocation ID or ID prefix; with -job, a job ID or ID prefix
    #[arg(value_name = "allocation")]
    id: String,

    /// Path within the allocation's directory
    #[arg(value_name = "path")]
    path: Option<String>,
}

impl FsArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let alloc = alloc_or_job(&client, context, &self.id, self.job, self.group.as_deref()).await?;
        let path = self.path.as_deref().unwrap_or("/");
        if self.stat {
            let stat = client.client().stat_file(&alloc.id, path).await.map_err(failed)?;
            context.ui.report(&show::file_stat(&stat.value, context.clock, self.exact), &stat.raw);
            return Ok(Exit::OK);
        }

        // The root is a directory, whatever the agent says of it.
        if path == "/" || client.client().stat_file(&alloc.id, path).await.map_err(failed)?.value.is_dir {
            let files = client.client().list_files(&alloc.id, path).await.map_err(failed)?;
            context.ui.report(&show::file_list(&files.value, context.clock, self.exact), &files.raw);
        } else {
            self.print(&client, context, &alloc.id, path).await?;
        }
        Ok(Exit::OK)
    }

    async fn print(
        &self,
        client: &Client,
        context: &Context<'_>,
        alloc: &str,
        path: &str,
    ) -> Result<(), CommandError> {
        let tail = match (self.tail, self.lines, self.bytes) {
            (_, _, Some(bytes)) => Some(Tail::Bytes(bytes)),
            (_, Some(lines), None) => Some(Tail::Lines(lines)),
            (true, None, None) => Some(Tail::Lines(DEFAULT_LINES)),
            (false, None, None) => None,
        };
        let origin = tail.map_or(LogOrigin::Start(0), |tail| LogOrigin::End(tail.offset()));
        let stream = client.client().stream_file(alloc, path, origin, self.follow).await.map_err(failed)?;
        copy(stream, context, tail).await
    }
}

/// An agent's own words are enough, as in `Unexpected response code: 404 (…)`.
fn failed(error: api::ApiError) -> CommandError {
    match error {
        api::ApiError::Status { .. } => CommandError::from_api(error.to_string(), &error),
        other => CommandError::request("reading file", &other),
    }
}
