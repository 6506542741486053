//! Differential tests: `json!` makes what that of `serde_json` makes.

use std::collections::BTreeMap;

/// Compares the texts, in which the order of keys counts.
macro_rules! same {
    ($($written:tt)+) => {
        assert_eq!(lean_serde::json!($($written)+).to_string(), serde_json::json!($($written)+).to_string())
    };
}

#[test]
fn literals_are_the_same() {
    same!(null);
    same!(-1.5);
    same!({});
    same!([]);
    same!({ "z": null, "a": true, "m": [1, "two", null, [false], { "x": -3 },], "empty": {}, });
}

#[test]
fn expressions_are_the_same() {
    let (name, absent, sizes) = ("web", None::<u8>, BTreeMap::from([("b", 2), ("a", 1)]));
    same!(name);
    same!({ "Name": name, "Absent": absent, "Sizes": sizes, "Sum": 1 + sizes["b"], "NaN": f64::NAN });
    same!({ "Chosen": if absent.is_some() { 1 } else { 2 }, "Listed": ([1, 2].map(|one| one * 2)) });
    same!([(1, "a"), name[1..], (BTreeMap::<u8, u8>::new())]);
}

#[test]
fn computed_and_repeated_keys_are_the_same() {
    let key = "computed";
    same!({ "first": 1, key: 2, (format!("{key}!")): { "inner": 3 } });
    same!({ "twice": 1, "between": 2, "twice": 3 });
}
