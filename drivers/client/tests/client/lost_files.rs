//! Files that a reboot has taken: artifacts, and the output of tasks.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use client::ShutdownMode;
use model::{AllocId, ClientStatus, Job, Lifecycle, Task};

use crate::files::{site, with_artifact};
use crate::fixture::{Host, block_on, eventually, id, shell};
use crate::moved::with_dirs;
use crate::stale_copies::{edit_records, lose_power};
use crate::templates::template;

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("artifacts_are_fetched_again_if_a_reboot_has_taken_their_directory", directory),
    ("lost_artifacts_are_remembered_over_a_restart_of_the_agent", remembered),
    ("a_reboot_fetches_the_artifacts_in_secrets_again_and_no_others", secrets),
    ("a_reboot_fetches_the_artifacts_in_secrets_of_an_earlier_release_again", unrecorded),
    ("an_earlier_releases_artifact_above_secrets_holds_up_no_start_after_a_reboot", guessed),
    ("a_reboot_fetches_the_part_of_an_archive_in_secrets_again", bundle),
    ("a_reboot_renders_a_template_over_an_artifact_in_secrets_again", overlaid),
    ("a_template_is_rendered_again_over_an_artifact_that_is_fetched_again", fetched_twice),
    ("a_service_runs_its_prestart_task_again_in_a_lost_directory", prestart),
];

/// A service with an artifact `x` in each of these directories.
fn job(destinations: &[&str]) -> Arc<Job> {
    let source = format!("http://{}/x", site().address);
    let job = Arc::new(shell("service", 0, "echo $$; exec sleep 900"));
    destinations.iter().fold(job, |job, dir| with_artifact(Arc::unwrap_or_clone(job), &source, dir))
}

/// Waits until a file is back, and stops its allocation.
async fn await_file(host: &Host, alloc: AllocId, file: &Path) {
    eventually(|| file.exists(), || host.events(alloc)).await;
    host.servers.stop(alloc);
    host.reach(alloc, ClientStatus::Complete).await;
}

fn directory() {
    block_on(async {
        let host = Host::new();
        let alloc = lose_power(&host, &job(&["local"])).await;

        let config = with_dirs(&host, "empty");
        let file = config.alloc_dir.join(format!("{alloc}/web/local/x"));
        let _client = host.client_with(config).await;
        await_file(&host, alloc, &file).await;
    });
}

fn remembered() {
    block_on(async {
        let host = Host::new();
        let alloc = lose_power(&host, &job(&["local"])).await;

        let config = with_dirs(&host, "empty");
        host.servers.set_down(true);
        host.client_with(config.clone())
            .await
            .shutdown(ShutdownMode::Detach { back_in: Duration::ZERO })
            .await;
        let local = config.alloc_dir.join(format!("{alloc}/web/local"));
        fs::create_dir_all(&local).expect("the directory, as that agent may have made it");

        fs::write(config.state_dir.join("accept-copy"), "").expect("written");
        host.servers.set_down(false);
        let _client = host.client_with(config).await;
        await_file(&host, alloc, &local.join("x")).await;
    });
}

/// The release that has fetched a task's artifacts.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Release {
    Current,
    Earlier,
}

/// Reboots under a task that has edited `local/x`. Its next start has to find that edit, and a file in `secrets`.
fn check_reboot(job: &Arc<Job>, release: Release, secret: &str, expected: &str) {
    block_on(async {
        let host = Host::new();
        let alloc = lose_power(&host, job).await;
        sandbox::secrets::remove(&host.path(alloc, "web/secrets")).expect("gone with the memory");
        if release == Release::Earlier {
            edit_records(&host.config().state_dir, |key, value| {
                (!key.starts_with("secret_artifacts/")).then(|| value.to_vec())
            })
            .await;
        }
        let edited = host.path(alloc, "web/local/x");
        fs::write(&edited, "edited").expect("written");

        let _client = host.client().await;
        eventually(|| host.events(alloc).matches("Started").count() == 2, || host.events(alloc)).await;
        let content = fs::read_to_string(host.path(alloc, "web/secrets").join(secret));
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
        assert_eq!(fs::read_to_string(edited).expect("a file"), "edited");
        assert_eq!(content.expect("the secret file"), expected);
    });
}

fn secrets() {
    check_reboot(&job(&["local", "${NOMAD_SECRETS_DIR}/tls"]), Release::Current, "tls/x", "hello");
}

fn unrecorded() {
    check_reboot(&job(&["local", "${NOMAD_SECRETS_DIR}/tls"]), Release::Earlier, "tls/x", "hello");
}

fn guessed() {
    let source = format!("http://{}/once", site().address);
    let job = with_artifact(Arc::unwrap_or_clone(job(&["secrets"])), &source, ".");
    check_reboot(&job, Release::Earlier, "x", "hello");
}

fn bundle() {
    let source = format!("http://{}/bundle.tar", site().address);
    let job = with_artifact(Arc::unwrap_or_clone(job(&[])), &source, ".");
    for release in [Release::Current, Release::Earlier] {
        check_reboot(&job, release, "x", "hello");
    }
}

fn overlaid() {
    let mut job = Arc::unwrap_or_clone(job(&["secrets"]));
    job.task_groups[0].tasks[0].templates =
        ["secrets/x", "local/x"].map(|to| template("rendered", to, "noop")).into();
    check_reboot(&Arc::new(job), Release::Current, "x", "rendered");
}

/// The agent ends while the task waits for another template, so the next one prepares it from the beginning.
fn fetched_twice() {
    block_on(async {
        let (host, site, alloc) = (Host::new(), site(), id());
        let source = format!("http://{}/x", site.address);
        let mut job = Arc::unwrap_or_clone(with_artifact(Arc::unwrap_or_clone(job(&[])), &source, "local"));
        let waits =
            template(r#"{{ with nomadVar "nomad/jobs/late" }}{{ .a }}{{ end }}"#, "local/late", "noop");
        job.task_groups[0].tasks[0].templates = vec![template("rendered", "local/x", "noop"), waits];
        let client = host.client().await;
        host.servers.assign(&Arc::new(job), &[alloc]);
        let file = host.path(alloc, "web/local/x");
        let is_rendered = || fs::read_to_string(&file).is_ok_and(|text| text == "rendered");
        let has_waited = |times| {
            host.servers.update_of(alloc).is_some() && host.events(alloc).matches("Missing").count() >= times
        };
        eventually(|| is_rendered() && has_waited(1), || host.events(alloc)).await;
        client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        drop(client);

        let _client = host.client().await;
        eventually(|| is_rendered() && has_waited(2), || host.events(alloc)).await;
        assert_eq!(site.asked.load(Ordering::SeqCst), 2);
    });
}

fn prestart() {
    block_on(async {
        let host = Host::new();
        let mut job = shell("service", 0, "echo $$; cp ../alloc/data/init local/seen; exec sleep 900");
        let lifecycle = Some(Lifecycle { hook: "prestart".into(), sidecar: false });
        let init =
            shell("service", 0, "touch $NOMAD_ALLOC_DIR/data/init").task_groups.remove(0).tasks.remove(0);
        job.task_groups[0].tasks.push(Task { name: "init".to_owned(), lifecycle, ..init });
        let alloc = lose_power(&host, &Arc::new(job)).await;

        let config = with_dirs(&host, "empty");
        let seen = config.alloc_dir.join(format!("{alloc}/web/local/seen"));
        let _client = host.client_with(config).await;
        await_file(&host, alloc, &seen).await;
    });
}
