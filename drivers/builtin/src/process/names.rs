//! The names of what is remembered of a task with an executor.

use testkit::Names;

use super::handle::State;

#[test]
fn the_tasks_of_every_release_are_found_again() {
    Names::default().of::<State>().check("builtin");
}
