//! Invariant of blocking queries and event streams: their readers know in the end what is there. No change goes untold.

use state::State;

use crate::control_plane::{Ledger, PARTS, STREAMS};

/// The number of entries by which a reader of an event stream may lag, since new ones keep arriving.
const BEHIND: u64 = 100;

/// Returns what somebody was not told; the newest event that this server knows of is that of `event`.
pub(crate) fn unfinished(state: &State, event: u64, ledger: &Ledger) -> Vec<String> {
    let parts = PARTS.iter().filter_map(|part| {
        let (known, newest) = (ledger.seen(part.name), (part.newest)(state));
        (known != newest).then(|| format!("who follows {} knows index {known} and not {newest}", part.name))
    });
    let streams = STREAMS.iter().filter_map(|stream| {
        let known = ledger.seen(stream);
        (known + BEHIND < event).then(|| format!("who reads {stream} knows index {known} and not {event}"))
    });
    parts.chain(streams).collect()
}
