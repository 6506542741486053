//! The jobs of a kept cluster from one start to the next: finished work stays finished, and files keep their order.

use api::view::VersionsView;
use api::{ApiError, JobQuery, Query, StopQuery};
use serde::Deserialize as _;

use super::job_status::{JobHandle, is_live};

/// Tags a version of a batch job, which exempts the job from garbage collection. Once forgotten, it would run again.
pub(super) async fn keep_result(job: &JobHandle) -> Result<(), ApiError> {
    let jobs = job.client.jobs();
    let history = VersionsView::deserialize(jobs.versions(&job.id).await?.value).unwrap_or_default();
    if history.versions.iter().all(|version| version.version_tag.is_none()) {
        let version = jobs.info(&job.id, Query::default()).await?.value.version;
        jobs.tag(&job.id, version, "dev-persist", "Keeps finished work from running again").await?;
    }
    Ok(())
}

/// Stops a service that is about to be placed again, so that it starts only when its file is submitted.
pub(super) async fn hold(job: &JobHandle) -> Result<(), ApiError> {
    let jobs = job.client.jobs();
    let allocs = jobs.allocations(&job.id, JobQuery::Current).await?.value;
    let deployment = jobs.latest_deployment(&job.id).await?.value;
    // A new version would promote them in effect.
    let has_canaries = deployment.is_some_and(|deployment| {
        deployment.task_groups.values().any(|group| group.desired_canaries > 0 && !group.promoted)
    });
    if !has_canaries && !allocs.iter().any(is_live) {
        jobs.stop(&job.id, StopQuery::default()).await?;
    }
    Ok(())
}
