//! Events that name what the templates of a task are waiting for.

use std::collections::BTreeSet;

use render::{Answer, ConsulEndpoint, Need, Rendered};

use super::Notes;
use super::answers::TemplateData;
use super::notes::template_event;
use super::plan::TemplateError;
use crate::task::AllocContext;

/// Needs that one event names.
const MAX_NAMED: usize = 5;

/// The last event, so that it is not repeated.
#[derive(Default)]
pub(super) struct Missing(String);

impl Missing {
    /// Names what is missing or failing, unless the last event did. Fails once the retries of a need are used up.
    pub(super) async fn report(
        &mut self,
        context: &AllocContext,
        notes: &Notes,
        known: &TemplateData,
        rendered: &[Rendered],
    ) -> Result<(), TemplateError> {
        let mut needs: BTreeSet<&Need> = rendered.iter().flat_map(|one| &one.missing).collect();
        let mut reasons = BTreeSet::new();
        for (need, problem) in
            known.problems.iter().filter(|(need, _)| rendered.iter().any(|one| one.needs.contains(need)))
        {
            if problem.is_final {
                return Err(TemplateError::Exhausted(need.to_string(), problem.error.clone()));
            }
            needs.insert(need);
            reasons.insert(problem.error.to_string());
        }
        let mut message =
            needs.iter().take(MAX_NAMED).map(ToString::to_string).collect::<Vec<_>>().join(", ");
        if needs.len() > MAX_NAMED {
            message += &format!(", and {} more", needs.len() - MAX_NAMED);
        }
        if !reasons.is_empty() {
            message += &format!(": {}", reasons.into_iter().take(MAX_NAMED).collect::<Vec<_>>().join("; "));
        }
        if !message.is_empty() && message != self.0 {
            let text = context.given.redact(notes.task(), format!("Missing: {message}"));
            notes.note(template_event(text)).await;
        }
        self.0 = message;
        Ok(())
    }
}

/// Explains why a Consul service of the task's own group has no instances before the task starts.
pub(super) async fn note_own_services(context: &AllocContext, notes: &Notes, known: &TemplateData) {
    let Some(group) = context.task_group() else { return };
    let is_own = |name: &str| {
        group
            .services
            .iter()
            .chain(group.tasks.iter().flat_map(|task| &task.services))
            .any(|service| service.name == name)
    };
    for (need, answer) in known.answers().iter() {
        if let (Need::Consul(query), Answer::Json(instances)) = (need, answer)
            && query.endpoint == ConsulEndpoint::Service
            && instances.get(0).is_none()
            && is_own(&query.name)
        {
            let message =
                format!("{need} is empty: it belongs to this group, and is registered only after the start");
            notes.note(template_event(message)).await;
        }
    }
}
