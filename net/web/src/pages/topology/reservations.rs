//! A client's CPU and memory as two bars, in which each allocation is as wide as its reservation.
//!
//! Limits: a page draws [`PAGE_ALLOCS`] allocations, and a client [`CLIENT_ALLOCS`], the largest first. The others, and those that
//! the reader may not see, are one block together.

use std::cmp::Reverse;

use maud::{Markup, html};
use model::{Alloc, JobKey, Node};
use state::State;
use state::columns::Room;

use crate::Reader;
use crate::look::{Mark, many, of_alloc, size};
use crate::pages::clients::{Share, Totals};

const PAGE_ALLOCS: u64 = 1_500;
const CLIENT_ALLOCS: u64 = 60;
/// A block that has this percentage of its bar bears the name of its job.
const LABEL_PERCENT: f64 = 10.0;

/// An allocation with its CPU in MHz and its memory in MiB.
struct Reservation<'a> {
    alloc: &'a Alloc,
    amounts: [u64; 2],
}

/// Returns the most allocations that one client may draw. Those that have fewer leave their part of the page to the others.
pub(super) fn limit_per_client(state: &State) -> u64 {
    let counts: Vec<u64> = state.nodes().map(|node| Totals::of(state, [node]).allocs).collect();
    let fits = |limit: &u64| counts.iter().map(|count| count.min(limit)).sum::<u64>() <= PAGE_ALLOCS;
    (1..=CLIENT_ALLOCS).rfind(fits).unwrap_or(0)
}

/// Draws the bars of a client. The allocations of the jobs that are looked for stand out.
pub(super) fn bars(
    state: &State,
    reader: &Reader<'_>,
    node: &Node,
    totals: &Totals,
    wanted: &[JobKey],
    limit: u64,
) -> Markup {
    let shares = [totals.cpu, totals.memory];
    let is_wanted = |alloc: &Alloc| wanted.contains(&alloc.job_key());

    let mut drawn = visible(state, reader, node);
    drawn.sort_by_cached_key(|Reservation { alloc, amounts }| {
        (!is_wanted(alloc), Reverse(amounts[1]), alloc.job_key(), alloc.index, alloc.id)
    });
    drawn.truncate(usize::try_from(limit).unwrap_or(usize::MAX));

    let mut ends = [0; 2];
    let mut blocks = Vec::new();
    for Reservation { alloc, amounts } in &drawn {
        let (mark, word) = of_alloc(state, alloc);
        let label = if mark == Mark::Ok {
            alloc.job.name.clone()
        } else {
            format!("{} {}", mark.sign(), alloc.job.name)
        };
        blocks.push(html! {
            a .(mark.name()).faded[!wanted.is_empty() && !is_wanted(alloc)] href={ "/ui/allocations/" (alloc.id) } tabindex="-1" {
                title { (alloc.name()) ": " (word) ", " (amounts[0]) " MHz, " (size(amounts[1])) }
                (pair(shares, ends, *amounts, &label))
            }
        });
        ends = [ends[0] + amounts[0], ends[1] + amounts[1]];
    }

    let others = totals.allocs.saturating_sub(drawn.len() as u64);
    let rest = [0, 1].map(|row| shares[row].used.saturating_sub(ends[row]));
    html! {
        div .reservations {
            span { "CPU" } span { "Memory" }
            svg aria-hidden="true" {
                g .free { (pair(shares, [0; 2], shares.map(|share| share.capacity), "")) }
                @for block in blocks { (block) }
                @if others > 0 { g .done { title { (many(others, "other allocation")) } (pair(shares, ends, rest, "")) } }
            }
            span .number { (totals.cpu.percent()) " %" span .capacity.minor { " of " (totals.cpu.capacity) " MHz" } }
            span .number { (totals.memory.percent()) " %" span .capacity.minor { " of " (size(totals.memory.capacity)) } }
        }
    }
}

fn visible<'a>(state: &'a State, reader: &Reader<'_>, node: &Node) -> Vec<Reservation<'a>> {
    let reservation = |alloc: &'a Alloc| {
        let room = Room::of_alloc(alloc);
        Reservation {
            alloc,
            amounts: [room.cpu_mhz, room.memory_mb].map(|amount| amount.unsigned_abs().into()),
        }
    };
    state
        .allocs_on_node(node.id)
        .filter(|alloc| !alloc.is_terminal() && reader.shows_jobs(&alloc.job.namespace))
        .map(|alloc| reservation(alloc))
        .collect()
}

/// A block in each bar. It is an `svg` of its own, which cuts off a label that is too long.
fn pair(shares: [Share; 2], starts: [u64; 2], amounts: [u64; 2], label: &str) -> Markup {
    html! {
        @for (row, top) in [(0, "0"), (1, "52%")] {
            @let [start, width] = [starts[row], amounts[row]].map(|amount| amount as f64 * 100.0 / shares[row].capacity.max(1) as f64);
            svg x=(format!("{start:.2}%")) y=(top) width=(format!("{width:.2}%")) height="48%" {
                rect {}
                @if width >= LABEL_PERCENT && !label.is_empty() { text x="4" y="50%" { (label) } }
            }
        }
    }
}
