//! Allocations by the beginning of their id, or by their job.

use api::view::{AllocStub, AllocView};
use api::{Client, JobQuery, Reply};
use frontend::Context;
use frontend::format::Length;
use frontend::{CommandError, ErrorKind};

use crate::id_prefix::{IdPrefix, is_hexadecimal};
use crate::job::{find_job, in_namespace};
use crate::show;

/// The allocations that match the prefix of an id.
pub(crate) enum PrefixMatch {
    One(Box<AllocStub>),
    /// A text that lists them.
    Several(String),
}

/// Looks for allocations whose id begins so.
pub(crate) async fn look_for(
    client: &Client,
    context: &Context<'_>,
    prefix: &str,
    length: Length,
) -> Result<PrefixMatch, CommandError> {
    let list = async |query| client.allocs().list(query).await;
    let asked = IdPrefix::new(prefix)?.matches(list, |alloc| &alloc.id).await;
    let mut found = asked.map_err(|error| CommandError::request("querying allocation", &error))?;
    match found.len() {
        0 => Err(no_match(context, prefix)),
        1 => Ok(PrefixMatch::One(Box::new(found.remove(0)))),
        _ => {
            let table = show::alloc_table(&found, context.clock, length);
            Ok(PrefixMatch::Several(format!("Prefix matched multiple allocations\n\n{table}")))
        }
    }
}

fn no_match(context: &Context<'_>, prefix: &str) -> CommandError {
    let error = CommandError::not_found(format!("No allocation(s) with prefix or id {prefix:?} found"));
    if is_hexadecimal(prefix) {
        return error;
    }
    let command = format!("{} {}", context.hints.command("job allocs"), frontend::shell_quote(prefix));
    error.hint(format!("If that is a job, '{command}' lists its allocations."))
}

/// Returns the only allocation whose id begins so, or with `job` the newest running one of that job; with `group` it has to
/// be of that group.
pub(super) async fn alloc_or_job(
    client: &Client,
    context: &Context<'_>,
    name: &str,
    job: bool,
    group: Option<&str>,
) -> Result<AllocView, CommandError> {
    alloc_with_task(client, context, name, job, group, None).await
}

/// Like [`alloc_or_job`], but of a job's allocations it prefers those that have `task`.
pub(super) async fn alloc_with_task(
    client: &Client,
    context: &Context<'_>,
    name: &str,
    job: bool,
    group: Option<&str>,
    task: Option<&str>,
) -> Result<AllocView, CommandError> {
    let id = if job {
        let (client, job) = resolve_job(client, context, name).await?;
        newest_of(&client, &job, group, task).await?
    } else {
        match look_for(client, context, name, Length::Short).await? {
            PrefixMatch::One(alloc) => alloc.id,
            PrefixMatch::Several(text) => return Err(CommandError::ambiguous(text)),
        }
    };
    let alloc = read(client, &id).await?.value;
    check_group(&alloc, group)?;
    Ok(alloc)
}

/// Returns the ID of the job that `prefix` means, with the client for its namespace.
pub(super) async fn resolve_job(
    client: &Client,
    context: &Context<'_>,
    prefix: &str,
) -> Result<(Client, String), CommandError> {
    match find_job(client, context, prefix).await {
        Ok(job) => Ok((in_namespace(client, &job), job.id)),
        Err(error) if error.kind == ErrorKind::Ambiguous => Err(error),
        // A whole ID needs no right to list jobs.
        Err(_) => Ok((client.clone(), prefix.to_owned())),
    }
}

/// Reads an allocation.
pub(super) async fn read(client: &Client, id: &str) -> Result<Reply<AllocView>, CommandError> {
    let asked = client.allocs().info(id).await;
    asked.map_err(|error| CommandError::request("querying allocation", &error))
}

async fn newest_of(
    client: &Client,
    job: &str,
    group: Option<&str>,
    task: Option<&str>,
) -> Result<String, CommandError> {
    let asked = client.jobs().allocations(job, JobQuery::Current).await;
    let reply = asked.map_err(|error| CommandError::request("querying job", &error))?;
    let rank = |alloc: &&AllocStub| {
        let has_task = task.is_some_and(|task| alloc.task_states.contains_key(task));
        (has_task, alloc.client_status == "running", alloc.create_index)
    };
    let wanted = |alloc: &&AllocStub| group.is_none_or(|group| alloc.task_group == group);
    let newest = reply.value.iter().filter(wanted).max_by_key(rank).map(|alloc| alloc.id.clone());
    let of_group = group.map(|group| format!(" group {group:?}")).unwrap_or_default();
    newest.ok_or_else(|| CommandError::not_found(format!("No allocations for job {job:?}{of_group} found")))
}

/// Refuses an allocation of another group than the wanted one.
fn check_group(alloc: &AllocView, wanted: Option<&str>) -> Result<(), CommandError> {
    match wanted.filter(|group| *group != alloc.task_group) {
        None => Ok(()),
        Some(group) => Err(CommandError::usage(format!(
            "Allocation {} is of group {:?}, not {group:?}",
            alloc.id, alloc.task_group
        ))),
    }
}

/// Returns the task that a command means: the named one, or the only one.
pub(super) fn choose_task(alloc: &AllocView, named: Option<&str>) -> Result<String, CommandError> {
    let kind = if named.is_some() { ErrorKind::NotFound } else { ErrorKind::Ambiguous };
    pick_task(alloc, named)
        .map_err(|text| CommandError::new(kind, format!("Failed to validate task: {text}")))
}

/// Likewise; the error is its text alone.
pub(super) fn pick_task(alloc: &AllocView, named: Option<&str>) -> Result<String, String> {
    let id = frontend::format::short_id(&alloc.id);
    let groups = alloc.job.iter().flat_map(|job| &job.task_groups);
    let mut tasks: Vec<&str> = groups
        .filter(|group| group.name == alloc.task_group)
        .flat_map(|group| &group.tasks)
        .map(|task| task.name.as_str())
        .collect();
    if tasks.is_empty() {
        tasks = alloc.task_states.keys().map(String::as_str).collect();
    }
    match (named, tasks.as_slice()) {
        (Some(name), tasks) if tasks.contains(&name) => Ok(name.to_owned()),
        (Some(name), tasks) => {
            let near = text::nearest_name(name, tasks.iter().copied());
            let near = near.map(|near| format!(". Did you mean {near:?}?")).unwrap_or_default();
            Err(format!("Could not find task named: {name}, found:\n{}{near}", list(tasks)))
        }
        (None, [only]) => Ok((*only).to_owned()),
        (None, []) => Err(format!("Allocation {id:?} has no tasks")),
        (None, several) => Err(format!(
            "Allocation {id:?} is running the following tasks:\n{}\n\nPlease specify the task.",
            list(several)
        )),
    }
}

fn list(tasks: &[&str]) -> String {
    tasks.iter().map(|task| format!("  * {task}")).collect::<Vec<_>>().join("\n")
}
