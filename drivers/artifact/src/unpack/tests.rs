//! Tests of damaged and unusual archives.

use std::fs;
use std::io::Write;

use tar::{Builder, EntryType, Header};

use super::{Coding, Packing, unpack};
use crate::error::FetchError;
use crate::request::{Limits, Mode};

/// The output of `printf hello | zstd`.
const ZSTD: &[u8] = b"\x28\xb5\x2f\xfd\x04\x58\x29\x00\x00hello\xa3\x6d\x9f\x88";

/// Returns the only file of an archive.
fn content(packing: Packing, bytes: &[u8]) -> Result<Vec<u8>, FetchError> {
    let dir = tempfile::tempdir().expect("directory");
    let (archive, to) = (dir.path().join("archive"), dir.path().join("out"));
    fs::write(&archive, bytes).expect("archive");
    unpack(packing, &archive, &to, (Mode::File, "f"), &Limits::default())?;
    Ok(fs::read(to.join("f")).expect("file"))
}

fn header(kind: EntryType, size: usize) -> Header {
    let mut header = Header::new_gnu();
    header.set_entry_type(kind);
    header.set_size(size as u64);
    header.set_mode(0o644);
    header
}

fn hello() -> Builder<Vec<u8>> {
    let mut builder = Builder::new(Vec::new());
    builder.append_data(&mut header(EntryType::Regular, 5), "f", &b"hello"[..]).expect("entry");
    builder
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::none());
    encoder.write_all(bytes).expect("written");
    encoder.finish().expect("packed")
}

#[test]
fn skippable_zstd_frames_are_skipped() {
    let skip: &[u8] = b"\x50\x2a\x4d\x18\x04\x00\x00\x00size";
    let bytes = [skip, ZSTD, skip, skip, ZSTD, skip].concat();
    assert_eq!(content(Packing::One(Coding::Zstd), &bytes).expect("file"), b"hellohello");
    assert!(content(Packing::One(Coding::Zstd), &skip[..10]).is_err());
}

#[test]
fn a_flipped_bit_is_noticed() {
    let tgz = gzip(&hello().into_inner().expect("archive"));
    for (packing, mut bytes) in
        [(Packing::One(Coding::Zstd), ZSTD.to_vec()), (Packing::Tar(Coding::Gzip), tgz)]
    {
        let at = bytes.windows(5).position(|part| part == b"hello").expect("stored text");
        bytes[at] ^= 1;
        assert!(content(packing, &bytes).is_err());
    }
}

#[test]
fn a_tar_may_span_frames_and_be_followed_by_anything() {
    let plain = hello().into_inner().expect("archive");
    let bytes = [gzip(&plain[..514]), gzip(&plain[514..]), b"\0\0signature".to_vec()].concat();
    assert_eq!(content(Packing::Tar(Coding::Gzip), &bytes).expect("file"), b"hello");
}

#[test]
fn a_file_that_was_packed_twice_keeps_its_content() {
    let mut builder = hello();
    builder.append_link(&mut header(EntryType::Link, 0), "f", "./f").expect("entry");
    let bytes = builder.into_inner().expect("archive");
    assert_eq!(content(Packing::Tar(Coding::Plain), &bytes).expect("file"), b"hello");
}

#[test]
fn zero_bytes_are_not_an_archive() {
    for coding in [Coding::Plain, Coding::Gzip, Coding::Bzip2, Coding::Xz, Coding::Zstd] {
        assert!(matches!(content(Packing::Tar(coding), &[]), Err(FetchError::Io { .. })), "{coding}");
    }
}

#[test]
fn labels_and_incremental_directories_are_accepted() {
    let mut label = Header::new_old();
    label.set_entry_type(EntryType::new(b'V'));
    label.set_cksum();
    let mut builder = hello();
    builder.append_data(&mut header(EntryType::new(b'D'), 0), "./", std::io::empty()).expect("entry");
    let bytes = [label.as_bytes().to_vec(), builder.into_inner().expect("archive")].concat();
    assert_eq!(content(Packing::Tar(Coding::Plain), &bytes).expect("file"), b"hello");
}

fn sparse_file(records: &str, data: &str) -> Result<Vec<u8>, FetchError> {
    let mut builder = Builder::new(Vec::new());
    let pairs = records.split(' ').filter_map(|record| record.split_once('='));
    let pairs: Vec<_> = pairs.map(|(key, value)| (format!("GNU.sparse.{key}"), value)).collect();
    builder
        .append_pax_extensions(pairs.iter().map(|(key, value)| (key.as_str(), value.as_bytes())))
        .expect("records");
    builder
        .append_data(&mut header(EntryType::Regular, data.len()), "GNUSparseFile.1/f", data.as_bytes())
        .expect("entry");
    content(Packing::Tar(Coding::Plain), &builder.into_inner().expect("archive"))
}

#[test]
fn sparse_files_get_their_name_and_their_holes() {
    let with_map = ["2\n1\n2\n4\n1\n", "\0".repeat(502).as_str(), "abc"].concat();
    for (records, data) in [
        ("name=f size=6 offset=1 numbytes=2 offset=4 numbytes=1", "abc"),
        ("name=f size=6 map=1,2,4,1,6,0", "abc"),
        ("name=f realsize=6 major=1", with_map.as_str()),
    ] {
        assert_eq!(sparse_file(records, data).expect("file"), b"\0ab\0c\0", "{records}");
    }
    for map in ["1", "1,2,2,1", "5,3", "0,4"] {
        assert!(sparse_file(&format!("name=f size=6 map={map}"), "abc").is_err(), "{map}");
    }
}
