//! Artifacts that a reboot has taken.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use client::ShutdownMode;
use model::{AllocId, ClientStatus, Job};

use crate::files::{site, with_artifact};
use crate::fixture::{Host, block_on, eventually, shell};
use crate::moved::with_dirs;
use crate::stale_copies::lose_power;

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("artifacts_are_fetched_again_if_a_reboot_has_taken_their_directory", directory),
    ("that_holds_over_a_restart_of_the_agent_that_has_made_it_anew", remembered),
    ("a_reboot_fetches_the_artifacts_in_secrets_again_and_no_others", secrets),
];

/// A service with an artifact `x` in each of these directories.
fn job(destinations: &[&str]) -> Arc<Job> {
    let source = format!("http://{}/x", site().address);
    let job = Arc::new(shell("service", 0, "echo $$; exec sleep 900"));
    destinations.iter().fold(job, |job, dir| with_artifact(Arc::unwrap_or_clone(job), &source, dir))
}

/// Waits until an artifact is back, and stops its allocation.
async fn await_artifact(host: &Host, alloc: AllocId, file: &Path) {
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
        await_artifact(&host, alloc, &file).await;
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
        await_artifact(&host, alloc, &local.join("x")).await;
    });
}

fn secrets() {
    block_on(async {
        let host = Host::new();
        let alloc = lose_power(&host, &job(&["local", "${NOMAD_SECRETS_DIR}/tls"])).await;
        sandbox::secrets::remove(&host.path(alloc, "web/secrets")).expect("gone with the memory");
        let edited = host.path(alloc, "web/local/x");
        fs::write(&edited, "edited").expect("written");

        let _client = host.client().await;
        await_artifact(&host, alloc, &host.path(alloc, "web/secrets/tls/x")).await;
        assert_eq!(fs::read_to_string(edited).expect("a file"), "edited");
    });
}
