//! A registry in the daemon's network namespace, and what is particular to images that come from one.
//!
//! It is this binary again, with another first argument: it serves one image to those who know the password, and writes
//! a line to a file for each manifest that it hands out.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use docker::fixture::{config, layer, sha256};
use driver::{Driver, StartError};
use serde_json::{Value, json};

use crate::DAEMON;
use crate::fixture::Host;
use crate::suite::{host, on_runtime};

pub(crate) const TESTS: &[(&str, fn())] =
    &[("an_image_is_pulled_once_for_all_and_goes_when_nobody_uses_it", pulled)];

/// First argument of this binary as a registry; the second is the file to write to.
pub(crate) const MODE: &str = "registry";

const ADDRESS: &str = "127.0.0.1:5000";
pub(crate) const IMAGE: &str = "127.0.0.1:5000/app:1";
/// A name and a password whose plain base64 has a character that the one of addresses lacks.
pub(crate) const LOGIN: &str = "webbb:a?b>c~d";
const DEADLINE: Duration = Duration::from_secs(60);

/// Serves until it is killed.
pub(crate) fn serve(log: &str) {
    let layer = layer();
    let config = config(&layer, "from a registry");
    let described = |kind: &str, bytes: &[u8]| {
        let kind = format!("application/vnd.docker.{kind}");
        json!({ "mediaType": kind, "size": bytes.len(), "digest": format!("sha256:{}", sha256(bytes)) })
    };
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.docker.distribution.manifest.v2+json",
        "config": described("container.image.v1+json", &config),
        "layers": [described("image.rootfs.diff.tar.gzip", &layer)],
    });
    let manifest = manifest.to_string().into_bytes();
    let listener = TcpListener::bind(ADDRESS).expect("address");
    for stream in listener.incoming() {
        let (config, layer, manifest, log) =
            (config.clone(), layer.clone(), manifest.clone(), log.to_owned());
        std::thread::spawn(move || {
            let find = |path: &str| -> Option<Vec<u8>> {
                if path.contains("/manifests/") {
                    return Some(manifest.clone());
                }
                [&config, &layer].into_iter().find(|bytes| path.ends_with(&sha256(bytes))).cloned()
            };
            // The daemon hangs up when it has what it wants.
            let _ = answer(stream.expect("connection"), &log, find);
        });
    }
}

fn answer(mut stream: TcpStream, log: &str, find: impl Fn(&str) -> Option<Vec<u8>>) -> std::io::Result<()> {
    let mut reader = BufReader::new(stream.try_clone()?);
    // Clients try TLS first.
    if !reader.fill_buf()?.first().is_some_and(u8::is_ascii_uppercase) {
        return stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n");
    }
    loop {
        let mut lines = Vec::new();
        loop {
            let mut line = String::new();
            if reader.read_line(&mut line)? == 0 {
                return Ok(());
            }
            if line.trim().is_empty() {
                break;
            }
            lines.push(line.trim().to_owned());
        }
        let mut words = lines[0].split(' ');
        let (method, path) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
        let password = format!("Basic {}", STANDARD.encode(LOGIN));
        let known = lines.iter().any(|line| line.ends_with(&password));
        let (status, body) = match find(path) {
            _ if !known => ("401 Unauthorized\r\nWWW-Authenticate: Basic realm=\"tests\"", Vec::new()),
            Some(body) => ("200 OK", body),
            None if path == "/v2/" => ("200 OK", b"{}".to_vec()),
            None => ("404 Not Found", Vec::new()),
        };
        if known && method == "GET" && path.contains("/manifests/") {
            std::fs::OpenOptions::new().append(true).create(true).open(log)?.write_all(b"manifest\n")?;
            // Long enough for others to want it, too.
            std::thread::sleep(Duration::from_millis(500));
        }
        let kind = if path.contains("/manifests/") {
            "application/vnd.docker.distribution.manifest.v2+json"
        } else {
            "application/octet-stream"
        };
        let length = body.len();
        let digest = sha256(&body);
        write!(
            stream,
            "HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\n\
             Docker-Content-Digest: sha256:{digest}\r\n\r\n"
        )?;
        if method != "HEAD" {
            stream.write_all(&body)?;
        }
    }
}

pub(crate) struct Registry(pub(crate) Child);

impl Registry {
    fn start(log: &std::path::Path) -> Self {
        let daemon = DAEMON.lock().as_ref().expect("a daemon").pid().to_string();
        let mut command = Command::new("nsenter");
        command.args(["--target", &daemon, "--net"]).arg(std::env::current_exe().expect("own binary"));
        Self(command.arg(MODE).arg(log).spawn().expect("nsenter"))
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn task(host: &Host, more: Value) -> driver::TaskConfig {
    let Value::Object(more) = more else { panic!("a block") };
    let mut task = host.config(json!({ "image": IMAGE, "command": "sh", "args": ["-c", "echo $FROM"] }));
    task.config.extend(more);
    task
}

fn pulled() {
    let host = host();
    let log = host.dir.path().join("manifests");
    let _registry = Registry::start(&log);
    let file = host.dir.path().join("auth.json");
    let auth = json!({ "auths": { "127.0.0.1:5000": { "auth": STANDARD.encode(LOGIN) } } });
    std::fs::write(&file, auth.to_string()).expect("file");
    let settings = json!({ "auth": { "config": file }, "gc": { "image_delay": "10ms" } });
    let driver = host.driver_with(settings);
    on_runtime(async {
        let wrong = json!({ "auth": [{ "username": "web", "password": "wrong" }] });
        let start = Instant::now();
        loop {
            // Not listening yet is another error.
            match driver.start(task(&host, wrong.clone())).await {
                Err(StartError::Recoverable(text) | StartError::Fatal(text)) => {
                    assert!(text.starts_with(&format!("failed to pull {IMAGE}: ")), "{text}");
                    if !text.contains("refused") {
                        break;
                    }
                }
                other => panic!("{other:?}"),
            }
            assert!(start.elapsed() < DEADLINE, "no registry");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        let tasks = [(); 4].map(|()| task(&host, json!({})));
        let started = futures::future::join_all(tasks.iter().map(|task| driver.start(task.clone()))).await;
        for (task, started) in tasks.iter().zip(started) {
            let handle = started.unwrap_or_else(|error| panic!("{error:?}"));
            assert!(driver.wait(&handle.id).await.expect("exit").is_success());
            let text = std::fs::read_to_string(task.logs.dir.join("web 1.stdout.0")).expect("log");
            assert_eq!(text, "from a registry\n");
        }
        assert_eq!(std::fs::read_to_string(&log).expect("log"), "manifest\n");
        for task in &tasks {
            assert!(host.images().contains(IMAGE));
            driver.destroy(&task.id).await.expect("destroy");
        }
        await_removal(&host).await;

        // One image under two tags, whose agent ends within the delay.
        let earlier = host.driver_with(json!({ "auth": { "config": file }, "gc": { "image_delay": "1h" } }));
        for image in [IMAGE, "127.0.0.1:5000/app:main"] {
            let task = task(&host, json!({ "image": image }));
            let observed = parking_lot::Mutex::new(String::new());
            earlier.start_observed(task.clone(), &|pull| *observed.lock() = pull.image).await.expect("start");
            assert_eq!(observed.into_inner(), image);
            earlier.destroy(&task.id).await.expect("destroy");
        }
        drop(earlier);

        let restarted = host.driver_with(json!({ "gc": { "image_delay": "10ms" } }));
        restarted.fingerprint().await;
        await_removal(&host).await;
    });
}

async fn await_removal(host: &Host) {
    let start = Instant::now();
    while host.images().contains("127.0.0.1:5000/app") {
        assert!(start.elapsed() < DEADLINE, "the image stays");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
