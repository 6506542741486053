//! Successful fetches and their results.

use std::io::Write;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::process::Command;

use artifact::{Artifact, Mode, Owner};

use crate::host::{Host, block_on, tree};
use crate::site::{Page, Site};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("archives_of_every_kind_are_unpacked", archives),
    ("addresses_choose_names_parts_and_modes", addresses),
    ("paths_and_queries_are_sent_encoded", escapes),
    ("a_content_encoding_is_undone", content_encoding),
    ("passwords_in_addresses_are_decoded_and_stay_with_their_host", passwords),
    ("downloads_are_checked_against_their_checksum", checksums),
    ("objects_and_prefixes_of_s3_are_fetched_with_signed_requests", s3),
    ("what_is_fetched_belongs_to_the_agent", owners),
];

pub(crate) const AS_ROOT: &[(&str, fn())] = &[
    ("what_is_fetched_can_belong_to_the_task", task_owner),
    ("artifacts_reach_the_file_system_of_the_secrets", into_secrets),
];

pub(crate) const WITH_GIT: &[(&str, fn())] = &[("a_repository_is_cloned_at_its_ref", git)];

const MODIFIED: u32 = 1_600_000_000;

/// An archive of `a` and `dir/b`, which says where it comes from.
pub(crate) fn tar(text: &str) -> Vec<u8> {
    let mut builder = tar::Builder::new(Vec::new());
    for (path, mode) in [("a", 0o6755), ("dir/b", 0o600)] {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        header.set_mode(mode);
        header.set_mtime(MODIFIED.into());
        builder.append_data(&mut header, path, text.as_bytes()).expect("entry");
    }
    let mut link = tar::Header::new_gnu();
    link.set_entry_type(tar::EntryType::Link);
    link.set_size(0);
    link.set_mode(0o644);
    builder.append_link(&mut link, "dir/hard", "a").expect("link");
    link.set_entry_type(tar::EntryType::Symlink);
    builder.append_link(&mut link, "dir/soft", "../a").expect("link");
    builder.into_inner().expect("archive")
}

pub(crate) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    encoder.write_all(bytes).expect("packed");
    encoder.finish().expect("packed")
}

fn zip() -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(std::io::Cursor::new(Vec::new()));
    for name in ["a", "dir/b"] {
        zip.start_file(name, zip::write::SimpleFileOptions::default()).expect("entry");
        zip.write_all(b"zip").expect("entry");
    }
    zip.finish().expect("archive").into_inner()
}

fn archives() {
    let mut bz2 = bzip2::write::BzEncoder::new(Vec::new(), bzip2::Compression::default());
    bz2.write_all(&tar("bz2")).expect("packed");
    let zst = ruzstd::encoding::compress_to_vec(&*tar("zst"), ruzstd::encoding::CompressionLevel::Fastest);
    let xz = hex::decode(XZ).expect("bytes");
    let site = Site::new(
        vec![
            ("/x.tar", Page::Bytes(tar("tar"))),
            ("/x.tgz", Page::Bytes(gzip(&tar("gz")))),
            ("/x.tar.bz2", Page::Bytes(bz2.finish().expect("packed"))),
            ("/x.tzst", Page::Bytes(zst)),
            ("/x.zip", Page::Bytes(zip())),
            ("/x.xz", Page::Bytes(xz)),
            ("/x.gz", Page::Bytes(gzip(b"one"))),
        ],
        None,
    );
    let at = |path: &str| format!("http://{}/{path}", site.address);
    for (path, text) in [("x.tar", "tar"), ("x.tgz", "gz"), ("x.tar.bz2", "bz2"), ("x.tzst", "zst")] {
        let expected = format!("a={text} dir/b={text} dir/hard={text} dir/soft -> ../a");
        assert_eq!(Host::new().fetch(&at(path)), expected);
    }
    assert_eq!(Host::new().fetch(&at("x.zip")), "a=zip dir/b=zip");
    let host = Host::new();
    assert_eq!(host.fetch_as(&at("x.gz"), Mode::File, "web/local/in/y", &[]), "in/y=one");
    assert_eq!(host.fetch_as(&at("x.xz"), Mode::File, "web/local/z", &[]), "in/y=one z=hello");
    let text = host.fetch(&at("x.gz"));
    assert!(text.starts_with("never: a file packed by gzip is not a directory"), "{text}");
    let mode = std::fs::metadata(host.local().join("in/y")).expect("file").mode() & 0o7777;
    assert_eq!(mode, 0o644);
}

/// `hello` and the end of its line, by xz.
const XZ: &str = "fd377a585a000004e6d6b4460200210116000000742fe5a301000568656c6c6f0a000000a56097f194f6fde000011e06c12fa41d1fb6f37d010000000004595a";

fn addresses() {
    let site = Site::new(
        vec![
            ("/x.tar.gz", Page::Bytes(gzip(&tar("t")))),
            ("/x.zip", Page::Bytes(zip())),
            ("/plain", Page::Bytes(b"p".to_vec())),
            ("/moved", Page::Moved("/plain".to_owned())),
            ("/round", Page::Moved("/round".to_owned())),
        ],
        None,
    );
    let at = |path: &str| format!("http://{}/{path}", site.address);
    assert_eq!(Host::new().fetch(&at("plain")), "plain=p");
    assert_eq!(Host::new().fetch(&at("moved?filename=new")), "new=p");
    assert_eq!(Host::new().fetch_as(&at("plain"), Mode::File, "web/local/to/n", &[]), "to/n=p");
    assert_eq!(Host::new().fetch(&at("x.zip//d*")), "b=zip");
    let torn = Host::new().fetch(&at("x.tar.gz//dir"));
    assert!(torn.ends_with(" soft="), "the target of the link was left behind: {torn}");
    assert_eq!(
        Host::new().fetch(&at("plain?archive=tar")),
        "again: cannot read the archive: failed to read entire block"
    );
    assert_eq!(Host::new().fetch(&at("none")), "again: bad response code: 404");
    assert!(Host::new().fetch(&at("round")).starts_with("again: too many redirects"));
    assert!(
        Host::new().fetch_as(&at("plain"), Mode::Dir, "web/local", &[]).starts_with("never: http delivers")
    );
    assert!(site.asked.lock().iter().all(|head| head.contains("\nx-test: sí")));
}

fn escapes() {
    let signed = "/get?disposition=attachment%3B%20name%3Da%2Fb";
    let pages = ["/my%20file", "/%C3%BC", "/a%2Fb", signed].map(|path| (path, Page::Bytes(b"p".to_vec())));
    let site = Site::new(pages.into(), None);

    for (path, expected) in [("/my file", "my file=p"), ("/ü", "ü=p"), ("/a%2Fb", "b=p"), (signed, "get=p")]
    {
        assert_eq!(Host::new().fetch(&format!("http://{}{path}", site.address)), expected);
    }
}

fn content_encoding() {
    let pages = vec![
        ("/text", Page::Encoded(gzip(b"plain"))),
        ("/once.gz", Page::Encoded(gzip(b"plain"))),
        ("/twice.gz", Page::Encoded(gzip(&gzip(b"plain")))),
        ("/large", Page::Encoded(gzip(&[0; 2_000]))),
    ];
    let site = Site::new(pages, None);
    let mut host = Host::new();
    host.getter.limits.download_bytes = 1_000;
    let fetch = |path: &str| {
        host.fetch_as(&format!("http://{}/{path}", site.address), Mode::File, "web/local/f", &[])
    };

    assert_eq!(["text", "once.gz", "twice.gz"].map(fetch), ["f=plain"; 3]);
    assert_eq!(fetch("large"), "never: more than 1000 bytes to download");
}

fn passwords() {
    let other = Site::new(vec![("/there", Page::Bytes(b"p".to_vec()))], None);
    let moved =
        Page::Moved(format!("http://localhost:{}/there", other.address.rsplit_once(':').expect("port").1));
    let other_port = Page::Moved(format!("http://{}/there", other.address));
    let pages = vec![("/plain", Page::Bytes(b"p".to_vec())), ("/moved", moved), ("/port", other_port)];
    let site = Site::new(pages, None);
    let at = |user: &str, path: &str| Host::new().fetch(&format!("http://{user}@{}/{path}", site.address));
    assert_eq!(at("me:p%40s%3As%21", "plain"), "plain=p");
    assert_eq!(at("me", "moved"), "moved=p");
    assert_eq!(at("me", "port"), "port=p");
    let asked = |site: &Site| site.asked.lock().join("\n\n");
    // `me:p@s:s!` and `me:`, in lower case as the log has them.
    for basic in ["bwu6cebzonmh", "bwu6"] {
        assert!(asked(&site).contains(&format!("authorization: basic {basic}\n")), "{}", asked(&site));
    }
    assert!(!asked(&other).contains("authorization"), "{}", asked(&other));
}

fn checksums() {
    let sum = "148de9c5a7a44d19e56cd9ae1a554bf67847afb0c58f6e12fa29ac7ddfca9940";
    let list = format!("{sum}  other\n{sum}  plain\n");
    let site = Site::new(
        vec![("/plain", Page::Bytes(b"p".to_vec())), ("/sums", Page::Bytes(list.into_bytes()))],
        None,
    );
    let at = format!("http://{}/plain", site.address);
    let with = |sum: &str| Host::new().fetch_as(&at, Mode::Any, "web/local", &[("checksum", sum)]);
    assert_eq!(with(&format!("sha256:{sum}")), "plain=p");
    assert_eq!(with(&format!("file:http://{}/sums", site.address)), "plain=p");
    let other = with(&format!("md5:{}", "0".repeat(32)));
    assert!(other.starts_with("again: checksums did not match: expected 0000"), "{other}");
    assert!(with("md5:00").starts_with("never: checksum"));
}

pub(crate) fn git() {
    let dir = tempfile::tempdir().expect("directory");
    let script = "git init -q -b main r && cd r && git config user.email a@b && git config user.name n &&
        mkdir d && echo one > d/f && git add . && git commit -qm 1 && git tag v1 &&
        echo two > d/f && git commit -qam 2 && git update-ref refs/pull/1/head v1 && git update-server-info";
    let made =
        Command::new("sh").args(["-c", script]).current_dir(dir.path()).env("HOME", dir.path()).status();
    assert!(made.expect("git").success());
    let site = Site::new(Vec::new(), Some(dir.path().join("r")));
    let at = |rest: &str| format!("git::http://{}/files/.git{rest}", site.address);
    assert_eq!(Host::new().fetch(&at("")), "d/f=two");
    assert_eq!(Host::new().fetch(&at("//d?ref=v1")), "f=one");
    assert_eq!(Host::new().fetch(&at("?ref=refs/pull/1/head")), "d/f=one");
    let missing = Host::new().fetch(&at("?ref=v9"));
    assert!(missing.starts_with("again: git failed: ") && missing.contains("v9"), "{missing}");
    assert!(Host::new().fetch(&at("?ref=--upload-pack=x")).starts_with("never: ref"));
    assert!(
        Host::new().fetch("git::file:///tmp/r").starts_with("again: git failed: fatal: transport 'file'")
    );
}

fn s3() {
    let list = "<R><Key>dir/a</Key><Key>dir/in/b</Key></R>";
    let pages = vec![
        ("/b/dir/a", Page::Bytes(b"1".to_vec())),
        ("/b/dir/in/b", Page::Bytes(b"2".to_vec())),
        ("/b/secret", Page::Forbidden),
        ("/b?list-type=2&prefix=dir%2F", Page::Bytes(list.into())),
    ];
    let site = Site::new(pages, None);
    let keys = [("aws_access_key_id", "K"), ("aws_access_key_secret", "S"), ("region", "r")];
    let get = |path: &str| {
        Host::new().fetch_as(&format!("s3::http://{}/{path}", site.address), Mode::Any, "web/local", &keys)
    };
    let refused = Host::new().fetch(&format!("s3::http://{}/b/secret", site.address));
    assert!(refused.contains("403: the request was not signed. Give aws_access_key_id"), "{refused}");
    site.asked.lock().clear();
    assert_eq!(get("b/dir/a"), "a=1");
    assert_eq!(get("b/dir"), "a=1 in/b=2");
    let asked = site.asked.lock().join("\n\n");
    assert!(asked.split("\n\n").all(|head| head.contains("credential=k/")), "{asked}");
}

fn owners() {
    let site = Site::new(vec![("/x.tar", Page::Bytes(tar("t")))], None);
    let host = Host::new();
    let get = || {
        let source = format!("http://{}/x.tar", site.address);
        block_on(host.start(Artifact { source, ..Artifact::default() }, "web/local", None)).expect("fetched");
    };
    let us = rustix::process::getuid().as_raw();
    get();
    let found = |path: &str| {
        let found = std::fs::symlink_metadata(host.dir.path().join("alloc/web").join(path)).expect(path);
        (found.uid(), found.mode() & 0o7777)
    };
    assert_eq!(found("local/a"), (us, 0o755), "no setuid bit");
    assert_eq!(found("local/dir/b"), (us, 0o600));
    assert_eq!(host.local().join("a").metadata().expect("file").mtime(), i64::from(MODIFIED));
    // Again, over what is there.
    std::fs::set_permissions(host.local().join("dir"), PermissionsExt::from_mode(0o700)).expect("mode");
    get();
    assert_eq!(found("local/dir"), (us, 0o700), "stays private");
    assert!(tree(&host.local()).starts_with("a=t"));
}

fn task_owner() {
    let site = Site::new(vec![("/x.tar", Page::Bytes(tar("t")))], None);
    let host = Host::new();
    let artifact = Artifact { source: format!("http://{}/x.tar", site.address), ..Artifact::default() };
    block_on(host.start(artifact, "web/own", Some(Owner { uid: 1_234, gid: 1_234 }))).expect("fetched");

    for path in ["own", "own/dir", "own/dir/soft"] {
        let metadata = std::fs::symlink_metadata(host.dir.path().join("alloc/web").join(path)).expect(path);
        assert_eq!(metadata.uid(), 1_234, "{path}");
    }
}

fn into_secrets() {
    let site = Site::new(
        vec![("/x.tar", Page::Bytes(tar("t"))), ("/large", Page::Bytes(vec![b'x'; 2 << 20]))],
        None,
    );
    let host = Host::new();
    let secrets = host.dir.path().join("alloc/web/secrets");
    sandbox::secrets::create(&secrets, 1).expect("tmpfs");

    let fetch =
        |path: &str| host.fetch_as(&format!("http://{}/{path}", site.address), Mode::Any, "web/secrets", &[]);
    let errors = ["x.tar", "x.tar", "large"].map(fetch);
    let files = tree(&secrets);
    let copied = secrets.join("a").metadata();
    sandbox::secrets::remove(&secrets).expect("unmounted");

    assert_eq!(copied.expect("file").mtime(), i64::from(MODIFIED));
    assert_eq!(errors, ["", "", "again: cannot place large"]);
    assert_eq!(files, "a=t dir/b=t dir/hard=t dir/soft -> ../a");
}
