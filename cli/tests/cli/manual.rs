//! The manual: its tables have the keys that the code reads, all of them and no others.

use std::collections::{BTreeMap, BTreeSet};

use driver::config::Field;

use crate::run;

/// Keys in the first column of every table, by heading and number of the table below it.
fn keys(page: &str) -> BTreeMap<(String, usize), BTreeSet<String>> {
    let text = run(&["help", page]).out;
    let (mut heading, mut table, mut inside) = (String::new(), 0, false);
    let mut keys = BTreeMap::<_, BTreeSet<String>>::new();
    for line in text.lines() {
        if let Some(title) = line.strip_prefix("## ") {
            (heading, table) = (title.replace('`', ""), 0);
        }
        table += usize::from(inside && !line.starts_with('|'));
        inside = line.starts_with('|');
        let Some(cell) = line.strip_prefix("| `").and_then(|row| row.split(" | ").next()) else { continue };
        let names = cell.split('`').filter(|name| !name.is_empty() && *name != ", ");
        let names = names.map(|name| name.trim_end_matches('*').to_owned());
        keys.entry((heading.clone(), table)).or_default().extend(names);
    }
    keys
}

#[test]
fn the_page_of_drivers_has_their_keys() {
    let page = keys("drivers");
    let names = |fields: &[Field]| fields.iter().map(|field| field.name.to_owned()).collect::<BTreeSet<_>>();
    for driver in client::DRIVERS.iter().map(|row| row.keys) {
        let table = |number| page.get(&(driver.driver.to_owned(), number)).cloned().unwrap_or_default();
        assert_eq!(table(0), names(driver.task), "{}", driver.driver);
        assert_eq!(table(1), names(driver.plugin), "plugin {}", driver.driver);
    }
}

#[test]
fn the_page_of_the_configuration_has_every_key() {
    let blocks = ["server", "client"];
    let known: BTreeSet<String> = agent_config::known_keys().unwrap().into_iter().collect();
    let path = |heading: &str, key: String| {
        if blocks.contains(&heading) { format!("{heading}.{key}") } else { key }
    };
    let page = keys("configuration").into_iter();
    let written: BTreeSet<String> =
        page.flat_map(|((heading, _), keys)| keys.into_iter().map(move |key| path(&heading, key))).collect();
    let missing: Vec<_> = known.difference(&written).collect();
    let unknown: Vec<_> = written.difference(&known).collect();
    assert_eq!((missing, unknown), (Vec::new(), Vec::new()));
}

#[test]
fn not_there_yet_is_the_table_of_gaps() {
    const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/differences.md");
    const HEAD: &str = "| what | what happens | what to do instead |\n|---|---|---|\n";
    let page = std::fs::read_to_string(PAGE).unwrap();
    let (before, table) = page.split_once(HEAD).unwrap();
    let (_, after) = table.split_once("\n\n").unwrap();

    let row = |gap: &model::Gap| format!("| {} | {} | {} |\n", gap.feature, gap.effect, gap.workaround);
    let rows: String = model::Gap::ALL.iter().map(row).collect();
    expect_test::expect_file![PAGE].assert_eq(&format!("{before}{HEAD}{rows}\n{after}"));
}
