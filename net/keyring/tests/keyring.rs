//! Promises of a keyring: secrets stay secret, and come back.

use keyring::{Keyring, KeyringError, SavedRoots, SnapshotKey, TokenError, key_of_token, verify_token};
use primitives::{Nanos, RootKeyId, Timestamp};
use serde_json::json;

const KEY: RootKeyId = RootKeyId(7);

#[test]
fn a_key_is_there_again_after_a_restart_and_no_file_shows_it() {
    let dir = tempfile::tempdir().unwrap();
    let keyring = Keyring::open(dir.path()).unwrap();
    keyring.make(KEY).unwrap();
    let sealed = keyring.seal(KEY, "a/b@default", b"s3cret").unwrap();
    assert!(!sealed.data.0.windows(6).any(|bytes| bytes == b"s3cret"));
    let again = Keyring::open(dir.path()).unwrap();
    assert_eq!(again.unseal("a/b@default", &sealed).unwrap(), b"s3cret");
    assert!(matches!(again.unseal("a/c@default", &sealed), Err(KeyringError::Crypto(_))));
    // Without the server's own key the file of a root key says nothing.
    std::fs::remove_file(dir.path().join("door.key")).unwrap();
    assert!(!Keyring::open(dir.path()).unwrap().holds(KEY));
}

#[test]
fn a_key_is_handed_over_to_the_server_that_asks_and_to_no_other() {
    let dirs = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let [one, two, other] = dirs.each_ref().map(|dir| Keyring::open(dir.path()).unwrap());
    one.make(KEY).unwrap();
    let sealed = one.hand_over(KEY, &two.public_sealing_key()).unwrap();
    assert!(other.take(KEY, &sealed).is_err());
    assert!(two.take(RootKeyId(8), &sealed).is_err());
    two.take(KEY, &sealed).unwrap();
    let secret = one.seal(KEY, "x", b"1").unwrap();
    assert_eq!(two.unseal("x", &secret).unwrap(), b"1");
    two.retain(|_| false).unwrap();
    assert!(matches!(two.unseal("x", &secret), Err(KeyringError::Missing(KEY))));
}

#[test]
fn a_token_is_accepted_as_it_was_signed_and_in_its_time() {
    let dir = tempfile::tempdir().unwrap();
    let keyring = Keyring::open(dir.path()).unwrap();
    let (public, other) = (keyring.make(KEY).unwrap(), keyring.make(RootKeyId(8)).unwrap());
    let token = keyring.sign(KEY, &json!({ "sub": "me", "nbf": 100, "exp": 200 })).unwrap();
    let at = |seconds| Timestamp(Nanos::from_secs(seconds).0);
    assert_eq!(key_of_token(&token), Some(KEY));
    assert_eq!(verify_token(&token, &public, at(150)).unwrap()["sub"], "me");
    assert_eq!(verify_token(&token, &public, at(200)), Err(TokenError::Time));
    assert_eq!(verify_token(&token, &public, at(10)), Err(TokenError::Time));
    assert_eq!(verify_token(&token, &other, at(150)), Err(TokenError::Signature));
    let forged = token.replacen('.', ".A", 1);
    assert_eq!(verify_token(&forged, &public, at(150)), Err(TokenError::Signature));
    assert_eq!(key_of_token("eyJhbGciOiJub25lIn0.e30."), None);
}

#[test]
fn root_keys_leave_the_cluster_sealed_and_only_their_own_key_brings_them_back() {
    let dir = tempfile::tempdir().unwrap();
    let open = |name: &str| Keyring::open(&dir.path().join(name)).unwrap();
    let key = |text: &str| {
        let path = dir.path().join("key");
        std::fs::write(&path, text).unwrap();
        SnapshotKey::read(&path)
    };
    let (old, new) = (open("old"), open("new"));
    let ids = [KEY, RootKeyId(8)];
    ids.iter().for_each(|id| drop(old.make(*id).unwrap()));
    let secret = old.seal(KEY, "x", b"1").unwrap();
    let one = key("A7r0qkXnX0PBq8dwoqVgbyT0vFSoYDlk0Yx0M1p0vXE=").unwrap();
    let saved = old.save(&ids, &one).unwrap();
    let other = key("another key, which is as long and as random").unwrap();
    assert_ne!(one.name(), other.name());
    assert!(matches!(SavedRoots::open(&other, &saved), Err(KeyringError::Crypto(_))));
    // An editor added a line end.
    let same = key("A7r0qkXnX0PBq8dwoqVgbyT0vFSoYDlk0Yx0M1p0vXE=\n").unwrap();
    let roots = SavedRoots::open(&same, &saved).unwrap();
    assert_eq!(roots.ids().collect::<Vec<_>>(), ids);
    new.restore(&roots).unwrap();
    drop(new);
    assert_eq!(open("new").unseal("x", &secret).unwrap(), b"1", "also after a restart");
    for short in ["", "hunter2", "a".repeat(64).as_str()] {
        let text = key(short).unwrap_err().to_string();
        assert!(text.contains("is not a valid key: it needs 32 to 65536 random bytes"), "{text}");
    }
}

#[test]
fn a_damaged_authority_is_named() {
    let dir = tempfile::tempdir().unwrap();
    let keyring = Keyring::open(dir.path()).unwrap();
    std::fs::write(dir.path().join("authority.key"), "truncated!").unwrap();
    assert!(keyring.authority().unwrap_err().to_string().contains("authority.key is damaged"));
}
