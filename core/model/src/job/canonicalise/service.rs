//! Defaults of services and of their mesh.
//!
//! Limits: names keep their `${…}`; they are expanded at registration.

use super::fill::fill_empty;
use crate::document::Choice;
use crate::document::fill_own_defaults;
use crate::{CheckRestartDraft, ResourcesDraft, ServiceDraft};

impl ServiceDraft {
    /// Fills the service; `base` is its name when it has none.
    pub(super) fn canonicalise(&mut self, base: &str) {
        fill_empty(&mut self.name, base);
        fill_own_defaults(self);
        for check in self.checks.iter_mut().flatten() {
            if check.on_update.as_ref().is_none_or(Choice::is_empty) {
                check.on_update.clone_from(&self.on_update);
            }
            if let Some(of_service) = &self.check_restart {
                check.check_restart.get_or_insert_default().inherit_nonzero(of_service);
            }
        }
        if let Some(task) = self.connect.as_mut().and_then(|connect| connect.sidecar_task.as_mut()) {
            task.resources.iter_mut().for_each(ResourcesDraft::canonicalise);
            task.log_config.get_or_insert_default();
        }
    }
}

impl CheckRestartDraft {
    /// Takes what is not set from the service's block; 0 and false count as not set.
    fn inherit_nonzero(&mut self, service: &CheckRestartDraft) {
        self.limit.take_if(|limit| *limit <= 0);
        self.ignore_warnings.take_if(|ignores| !*ignores);
        self.inherit(service);
    }
}
