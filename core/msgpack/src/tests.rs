//! Tests of the options and limits.

use serde::de::IgnoredAny;
use serde_json::Value;

use super::*;

#[test]
fn structs_are_written_with_or_without_names_and_read_either_way() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Port {
        to: u8,
    }

    let mut bytes = to_vec(&Port { to: 1 }).unwrap();
    write_compact(&mut bytes, &Port { to: 2 }).unwrap();
    assert_eq!(bytes, b"\x81\xa2to\x01\x91\x02");

    let mut rest = bytes.as_slice();
    assert_eq!(take::<Port>(&mut rest).unwrap(), Port { to: 1 });
    assert_eq!(from_slice::<Port>(rest).unwrap(), Port { to: 2 });
}

#[test]
fn any_byte_after_the_last_value_is_noticed() {
    let has_trailing_bytes = |tail: &[u8]| {
        let bytes = [b"\xa2hi", tail].concat();
        let mut reader = Reader::new(&bytes);
        assert_eq!(reader.read::<&str>().unwrap(), "hi");
        reader.has_trailing_bytes()
    };

    assert!(!has_trailing_bytes(&[]));
    for byte in 0..=u8::MAX {
        assert!(has_trailing_bytes(&[byte]), "{byte}");
    }
}

/// Tests run unoptimised, on threads with a stack of 2 MiB.
#[test]
fn nesting_is_refused_before_the_stack_overflows() {
    let (list_head, map_head) = (b"\x91".as_slice(), b"\x81\xa1k".as_slice());
    for head in [list_head, map_head] {
        let nested = |depth| [head.repeat(depth), vec![0]].concat();
        assert!(from_slice::<Value>(&nested(MAX_DEPTH)).is_ok());

        let too_deep = nested(MAX_DEPTH + 1);
        assert!(matches!(from_slice::<Value>(&too_deep), Err(Error::DepthLimitExceeded)));
        assert!(matches!(from_slice::<IgnoredAny>(&too_deep), Err(Error::DepthLimitExceeded)));
        assert!(matches!(take::<Value>(&mut too_deep.as_slice()), Err(Error::DepthLimitExceeded)));
    }
}

#[test]
fn a_length_beyond_the_input_is_refused() {
    // Reserving this list would take 32 TiB.
    assert!(from_slice::<Vec<[[u64; 32]; 32]>>(b"\xdd\xff\xff\xff\xff").is_err());

    let mut string = b"\xdb\xff\xff\xff\xffa".as_slice();
    assert!(from_slice::<String>(string).is_err());
    assert!(take::<String>(&mut string).is_err());
}
