//! Allocations of sticky groups that started without earlier data.
//!
//! Limits: they are known by a task event, and a task keeps its last ten.

use api::view::{AllocStub, TaskEventView, TaskStateView};

use crate::format::{Length, Table};

/// Returns the event which says that a task started without earlier data.
pub(super) fn empty_start(task: &TaskStateView) -> Option<&TaskEventView> {
    task.events.iter().find(|event| event.kind == "Ephemeral Disk")
}

/// Returns the section that lists those of `allocs` which started without earlier data, if any did.
#[must_use]
pub fn empty_disks(allocs: &[AllocStub], length: Length) -> Option<String> {
    let mut table = Table::new(&["Alloc ID", "Name", "Description"]);
    for alloc in allocs {
        if let Some(event) = alloc.task_states.values().find_map(empty_start) {
            table.row::<&str>([length.id(&alloc.id), &alloc.name, &event.display_message]);
        }
    }
    (!table.is_empty()).then(|| format!("Empty Disks\n{}", table.render()))
}
