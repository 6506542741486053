//! Tests with a schema like those of container drivers.

use serde_json::{Value, json};

use crate::proto::hclspec::{Attr, Block, BlockList, BlockMap, Fallback, Object, Spec};

fn attr(kind: &str, required: bool) -> Spec {
    Spec { attr: Some(Attr { name: String::new(), kind: kind.to_owned(), required }), ..Spec::default() }
}

fn object<const N: usize>(attributes: [(&str, Spec); N]) -> Option<Spec> {
    let attributes = attributes.map(|(key, spec)| (key.to_owned(), spec)).into();
    Some(Spec { object: Some(Object { attributes }), ..Spec::default() })
}

fn or(primary: Spec, literal: &str) -> Spec {
    let default = Some(Spec { literal: Some(literal.to_owned()), ..Spec::default() });
    Spec { fallback: Some(Box::new(Fallback { primary: Some(primary), default })), ..Spec::default() }
}

fn check(config: Value) -> Result<Value, String> {
    let mount = object([("type", or(attr("string", false), "\"volume\"")), ("target", attr("string", true))]);
    let mounts = BlockList { max_items: 2, nested: mount, ..BlockList::default() };
    let nested = object([("on", attr("bool", false))]);
    let gc = Block { nested: nested.clone(), ..Block::default() };
    let rule =
        BlockMap { labels: vec!["chain".to_owned(), "name".to_owned()], nested, ..BlockMap::default() };
    let spec = object([
        ("image", attr("string", true)),
        ("args", or(attr("list(string)", false), "[]")),
        ("ports", attr("list(map(number))", false)),
        ("mounts", Spec { block_list: Some(Box::new(mounts)), ..Spec::default() }),
        ("gc", or(Spec { block: Some(Box::new(gc)), ..Spec::default() }, "{ on = true }")),
        ("rule", Spec { block_map: Some(Box::new(rule)), ..Spec::default() }),
    ]);
    let bytes = super::encode(spec.as_ref(), config.as_object().expect("block"))
        .map_err(|errors| errors.to_string())?;
    Ok(msgpack::from_slice(&bytes).expect("MessagePack"))
}

#[test]
fn every_key_is_sent_with_its_default_or_nil() {
    let expected = json!({ "args": [], "gc": { "on": true }, "image": "7", "mounts": null, "ports": null, "rule": null });
    assert_eq!(check(json!({ "image": 7 })), Ok(expected));
}

#[test]
fn blocks_and_maps_mean_the_same() {
    let maps = json!({
        "image": "a", "ports": { "db": "80" }, "mounts": { "target": "/t" }, "gc": { "on": "false" },
        "rule": { "in": { "a": {}, "b": { "on": true } } },
    });
    let blocks = json!({
        "image": "a", "ports": [{ "db": 80.0 }], "mounts": [{ "target": "/t" }], "gc": [{ "on": false }],
        "rule": [{ "in": [{ "a": [{}] }] }, { "in": [{ "b": [{ "on": true }] }] }],
    });
    let expected = json!({
        "image": "a", "args": [], "ports": [{ "db": 80 }], "mounts": [{ "target": "/t", "type": "volume" }],
        "gc": { "on": false }, "rule": { "in": { "a": { "on": null }, "b": { "on": true } } },
    });
    assert_eq!([check(maps), check(blocks)], [Ok(expected.clone()), Ok(expected)]);
}

#[test]
fn all_mistakes_are_reported_with_their_places() {
    let config = json!({ "imagee": "a", "args": [[]], "gc": [{}, {}], "mounts": [{}, {}, {}], "ports": { "db": "x" } });
    assert_eq!(
        check(config).expect_err("mistakes").split("; ").collect::<Vec<_>>(),
        [
            "config.args[0]: expected string, found a list",
            "config.gc: expected one block, found a list",
            "config: missing required key \"image\"",
            "config.mounts: expected at most 2 blocks, found 3",
            "config.ports[0].db: expected number, found \"x\"",
            "config.imagee: unknown key \"imagee\", did you mean \"image\"?",
        ]
    );
}
