//! Blocks of a job that this client does not obey yet. They fail the setup of the task, and never pass unnoticed.

use model::{Task, TaskGroup};

/// Names what of a group cannot be obeyed; the model has the table.
pub(crate) fn unsupported_in_group(group: &TaskGroup) -> Option<String> {
    let has_task_connect =
        group.tasks.iter().flat_map(|task| &task.services).any(|service| service.connect.is_some());
    if has_task_connect || !group.has_all_mesh_proxies() {
        return Some("the job was registered before connect blocks were supported: run it again".to_owned());
    }
    group.unsupported().into_iter().next()
}

/// Names what of a task cannot be obeyed; the model has the table.
pub(crate) fn unsupported_in_task(task: &Task) -> Option<String> {
    task.unsupported().into_iter().next()
}

#[cfg(test)]
mod tests {
    use model::Service;

    use super::*;

    #[test]
    fn what_is_not_obeyed_is_named() {
        let mut task = Task::default();
        assert_eq!(unsupported_in_task(&task), None);
        task.schedule = Some(Default::default());
        assert_eq!(unsupported_in_task(&task).as_deref(), Some("schedule blocks are not supported yet"));

        let mut group = TaskGroup::default();
        assert_eq!(unsupported_in_group(&group), None);
        group.services.push(Service { cluster: "west".to_owned(), ..Service::default() });
        assert!(unsupported_in_group(&group).is_some_and(|text| text.contains("Consul clusters")));
    }
}
