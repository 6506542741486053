//! The index of jobs: a list made from a few jobs of each class, and kept from one snapshot to the next.

use std::sync::Arc;

use model::{Job, Nanos, Periodic, TaskEvent, TaskEventKind, Timestamp};
use state::{Builder, State};
use web::{JobIndex, Reader};

use super::{NOW, ask, node, read, text};

/// The list from an index that is brought up to date; it must be the same as from a new one.
fn kept_list(index: &mut JobIndex, state: &State, now: Timestamp) -> String {
    index.update(state, now);
    let list = |jobs: Option<&JobIndex>| {
        text(&read(&|_| true, |reader| web::jobs(state, &Reader { jobs, now, ..*reader }, &ask(&[]))))
    };
    let kept = list(Some(&*index));
    assert_eq!(kept, list(None));
    kept
}

fn running(id: &str) -> Job {
    Job { status: "running".to_owned(), ..testkit::job(id) }
}

#[test]
fn a_few_jobs_of_each_class_give_the_same_page_as_all() {
    let job = |at: i64| Job {
        stop: at % 5 == 0,
        node_pool: format!("pool{}", at % 2),
        // Several are equally old.
        submit_time: Some(NOW.0 + at * 7 % 23),
        ..running(&format!("job-{at:03}"))
    };
    let state = (0..150).map(job).fold(Builder::new().now(NOW).index(9), Builder::job).build();
    for sort in ["", "-status", "pool", "submitted", "-submitted"] {
        for (page, pool) in [("1", ""), ("2", "pool1"), ("99", "")] {
            // A blank filter matches every job, but has all of them looked at.
            let list = |filter: &str| {
                let question =
                    ask(&[("sort", sort), ("rows", "10"), ("page", page), ("pool", pool), ("q", filter)]);
                text(&read(&|_| true, |reader| web::jobs(&state, reader, &question)))
            };
            let few = list("");
            assert_eq!(few, list(" "), "{sort} {page} {pool}");
            assert!(few.contains("All 150") && few.contains("pool1 (75)"), "{few}");
        }
    }
}

#[test]
fn a_kept_index_follows_the_state_in_both_directions() {
    let parent = Job { periodic: Some(Periodic::default()), ..running("nightly") };
    let launch = Arc::new(Job { parent_id: "nightly".to_owned(), ..running("nightly/periodic-1") });
    let before = Builder::from_state(super::cluster()).job(parent).job(Arc::clone(&launch)).build();
    let failed = testkit::finished(testkit::alloc(&launch, 0, &node()), true, NOW);
    let stopped = Job { stop: true, ..running("render") };
    let after = Builder::from_state(before.clone()).alloc(failed).job(stopped).job(running("new")).build();
    let mut index = JobIndex::default();
    let first = kept_list(&mut index, &before, NOW);
    let second = kept_list(&mut index, &after, NOW);
    assert!(first.contains("All 4") && !first.contains("last launch failed"), "{first}");
    assert!(second.contains("All 5") && second.contains("1 last launch failed"), "{second}");
    assert_eq!(kept_list(&mut index, &before, NOW), first);
}

#[test]
fn a_restart_is_forgotten_with_no_change_of_the_state() {
    let job = Arc::new(running("web"));
    let mut alloc = testkit::running(testkit::alloc(&job, 0, &node()), NOW);
    let kind = TaskEventKind::Terminated { exit_code: 2, signal: 0, oom_killed: false, message: "".into() };
    let task = Arc::make_mut(&mut alloc.tasks).get_mut("web").expect("it has the task");
    (task.restarts, task.last_restart) = (1, NOW);
    task.events = vec![TaskEvent { time: NOW, kind }];
    let state = Builder::new().now(NOW).index(9).node(node()).job(job).alloc(alloc).build();
    let mut index = JobIndex::default();
    assert!(kept_list(&mut index, &state, NOW).contains("1 failing"));
    assert!(!kept_list(&mut index, &state, NOW + Nanos::from_mins(11)).contains("failing"));
}
