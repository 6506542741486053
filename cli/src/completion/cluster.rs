//! Names and IDs from the cluster that a command line is addressed to.
//!
//! Limits: [`MAX_ENTRIES`] of a kind, within [`TIMEOUT`]. Any failure means no candidates, since a prompt is no place for errors.

use std::time::Duration;

use api::view::TaskGroupView;
use api::{Client, Query};
use frontend::Environment;
use frontend::subcommands::one_thread;
use serde_json::Value;

use super::line::Line;
use super::suggest::Candidate;

/// The longest time that the prompt waits for a cluster.
const TIMEOUT: Duration = Duration::from_millis(1_500);
const MAX_ENTRIES: u32 = 1_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Resource {
    AclPolicy,
    AclRole,
    AclToken,
    Alloc,
    AuthMethod,
    CsiVolume,
    Deployment,
    Eval,
    Group,
    HostVolume,
    Job,
    Namespace,
    Node,
    NodePool,
    Plugin,
    Quota,
    Region,
    Service,
    Task,
    Variable,
}

/// Lists what may begin with `prefix`.
pub(super) fn look_up(
    resources: &[Resource],
    prefix: &str,
    line: &Line<'_>,
    env: &Environment,
) -> Option<Vec<Candidate>> {
    let client = Client::new(line.global_args()?.client_config(env).ok()?).ok()?;
    let runtime = one_thread().ok()?;

    let mut candidates = Vec::new();
    let requests = async {
        for &resource in resources {
            candidates.extend(list(&client, resource, prefix, line).await.unwrap_or_default());
        }
    };
    // After a timeout, what has arrived is still worth showing.
    let _ = runtime.block_on(async { tokio::time::timeout(TIMEOUT, requests).await });
    // Dropping the runtime would wait for a DNS lookup that hangs.
    runtime.shutdown_background();

    // Whoever names a job must not get a flag onto somebody else's command line.
    candidates.retain(|candidate| !candidate.value.starts_with('-'));
    Some(candidates)
}

async fn list(client: &Client, resource: Resource, prefix: &str, line: &Line<'_>) -> Option<Vec<Candidate>> {
    // The route, the prefix for it, and JSON pointers to an entry's value and description.
    let (path, prefix, value, details): (_, _, _, &[&str]) = match resource {
        Resource::AclPolicy => ("/v1/acl/policies", prefix, "/Name", &["/Description"]),
        Resource::AclRole => ("/v1/acl/roles", id_prefix(prefix)?, "/ID", &["/Name"]),
        Resource::AclToken => ("/v1/acl/tokens", id_prefix(prefix)?, "/AccessorID", &["/Name"]),
        Resource::Alloc => {
            ("/v1/allocations?task_states=false", id_prefix(prefix)?, "/ID", &["/Name", "/ClientStatus"])
        }
        Resource::AuthMethod => ("/v1/acl/auth-methods", prefix, "/Name", &["/Type"]),
        Resource::CsiVolume => ("/v1/volumes?type=csi", prefix, "/ID", &["/Name"]),
        Resource::Deployment => ("/v1/deployments", id_prefix(prefix)?, "/ID", &["/JobID", "/Status"]),
        Resource::Eval => ("/v1/evaluations", id_prefix(prefix)?, "/ID", &["/JobID", "/Status"]),
        Resource::HostVolume => ("/v1/volumes?type=host", id_prefix(prefix)?, "/ID", &["/Name"]),
        Resource::Job => ("/v1/jobs", prefix, "/ID", &["/Type", "/Status"]),
        Resource::Namespace => ("/v1/namespaces", prefix, "/Name", &["/Description"]),
        Resource::Node => ("/v1/nodes", id_prefix(prefix)?, "/ID", &["/Name", "/Status"]),
        Resource::NodePool => ("/v1/node/pools", prefix, "/Name", &["/Description"]),
        Resource::Plugin => ("/v1/plugins?type=csi", prefix, "/ID", &[]),
        Resource::Quota => ("/v1/quotas", prefix, "/Name", &["/Description"]),
        Resource::Region => ("/v1/regions", prefix, "", &[]),
        Resource::Service => ("/v1/services", prefix, "/ServiceName", &[]),
        Resource::Variable => ("/v1/vars", prefix, "/Path", &[]),
        Resource::Group => {
            return Some(
                groups(client, line).await?.iter().map(|group| Candidate::new(&group.name, "")).collect(),
            );
        }
        Resource::Task => {
            let tasks = groups(client, line).await?.into_iter().flat_map(|group| group.tasks);
            return Some(tasks.map(|task| Candidate::new(&task.name, "")).collect());
        }
    };

    // Thousands of dispatched jobs would crowd out all others, so they wait for the slash after their parent.
    let filter = (resource == Resource::Job && !prefix.contains('/')).then(|| r#"ParentID == """#.to_owned());
    let query = Query { stale: true, per_page: MAX_ENTRIES, filter, ..Query::prefix(prefix) };
    let mut entries = client.list::<Value>(path, query).await.ok()?.value;
    if resource == Resource::Service {
        entries = entries
            .iter()
            .filter_map(|namespace| namespace["Services"].as_array())
            .flatten()
            .cloned()
            .collect();
    }

    let candidates = entries.iter().filter_map(|entry| {
        let details: Vec<&str> =
            details.iter().filter_map(|pointer| entry.pointer(pointer)?.as_str()).collect();
        Some(Candidate::new(entry.pointer(value)?.as_str()?, &details.join(", ")))
    });
    Some(candidates.collect())
}

/// Returns the task groups of the job or allocation that the line names.
async fn groups(client: &Client, line: &Line<'_>) -> Option<Vec<TaskGroupView>> {
    let subject = line.arguments.first().copied().or(line.flag("job"))?;
    if line.flag("job").is_some() || matches!(line.path[..], ["job" | "whatif", ..]) {
        return Some(client.jobs().info(subject, Query::default()).await.ok()?.value.task_groups);
    }

    let query = Query { per_page: MAX_ENTRIES, ..Query::prefix(id_prefix(subject)?) };
    let stubs = client.allocs().list(query).await.ok()?.value;
    let stub = stubs.iter().find(|stub| stub.id.starts_with(subject))?;

    let mut groups = client.allocs().info(&stub.id).await.ok()?.value.job?.task_groups;
    groups.retain(|group| group.name == stub.task_group);
    Some(groups)
}

/// Returns the whole bytes that a UUID's prefix begins with, as agents want them; `None` if no UUID begins so.
fn id_prefix(text: &str) -> Option<&str> {
    let digits = text.split('-').next()?;
    digits.bytes().all(|digit| digit.is_ascii_hexdigit()).then(|| &digits[..digits.len() / 2 * 2])
}
