//! Metadata that was changed while the node runs, over that of its configuration.
//!
//! It is recorded, so that it still holds after a restart. Bounds: [`MAX_BYTES`] of keys and values.

use std::collections::BTreeMap;

use super::host::names;
use crate::message::ControlError;
use crate::node_record::{Dynamic, NodeRecord};
use crate::state_db::StateDb;

/// Bytes of dynamic keys and values together.
const MAX_BYTES: usize = 64 << 10;

/// The metadata of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The effective values.
    pub all: BTreeMap<String, String>,
    /// The values set at run time; none removes a key that the configuration sets.
    pub dynamic: BTreeMap<String, Option<String>>,
    /// The values from its configuration.
    pub fixed: BTreeMap<String, String>,
}

/// Puts what was said over what the configuration says.
pub(crate) fn merged(fixed: &BTreeMap<String, String>, dynamic: &Dynamic) -> BTreeMap<String, String> {
    let mut all = fixed.clone();
    for (key, value) in dynamic {
        match value {
            Some(value) => drop(all.insert(key.clone(), value.clone())),
            None => drop(all.remove(key)),
        }
    }
    all
}

/// Returns what is said of the node now.
pub(crate) fn read(record: &NodeRecord) -> Metadata {
    let (fixed, dynamic) = (record.fixed.clone(), record.dynamic().clone());
    Metadata { all: merged(&fixed, &dynamic), dynamic, fixed }
}

/// Changes what is said of the node, records it and tells the servers.
pub(crate) async fn change(
    record: &NodeRecord,
    db: &StateDb,
    changes: Dynamic,
) -> Result<Metadata, ControlError> {
    let fixed = &record.fixed;
    {
        let mut dynamic = record.dynamic();
        let mut changed = dynamic.clone();
        changed.extend(changes);
        // To take away what only was said here leaves nothing to remember.
        changed.retain(|key, value| value.is_some() || fixed.contains_key(key));
        let bytes =
            |(key, value): (&String, &Option<String>)| key.len() + value.as_ref().map_or(0, String::len);
        if changed.iter().map(bytes).sum::<usize>() > MAX_BYTES {
            return Err(ControlError::TooMuchMetadata(MAX_BYTES));
        }
        db.put_metadata(&changed);
        record.change(|node| node.meta = names(&merged(fixed, &changed)));
        *dynamic = changed;
    }
    db.synced().await.map_err(|error| ControlError::Driver(error.to_string()))?;
    Ok(read(record))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_said_covers_the_configuration_and_can_take_it_away() {
        let pair = |(key, value): (&str, &str)| (key.to_owned(), value.to_owned());
        let fixed = [("rack", "r1"), ("tier", "gold")].map(pair).into();
        let dynamic = Dynamic::from([
            ("rack".to_owned(), None),
            ("old".to_owned(), Some(String::new())),
            ("tier".to_owned(), Some("iron".to_owned())),
        ]);
        let all = merged(&fixed, &dynamic);
        assert_eq!(
            all.into_iter().map(|(k, v)| format!("{k}={v}")).collect::<Vec<_>>(),
            ["old=", "tier=iron"]
        );
    }
}
