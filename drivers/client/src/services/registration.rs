//! Registration in Consul as a condition of health.
//!
//! A deployment must not stop old instances before Consul hands out the new ones. So each Consul service has one more
//! check, known only to the allocation's machine, which passes while Consul serves the service's current revision.

use std::collections::BTreeMap;
use std::sync::Arc;

use lifecycle::Phase;
use lifecycle::alloc::Event;
use lifecycle::offer::{CheckOutcome, CheckRules, Offer};
use model::{AllocId, Name};
use tokio::sync::mpsc;

use crate::message::Message;
use crate::shared::Shared;
use crate::shared::consul::OfConsul;
use crate::task::AllocContext;

/// Adds that check to the offers that go to Consul.
pub(super) fn require_registrations(
    alloc: &AllocContext,
    offers: &mut [Offer],
    of_consul: &BTreeMap<Name, OfConsul>,
) {
    for offer in offers {
        let Some(instance) = &offer.instance else { continue };
        let Some(details) = of_consul.get(&instance.id) else { continue };
        if !counts_for_health(alloc, offer.task.as_deref()) {
            continue;
        }

        offer.checks.push(CheckRules {
            id: Name::clone(&details.revision),
            name: Name::clone(&instance.name),
            counts: true,
            restart: None,
            initial: None,
        });
    }
}

/// Whether health waits for the services of a task, or of the group. Those of a task that runs to its end are gone by then.
pub(super) fn counts_for_health(alloc: &AllocContext, task: Option<&str>) -> bool {
    task.and_then(|name| alloc.task(name)).is_none_or(|task| !Phase::of(task).runs_to_end())
}

/// Tells an allocation's machine whenever Consul starts or stops serving a revision of a service.
pub(crate) async fn report_registration(
    shared: Arc<Shared>,
    engine: mpsc::Sender<Message>,
    id: AllocId,
    revision: Name,
) {
    let mut served = shared.consul.served.subscribe();
    let mut passing = false;
    while served.wait_for(|served| served.contains(&revision) != passing).await.is_ok() {
        passing = !passing;
        let outcome = if passing { CheckOutcome::Passed } else { CheckOutcome::Failed };
        let event = Event::Checked { check: Name::clone(&revision), outcome };
        if engine.send(Message::Alloc { id, event }).await.is_err() {
            return;
        }
    }
}
