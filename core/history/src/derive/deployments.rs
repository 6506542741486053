//! Records of deployments: their ends, pauses and promotions. Their start is the registration of their version.

use model::{Alloc, Deployment, DeploymentStatus, DeploymentUpdate};
use state::{Command, State};

use super::Records;
use crate::{Action, Subject, SubjectKind};

impl Records<'_> {
    pub(super) fn of_deployments(&mut self) {
        match self.command() {
            Command::SetDeploymentStatus { update, .. }
            | Command::SetAllocHealth { update: Some(update), .. } => {
                self.of_update(update);
            }
            Command::ApplyPlans(group) => {
                let updates = group.commits.iter().flat_map(|commit| &commit.plan.deployment_updates);
                updates.filter(|update| !update.status.is_active()).for_each(|update| self.of_update(update));
            }
            Command::PromoteDeployment { id, .. } => {
                if let Some(deployment) = self.state.deployment(*id) {
                    self.add_deployment(deployment, Action::DeploymentChanged, "promoted");
                }
            }
            _ => {}
        }
    }

    fn of_update(&mut self, update: &DeploymentUpdate) {
        let state = self.state;
        let Some(deployment) = state.deployment(update.id) else { return };
        if deployment.modify_index != self.applied.index || deployment.status != update.status {
            return;
        }

        let description = &deployment.description;
        let words = match deployment.status {
            DeploymentStatus::Failed => {
                let cause = state.allocs_of_deployment(update.id).find_map(|alloc| cause(state, alloc));
                let words = format!(
                    "failed: {description}{}",
                    cause.map(|cause| format!("; {cause}")).unwrap_or_default()
                );
                return self.add_deployment(deployment, Action::DeploymentFailed, &words);
            }
            DeploymentStatus::Successful => "succeeded".to_owned(),
            DeploymentStatus::Paused => "paused".to_owned(),
            DeploymentStatus::Running => "resumed".to_owned(),
            status => format!("{status}: {description}"),
        };
        self.add_deployment(deployment, Action::DeploymentChanged, &words);
    }

    fn add_deployment(&mut self, deployment: &Deployment, action: Action, words: &str) {
        let subject = Subject::within(SubjectKind::Job, &*deployment.job.namespace, &*deployment.job.id);
        self.add_requested(
            subject,
            action,
            format!("deployment of version {} {words}", deployment.job_version),
        );
    }
}

/// Says why an allocation has not become healthy.
fn cause(state: &State, alloc: &Alloc) -> Option<String> {
    let mut services = state.services_of_alloc(alloc.id).iter();
    services.find_map(|service| service.instance.failing_check()).or_else(|| alloc.trouble())
}
