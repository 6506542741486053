//! Tests of the writer of the client's state.

use std::time::Duration;

use super::*;

fn assignment(id: u128) -> Assignment {
    Assignment {
        id: AllocId(id),
        job: 0,
        group: "web".into(),
        index: 0,
        desired: model::DesiredStatus::Run,
        assigned: model::Assigned::default(),
        previous: AllocId::NONE,
        earlier: Vec::new(),
        victims: Vec::new(),
        roster: None,
        deployment: None,
        no_shutdown_delay: false,
        alloc_modify_index: 3,
        created: model::Timestamp(5),
        waits: false,
        missed: false,
        awaited_for: None,
        isolated: false,
        restart: None,
    }
}

#[tokio::test]
async fn a_job_that_an_update_has_superseded_is_removed_at_the_next_start() {
    let dir = tempfile::tempdir().expect("directory");
    let db = StateDb::open(dir.path(), Timestamp::NEVER).expect("database");
    let writer = tokio::spawn(db.clone().run());
    let jobs = [0, 1].map(|version| Job { version, ..testkit::job("j") });
    for job in &jobs {
        db.put_alloc(&assignment(1), job);
    }
    db.synced().await.expect("recorded");
    writer.abort();
    assert!(writer.await.is_err());
    drop(db);

    let db = StateDb::open(dir.path(), Timestamp::NEVER).expect("database");
    assert_eq!(jobs.map(|job| db.get::<Job>(&job_key(&job)).is_some()), [false, true]);
}

#[test]
fn work_that_its_client_may_stop_is_recorded_with_a_delay_only_for_an_earlier_release() {
    let dir = tempfile::tempdir().expect("directory");
    let db = StateDb::open(dir.path(), Timestamp::NEVER).expect("database");
    let mut job = testkit::batch_job("j");
    let stop_on_client_after = Some(model::Nanos::from_secs(5));
    job.task_groups[0].disconnect = Some(model::Disconnect { stop_on_client_after, ..Default::default() });
    db.put_alloc(&Assignment { group: job.task_groups[0].name.as_str().into(), ..assignment(1) }, &job);

    let stored: StoredAlloc = db.get(&format!("alloc/{}", AllocId(1))).expect("recorded");
    assert_eq!(db.get(&stored.job), Some(job.with_signal_delay()));
    assert_eq!(*db.read()[0].job, job);
    db.remove_alloc(AllocId(1), std::iter::empty(), Some(&job));
    assert_eq!(db.get::<Job>(&stored.job), None);
}

#[tokio::test]
async fn what_is_synced_is_read_and_what_is_removed_is_not() {
    let dir = tempfile::tempdir().expect("directory");
    let db = StateDb::open(dir.path(), Timestamp::NEVER).expect("database");
    let writer = tokio::spawn(db.clone().run());
    let job = testkit::job("j");
    for id in [1, 2] {
        db.put_alloc(&assignment(id), &job);
    }
    let id = driver::TaskId { alloc: "a".to_owned(), task: "web".to_owned() };
    let handle = TaskHandle::new("raw_exec", id, 7, &1).expect("handle");
    db.put_handle(AllocId(1), "web", &handle);
    let window = RestartWindow { count: 2, since: model::Timestamp(7) };
    db.put_restarts(AllocId(1), &BTreeMap::from([("web".into(), window)]));
    db.put_cluster(Some(AllocId(1)), "one");
    db.put_cluster(None, "two");
    db.put_tasks(AllocId(1), &TaskStates::from([("web".into(), model::TaskState::pending())]));
    db.synced().await.expect("recorded");
    let read = db.read();
    assert_eq!(read.iter().map(|alloc| alloc.assignment.id.0).collect::<Vec<_>>(), [1, 2]);
    assert!(
        read.iter().all(|alloc| *alloc.job == job && alloc.assignment == assignment(alloc.assignment.id.0))
    );
    assert_eq!(read[0].handles.get("web"), Some(&handle));
    assert_eq!((read[0].restarts.get("web"), read[1].restarts.len()), (Some(&window), 0));
    assert!(read[0].tasks.contains_key("web") && read[1].tasks.is_empty());

    assert_eq!([&*read[0].cluster, &*read[1].cluster, &*db.last_cluster()], ["one", "", "two"]);

    assert_eq!((db.has_earlier_boot(), StateDb::none().read().len()), (false, 0));
    db.put("boot".to_owned(), Some(b"earlier".to_vec()));
    db.remove_alloc(AllocId(1), ["web".into()].into_iter(), None);
    db.synced().await.expect("recorded");
    assert!(db.has_earlier_boot());
    db.put_boot();
    assert!(!db.has_earlier_boot());
    assert_eq!(db.read().len(), 1);
    db.remove_alloc(AllocId(2), std::iter::empty(), Some(&job));
    db.synced().await.expect("recorded");
    assert_eq!(db.read().len(), 0);
    writer.abort();
}

#[test]
fn only_what_differs_is_written() {
    let dir = tempfile::tempdir().expect("directory");
    let db = StateDb::open(dir.path(), Timestamp::NEVER).expect("database");
    let changes = || match db.0.as_ref().expect("a file").take(false).0 {
        Writes::Changes(changes) => changes.len(),
        Writes::Everything(_) => panic!("only changes were asked for"),
    };
    assert_eq!(changes(), 1, "a new database records that it is blank");
    for (puts, expected) in [(["one", "one"], 1), (["one", "one"], 0), (["one", "two"], 1)] {
        for cluster in puts {
            db.put_cluster(Some(AllocId(1)), cluster);
        }
        assert_eq!(changes(), expected, "{puts:?}");
    }
    db.remove_alloc(AllocId(1), ["web".into()].into_iter(), None);
    assert_eq!(changes(), 1, "its other keys were never there");
}

#[tokio::test]
#[expect(clippy::await_holding_lock, reason = "it keeps the commit from ending")]
async fn nobody_is_told_of_a_failure_because_the_client_ends() {
    let dir = tempfile::tempdir().expect("directory");
    let db = StateDb::open(dir.path(), Timestamp::NEVER).expect("database");
    let waiting = tokio::spawn({
        let db = db.clone();
        async move { db.synced().await }
    });
    tokio::task::yield_now().await;
    let _busy = db.0.as_ref().expect("a file").file.lock();
    let writer = tokio::spawn(db.clone().run());
    // The commit begins, with the one who waits for it, and is never answered.
    tokio::task::yield_now().await;
    writer.abort();
    assert!(writer.await.expect_err("aborted").is_cancelled());
    tokio::time::timeout(Duration::from_millis(50), waiting).await.expect_err("still waiting");
}

/// A small file system of its own, gone with the value.
struct SmallDisk(tempfile::TempDir);

impl SmallDisk {
    fn mount(megabytes: u32) -> Self {
        let dir = tempfile::tempdir().expect("directory");
        let mut mount = std::process::Command::new("mount");
        mount.args(["-t", "tmpfs", "-o"]).arg(format!("size={megabytes}m")).arg("small").arg(dir.path());
        assert!(mount.status().expect("mount").success());
        Self(dir)
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // Lazy, so that a failed test does not fail twice.
        let _ = std::process::Command::new("umount").arg("--lazy").arg(self.0.path()).status();
    }
}

#[tokio::test]
#[ignore = "needs root"]
async fn what_was_put_while_the_disk_was_full_is_there_once_it_has_room() {
    let disk = SmallDisk::mount(8);
    let state = disk.0.path().join("state");
    std::fs::create_dir(&state).expect("directory");
    let db = StateDb::open(&state, Timestamp::NEVER).expect("database");
    let writer = tokio::spawn(db.clone().run());
    let job = testkit::job("j");
    db.put_alloc(&assignment(1), &job);
    db.synced().await.expect("recorded");

    let filler = disk.0.path().join("filler");
    let filled = std::fs::write(&filler, vec![1; 16 << 20]).expect_err("the disk is full");
    assert_eq!(filled.kind(), std::io::ErrorKind::StorageFull);
    let mut problem = db.problem();
    for id in 2..2_000 {
        db.put_alloc(&assignment(id), &job);
    }
    assert_eq!(db.synced().await, Err(NotRecorded));
    let found = problem.borrow_and_update().clone();
    assert!(matches!(found, Some(WriteProblem::Failed(text)) if text.contains("No space left")));
    db.remove_alloc(AllocId(1), std::iter::empty(), None);
    assert_eq!(db.synced().await, Err(NotRecorded), "said at once, and not only after the next try");

    std::fs::remove_file(&filler).expect("room");
    let well = problem.wait_for(Option::is_none);
    tokio::time::timeout(Duration::from_secs(60), well).await.expect("in time").expect("the writer runs");
    db.put_alloc(&assignment(2_000), &job);
    db.synced().await.expect("recorded");
    writer.abort();
    assert!(writer.await.expect_err("aborted").is_cancelled());
    drop(db);
    let read = StateDb::open(&state, Timestamp::NEVER).expect("the same format").read();
    assert_eq!(
        read.iter().map(|alloc| alloc.assignment.id.0).collect::<Vec<_>>(),
        (2..=2_000).collect::<Vec<_>>()
    );
}

/// Opens a database and records an allocation as releases before 0.4 do.
fn of_older_release(dir: &Path) -> StateDb {
    let db = StateDb::open(dir, Timestamp::NEVER).expect("database");
    let older =
        StoredAlloc { assignment: assignment(1), job: String::new(), real_job: None, records_contact: false };
    db.put(format!("alloc/{}", AllocId(1)), encode(&older));
    db
}

async fn close(db: StateDb) {
    let writer = tokio::spawn(db.clone().run());
    db.synced().await.expect("recorded");
    writer.abort();
    let _ = writer.await;
}

#[tokio::test]
async fn a_contact_is_forgotten_once_if_an_earlier_release_has_met_the_servers_since() {
    let dir = tempfile::tempdir().expect("directory");
    let mut db = of_older_release(dir.path());

    for is_kept in [false, true] {
        db.put_contact(Some(crate::clock::both()));
        close(db).await;

        db = StateDb::open(dir.path(), Timestamp::NEVER).expect("database");
        assert_eq!(db.contact().is_some(), is_kept);
    }
}

#[tokio::test]
async fn the_dates_of_an_earlier_release_outlast_an_inspection_and_a_failed_start() {
    let dir = tempfile::tempdir().expect("directory");
    close(of_older_release(dir.path())).await;
    let ended = std::time::UNIX_EPOCH + Duration::from_hours(1);
    let file = std::fs::File::open(dir.path().join(crate::state_db::open::FILE)).expect("file");
    file.set_modified(ended).expect("dated");

    crate::state_db::as_json(dir.path()).expect("shown");
    let older = OlderAgent { start: Timestamp(1), last_write: Timestamp::from(ended) };
    for last_start in [older.start, crate::clock::now()] {
        assert_eq!(StateDb::open(dir.path(), last_start).expect("database").older_agent(), older);
    }
}
