//! The defaults that a namespace gives its jobs.

use model::document::Choice;
use model::{JobDraft, JobKind, Namespace, ServiceDraft, ServiceProvider};

/// Fills in the namespace's node pool, run time, Vault cluster and Consul cluster wherever the draft names none.
/// A draft without a priority gets the usual one, or the namespace's highest if that is lower.
pub fn apply_namespace_defaults(draft: &mut JobDraft, namespace: &Namespace, usual_priority: i64) {
    fill(&mut draft.node_pool, &namespace.node_pools().default);
    if draft.priority.is_none_or(|priority| priority == 0) {
        draft.priority = namespace.max_priority.filter(|max| *max < usual_priority).or(draft.priority);
    }

    let is_batch = draft.job_type.as_ref().and_then(Choice::known).is_some_and(JobKind::is_batch);
    let run_duration = namespace.default_run_duration.or(namespace.max_run_duration).filter(|_| is_batch);
    let (vault, consul) = (namespace.vault_clusters().default, namespace.consul_clusters().default);
    for group in draft.task_groups.iter_mut().flatten() {
        group.max_run_duration = group.max_run_duration.or(run_duration);
        if let Some(block) = &mut group.consul {
            fill(&mut block.cluster, &consul);
        }
        fill_services(&mut group.services, &consul);

        for task in group.tasks.iter_mut().flatten() {
            if let Some(block) = &mut task.vault {
                fill(&mut block.cluster, &vault);
            }
            if let Some(block) = &mut task.consul {
                fill(&mut block.cluster, &consul);
            }
            fill_services(&mut task.services, &consul);
        }
    }
}

fn fill_services(services: &mut Option<Vec<ServiceDraft>>, cluster: &str) {
    for service in services
        .iter_mut()
        .flatten()
        .filter(|service| service.provider != Some(ServiceProvider::Nomad.into()))
    {
        fill(&mut service.cluster, cluster);
    }
}

fn fill(field: &mut Option<String>, default: &str) {
    if !default.is_empty() && field.as_deref().is_none_or(str::is_empty) {
        *field = Some(default.to_owned());
    }
}
