//! Signals that tell a task of a changed template or identity.

use driver::signal::Signal;
use model::{Name, TaskEventKind};

use super::AllocContext;
use crate::notes::{Notes, template_event};
use crate::shared::Shared;

/// Sends a signal to a task, and says why.
pub(crate) async fn send_signal(
    shared: &Shared,
    context: &AllocContext,
    notes: &Notes,
    signal: &str,
    reason: &str,
) {
    notes.note(TaskEventKind::Signaling { signal: Name::from(signal), reason: Name::from(reason) }).await;
    let sent = match signal.parse::<Signal>() {
        Ok(signal) => shared.drivers.signal(context.id, notes.task(), signal).await,
        Err(error) => Err(error.to_string()),
    };
    if let Err(error) = sent {
        notes.note(template_event(format!("cannot send {signal}: {error}"))).await;
    }
}
