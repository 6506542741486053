//! Dependencies that hold back the job of a command.
//!
//! Limits: they only add to what a command reports, so a request that fails counts as none.

use api::Client;
use api::view::{EvalView, UnmetDependency};

/// The number of dependencies that are listed one by one.
const MAX_LINES: usize = 20;

/// Returns the dependencies that hold back groups of a job.
pub async fn unmet_dependencies(client: &Client, job_id: &str) -> Vec<UnmetDependency> {
    client.jobs().unmet_dependencies(job_id).await.map(|reply| reply.value).unwrap_or_default()
}

/// Returns a line for each of the first dependencies, and one that counts the rest.
#[must_use]
pub fn dependency_lines(dependencies: &[UnmetDependency]) -> Vec<String> {
    let listed = dependencies.iter().take(MAX_LINES).map(|dependency| dependency.description.clone());
    let rest = dependencies.len().saturating_sub(MAX_LINES);
    listed.chain((rest > 0).then(|| format!("… and {rest} more"))).collect()
}

/// Returns the dependencies that are still unmet, if an evaluation left groups out because of any. Only then does a complete
/// evaluation have a description.
pub(super) async fn held_back(client: &Client, eval: &EvalView) -> Option<Vec<UnmetDependency>> {
    if eval.status != "complete" || eval.status_description.is_empty() {
        return None;
    }
    Some(unmet_dependencies(&client.scoped(None, Some(&eval.namespace)), &eval.job_id).await)
}

/// Returns the ID of the evaluation that places the groups which were released after `eval`.
pub(super) async fn release_of(client: &Client, eval: &EvalView) -> Option<String> {
    let client = client.scoped(None, Some(&eval.namespace));
    let evals = client.jobs().evaluations(&eval.job_id).await.ok()?.value;
    let is_release = |next: &EvalView| {
        next.previous_eval == eval.id && matches!(next.status.as_str(), "pending" | "complete")
    };
    evals
        .into_iter()
        .find(|next| next.triggered_by == "queued-allocs" && is_release(next))
        .map(|next| next.id)
}
