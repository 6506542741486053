//! Tasks that end while the disk of the client's state is full.

use std::path::PathBuf;
use std::sync::Arc;

use client::Client;
use model::{AllocId, ClientStatus, Job, Nanos};
use sandbox::secrets::{self, Secrets};

use crate::fixture::{Host, block_on, eventually, id, shell};
use crate::reattach::long_job;
use crate::volumes::{offered, wanted};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("an_end_that_could_not_be_recorded_is_learnt_by_the_next_agent", end_is_learnt),
    ("a_task_whose_end_could_not_be_recorded_is_restarted", restarted),
    ("a_task_whose_end_could_not_be_recorded_goes_with_its_allocation", removed),
    ("a_volume_that_cannot_be_recorded_is_deleted_only_if_it_is_new", volumes),
];

/// A small file system for a host's state, gone with the value.
struct SmallDisk(PathBuf);

impl SmallDisk {
    fn mount(host: &Host) -> Self {
        let disk = Self(host.config().state_dir);
        assert_eq!(secrets::create(&disk.0, 8).expect("directory"), Secrets::Tmpfs);
        disk
    }

    /// Runs a job, fills the disk until the client cannot record anything, and lets the task fail.
    async fn fail_when_full(&self, host: &Host, job: &Arc<Job>) -> (Client, AllocId) {
        let (client, alloc) = (host.client().await, id());
        host.servers.assign(job, &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        std::fs::write(self.0.join("filler"), vec![1; 16 << 20]).expect_err("the disk is full");
        // More than the database's file has room for.
        let (mut large, other) = (shell("batch", 0, &format!("# {}", "x".repeat(2 << 20))), id());
        large.id = "large".to_owned();
        host.servers.assign(&Arc::new(large), &[other]);
        host.reach(other, ClientStatus::Failed).await;
        std::fs::write(host.path(alloc, "web/local/end"), "").expect("file");
        eventually(|| host.events(alloc).contains("exit_code: 7"), || host.events(alloc)).await;
        std::fs::remove_file(host.path(alloc, "web/local/end")).expect("file");
        (client, alloc)
    }

    fn make_room(&self) {
        std::fs::remove_file(self.0.join("filler")).expect("filler");
    }

    /// Returns the number of executors that have a record.
    fn executors(&self) -> usize {
        std::fs::read_dir(self.0.join("executors")).expect("directory").count()
    }

    async fn no_executor_is_left(&self) {
        eventually(|| self.executors() == 0, || "the record of an executor is left".to_owned()).await;
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        drop(secrets::remove(&self.0));
    }
}

fn end_is_learnt() {
    block_on(async {
        let host = Host::new();
        let disk = SmallDisk::mount(&host);
        let (client, alloc) = disk.fail_when_full(&host, &long_job("raw_exec")).await;
        // Collecting comes after everything else that is done for an allocation.
        client.collect_garbage(Some(alloc)).await.expect("collected");
        drop(client);
        disk.make_room();
        let before = host.servers.update_of(alloc);
        let _client = host.client().await;
        eventually(|| host.servers.update_of(alloc) != before, || "no report".to_owned()).await;
        let events = host.reach(alloc, ClientStatus::Failed).await;
        assert!(events.contains("exit_code: 7"), "{events}");
        assert_eq!(events.matches("Started").count(), 1, "{events}");
        disk.no_executor_is_left().await;
    });
}

fn restarted() {
    block_on(async {
        let host = Host::new();
        let disk = SmallDisk::mount(&host);
        let mut job = Job::clone(&long_job("raw_exec"));
        let policy = job.task_groups[0].restart.as_mut().expect("policy");
        // Time for the database to be written anew.
        (policy.attempts, policy.delay) = (1, Nanos::from_secs(6));
        let (_client, alloc) = disk.fail_when_full(&host, &Arc::new(job)).await;
        disk.make_room();
        eventually(|| host.events(alloc).matches("Started").count() == 2, || host.events(alloc)).await;
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
        disk.no_executor_is_left().await;
    });
}

fn removed() {
    block_on(async {
        let host = Host::new();
        let disk = SmallDisk::mount(&host);
        let (client, alloc) = disk.fail_when_full(&host, &long_job("raw_exec")).await;
        client.collect_garbage(Some(alloc)).await.expect("collected");
        assert_eq!(disk.executors(), 1);
        host.servers.remove(alloc);
        disk.no_executor_is_left().await;
    });
}

fn volumes() {
    block_on(async {
        let host = Host::new();
        let disk = SmallDisk::mount(&host);
        let (mut config, dir) = (host.config(), host.dir.path().join("volumes"));
        config.volumes.dir.clone_from(&dir);
        let client = host.client_with(config).await;
        client.create_volume(&wanted("known", "known")).await.expect("made");
        // The servers know this one, but the client has lost its record.
        std::fs::create_dir(dir.join("unrecorded")).expect("directory");
        std::fs::write(disk.0.join("filler"), vec![1; 16 << 20]).expect_err("the disk is full");

        for (id, modify_time, stays) in [("known", 1, true), ("unrecorded", 1, true), ("new", 0, false)] {
            // More than the database's file has room for.
            let volume = model::DynamicVolume { modify_time, ..wanted(id, &"x".repeat(2 << 20)) };
            let error = client.create_volume(&volume).await.map(drop).expect_err(id);
            assert!(matches!(error, client::VolumeError::NotRecorded), "{id}: {error}");
            assert_eq!(dir.join(id).exists(), stays, "{id}");
        }

        disk.make_room();
        let recording = async {
            while client.create_volume(&wanted("later", "later")).await.is_err() {
                tokio::time::sleep(std::time::Duration::from_millis(50)).await;
            }
        };
        tokio::time::timeout(std::time::Duration::from_secs(20), recording).await.expect("recorded");
        drop(client);
        assert_eq!(offered(&host.client().await), ["known known", "later later"]);
    });
}
