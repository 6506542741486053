//! `node meta read`.

use api::view::NodeMetadataView;
use frontend::format::KeyValue;

/// Returns what holds, what was said while the node ran, and what its configuration says.
#[must_use]
pub fn node_metadata(metadata: &NodeMetadataView) -> String {
    let block = |title: &str, rows: KeyValue| format!("{title}\n{}", rows.render());
    let plain = |map: &std::collections::BTreeMap<String, String>| {
        map.iter().fold(KeyValue::new(), |rows, (key, value)| rows.add(key, value))
    };
    let dynamic = metadata
        .dynamic
        .iter()
        .fold(KeyValue::new(), |rows, (key, value)| rows.add(key, value.as_deref().unwrap_or("<unset>")));
    [
        block("All Meta", plain(&metadata.meta)),
        block("Dynamic Meta", dynamic),
        block("Static Meta", plain(&metadata.fixed)),
    ]
    .join("\n\n")
}
