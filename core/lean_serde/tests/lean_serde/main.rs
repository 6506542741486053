//! Differential tests: the derive reads what serde's derive reads, and refuses the rest in the same words.

mod json;

use std::fmt::Debug;

use proptest::prelude::*;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// Declares the same types with either derive.
macro_rules! types {
    ($module:ident, $derive:path) => {
        mod $module {
            #[derive(Debug, serde::Serialize, $derive)]
            pub(crate) struct Plain {
                a: u8,
                #[serde(rename = "b")]
                renamed: Option<u8>,
                #[serde(skip)]
                skipped: bool,
                #[serde(default, skip_serializing_if = "Vec::is_empty")]
                c: Vec<Choice>,
            }

            #[derive(Debug, serde::Serialize, $derive)]
            #[serde(rename = "Another", rename_all = "PascalCase", default)]
            pub(crate) struct Defaults {
                a: u8,
                #[serde(default)]
                two_words: u8,
                #[serde(skip)]
                skipped: u8,
                r#type: std::borrow::Cow<'static, str>,
            }

            impl Default for Defaults {
                fn default() -> Self {
                    Self { a: 7, two_words: 8, skipped: 9, r#type: "ten".into() }
                }
            }

            #[derive(Debug, serde::Serialize, $derive)]
            #[serde(rename = "Other", rename_all = "lowercase")]
            pub(crate) enum Choice {
                A,
                B(Box<Plain>),
                C(u8, #[serde(default)] u8),
                #[serde(rename = "A")]
                Named {
                    a: u8,
                    b: Option<u8>,
                },
                Type {},
            }

            impl Plain {
                pub(crate) fn is_skipped(&self) -> bool {
                    self.skipped
                }
            }
        }
    };
}

types!(ours, lean_serde::LeanDeserialize);
types!(theirs, serde::Deserialize);

const NAMES: [&str; 10] = ["a", "b", "c", "A", "type", "Type", "TwoWords", "skipped", "Skipped", "other"];

/// Returns JSON texts made of the names above. They are texts, since a `Value` cannot have a key twice.
fn texts() -> impl Strategy<Value = String> {
    let name = || proptest::sample::select(&NAMES[..]).prop_map(|name| format!("{name:?}"));
    let leaf = prop_oneof![4 => (0..4_u8).prop_map(|number| number.to_string()), 1 => Just("null".to_owned()), 1 => name()];
    leaf.prop_recursive(4, 24, 3, move |inner| {
        let pair = (name(), inner.clone()).prop_map(|(key, value)| format!("{key}:{value}"));
        prop_oneof![
            1 => proptest::collection::vec(inner, 0..4).prop_map(|items| format!("[{}]", items.join(","))),
            3 => proptest::collection::vec(pair, 0..4).prop_map(|pairs| format!("{{{}}}", pairs.join(","))),
        ]
    })
}

/// Returns what a type makes of a text, and of the same as MessagePack.
fn outcomes<T: DeserializeOwned + Debug>(text: &str) -> [Result<String, String>; 2] {
    let value: Value = serde_json::from_str(text).expect("the cases are JSON");
    let packed = msgpack::to_vec(&value).expect("JSON has a MessagePack form");
    let shown = |read: T| format!("{read:?}");
    [
        serde_json::from_str(text).map(shown).map_err(|error| error.to_string()),
        msgpack::from_slice(&packed).map(shown).map_err(|error| error.to_string()),
    ]
}

fn assert_alike(text: &str) {
    assert_eq!(outcomes::<ours::Plain>(text), outcomes::<theirs::Plain>(text), "{text}");
    assert_eq!(outcomes::<ours::Defaults>(text), outcomes::<theirs::Defaults>(text), "{text}");
    assert_eq!(outcomes::<ours::Choice>(text), outcomes::<theirs::Choice>(text), "{text}");
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 20_000,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn random_input_has_the_same_outcome(text in texts()) {
        assert_alike(&text);
    }
}

#[test]
fn every_kind_of_variant_is_read_by_name_and_by_position() {
    let variants = json!(["a", {"b": [1, null]}, {"c": [2]}, {"c": [2, 3]}, {"A": {"a": 4}}, {"A": [4, 5]}, {"type": {}}]);
    let text = json!({"c": variants, "other": [{}], "skipped": true, "a": 1}).to_string();
    assert_alike(&text);
    assert!(outcomes::<ours::Plain>(&text).iter().all(Result::is_ok));
    assert!(!serde_json::from_str::<ours::Plain>(&text).unwrap().is_skipped());
    assert!(!serde_json::from_str::<theirs::Plain>(&text).unwrap().is_skipped());
}

#[test]
fn positions_stand_for_names() {
    use serde::Deserialize as _;
    use serde::de::value::{Error, MapDeserializer, U32Deserializer};

    let fields = || MapDeserializer::<_, Error>::new([(5_u64, 3_u8), (0, 2)].into_iter());
    assert_eq!(
        format!("{:?}", ours::Plain::deserialize(fields())),
        format!("{:?}", theirs::Plain::deserialize(fields()))
    );
    for at in [0, 1, 5] {
        let variant = || U32Deserializer::<Error>::new(at);
        assert_eq!(
            format!("{:?}", ours::Choice::deserialize(variant())),
            format!("{:?}", theirs::Choice::deserialize(variant()))
        );
    }
}
