//! The declarations of job keys against the decoder, including its hand-written parts.

use model::BlockSchema;
use model::document::Field;

#[test]
fn every_block_accepts_exactly_its_declared_keys() {
    check_names(&["job \"j\""], BlockSchema::job());
}

fn check_names(headers: &[&str], block: BlockSchema) {
    let text = format!("{} {{\nzzzzzzzzzzzz = 1\n{}", headers.join(" {\n"), "}\n".repeat(headers.len()));
    let diagnostics = jobspec::parse_text(text, String::new(), 0).expect_err("the key is unknown");
    let accepted =
        diagnostics.items().iter().find_map(|item| item.help.as_deref()?.strip_prefix("expected one of: "));
    let mut declared: Vec<&str> = block.keys().iter().map(|(key, _)| key.name).collect();
    declared.sort_unstable();
    assert_eq!(accepted, Some(declared.join(", ").as_str()), "{headers:?}");

    for (key, field) in block.keys() {
        let Some(inner) = BlockSchema::of(field) else { continue };
        let has_label = inner.label().is_some() || (block.document, key.name) == ("Task", "scaling");
        let header = format!("{} {}", key.name, if has_label { "\"cpu\"" } else { "" });
        check_names(&[headers, &[header.as_str()]].concat(), inner);
    }
}

#[test]
fn keys_keep_the_feature_levels_of_their_releases() {
    for (body, level) in [
        ("task \"t\" {;resources {;device \"gpu\" {};};}", 0),
        ("parameterized { max_concurrent = 0 }", 0),
        ("parameterized { max_concurrent = 1 }", 1),
        ("gang {}", 2),
        ("depends_on { job = \"db\" }", 2),
        ("group \"g\" {;gang {};}", 2),
        ("group \"g\" {;depends_on { job = \"db\" };}", 2),
        ("task \"t\" {;resources {;device \"gpu\" { share = 0.5 };};}", 2),
        ("gang {};group \"g\" { rebalance = false }", 3),
    ] {
        let text = format!("job \"j\" {{;{body};}}").replace(';', "\n");
        let job = jobspec::parse_text(text, String::new(), 0).unwrap().into_job("global");
        assert_eq!(job.key_level(), level, "{body}");
    }
}
