//! Any string of a driver's `config` is evaluated, passed on, or refused by a limit.

#![no_main]

use std::collections::BTreeMap;

use hcl2::driver_config::{Variables, interpolate};

struct Table(BTreeMap<String, String>);

impl Variables for Table {
    fn get(&self, reference: &str) -> Option<String> {
        self.0.get(reference).cloned()
    }

    fn environment(&self) -> &BTreeMap<String, String> {
        &self.0
    }

    fn all(&self) -> BTreeMap<String, String> {
        self.0.clone()
    }
}

libfuzzer_sys::fuzz_target!(|text: &str| {
    let rows = [("A", "x"), ("N", "2"), ("attr.kernel.name", "linux")];
    let table = Table(rows.map(|(name, value)| (name.to_owned(), value.to_owned())).into());
    let mut value = text.into();

    let evaluated = interpolate([&mut value], &table);
    if !text.contains('{') {
        assert!(evaluated.is_ok() && value == text);
    }
});
