//! Identities, secrets and the API of a task: what it is given, and what happens when an identity is renewed.

use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::time::Duration;

use client::ShutdownMode;
use model::{ClientStatus, Identity, Job, Lifecycle, Nanos, SecretBlock, Task};

use crate::fixture::{Host, block_on, eventually, id, shell, text};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_task_is_given_its_identities_secrets_and_api", given),
    ("an_identity_is_renewed_before_it_ends_by_whatever_agent", renewed),
    ("a_poststop_task_whose_identity_is_refused_does_not_try_for_ever", refused),
];

fn identity(name: &str) -> Identity {
    Identity { name: name.to_owned(), env: true, file: true, ..Identity::default() }
}

fn with(mut job: Job, identities: Vec<Identity>) -> Job {
    job.task_groups[0].tasks[0].identities = identities;
    job
}

/// Connects to a task's API socket and returns the response.
fn greeting(host: &Host, alloc: model::AllocId) -> std::io::Result<String> {
    let mut said = String::new();
    UnixStream::connect(host.path(alloc, "web/secrets/api.sock"))?.read_to_string(&mut said)?;
    Ok(said)
}

fn given() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let alloc = id();
        let script = "cat secrets/nomad_token; echo; cat local/v; echo; echo $NOMAD_TOKEN $NOMAD_TOKEN_vault $DB; \
                      echo $NOMAD_UNIX_ADDR; sleep 60";
        let elsewhere = Identity { filepath: "local/v".to_owned(), ..identity("vault") };
        let hidden = Identity { env: false, file: false, ..identity("hidden") };
        let mut job = with(shell("service", 0, script), vec![elsewhere, hidden]);
        let task = &mut job.task_groups[0].tasks[0];
        task.identity = Some(identity("default"));
        task.env.insert("DB".to_owned(), "${secret.db.user}".to_owned());
        task.secrets.push(SecretBlock {
            name: "db".to_owned(),
            provider: "nomad".into(),
            path: "nomad/jobs/${NOMAD_JOB_ID}".to_owned(),
            ..SecretBlock::default()
        });
        host.servers.assign(&Arc::new(job), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        let said = || text(&client, alloc, "alloc/logs/web.stdout.0");
        let socket = host.path(alloc, "web/secrets/api.sock");
        let wanted = format!("default-1\nvault-2\ndefault-1 vault-2 u\nunix://{}\n", socket.display());
        eventually(|| said() == wanted, said).await;
        for file in ["web/secrets/nomad_token", "web/local/v"] {
            assert_eq!(
                std::fs::metadata(host.path(alloc, file)).expect(file).mode() & 0o777,
                0o600,
                "{file}"
            );
        }
        assert_eq!(greeting(&host, alloc).expect("socket"), "the API");
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
        eventually(|| !socket.exists(), || "the socket is still there".to_owned()).await;
    });
}

fn renewed() {
    block_on(async {
        let host = Host::new();
        let first = host.client().await;
        let alloc = id();
        let brief = Identity {
            ttl: Nanos::from_secs(3),
            change_mode: "signal".into(),
            change_signal: "SIGHUP".to_owned(),
            ..identity("brief")
        };
        let script = "trap 'cat secrets/nomad_brief.jwt; echo' HUP; echo $NOMAD_TOKEN_brief; while :; do sleep 0.05; done";
        host.servers.assign(&Arc::new(with(shell("service", 0, script), vec![brief])), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);
        assert!(greeting(&host, alloc).is_err(), "nobody serves it");
        let second = host.client().await;
        eventually(|| greeting(&host, alloc).is_ok(), || "no API after the restart of the agent".to_owned())
            .await;
        assert_eq!(host.servers.signed(), 1, "what is still valid is kept");
        let said = || text(&second, alloc, "alloc/logs/web.stdout.0");
        eventually(|| said().starts_with("brief-1\nbrief-2\n"), said).await;
        let update = host.servers.update_of(alloc).expect("update");
        assert!(update.tasks.values().all(|state| state.restarts == 0), "{}", host.events(alloc));
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
    });
}

fn refused() {
    block_on(async {
        let (host, alloc) = (Host::new(), id());
        let _client = host.client().await;
        let mut job = shell("service", 1, "exec sleep 900");
        let group = &mut job.task_groups[0];
        group.restart.as_mut().expect("a policy").mode = "delay".into();
        let lifecycle = Some(Lifecycle { hook: "poststop".into(), sidecar: false });
        let identities = vec![identity("x")];
        group.tasks.push(Task {
            name: "cleanup".to_owned(),
            lifecycle,
            identities,
            ..group.tasks[0].clone()
        });
        host.servers.assign(&Arc::new(job), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;

        host.servers.refuse_identities();
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Failed).await;
    });
}
