//! Allocations as a row of blocks, each in the colour and with the sign of its status.
//!
//! Limits: [`MAX_BLOCKS`] are drawn, those that need attention first; the caption counts all.

use std::collections::BTreeMap;

use maud::{Markup, html};
use model::Alloc;

use super::{Mark, status};

const MAX_BLOCKS: usize = 60;

/// Draws allocations with their marks and words, then an empty place for each one that is `missing`.
pub(crate) fn blocks<'a>(
    allocs: impl Iterator<Item = (&'a Alloc, (Mark, &'static str))>,
    missing: u64,
) -> Markup {
    let mut by_status: BTreeMap<(Mark, &str), Vec<&Alloc>> = BTreeMap::new();
    for (alloc, status) in allocs {
        by_status.entry(status).or_default().push(alloc);
    }

    let all = by_status.iter().flat_map(|(status, allocs)| allocs.iter().map(move |alloc| (*status, alloc)));
    let placed = all.clone().count();
    let total = placed.saturating_add(usize::try_from(missing).unwrap_or(usize::MAX));
    html! {
        div .blocks {
            @for ((mark, word), alloc) in all.take(MAX_BLOCKS) {
                @let title = format!("{} on {}: {word}", alloc.name(), alloc.node_name);
                a .(mark.name()) href={ "/ui/allocations/" (alloc.id) } title=(title) aria-label=(title) { (mark.sign()) }
            }
            @for _ in placed..total.min(MAX_BLOCKS) { i {} }
            @if total > MAX_BLOCKS { span .muted { "and " (total - MAX_BLOCKS) " more" } }
        }
        p .legend {
            @for ((mark, word), allocs) in &by_status { (status(*mark, &format!("{} {word}", allocs.len()))) }
            @if missing > 0 { span { (missing) " not placed" } }
        }
    }
}
