//! Power cuts just after the client has made files on another disk than that of its records.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use harness::Need;
use model::ClientStatus;

use crate::files::{site, with_artifact};
use crate::fixture::{Host, block_on, id, shell};
use crate::migrate::{job, leave_disk};
use crate::templates::template;
use crate::volumes::wanted;

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_disk_that_was_handed_over_survives_a_power_cut", handed_over),
    ("a_disk_from_another_node_survives_a_power_cut", migrated),
    ("artifacts_and_templates_survive_a_power_cut", artifact),
    ("a_new_volume_survives_a_power_cut", volume),
];

pub(crate) const LOOP_DEVICES: Need = Need::Host("loop devices", || Path::new("/dev/loop-control").exists());

/// An ext4 file system that writes only what is synced while a test runs.
struct Disk {
    image: PathBuf,
    dir: PathBuf,
}

impl Disk {
    fn mount(host: &Host, dir: PathBuf) -> Self {
        let image = host.dir.path().join("image");
        File::create(&image).and_then(|file| file.set_len(1 << 30)).expect("an image");
        fs::create_dir_all(&dir).expect("a mount point");
        output(Command::new("mkfs.ext4").arg("-q").arg(&image));
        output(Command::new("mount").args(["-o", "loop,commit=600"]).args([&image, &dir]));
        Self { image, dir }
    }

    /// Returns the answer to a request of `debugfs` about a path, as a power cut would leave it now.
    fn after_cut(&self, request: &str, path: &Path) -> String {
        let copy = self.image.with_extension("cut");
        output(Command::new("cp").arg("--sparse=always").args([&self.image, &copy]));
        // It replays the journal, and exits with 1 if that has changed anything.
        Command::new("e2fsck").arg("-fy").arg(&copy).output().expect("e2fsck");
        let path = path.strip_prefix(&self.dir).expect("a path on this disk");
        output(Command::new("debugfs").arg("-R").arg(format!("{request} {}", path.display())).arg(&copy))
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        drop(Command::new("umount").arg("--lazy").arg(&self.dir).status());
    }
}

fn output(command: &mut Command) -> String {
    let output = command.output().expect("the program");
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn handed_over() {
    block_on(async {
        let host = Host::new();
        let disk = Disk::mount(&host, host.config().alloc_dir);
        let (_client, holder) = leave_disk(&host).await;
        assert!(disk.after_cut("ls", &host.path(holder, "alloc")).contains("data"), "its first disk");
        output(Command::new("sync").arg("-f").arg(&disk.dir));

        let heir = id();
        host.servers.assign_after(&job(), heir, holder);
        host.pid(heir).await;
        assert!(disk.after_cut("cat", &host.path(heir, "alloc/data/lives")).starts_with("x\n"));
        assert!(!disk.after_cut("ls", &host.path(heir, "")).contains(".vacant"));
    });
}

fn migrated() {
    // Few files are synced one by one, and many all at once.
    for files in [1, 200] {
        block_on(async {
            let (old, new, heir) = (Host::new(), Host::new(), id());
            let disk = Disk::mount(&new, new.config().alloc_dir);
            let (from, holder) = leave_disk(&old).await;
            for number in 1..=files {
                fs::write(old.path(holder, &format!("alloc/data/{number}")), "row").expect("written");
            }

            let _to = new.client().await;
            new.servers.lend(&from);
            new.servers.assign_after(&job(), heir, holder);
            new.pid(heir).await;
            assert_eq!(disk.after_cut("cat", &new.path(heir, &format!("alloc/data/{files}"))), "row");
        });
    }
}

fn artifact() {
    block_on(async {
        let (host, site, alloc) = (Host::new(), site(), id());
        let disk = Disk::mount(&host, host.config().alloc_dir);
        let _client = host.client().await;
        let mut job = shell("batch", 0, "true");
        job.task_groups[0].tasks[0].templates.push(template("rendered", "local/config", "noop"));
        let job = with_artifact(job, &format!("http://{}/x", site.address), "local/in");
        host.servers.assign(&job, &[alloc]);
        host.reach(alloc, ClientStatus::Complete).await;
        assert_eq!(disk.after_cut("cat", &host.path(alloc, "web/local/in/x")), "hello");
        assert_eq!(disk.after_cut("cat", &host.path(alloc, "web/local/config")), "rendered");
    });
}

fn volume() {
    block_on(async {
        let host = Host::new();
        let disk = Disk::mount(&host, host.config().volumes.dir);
        let made = host.client().await.create_volume(&wanted("v-1", "data")).await.expect("made");
        assert!(disk.after_cut("stat", Path::new(&made.path)).contains("directory"));
    });
}
