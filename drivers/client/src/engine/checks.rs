//! Running the checks that a machine wants, and no others.

use std::sync::Arc;

use futures::FutureExt as _;
use model::{AllocId, Name};

use super::run::Engine;
use crate::message::Message;
use crate::services::{Watch, report_registration};

impl Engine {
    /// Ends the checks of an allocation that are not wanted any more, and starts those that are new.
    pub(super) fn run_checks(&mut self, id: AllocId, wanted: &[Name]) {
        let Some(runner) = self.runners.get_mut(&id) else { return };
        runner.checks.retain(|check, running| {
            let keep = wanted.contains(check);
            if !keep {
                running.abort();
            }
            keep
        });

        let specs = runner.specs.iter().map(|spec| (spec.key(), spec));
        let specs: Vec<_> = specs.filter(|(key, _)| wanted.contains(key)).collect();
        let ids: Vec<Name> = specs.iter().map(|(_, spec)| Name::clone(&spec.id)).collect();
        self.shared.checks.keep(id, &ids);
        for (key, spec) in specs {
            if runner.checks.contains_key(&key) {
                continue;
            }
            let mut watch = Watch::new(Arc::clone(&self.shared), id, spec.clone());
            let sender = self.sender.clone();
            let repeat = async move {
                watch.await_task().await;
                loop {
                    let event = watch.make().await;
                    if sender.send(Message::Alloc { id, event }).await.is_err() {
                        return;
                    }
                    watch.rest().await;
                }
            };
            let looping = self.operations.spawn(repeat.boxed());
            runner.checks.insert(key, looping);
        }

        for revision in runner.of_consul.values().map(|details| &details.revision) {
            if wanted.contains(revision) && !runner.checks.contains_key(revision) {
                let report = report_registration(
                    Arc::clone(&self.shared),
                    self.sender.clone(),
                    id,
                    Name::clone(revision),
                );
                runner.checks.insert(Name::clone(revision), self.operations.spawn(report.boxed()));
            }
        }
    }
}
