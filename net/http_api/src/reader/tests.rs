//! Streams of files in a directory that is written to meanwhile.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::body::BodyDataStream;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use model::{AllocId, DynamicVolume, NodeId, Timestamp};

use super::{Follow, Position, Source, stream};
use crate::cluster::{FileInfo, LocalClient, NodeMetadata};
use crate::routes::MadeVolume;
use crate::stats::{AllocStatistics, CheckStatus, HostStatistics};
use crate::{ApiError, TaskCommand};

const PATIENCE: Duration = Duration::from_secs(30);

/// A client that has nothing but files.
struct Files(PathBuf);

impl Files {
    fn info(&self, path: &Path) -> io::Result<FileInfo> {
        let found = fs::metadata(path)?;
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let (is_dir, size) = (found.is_dir(), found.len());
        Ok(FileInfo { name, is_dir, size, mode: String::new(), modified: Timestamp(0) })
    }
}

impl LocalClient for Files {
    fn node(&self) -> NodeId {
        unreachable!("only files are asked for")
    }

    fn usage(&self, _: &model::UsageOf, _: Timestamp) -> Vec<model::UsageSeries> {
        unreachable!("only files are asked for")
    }

    fn knows(&self, _: AllocId) -> bool {
        unreachable!("only files are asked for")
    }

    fn is_running(&self, _: AllocId, _: &str) -> Option<bool> {
        Some(!self.0.join("ended").exists())
    }

    fn list(&self, _: AllocId, path: &str) -> io::Result<Vec<FileInfo>> {
        fs::read_dir(self.0.join(path))?.map(|entry| self.info(&entry?.path())).collect()
    }

    fn stat(&self, _: AllocId, path: &str) -> io::Result<FileInfo> {
        self.info(&self.0.join(path))
    }

    fn open(&self, _: AllocId, path: &str) -> io::Result<File> {
        let path = self.0.join(path);
        if path.is_symlink() {
            return Err(io::Error::other("links are not followed"));
        }
        File::open(path)
    }

    fn data(&self, _: AllocId) -> io::Result<Option<(File, PathBuf)>> {
        unreachable!("only files are asked for")
    }

    fn create_volume(&self, _: DynamicVolume) -> BoxFuture<'_, Result<MadeVolume, String>> {
        unreachable!("only files are asked for")
    }

    fn register_volume(&self, _: DynamicVolume) -> BoxFuture<'_, Result<MadeVolume, String>> {
        unreachable!("only files are asked for")
    }

    fn delete_volume(&self, _: DynamicVolume) -> BoxFuture<'_, Result<(), String>> {
        unreachable!("only files are asked for")
    }

    fn call_csi(&self, _: model::CsiRequest) -> BoxFuture<'_, Result<model::CsiResponse, model::CsiError>> {
        unreachable!("only files are asked for")
    }

    fn host_stats(&self) -> HostStatistics {
        unreachable!("only files are asked for")
    }

    fn alloc_stats(&self, _: AllocId, _: Option<String>) -> BoxFuture<'_, Option<AllocStatistics>> {
        unreachable!("only files are asked for")
    }

    fn checks(&self, _: AllocId) -> Vec<CheckStatus> {
        unreachable!("only files are asked for")
    }

    fn exec(
        &self,
        _: AllocId,
        _: String,
        _: Vec<String>,
        _: bool,
    ) -> BoxFuture<'_, Result<TaskCommand, ApiError>> {
        unreachable!("only files are asked for")
    }

    fn collect_garbage(&self, _: Option<AllocId>) -> BoxFuture<'_, Result<(), ApiError>> {
        unreachable!("only files are asked for")
    }

    fn foreign_allocs(&self) -> BoxFuture<'_, Result<model::link::AllocPush, String>> {
        unreachable!("only files are asked for")
    }

    fn stop_foreign(&self, _: Option<AllocId>) -> BoxFuture<'_, Result<usize, ApiError>> {
        unreachable!("only files are asked for")
    }

    fn metadata(&self) -> NodeMetadata {
        unreachable!("only files are asked for")
    }

    fn apply_metadata(
        &self,
        _: BTreeMap<String, Option<String>>,
    ) -> BoxFuture<'_, Result<NodeMetadata, ApiError>> {
        unreachable!("only files are asked for")
    }

    fn restart(&self, _: AllocId, _: Option<String>, _: bool) -> BoxFuture<'_, Result<(), ApiError>> {
        unreachable!("only files are asked for")
    }

    fn signal(&self, _: AllocId, _: Option<String>, _: String) -> BoxFuture<'_, Result<(), ApiError>> {
        unreachable!("only files are asked for")
    }
}

/// A stream of the files in a directory.
async fn open(dir: &Path, wanted: Follow) -> BodyDataStream {
    stream(Arc::new(Files(dir.to_owned())), wanted).await.unwrap().into_data_stream()
}

/// Reads until the text ends so; signs of life are left out.
async fn read_until(pieces: &mut BodyDataStream, end: &str) -> String {
    let mut text = String::new();
    let reading = async {
        while !text.ends_with(end) {
            let piece = pieces.next().await.unwrap().unwrap();
            text.push_str(std::str::from_utf8(&piece).unwrap().trim_start_matches("{}"));
        }
    };
    let ended = tokio::time::timeout(PATIENCE, reading).await;
    ended.unwrap_or_else(|_| panic!("no {end:?} within {PATIENCE:?}"));
    text
}

#[tokio::test]
async fn no_byte_of_a_followed_log_is_lost_or_doubled_when_it_is_rotated() {
    let dir = tempfile::tempdir().unwrap();
    let logs = dir.path().join("alloc/logs");
    fs::create_dir_all(&logs).unwrap();
    let name = move |number: u32| logs.join(format!("web.stdout.{number}"));
    let mut file = File::create(name(0)).unwrap();
    let writer = std::thread::spawn(move || {
        let (mut number, mut written) = (0, String::new());
        for line in 0..40_000 {
            let text = format!("line {line}\n");
            file.write_all(text.as_bytes()).unwrap();
            written.push_str(&text);
            if line % 97 == 0 {
                // What is written just before the next file is there is what is easily missed.
                number += 1;
                file = File::create(name(number)).unwrap();
            }
        }
        written
    });
    let source = Source::Log { task: "web".to_owned(), kind: "stdout" };
    let wanted = Follow {
        alloc: AllocId(1),
        source,
        follow: true,
        until_end: true,
        position: Position::Start(0),
        plain: true,
    };
    let mut pieces = open(dir.path(), wanted).await;
    let text = read_until(&mut pieces, "line 39999\n").await;
    let written = writer.join().unwrap();
    assert_eq!(text.len(), written.len());
    assert!(text == written, "the same length and other bytes");
}

#[tokio::test]
async fn a_followed_log_ends_with_its_task() {
    let dir = tempfile::tempdir().unwrap();
    fs::create_dir_all(dir.path().join("alloc/logs")).unwrap();
    fs::write(dir.path().join("alloc/logs/web.stdout.0"), "all ").unwrap();
    let source = Source::Log { task: "web".to_owned(), kind: "stdout" };
    let wanted = Follow {
        alloc: AllocId(1),
        source,
        follow: true,
        until_end: true,
        position: Position::Start(0),
        plain: true,
    };
    let mut pieces = open(dir.path(), wanted).await;
    assert_eq!(read_until(&mut pieces, "all ").await, "all ");
    fs::write(dir.path().join("alloc/logs/web.stdout.1"), "of it").unwrap();
    File::create(dir.path().join("ended")).unwrap();
    assert_eq!(read_until(&mut pieces, "of it").await, "of it");
    let end = tokio::time::timeout(PATIENCE, pieces.next()).await;
    assert!(end.expect("an end").is_none());
}

#[tokio::test]
async fn a_followed_file_says_when_it_is_cut_and_when_it_is_gone() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("a");
    fs::write(&path, "one two").unwrap();
    let source = Source::File("a".to_owned());
    let wanted = Follow {
        alloc: AllocId(1),
        source,
        follow: true,
        until_end: true,
        position: Position::End(3),
        plain: false,
    };
    let mut pieces = open(dir.path(), wanted).await;
    let first = r#"{"Data":"dHdv","File":"a","Offset":7}"#;
    assert_eq!(read_until(&mut pieces, first).await, first);
    fs::write(&path, "x").unwrap();
    let (cut, next) = (
        r#"{"File":"a","FileEvent":"file truncated","Offset":0}"#,
        r#"{"Data":"eA==","File":"a","Offset":1}"#,
    );
    assert_eq!(read_until(&mut pieces, next).await, [cut, next].concat());
    fs::remove_file(&path).unwrap();
    let gone = r#"{"File":"a","FileEvent":"file deleted","Offset":1}"#;
    assert_eq!(read_until(&mut pieces, gone).await, gone);
    assert!(pieces.next().await.is_none());
}

#[tokio::test]
async fn a_log_that_was_replaced_by_a_link_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let logs = dir.path().join("alloc/logs");
    fs::create_dir_all(&logs).unwrap();
    std::os::unix::fs::symlink("/etc/hostname", logs.join("web.stdout.0")).unwrap();
    let source = Source::Log { task: "web".to_owned(), kind: "stdout" };
    let wanted = Follow {
        alloc: AllocId(1),
        source,
        follow: false,
        until_end: true,
        position: Position::Start(0),
        plain: true,
    };
    let refused = stream(Arc::new(Files(dir.path().to_owned())), wanted).await.err().unwrap();
    assert_eq!(refused.to_string(), "links are not followed");
}
