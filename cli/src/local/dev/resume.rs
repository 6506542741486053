//! The jobs of a kept cluster from one start to the next: finished work stays finished.

use api::view::VersionsView;
use api::{ApiError, Query};
use serde::Deserialize as _;

use super::job_status::JobHandle;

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
