//! Notes to the engine about one task, from its setup, templates, credentials and services.

use lifecycle::alloc;
use lifecycle::task::Event;
use model::{AllocId, Name, TaskEventKind};
use tokio::sync::mpsc;

use crate::message::Message;

/// The engine, as something that is done for one task sees it.
#[derive(Clone)]
pub(crate) struct Notes {
    sender: mpsc::Sender<Message>,
    alloc: AllocId,
    task: Name,
}

impl Notes {
    /// Notes about a task.
    pub(crate) fn new(sender: mpsc::Sender<Message>, alloc: AllocId, task: &Name) -> Self {
        Self { sender, alloc, task: Name::clone(task) }
    }

    /// The task.
    pub(crate) fn task(&self) -> &str {
        &self.task
    }

    /// Records an event.
    pub(crate) async fn note(&self, kind: TaskEventKind) {
        self.tell(Event::Note(kind)).await;
    }

    /// Records an event of the type `kind`, such as `Vault`.
    pub(crate) async fn hook(&self, kind: &str, message: String) {
        self.note(hook_event(kind, message)).await;
    }

    /// Tells what happens to the task.
    pub(crate) async fn tell(&self, event: Event) {
        self.tell_alloc(alloc::Event::Task { task: Name::clone(&self.task), event }).await;
    }

    /// Tells the machine of the task's allocation.
    pub(crate) async fn tell_alloc(&self, event: alloc::Event) {
        // The engine is gone only when the client is.
        let _ = self.sender.send(Message::Alloc { id: self.alloc, event }).await;
    }
}

/// An event as Nomad words those of templates.
pub(crate) fn template_event(message: String) -> TaskEventKind {
    hook_event("Template", message)
}

/// The event of a template's source that cannot be read, or of its script that failed.
pub(crate) fn hook_failure(message: String) -> TaskEventKind {
    let message = Name::from(message);
    let details = [(Name::from("message"), Name::clone(&message))].into();
    TaskEventKind::Hook { kind: Name::from("Task hook failed"), message, details }
}

/// An event of the type `kind`.
pub(crate) fn hook_event(kind: &str, message: String) -> TaskEventKind {
    let details = std::collections::BTreeMap::new();
    TaskEventKind::Hook { kind: Name::from(kind), message: Name::from(message), details }
}
