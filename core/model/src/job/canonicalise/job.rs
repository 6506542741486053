//! Defaults of a job.
//!
//! Limits: see the parent module.

use super::fill::{fill, fill_text};
use crate::document::{Choice, fill_defaults, fill_own_defaults};
use crate::{JobDraft, JobKind};

impl JobDraft {
    /// Fills in every default that the HTTP API's `Canonicalize` fills in.
    pub fn canonicalise(&mut self) {
        let id = self.id.clone().unwrap_or_default();
        fill_text(&mut self.name, &id);
        fill_text(&mut self.parent_id, "");
        fill_own_defaults(self);
        self.fill_bookkeeping();
        let job_type = self.job_type.as_ref().and_then(Choice::known);
        if matches!(job_type, Some(JobKind::Service | JobKind::System)) {
            self.update.get_or_insert_default();
        }
        self.update.iter_mut().for_each(|update| fill_own_defaults(update));
        if let Some(periodic) = &mut self.periodic {
            fill_text(&mut periodic.spec_type, "cron");
        }
        if let Some(multiregion) = &mut self.multiregion {
            multiregion.strategy.get_or_insert_default();
            multiregion.regions.get_or_insert_default();
        }
        let mut groups = self.task_groups.take();
        for group in groups.iter_mut().flatten() {
            group.canonicalise(self, job_type);
        }
        self.task_groups = groups;
        fill_defaults(self);
    }

    /// Fills the fields that the server keeps.
    fn fill_bookkeeping(&mut self) {
        fill(&mut self.stop, false);
        fill(&mut self.stable, false);
        fill(&mut self.version, 0);
        fill(&mut self.create_index, 0);
        fill(&mut self.modify_index, 0);
        fill(&mut self.job_modify_index, 0);
        for text in [
            &mut self.consul_namespace,
            &mut self.vault_namespace,
            &mut self.nomad_token_id,
            &mut self.status,
            &mut self.status_description,
        ] {
            fill_text(text, "");
        }
    }
}
