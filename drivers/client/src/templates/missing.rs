//! Events that name what the templates of a task are waiting for, or miss because of `once`.

use std::collections::{BTreeMap, BTreeSet};

use integrations::redaction::redacted;
use integrations::{RemoteError, strings};
use render::{ConsulEndpoint, Need, NeedValue, Rendered, VaultOperation};

use super::answers::TemplateData;
use super::history::{Comparison, History, Output};
use crate::notes::{Notes, template_event};
use crate::task::{AllocContext, TemplateError};

/// Needs that one event names.
const MAX_NAMED: usize = 5;

/// The events so far, so that they are not repeated.
#[derive(Default)]
pub(super) struct Missing {
    last: String,
    /// The destinations that were reported as stale.
    stale: BTreeSet<String>,
}

impl Missing {
    /// Warns of files that `once` keeps from getting new credentials.
    pub(super) async fn report_stale(&mut self, notes: &Notes, history: &History, outputs: &[Output]) {
        for output in outputs {
            let spec = &output.template.spec;
            if spec.once
                && output.expires
                && history.compare(output) == Comparison::Changed
                && self.stale.insert(spec.destination.clone())
            {
                let message = format!(
                    "{} keeps credentials from Vault that may have ended: restart the task, or remove once",
                    spec.destination
                );
                notes.note(template_event(message)).await;
            }
        }
    }

    /// Names what is missing or failing, unless the last event did. Fails once the retries of a need are used up.
    pub(super) async fn report(
        &mut self,
        notes: &Notes,
        known: &TemplateData,
        rendered: &[Rendered],
    ) -> Result<(), TemplateError> {
        let mut needs: BTreeSet<&Need> = rendered.iter().flat_map(|template| &template.missing).collect();
        let mut reasons = BTreeSet::new();
        let answers = known.answers();
        for (need, problem) in
            known.problems.iter().filter(|(need, _)| rendered.iter().any(|one| one.needs.contains(need)))
        {
            if problem.is_final {
                let mut error = problem.error.clone();
                if let RemoteError::Unavailable(message) | RemoteError::Refused { message, .. } = &mut error {
                    *message = without_secrets(&answers, message);
                }
                return Err(TemplateError::Exhausted(without_secrets(&answers, &need.to_string()), error));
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
        if !message.is_empty() && message != self.last {
            let text = format!("Missing: {}", without_secrets(&answers, &message));
            notes.note(template_event(text)).await;
        }
        self.last = message;
        Ok(())
    }
}

/// Removes what templates have read from Vault and from variables: they can build a path out of it.
pub(super) fn without_secrets(answers: &BTreeMap<Need, NeedValue>, text: &str) -> String {
    let mut secrets = Vec::new();
    for (need, answer) in answers {
        if let NeedValue::Variable(_, items) = answer {
            secrets.extend(items.values().map(String::as_str));
        } else if let (Need::Vault(query), NeedValue::Json(response)) = (need, answer)
            && query.operation != VaultOperation::List
        {
            secrets.extend(strings(&response["data"]));
        }
    }
    redacted(text.to_owned(), secrets)
}

/// Explains why a Consul service of the task's own group has no instances before the task starts.
pub(super) async fn note_own_services(context: &AllocContext, notes: &Notes, known: &TemplateData) {
    for (need, answer) in known.answers().iter() {
        if let (Need::Consul(query), NeedValue::Json(instances)) = (need, answer)
            && query.endpoint == ConsulEndpoint::Service
            && instances.get(0).is_none()
            && context.has_service(&query.name)
        {
            let message =
                format!("{need} is empty: it belongs to this group, and is registered only after the start");
            notes.note(template_event(message)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use render::{NamespacedName, VariableMetadata, VaultQuery};
    use serde_json::json;

    use super::*;

    #[test]
    fn a_path_that_was_built_from_a_secret_does_not_show_it() {
        let vault = |operation| {
            Need::Vault(VaultQuery { operation, path: "secret/app".to_owned(), data: BTreeMap::new() })
        };
        let response = |data| NeedValue::Json(Arc::new(json!({ "data": data })));
        let items = BTreeMap::from([("word".to_owned(), "hunter2-long".to_owned())]);
        let answers = BTreeMap::from([
            (vault(VaultOperation::Read), response(json!({ "data": { "word": "hunter2", "short": "kv" } }))),
            (vault(VaultOperation::List), response(json!({ "keys": ["listed"] }))),
            (
                Need::Variable(NamespacedName::default()),
                NeedValue::Variable(VariableMetadata::default(), items),
            ),
        ]);
        assert_eq!(
            without_secrets(&answers, "kv.block(listed/hunter2), file(/hunter2-long)"),
            "kv.block(listed/<redacted>), file(/<redacted>)"
        );
    }
}
