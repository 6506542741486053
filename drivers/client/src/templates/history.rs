//! Digests of what each template of a task last rendered, kept in the client's database.
//!
//! Neither the file nor the text tells whether a template has changed: the task may have edited the one, and the other may
//! hold a timestamp. A template has changed if both the data that it reads and its text differ.

use std::collections::BTreeMap;

use integrations::Lease;
use model::AllocId;
use render::{Need, NeedValue, Rendered};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::answers::TemplateData;
use super::plan::{Plan, Planned};
use crate::state_db::StateDb;

/// A complete rendering of a template.
pub(super) struct Output {
    pub(super) template: Planned,
    pub(super) text: String,
    /// Whether the template reads data that can change.
    pub(super) is_dynamic: bool,
    /// Whether it shows the Vault token or reads a leased secret.
    pub(super) expires: bool,
    pub(super) digests: Digests,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Digests {
    pub(super) inputs: String,
    pub(super) text: String,
}

impl Digests {
    /// Whether two outputs of a template count as the same.
    pub(super) fn matches(&self, other: &Self) -> bool {
        self.inputs == other.inputs || self.text == other.text
    }
}

/// How an output relates to the last one of its template.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Comparison {
    Unrecorded,
    Unchanged,
    Changed,
}

/// The last outputs of a task's templates.
pub(super) struct History {
    db: StateDb,
    alloc: AllocId,
    task: String,
    by_destination: BTreeMap<String, Digests>,
}

impl Output {
    /// Returns the outputs of those templates that miss no data.
    pub(super) fn complete(plan: &Plan, known: &TemplateData, rendered: &[Rendered]) -> Vec<Self> {
        let answers = known.answers();
        let answers =
            answers.iter().map(|(need, answer)| (need, digest_of(need, answer))).collect::<BTreeMap<_, _>>();

        let pairs = plan.templates.iter().zip(rendered).filter(|(_, rendered)| rendered.missing.is_empty());
        pairs.map(|(template, rendered)| Self::new(plan, known, &answers, template, rendered)).collect()
    }

    fn new(
        plan: &Plan,
        known: &TemplateData,
        answers: &BTreeMap<&Need, [u8; 32]>,
        template: &Planned,
        rendered: &Rendered,
    ) -> Self {
        let mut inputs = Sha256::new();
        for digest in rendered.needs.iter().filter_map(|need| answers.get(need)) {
            inputs.update(digest);
        }

        let values = known.answers();
        let mut expires = rendered.needs.iter().any(|need| {
            let Some(NeedValue::Json(response)) = values.get(need) else { return false };
            matches!(need, Need::Vault(_)) && Lease::grant_in(response).is_some()
        });

        // Tokens in the environment expire, so a file that shows one has to follow it.
        let mut is_dynamic = !rendered.needs.is_empty();
        for (name, value) in plan.secret_env() {
            if template.spec.data.contains(name) || rendered.text.contains(value) {
                inputs.update(value);
                is_dynamic = true;
                expires |= name == "VAULT_TOKEN";
            }
        }

        let digests = Digests {
            inputs: hex::encode(inputs.finalize()),
            text: hex::encode(Sha256::digest(&rendered.text)),
        };
        Self { template: template.clone(), text: rendered.text.clone(), is_dynamic, expires, digests }
    }
}

impl History {
    pub(super) fn load(db: &StateDb, alloc: AllocId, task: &str) -> Self {
        let by_destination = db.rendered(alloc, task).unwrap_or_default();
        Self { db: db.clone(), alloc, task: task.to_owned(), by_destination }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_destination.is_empty()
    }

    pub(super) fn contains(&self, template: &Planned) -> bool {
        self.by_destination.contains_key(&template.spec.destination)
    }

    pub(super) fn compare(&self, output: &Output) -> Comparison {
        let Output { template, digests, .. } = output;
        match self.by_destination.get(&template.spec.destination) {
            None => Comparison::Unrecorded,
            Some(last) if last.matches(digests) => Comparison::Unchanged,
            Some(_) => Comparison::Changed,
        }
    }

    /// Has a template count as never rendered.
    pub(super) fn forget(&mut self, template: &Planned) {
        self.by_destination.remove(&template.spec.destination);
    }

    pub(super) fn record(&mut self, output: &Output) {
        self.by_destination.insert(output.template.spec.destination.clone(), output.digests.clone());
        self.store();
    }

    pub(super) fn store(&self) {
        self.db.put_rendered(self.alloc, &self.task, &self.by_destination);
    }
}

fn digest_of(need: &Need, answer: &NeedValue) -> [u8; 32] {
    let digest = match (need, answer) {
        // The rest of Vault's response differs from request to request.
        (Need::Vault(_), NeedValue::Json(response)) if response["data"].is_object() => {
            Sha256::digest(format!("{} {} {}", response["data"], response["lease_id"], response["auth"]))
        }
        (_, NeedValue::Text(text)) => Sha256::digest(text),
        _ => Sha256::digest(format!("{answer:?}")),
    };
    digest.into()
}
