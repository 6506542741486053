//! Artifacts and payloads: what a task finds when it starts.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use model::{Artifact, ClientStatus, Job};

use crate::fixture::{Host, block_on, eventually, id, shell, text};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("artifacts_are_fetched_once_and_before_the_first_start", fetched),
    ("an_artifact_that_fails_is_tried_again_by_the_restart_policy", failing),
    ("a_task_that_downloads_stops_at_once", stopped),
];

const NOT_FOUND: &str = "HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n";

/// A server that says `hello` to everything but `/none`, `/silent`, `/bundle.tar` and a second `/once`, and counts.
pub(crate) struct Site {
    pub(crate) address: String,
    pub(crate) asked: Arc<AtomicU32>,
}

/// An answer with an archive of `local/x` and `secrets/x`.
fn bundle() -> String {
    let mut archive = tar::Builder::new(Vec::new());
    for path in ["local/x", "secrets/x"] {
        let mut header = tar::Header::new_gnu();
        header.set_size(5);
        header.set_mode(0o644);
        archive.append_data(&mut header, path, &b"hello"[..]).expect("an entry");
    }
    let body = String::from_utf8(archive.into_inner().expect("an archive")).expect("only ASCII");
    format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

pub(crate) fn site() -> Site {
    let listener = TcpListener::bind("127.0.0.1:0").expect("port");
    let address = listener.local_addr().expect("address").to_string();
    let asked = Arc::new(AtomicU32::new(0));
    let count = Arc::clone(&asked);
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let count = Arc::clone(&count);
            std::thread::spawn(move || {
                let mut lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let first = lines.next().unwrap_or_default();
                for _ in lines.by_ref().take_while(|line| !line.is_empty()) {}
                let is_first = count.fetch_add(1, Ordering::SeqCst) == 0;
                let answer = match first.split(' ').nth(1) {
                    Some("/bundle.tar") => &bundle(),
                    Some("/silent") => return drop(lines.next()),
                    Some("/none") => NOT_FOUND,
                    Some("/once") if !is_first => NOT_FOUND,
                    _ => "HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhello",
                };
                // A client that has gone hears nothing.
                let _ = (&stream).write_all(answer.as_bytes());
            });
        }
    });
    Site { address, asked }
}

pub(crate) fn with_artifact(mut job: Job, source: &str, destination: &str) -> Arc<Job> {
    job.task_groups[0].tasks[0].artifacts.push(Artifact {
        source: source.to_owned(),
        destination: destination.to_owned(),
        mode: "any".into(),
        ..Artifact::default()
    });
    Arc::new(job)
}

fn fetched() {
    block_on(async {
        let (host, site) = (Host::new(), site());
        let client = host.client().await;
        let alloc = id();
        let script = "cat $NOMAD_TASK_DIR/in/x $NOMAD_ALLOC_DIR/data/y; test -e local/again || { touch local/again; exit 1; }";
        let mut job = shell("batch", 1, script);
        job.task_groups[0].restart.as_mut().expect("policy").delay = model::Nanos::ZERO;
        let job = with_artifact(
            job,
            &format!("http://{}/${{NOMAD_TASK_NAME}}?filename=x", site.address),
            "local/in",
        );
        let job =
            with_artifact(Job::clone(&job), &format!("http://{}/y", site.address), "${NOMAD_ALLOC_DIR}/data");
        host.servers.assign(&job, &[alloc]);
        let events = host.reach(alloc, ClientStatus::Complete).await;
        assert_eq!(text(&client, alloc, "alloc/logs/web.stdout.0"), "hello".repeat(4));
        assert_eq!(site.asked.load(Ordering::SeqCst), 2, "{events}");
        assert_eq!(events.matches("DownloadingArtifacts").count(), 1, "{events}");
        let downloads = host.path(alloc, &format!("../.{alloc}.downloads"));
        assert_eq!(std::fs::read_dir(downloads).expect("directory").count(), 0);
    });
}

fn failing() {
    block_on(async {
        let (host, site) = (Host::new(), site());
        let _client = host.client().await;
        let (missing, outside) = (id(), id());
        let mut job = shell("batch", 1, "true");
        job.task_groups[0].restart.as_mut().expect("policy").delay = model::Nanos::ZERO;
        let source = format!("http://user:secret@{}/none", site.address);
        host.servers.assign(&with_artifact(job.clone(), &source, "local/"), &[missing]);
        let events = host.reach(missing, ClientStatus::Failed).await;
        let said = format!(
            "failed to download artifact \\\"http://{}/none\\\": bad response code: 404",
            site.address
        );
        assert_eq!(events.matches(&said).count(), 2, "{events}");
        host.servers.assign(&with_artifact(job, &source, "../../${NOMAD_TASK_NAME}"), &[outside]);
        let events = host.reach(outside, ClientStatus::Failed).await;
        assert!(events.contains("leads out of the allocation's directory"), "{events}");
        assert_eq!(events.matches("ArtifactFailure").count(), 1, "{events}");
        assert_eq!(site.asked.load(Ordering::SeqCst), 2);
    });
}

fn stopped() {
    block_on(async {
        let (host, site) = (Host::new(), site());
        let _client = host.client().await;
        let alloc = id();
        let job =
            with_artifact(shell("batch", 1, "true"), &format!("http://{}/silent", site.address), "local/");
        host.servers.assign(&job, &[alloc]);
        eventually(|| site.asked.load(Ordering::SeqCst) == 1, || "not asked".to_owned()).await;
        let start = Instant::now();
        host.servers.change(alloc, |assignment, _| assignment.desired = model::DesiredStatus::Stop);
        host.reach(alloc, ClientStatus::Complete).await;
        assert!(start.elapsed() < Duration::from_secs(10), "{:?}", start.elapsed());
    });
}
