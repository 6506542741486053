//! Finding the same thing in both clusters.

use std::collections::{BTreeMap, BTreeSet};

use api::ApiError;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use model::Timestamp;
use serde_json::Value;

use super::item::{Item, Kind};
use super::reader::{Listed, Reader, text};

/// Requests that wait for an answer at the same time.
const AT_ONCE: usize = 8;

/// The options for importing from the other cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct ImportOptions {
    /// Only these namespaces; all when empty.
    pub(super) namespaces: Vec<String>,
    /// Registers jobs without running them.
    pub(super) jobs_stopped: bool,
}

/// Both clusters, and what is wanted.
pub(super) struct Survey<'a> {
    /// The one that is read.
    pub(super) there: Reader<'a>,
    /// The one that is to have the same.
    pub(super) here: Reader<'a>,
    /// Their regions.
    pub(super) regions: Regions,
    pub(super) options: &'a ImportOptions,
    pub(super) now: Timestamp,
}

/// The region names of both clusters.
#[derive(Clone, Debug, Default)]
pub(super) struct Regions {
    pub(super) there: String,
    pub(super) here: String,
}

/// The cluster that an entry comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    There,
    Here,
}

/// A list that both clusters have.
pub(super) struct Listing<'a> {
    pub(super) path: &'a str,
    /// Returns the path of a full entry; none if the list has complete entries.
    pub(super) whole: Option<&'a dyn Fn(&Value) -> String>,
    /// Returns the key by which entries of both clusters are matched.
    pub(super) identity: &'a dyn Fn(Side, &Value) -> String,
    /// Whether the list says that already, without the whole entries.
    pub(super) is_named: bool,
    /// Selects the entries of the other cluster to consider.
    pub(super) counts: &'a dyn Fn(&Value) -> bool,
}

/// Something of the other cluster, and the same here.
#[derive(Clone, Debug)]
pub(super) struct Pair {
    pub(super) there: Value,
    pub(super) here: Option<Value>,
}

/// The entries of the other cluster, each with its counterpart here.
#[derive(Debug, Default)]
pub(super) struct Pairs {
    pub(super) all: Vec<Pair>,
    /// The reason why this cluster cannot have any of them.
    pub(super) unknown_here: Option<String>,
}

impl Survey<'_> {
    /// Reads a list of both clusters.
    pub(super) async fn pairs(&self, listing: &Listing<'_>) -> Result<Pairs, ApiError> {
        let Listed::Entries(there) = self.there.list(listing.path).await? else {
            return Ok(Pairs::default());
        };
        let there = there.into_iter().filter(|entry| self.takes(namespace(entry)) && (listing.counts)(entry));
        let there = wholes(&self.there, listing, there.collect()).await?;
        if there.is_empty() {
            return Ok(Pairs::default());
        }
        let identity = |side, entry: &Value| (listing.identity)(side, entry);
        let (mut here, unknown_here) = match self.here.list(listing.path).await? {
            Listed::Entries(entries) => (entries, None),
            Listed::Unknown(reason) => (Vec::new(), Some(reason)),
        };
        if listing.is_named {
            let wanted: BTreeSet<String> = there.iter().map(|entry| identity(Side::There, entry)).collect();
            here.retain(|entry| wanted.contains(&identity(Side::Here, entry)));
        }
        let here = wholes(&self.here, listing, here).await?;
        let here: BTreeMap<String, Value> =
            here.into_iter().map(|entry| (identity(Side::Here, &entry), entry)).collect();
        let pair = |there: Value| Pair { here: here.get(&identity(Side::There, &there)).cloned(), there };
        Ok(Pairs { all: there.into_iter().map(pair).collect(), unknown_here })
    }

    /// Whether a namespace is wanted; what belongs to none always is.
    pub(super) fn takes(&self, namespace: &str) -> bool {
        let wanted = &self.options.namespaces;
        namespace.is_empty() || wanted.is_empty() || wanted.iter().any(|one| one == namespace)
    }
}

impl Pairs {
    /// Makes an item of every pair.
    pub(super) fn items(self, item: impl Fn(&Pair) -> Item) -> Vec<Item> {
        let Pairs { all, unknown_here } = self;
        let judge = |pair: &Pair| {
            let item = item(pair);
            match &unknown_here {
                None => item,
                Some(reason) => {
                    let reason = unknown(item.kind, reason);
                    item.refuse(reason)
                }
            }
        };
        all.iter().map(judge).collect()
    }
}

/// Says what this cluster lacks.
fn unknown(kind: Kind, reason: &str) -> String {
    let is_acl =
        matches!(kind, Kind::Policies | Kind::Roles | Kind::AuthMethods | Kind::BindingRules | Kind::Tokens);
    if is_acl {
        "ACLs are off in this cluster: set acl.enabled in its agents' configuration".to_owned()
    } else {
        format!("this cluster has none: {reason}")
    }
}

/// Reads the whole of what a list shows a part of. What is gone by then is left out.
async fn wholes(
    cluster: &Reader<'_>,
    listing: &Listing<'_>,
    entries: Vec<Value>,
) -> Result<Vec<Value>, ApiError> {
    let Some(path) = listing.whole else { return Ok(entries) };
    let read = entries.iter().map(|entry| {
        let (path, namespace) = (path(entry), namespace(entry));
        async move { cluster.one(&path, namespace).await }
    });
    stream::iter(read.collect::<Vec<_>>())
        .buffered(AT_ONCE)
        .try_filter_map(|whole| async move { Ok(whole) })
        .try_collect()
        .await
}

/// The namespace of an entry; empty when it belongs to none. Lists of jobs have it in their summary.
pub(super) fn namespace(entry: &Value) -> &str {
    let own = text(entry, "Namespace");
    if own.is_empty() {
        entry.get("JobSummary").map_or("", |summary| text(summary, "Namespace"))
    } else {
        own
    }
}
