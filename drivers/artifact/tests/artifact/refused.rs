//! Refused fetches, which stop in time.

use std::time::{Duration, Instant};

use artifact::{Artifact, Mode};

use crate::fetched::{gzip, tar};
use crate::host::{Host, block_on, tree};
use crate::site::{Page, Site};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("downloads_and_archives_stop_at_their_budget", budgets),
    ("a_download_that_nobody_waits_for_ends", abandoned),
    ("links_and_devices_of_an_archive_lead_nowhere", links),
    ("outward_links_become_empty_files", outward_links),
];

pub(crate) const WITH_LANDLOCK: &[(&str, fn())] =
    &[("files_of_the_host_are_read_only_where_the_operator_says", host_files)];

fn budgets() {
    let bomb = gzip(&{
        let mut builder = tar::Builder::new(Vec::new());
        let mut header = tar::Header::new_gnu();
        header.set_size(200 << 20);
        builder
            .append_data(&mut header, "zeros", std::io::Read::take(std::io::repeat(0), 200 << 20))
            .expect("entry");
        builder.into_inner().expect("archive")
    });
    let many = {
        let mut builder = tar::Builder::new(Vec::new());
        let mut header = tar::Header::new_gnu();
        header.set_size(0);
        for at in 0..50 {
            builder.append_data(&mut header, format!("f{at}"), std::io::empty()).expect("entry");
        }
        builder.into_inner().expect("archive")
    };
    let site = Site::new(
        vec![
            ("/endless", Page::Endless),
            ("/silent", Page::Silent),
            ("/bomb.tgz", Page::Bytes(bomb)),
            ("/many.tar", Page::Bytes(many)),
        ],
        None,
    );
    let mut host = Host::new();
    host.getter.limits.download_bytes = 10 << 20;
    host.getter.limits.unpacked_bytes = 1 << 20;
    host.getter.limits.unpacked_files = 20;
    let get = |host: &Host, path: &str| host.fetch(&format!("http://{}/{path}", site.address));
    assert_eq!(get(&host, "endless"), "never: more than 10485760 bytes to download");
    assert_eq!(get(&host, "bomb.tgz"), "never: more than 1048576 bytes in the archive");
    assert_eq!(get(&host, "many.tar"), "never: more than 20 files in the archive");
    host.getter.limits.http_timeout = Duration::from_millis(300);
    let start = Instant::now();
    let late = get(&host, "silent");
    assert!(late.starts_with("again: "), "{late}");
    assert!(start.elapsed() < Duration::from_secs(20), "{:?}", start.elapsed());
    assert_eq!(tree(&host.local()), "", "nothing of it is left");
}

fn host_files() {
    let mut host = Host::new();
    let outside = tempfile::tempdir().expect("directory");
    let file = outside.path().join("x.tar");
    std::fs::write(&file, tar("t")).expect("file");
    let open = std::os::unix::fs::PermissionsExt::from_mode(0o755);
    std::fs::set_permissions(outside.path(), open).expect("mode");
    let source = format!("file://{}", file.display());
    for source in [&source, "file:///etc/shadow", "file:///proc/1/environ", "/etc/machine-id"] {
        let refused = host.fetch(source);
        assert!(refused.starts_with("never: cannot read "), "{source}: {refused}");
    }
    host.getter.extra_paths.push(outside.path().to_path_buf());
    assert!(host.fetch(&source).starts_with("a=t"));
}

fn abandoned() {
    let site = Site::new(vec![("/silent", Page::Silent)], None);
    let host = Host::new();
    let source = format!("http://{}/silent", site.address);
    let waiting = || site.asked.lock().len() == 1;
    block_on(async {
        let fetching =
            host.start(Artifact { source, mode: Mode::Any, ..Artifact::default() }, "web/local", None);
        tokio::select! {
            done = fetching => panic!("{done:?}"),
            () = until(waiting) => {}
        }
        until(|| site.asked.lock().contains(&"gone".to_owned())).await;
    });
}

async fn until(holds: impl Fn() -> bool) {
    let start = Instant::now();
    while !holds() {
        assert!(start.elapsed() < Duration::from_secs(20), "not in time");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

fn links() {
    let archive = |kind: tar::EntryType, target: &str| {
        let mut builder = tar::Builder::new(Vec::new());
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(kind);
        header.set_size(0);
        header.set_mode(0o644);
        builder.append_link(&mut header, "evil", target).expect("entry");
        Page::Bytes(builder.into_inner().expect("archive"))
    };
    let site = Site::new(
        vec![
            ("/hard.tar", archive(tar::EntryType::Link, "../../secret")),
            ("/fifo.tar", archive(tar::EntryType::Fifo, "x")),
            ("/device.tar", archive(tar::EntryType::Block, "x")),
        ],
        None,
    );
    let host = Host::new();
    for (path, expected) in [
        ("hard.tar", "never: the archive holds a path that leads out of it: \"../../secret\""),
        ("fifo.tar", "never: the archive holds a device or a pipe: \"evil\""),
        ("device.tar", "never: the archive holds a device or a pipe: \"evil\""),
    ] {
        assert_eq!(host.fetch(&format!("http://{}/{path}", site.address)), expected, "{path}");
    }
    assert_eq!(tree(&host.local()), "");
}

fn outward_links() {
    // Each link's path and target, and whether it is kept.
    let links = [
        ("app/detour", "missing/../../../other", false),
        ("app/log", "../shared/log", true),
        ("app/root", "..", true),
        ("app/up", "../../other", false),
        ("bin/alias", "env", false),
        ("bin/env", "/usr/bin/env", false),
        ("loop", "loop", false),
        ("through", "app/root/../other", false),
    ];
    let mut builder = tar::Builder::new(Vec::new());
    for (path, target, _) in links {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::Symlink);
        header.set_size(0);
        header.set_mode(0o777);
        builder.append_link(&mut header, path, target).expect("entry");
    }
    let site = Site::new(vec![("/links.tar", Page::Bytes(builder.into_inner().expect("archive")))], None);

    let expected = links.map(
        |(path, target, is_kept)| if is_kept { format!("{path} -> {target}") } else { format!("{path}=") },
    );
    assert_eq!(Host::new().fetch(&format!("http://{}/links.tar", site.address)), expected.join(" "));
}
