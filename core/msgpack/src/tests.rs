//! Tests against `rmp-serde`, whose reader is the reference.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use crate::{Deserializer, MAX_DEPTH, from_slice, to_vec};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Marker;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Wrapped(i64);

/// Has every shape of serde's data model.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Shape {
    Unit,
    Marker(Marker, ()),
    Wrapped(Wrapped),
    Numbers(u8, u64, i16, u128, i128, f32, f64),
    Text { text: String, letter: char, flag: Option<bool> },
    Library(SocketAddr, Duration, Result<u8, String>),
    List(Vec<Shape>),
    Map(BTreeMap<u32, Shape>),
}

fn shapes() -> impl Strategy<Value = Shape> {
    let integers = any::<(u8, u64, i16, u128, i128)>();
    let leaf = prop_oneof![
        Just(Shape::Unit),
        Just(Shape::Marker(Marker, ())),
        (any::<i64>(), 0..64).prop_map(|(number, shift)| Shape::Wrapped(Wrapped(number >> shift))),
        (integers, -1e9_f32..1e9, -1e99..1e99)
            .prop_map(|((a, b, c, d, e), f, g)| Shape::Numbers(a, b, c, d, e, f, g)),
        (proptest::collection::vec(any::<char>(), 0..200), any::<(char, Option<bool>)>())
            .prop_map(|(text, (letter, flag))| Shape::Text { text: text.iter().collect(), letter, flag }),
        any::<([u8; 4], u16, u64, Result<u8, String>)>().prop_map(|(host, port, nanos, result)| {
            Shape::Library((host, port).into(), Duration::from_nanos(nanos), result)
        }),
    ];
    leaf.prop_recursive(3, 60, 20, |inner| {
        prop_oneof![
            proptest::collection::vec(inner.clone(), 0..20).prop_map(Shape::List),
            proptest::collection::btree_map(any::<u32>(), inner, 0..20).prop_map(Shape::Map),
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn values_come_back_with_and_without_names_and_can_be_passed_over(shape in shapes()) {
        for mut bytes in [to_vec(&shape).unwrap(), rmp_serde::to_vec(&shape).unwrap()] {
            bytes.push(7);
            prop_assert_eq!(&from_slice::<Shape>(&bytes).unwrap(), &shape);
            let mut reader = Deserializer::new(&bytes);
            IgnoredAny::deserialize(&mut reader).unwrap();
            prop_assert_eq!(reader.rest(), [7]);
        }
    }

    #[test]
    fn damaged_bytes_are_refused_or_read_as_the_reference_reads_them(
        shape in shapes(),
        at: prop::sample::Index,
        byte: u8,
    ) {
        let mut bytes = to_vec(&shape).unwrap();
        let at = at.index(bytes.len());
        prop_assert!(from_slice::<Shape>(&bytes[..at]).is_err());
        bytes[at] = byte;
        if let (Ok(ours), Ok(theirs)) = (from_slice::<Shape>(&bytes), rmp_serde::from_slice::<Shape>(&bytes)) {
            // As text, since a damaged float may be no number.
            prop_assert_eq!(format!("{ours:?}"), format!("{theirs:?}"));
        }
    }
}

#[test]
fn long_texts_and_lists_come_back() {
    for length in [255, 256, 65_535, 65_536] {
        let value = ("x".repeat(length), vec![1_u8; length], (0..length).zip(0..length).collect());
        let read: (String, Vec<u8>, BTreeMap<usize, usize>) = from_slice(&to_vec(&value).unwrap()).unwrap();
        assert!(read == value, "{length}");
    }
}

#[test]
fn nesting_and_claimed_lengths_are_bounded() {
    #[derive(Debug, Deserialize)]
    struct Nest(#[expect(dead_code, reason = "only its depth matters")] Vec<Nest>);
    let nest = |depth: u16| [vec![0x91; usize::from(depth) - 1], vec![0x90]].concat();
    assert!(from_slice::<Nest>(&nest(MAX_DEPTH)).is_ok());
    let error = from_slice::<Nest>(&nest(MAX_DEPTH + 1)).unwrap_err();
    assert_eq!(error.to_string(), "values nest more than 1024 deep");

    let four_billion = [0xdd, 0xff, 0xff, 0xff, 0xff, 1];
    let error = from_slice::<Vec<u64>>(&four_billion).unwrap_err();
    assert_eq!(error.to_string(), "the data ends in the middle of a value");
    assert!(from_slice::<IgnoredAny>(&four_billion).is_err());
}

#[test]
fn items_that_the_type_leaves_unread_are_an_error() {
    let error = from_slice::<(u8, u8)>(&[0x93, 1, 2, 3]).unwrap_err();
    assert_eq!(error.to_string(), "a list or map has more items than its type: 1 left");
}

#[test]
fn a_list_goes_on_where_it_was_after_one_within_it() {
    let read = from_slice::<(Vec<u8>, u8)>(&[0x92, 0x93, 1, 2, 3, 4]).unwrap();
    assert_eq!(read, (vec![1, 2, 3], 4));
    let error = from_slice::<(Vec<u8>,)>(&[0x93, 0x90, 1, 2]).unwrap_err();
    assert_eq!(error.to_string(), "a list or map has more items than its type: 2 left");
}
