//! Jobs by the beginning of their id.

use api::view::JobStub;
use api::{Client, Query};
use frontend::CommandError;
use frontend::Context;

use crate::show;

/// Returns the job whose id is `prefix`, or the only one whose id begins so.
pub(crate) async fn find_job(
    client: &Client,
    context: &Context<'_>,
    prefix: &str,
) -> Result<JobStub, CommandError> {
    let none = || CommandError::not_found(format!("No job(s) with prefix or ID {prefix:?} found"));
    choose(client, context, prefix, |_| true, none).await
}

async fn choose(
    client: &Client,
    context: &Context<'_>,
    prefix: &str,
    is: impl Fn(&JobStub) -> bool,
    none: impl Fn() -> CommandError,
) -> Result<JobStub, CommandError> {
    let all_namespaces = client.config().namespace.as_deref() == Some("*");
    let reply = match client.jobs().list(Query::prefix(prefix)).await {
        Err(error) if error.status() == Some(403) && !all_namespaces => {
            return without_list(client, prefix, is).await?.ok_or_else(none);
        }
        reply => reply.map_err(|error| CommandError::request("querying job prefix", &error))?,
    };
    let jobs: Vec<JobStub> = reply.value.into_iter().filter(is).collect();
    let exact = jobs.iter().filter(|job| job.id == prefix).count();
    let found = match jobs.as_slice() {
        [] => return Err(none()),
        [only] => Some(only),
        several if exact == 1 => several.iter().find(|job| job.id == prefix),
        _ => None,
    };
    found.cloned().ok_or_else(|| {
        let table = show::job_list(&jobs, context.clock, all_namespaces);
        CommandError::ambiguous(format!("Prefix {prefix:?} matched multiple jobs\n\n{table}"))
    })
}

/// Takes the prefix for a whole id, since the token may not list jobs. If it may not read the job either, the request for which it
/// is looked up decides.
async fn without_list(
    client: &Client,
    id: &str,
    is: impl Fn(&JobStub) -> bool,
) -> Result<Option<JobStub>, CommandError> {
    match client.jobs().info(id, Query::default()).await {
        Ok(job) => Ok(Some(JobStub::from(job.value)).filter(is)),
        Err(error) if error.status() == Some(404) => Ok(None),
        Err(error) if error.status() == Some(403) => {
            let namespace = client.config().namespace.clone().unwrap_or_else(|| "default".to_owned());
            Ok(Some(JobStub { id: id.to_owned(), namespace, ..JobStub::default() }))
        }
        Err(error) => Err(CommandError::request("querying job", &error)),
    }
}

/// Returns the job of a kind whose id is `prefix`, or the only one of that kind whose id begins so.
pub(super) async fn find_job_where(
    client: &Client,
    context: &Context<'_>,
    prefix: &str,
    kind: &str,
    is: impl Fn(&JobStub) -> bool,
) -> Result<JobStub, CommandError> {
    let none = || CommandError::not_found(format!("No {kind} job(s) with prefix or ID {prefix:?} found"));
    choose(client, context, prefix, is, none).await
}

/// Returns the client for the namespace of a job that was found.
pub(crate) fn in_namespace(client: &Client, job: &JobStub) -> Client {
    client.scoped(None, (!job.namespace.is_empty()).then_some(job.namespace.as_str()))
}
