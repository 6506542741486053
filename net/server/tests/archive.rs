//! Round trips of archives; cut or damaged ones are refused.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use model::Timestamp;
use server::archive;
use server::archive::{Origin, ReadError, SealedKeys};
use state::{Command, Entry, State};
use testkit::node;

fn state() -> State {
    let mut state = State::new();
    for number in 0..3 {
        let command = Command::RegisterNode { node: Box::new(node(number)), evals: Vec::new() };
        state.apply(number + 1, &Entry::new(Timestamp(7), command));
    }
    state
}

fn saved(state: &State) -> Vec<u8> {
    saved_with(state, None)
}

fn saved_with(state: &State, root_keys: Option<SealedKeys>) -> Vec<u8> {
    let origin =
        Origin { region: "global".to_owned(), term: 4, created: Timestamp(1_795_363_493_746_000_000) };
    let mut bytes = Vec::new();
    archive::write(state, &origin, root_keys, &mut bytes).unwrap();
    bytes
}

#[test]
fn what_is_read_is_what_was_saved() {
    let state = state();
    let saved = archive::read(saved(&state).as_slice()).unwrap();
    assert_eq!(saved.state.hash(), state.hash());
    assert_eq!((saved.meta.index, saved.meta.term, saved.meta.id.as_str()), (3, 4, "4-3-1795363493746"));
}

#[test]
fn a_file_that_was_cut_is_refused() {
    let whole = saved(&state());
    for length in 0..whole.len() {
        let refused = archive::read(&whole[..length]);
        assert!(matches!(refused, Err(ReadError::Decompress(_))), "{length} of {} bytes", whole.len());
    }
}

#[test]
fn a_flipped_bit_is_refused_or_changes_nothing() {
    let state = state();
    let whole = saved(&state);
    let mut refused = 0;
    for at in 0..whole.len() {
        let mut bytes = whole.clone();
        bytes[at] ^= 0x10;
        match archive::read(bytes.as_slice()) {
            Err(_) => refused += 1,
            Ok(saved) => assert_eq!(saved.state.hash(), state.hash(), "byte {at}"),
        }
    }
    // Some bits mean nothing: the time in the header of the compression, another place with the same zeroes.
    assert!(refused >= whole.len() * 95 / 100, "{refused} of {}", whole.len());
}

#[test]
fn strangers_are_refused_by_name() {
    let text = |bytes: &[u8]| archive::read(bytes).unwrap_err().to_string();
    assert_eq!(text(b"garbage"), "failed to decompress snapshot: unexpected EOF");
    assert_eq!(text(&[7; 100]), "failed to decompress snapshot: gzip: invalid header");
    assert_eq!(text(&packed("other", "hi")), "failed to read snapshot: \"other\" is not expected there");
    let meta = r#"{"Version":1,"ID":"2-18-1795363493746","Index":18,"Term":2,"Configuration":{"Servers":[]},"Size":9}"#;
    let refusal = text(&packed("meta.json", meta));
    assert!(refusal.contains("a snapshot of Nomad") && refusal.contains("nomadctl import"), "{refusal}");
}

/// An archive of one file.
fn packed(name: &str, content: &str) -> Vec<u8> {
    let mut tar = tar::Builder::new(flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast()));
    let mut header = tar::Header::new_gnu();
    header.set_size(content.len() as u64);
    tar.append_data(&mut header, name, content.as_bytes()).unwrap();
    tar.into_inner().unwrap().finish().unwrap()
}

#[test]
fn root_keys_are_shown_without_their_bytes_and_can_be_taken_out() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("state.snap");
    let keys = SealedKeys { sealed_with: "3f9a21c4".to_owned(), count: 40, data: "x".repeat(70_000) };
    std::fs::write(&path, saved_with(&state(), Some(keys.clone()))).unwrap();
    assert_eq!(archive::load(&path).unwrap().meta.root_keys, Some(keys.clone()));
    let shown = archive::inspect(&path).unwrap().meta;
    assert_eq!(shown.root_keys, Some(SealedKeys { data: String::new(), ..keys }));
    assert!(archive::redact(&path).unwrap());
    let left = archive::load(&path).unwrap();
    assert_eq!((left.meta.root_keys, left.meta.id), (None, shown.id));
    assert_eq!(left.state.hash(), state().hash());
    assert!(!archive::redact(&path).unwrap(), "there is nothing left to take out");
}
