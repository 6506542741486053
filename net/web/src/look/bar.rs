//! Bars: parts of a whole, and how full something is.
//!
//! Limits: drawn with attributes, since the policy of the pages allows no styles inside them.

use maud::{Markup, html};

use super::Mark;

/// Width that stands for the whole.
const WIDTH: u64 = 100;

/// Parts of a whole, beside each other. What they are must also be said in words.
pub(crate) fn bar(parts: &[(Mark, u64)]) -> Markup {
    let total = parts.iter().map(|(_, count)| count).sum::<u64>().max(1);
    let mut before = 0;
    let placed: Vec<(Mark, u64, u64)> = parts
        .iter()
        .filter(|(_, count)| *count > 0)
        .map(|(mark, count)| {
            let (start, end) = (before * WIDTH / total, (before + count) * WIDTH / total);
            before += count;
            (*mark, start, (end - start).max(1))
        })
        .collect();
    html! {
        svg .bar viewBox="0 0 100 8" preserveAspectRatio="none" aria-hidden="true" {
            rect .ground width="100" height="8" {}
            @for (mark, start, width) in placed {
                rect class=(mark.name()) x=(start) width=(width) height="8" {}
            }
        }
    }
}

/// Returns how full something is, in hundredths, rounded as the command line prints it.
pub(crate) fn percent(used: u64, has: u64) -> u64 {
    if has == 0 { 0 } else { (used as f64 / has as f64 * 100.0).round_ties_even() as u64 }
}

/// Renders a utilization bar with its figure.
pub(crate) fn fill(used: u64, has: u64) -> Markup {
    let full = percent(used, has);
    html! {
        span .fill {
            svg .bar viewBox="0 0 100 8" preserveAspectRatio="none" aria-hidden="true" {
                rect .ground width="100" height="8" {}
                rect class=(if full >= 90 { "full" } else { "used" }) width=(full.min(100)) height="8" {}
            }
            @if has == 0 { "–" } @else { (full) " %" }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_are_rounded() {
        let shares = [(1_200, 24_102), (1, 3), (1, 8), (5, 0)].map(|(used, has)| percent(used, has));
        assert_eq!(shares, [5, 33, 12, 0]);
    }
}
