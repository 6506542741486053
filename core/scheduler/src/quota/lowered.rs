//! Updates above a quota that was lowered. An instance that fails there cannot start again, so a stable one is not put at risk.

use model::{Job, JobKey, JobKind, Quota, QuotaUse, TaskGroup, needs_replacement};
use state::State;

use crate::growth::is_replaced;

/// Whether the instance `index` of `group` would trade a stable version for an untried one, without getting closer to the quota.
/// The rest of the quota is `used`.
pub(super) fn risks_stable(
    state: &State,
    key: &JobKey,
    (group, index): (&TaskGroup, u32),
    quota: &Quota,
    used: &QuotaUse,
) -> bool {
    let Some(job) = state.job(key).filter(|job| job.kind() == JobKind::Service && !job.stable) else {
        return false;
    };
    let Some(stable) = state.last_stable(key, job.version) else { return false };
    let Some(old) = stable.group(&group.name) else { return false };

    let ask = QuotaUse::of(group);
    let mut total = used.clone();
    total.add(&ask);
    let gives_back = !quota.exceeded(&total, &QuotaUse::of(old).without(&ask)).is_empty();
    let is_proven = |earlier: &Job| earlier.stable && !needs_replacement(earlier, job, &group.name);
    if gives_back
        || job.group(&group.name) != Some(group)
        || state.job_versions(key).any(|earlier| is_proven(earlier))
    {
        return false;
    }

    state.allocs_of_job(key).any(|alloc| {
        (&*alloc.group, alloc.index) == (group.name.as_str(), index)
            && !alloc.is_terminal()
            && is_replaced(job, alloc)
            && state.job_version(key, alloc.job.version).is_some_and(|own| own.stable)
    })
}
