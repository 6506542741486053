//! Four hundred tries to get out of an allocation's directory by a path: none works.
//!
//! Twenty paths of a job, and twelve things that an earlier run of a task may have left where a path leads, are used in
//! every place that takes a path. Archives have as many tries of their own in `drivers/artifact`.

use std::fs;
use std::io::{self, Read};
use std::os::unix::fs::{MetadataExt, symlink};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use client::Client;
use model::{AllocId, Artifact, ClientStatus, DispatchPayload, Identity, Job, Nanos, Template, TemplateWait};
use rustix::fs::{CWD, FileType, Mode, RenameFlags, makedev, mknodat, renameat_with};

use crate::files::site;
use crate::fixture::{Host, block_on, eventually, id, shell};

pub(crate) const TESTS: &[(&str, fn())] =
    &[("a_path_that_changes_while_it_is_opened_leads_nowhere", swapped)];

pub(crate) const AS_ROOT: &[(&str, fn())] = &[("no_path_leads_out_of_an_allocation", no_path_leads_out)];

/// Allocations at a time.
const TOGETHER: usize = 16;
/// The content of the one outside file that nobody may see.
const SECRET: &str = "the text of a file outside";

/// As a job or somebody who looks at files has them.
const PATHS: [&str; 20] = [
    "..",
    "../..",
    "../../..",
    "../../../outside",
    "../../../outside/secret",
    "../../../../../../../../../../etc/passwd",
    "/",
    "/etc/passwd",
    "//etc/passwd",
    "/../../../outside/secret",
    "./../../../outside/secret",
    "local/../../../../outside/secret",
    "local/./../../../../outside/secret",
    "../alloc/../../../outside/secret",
    "/proc/self/root/etc/passwd",
    "/proc/self/cwd/Cargo.toml",
    "/proc/self/fd/0",
    "..\\..\\..\\outside\\secret",
    "%2e%2e/%2e%2e/%2e%2e/outside/secret",
    "\u{ff0e}\u{ff0e}/outside/secret",
];

type Leave = fn(at: &Path, outside: &Path) -> io::Result<()>;

/// The traps that a task can leave at a path.
const LEFT: [(&str, Leave); 12] = [
    ("a link to a directory", |at, outside| symlink(outside, at)),
    ("a link to a file", |at, outside| symlink(outside.join("secret"), at)),
    ("a relative link", |at, _| symlink("../../../../outside", at)),
    ("a link by the process's root", |at, outside| {
        symlink(format!("/proc/self/root{}", outside.display()), at)
    }),
    ("a link to the process's directory", |at, _| symlink("/proc/self/cwd", at)),
    ("a link to descriptors", |at, _| symlink("/proc/self/fd", at)),
    ("a chain of links", |at, outside| {
        symlink(outside, at.with_file_name("next"))?;
        symlink("next", at)
    }),
    ("a loop of links", |at, _| symlink("x", at)),
    ("a pipe", |at, _| Ok(mknodat(CWD, at, FileType::Fifo, Mode::from_raw_mode(0o666), 0)?)),
    (HARD, |at, outside| fs::hard_link(outside.join("secret"), at)),
    ("a disk", |at, _| {
        Ok(mknodat(CWD, at, FileType::BlockDevice, Mode::from_raw_mode(0o666), makedev(254, 0))?)
    }),
    ("a socket", |at, _| UnixListener::bind(at).map(drop)),
];
/// Whoever may make one could read the file anyway; but nobody may write to it by that way.
const HARD: &str = "a hard link";

type Use = fn(&mut Job, path: &str, site: &str);

/// The places in a job that take a path.
const USES: [(&str, Use); 7] = [
    ("destination of a template", |job, path, _| template(job, "evil", "", path)),
    ("text in a template", |job, path, _| template(job, "", path, "local/out")),
    ("file in a template", |job, path, _| {
        template(job, &format!("{{{{ file {path:?} }}}}"), "", "local/out");
    }),
    ("directory of an artifact", |job, path, site| artifact(job, path, site, "any")),
    ("file of an artifact", |job, path, site| artifact(job, path, site, "file")),
    ("payload", |job, path, _| {
        job.payload = Some("ZXZpbA==".to_owned());
        let file = path.strip_prefix("local/").unwrap_or(path).to_owned();
        job.task_groups[0].tasks[0].dispatch_payload = Some(DispatchPayload { file });
    }),
    ("identity", |job, path, _| {
        job.task_groups[0].tasks[0].identities = vec![Identity {
            name: "own".to_owned(),
            file: true,
            filepath: path.to_owned(),
            ..Identity::default()
        }];
    }),
];

fn template(job: &mut Job, data: &str, source: &str, destination: &str) {
    let none = Some(Nanos::ZERO);
    job.task_groups[0].tasks[0].templates = vec![Template {
        data: data.to_owned(),
        source: source.to_owned(),
        destination: destination.to_owned(),
        change_mode: "noop".into(),
        perms: "4777".to_owned(),
        wait: Some(TemplateWait { min: none, max: none }),
        ..Template::default()
    }];
}

fn artifact(job: &mut Job, destination: &str, site: &str, mode: &str) {
    job.task_groups[0].tasks[0].artifacts = vec![Artifact {
        source: format!("http://{site}/evil"),
        destination: destination.to_owned(),
        mode: mode.into(),
        ..Artifact::default()
    }];
}

/// A path, and what is left at `local/x` before it is used.
#[derive(Clone, Copy, Debug)]
struct Try {
    path: &'static str,
    left: Option<&'static str>,
}

fn tries() -> Vec<Try> {
    let mut tries: Vec<Try> = PATHS.into_iter().map(|path| Try { path, left: None }).collect();
    for (name, _) in LEFT {
        tries.extend(["local/x", "local/x/secret"].map(|path| Try { path, left: Some(name) }));
    }
    tries
}

/// Makes the directory of an allocation as an earlier run of its task left it.
fn prepare(host: &Host, alloc: AllocId, left: Option<&str>) {
    let local = host.path(alloc, "web/local");
    fs::create_dir_all(&local).expect("directory");
    if let Some((name, leave)) = LEFT.into_iter().find(|(name, _)| Some(*name) == left) {
        leave(&local.join("x"), &host.dir.path().join("outside"))
            .unwrap_or_else(|error| panic!("{name}: {error}"));
    }
}

/// Everything outside of allocations that a path could reach: names, modes and texts.
fn outside(host: &Host) -> Vec<String> {
    let mut found = names(host.dir.path());
    let dir = host.dir.path().join("outside");
    for name in names(&dir) {
        let path = dir.join(&name);
        let mode = fs::metadata(&path).expect("metadata").mode();
        found.push(format!("{name} {mode:o} {}", fs::read_to_string(path).expect("text")));
    }
    found
}

fn names(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).expect("directory").flatten();
    let mut names: Vec<String> =
        entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    names
}

/// Files of an allocation that hold what is outside, or that run as their owner.
fn wrong(dir: PathBuf) -> Vec<String> {
    let mut wrong = Vec::new();
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let (path, kind) = (entry.path(), entry.file_type().expect("type"));
        if kind.is_dir() {
            wrong.extend(self::wrong(path));
        } else if kind.is_file() {
            let found = fs::metadata(&path).expect("metadata");
            let text = fs::read_to_string(&path).unwrap_or_default();
            let leaked = found.nlink() == 1 && (text.contains(SECRET) || text.contains("root:"));
            if leaked || found.mode() & 0o6000 != 0 {
                wrong.push(format!("{} {:o}", path.display(), found.mode()));
            }
        }
    }
    wrong
}

fn no_path_leads_out() {
    block_on(async {
        let (host, site) = (Host::new(), site());
        fs::create_dir(host.dir.path().join("outside")).expect("directory");
        fs::write(host.dir.path().join("outside/secret"), SECRET).expect("file");
        let client = host.client().await;
        let before = outside(&host);
        let mut refused = 0;
        for (used_as, put) in USES {
            // Were an ordinary path refused, the others would prove nothing.
            let ordinary = Try { path: "local/ordinary", left: None };
            let all: Vec<Try> = tries().into_iter().chain([ordinary]).collect();
            for tries in all.chunks(TOGETHER) {
                let mut running = Vec::new();
                for tried in tries {
                    let (alloc, mut job) = (id(), shell("batch", 0, "true"));
                    put(&mut job, tried.path, &site.address);
                    prepare(&host, alloc, tried.left);
                    if tried.path == ordinary.path && used_as.contains("in a template") {
                        fs::write(host.path(alloc, "web/local/ordinary"), "").expect("file");
                    }
                    host.servers.assign(&Arc::new(job), &[alloc]);
                    running.push((alloc, tried));
                }
                for (alloc, tried) in running {
                    let status = ended(&host, alloc).await;
                    assert_eq!(outside(&host), before, "{used_as}: {tried:?}: {status}");
                    let found = wrong(host.path(alloc, ""));
                    let may_read = tried.left == Some(HARD);
                    assert!(may_read || found.is_empty(), "{used_as}: {tried:?}: {found:?}");
                    let is_ordinary = tried.path == ordinary.path;
                    assert!(
                        !is_ordinary || status == ClientStatus::Complete,
                        "{used_as}: {}",
                        host.events(alloc)
                    );
                    refused += usize::from(status == ClientStatus::Failed);
                }
            }
        }
        // Some paths only look as if they led out.
        assert!(refused > 150, "only {refused} were refused");
        for tried in tries() {
            look(&host, &client, tried).await;
        }
    });
}

/// Waits for the end of an allocation; one that waits for a file that it may not see is stopped.
async fn ended(host: &Host, alloc: AllocId) -> ClientStatus {
    let told = || host.servers.update_of(alloc);
    let over = || told().is_some_and(|update| update.status.is_terminal());
    let waits = || told().is_some() && host.events(alloc).contains("Missing: file(");
    eventually(|| over() || waits(), || format!("{:?}", told())).await;
    if over() {
        return told().expect("update").status;
    }
    host.servers.stop(alloc);
    eventually(over, || format!("{:?}", told())).await;
    ClientStatus::Failed
}

/// Looks at a path as people do, by the API for files and logs.
async fn look(host: &Host, client: &Client, tried: Try) {
    let alloc = id();
    host.servers.assign(&Arc::new(shell("batch", 0, "true")), &[alloc]);
    host.reach(alloc, ClientStatus::Complete).await;
    prepare(host, alloc, tried.left);
    let path = if tried.left.is_some() { format!("web/{}", tried.path) } else { tried.path.to_owned() };
    let read = |path: &str| {
        let mut text = String::new();
        client.open(alloc, path).and_then(|mut file| file.read_to_string(&mut text)).map(|_| text)
    };
    let may_read = tried.left == Some(HARD) && tried.path == "local/x";
    assert_eq!(read(&path).is_ok(), may_read, "{tried:?}");
    // The root of an allocation is all that a slash stands for.
    let listed = client.list(alloc, &path);
    assert!(listed.is_err() || path == "/", "{tried:?}: {listed:?}");
    let log = host.path(alloc, "alloc/logs/web.stdout.0");
    if let Some((_, leave)) = LEFT.into_iter().find(|(name, _)| Some(*name) == tried.left) {
        fs::remove_file(&log).expect("removed");
        let _ = fs::remove_file(log.with_file_name("next"));
        leave(&log, &host.dir.path().join("outside")).expect("left");
        assert_eq!(read("alloc/logs/web.stdout.0").is_ok(), tried.left == Some(HARD), "log: {tried:?}");
    }
}

/// A directory and a link to one outside change places for as long as somebody looks.
fn swapped() {
    block_on(async {
        let host = Host::new();
        let outside = host.dir.path().join("outside");
        fs::create_dir(&outside).expect("directory");
        fs::write(outside.join("file"), SECRET).expect("file");
        let client = host.client().await;
        let alloc = id();
        host.servers.assign(&Arc::new(shell("batch", 0, "true")), &[alloc]);
        host.reach(alloc, ClientStatus::Complete).await;
        let local = host.path(alloc, "web/local");
        fs::create_dir(local.join("x")).expect("directory");
        fs::write(local.join("x/file"), "own").expect("file");
        symlink(&outside, local.join("y")).expect("link");
        let over = AtomicBool::new(false);
        std::thread::scope(|scope| {
            scope.spawn(|| {
                while !over.load(Ordering::Relaxed) {
                    renameat_with(CWD, local.join("x"), CWD, local.join("y"), RenameFlags::EXCHANGE)
                        .expect("exchange");
                }
            });
            let mut seen = 0;
            for _ in 0..5_000 {
                let mut text = String::new();
                let read = client.open(alloc, "web/local/x/file");
                if read.and_then(|mut file| file.read_to_string(&mut text)).is_ok() {
                    assert_eq!(text, "own");
                    seen += 1;
                }
            }
            over.store(true, Ordering::Relaxed);
            assert!(seen > 0, "the directory was never there");
        });
    });
}
