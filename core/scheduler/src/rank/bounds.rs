//! Approximate scores in single precision, good enough to leave out most cohorts. A place is the number of a cohort.
//!
//! Each is within [`Bounds::MARGIN`] of the exact score. Places that may not be used are at minus infinity.

use multiversion::multiversion;

/// Places whose largest bound is kept.
const BLOCK: usize = 16;
/// Sweeps in which the blocks are gone through, each taking its share from end to end.
const SWEEPS: usize = 32;

/// Bounds by place.
#[derive(Debug, Clone, Default)]
pub(crate) struct Bounds {
    /// Filled up to whole blocks with places that may not be used.
    of_place: Vec<f32>,
    of_block: Vec<f32>,
}

/// A whole number that is in the same order as the bound it was made of, and turns into it again.
#[inline(always)]
const fn in_order(bits: i32) -> i32 {
    bits ^ ((bits >> 31).cast_unsigned() >> 1).cast_signed()
}

/// The largest bound of a block. Whole numbers may be compared in any order, so that many are at once.
#[inline(always)]
fn largest(block: &[f32; BLOCK]) -> f32 {
    let mut largest = in_order(f32::NEG_INFINITY.to_bits().cast_signed());
    for bound in block {
        largest = largest.max(in_order(bound.to_bits().cast_signed()));
    }
    f32::from_bits(in_order(largest).cast_unsigned())
}

// Plain loops: iterators that take closures are not compiled for the vector instructions.

/// The largest bound of every block.
#[multiversion(targets("x86_64+avx512f+avx512bw+avx512dq+avx512vl", "x86_64+avx2+fma"))]
fn largest_of_blocks(blocks: &[[f32; BLOCK]]) -> Vec<f32> {
    let mut of_block = vec![f32::NEG_INFINITY; blocks.len()];
    for (of_block, block) in of_block.iter_mut().zip(blocks) {
        *of_block = largest(block);
    }
    of_block
}

impl Bounds {
    /// The maximum error of a bound: half of the 2⁻¹⁶ within which scores are computed exactly.
    pub(crate) const MARGIN: f32 = 1.0 / 131_072.0;

    pub(crate) fn new(mut of_place: Vec<f32>) -> Self {
        let places = of_place.len().next_multiple_of(BLOCK);
        of_place.reserve_exact(places - of_place.len());
        of_place.resize(places, f32::NEG_INFINITY);
        let of_block = largest_of_blocks(of_place.as_chunks::<BLOCK>().0);
        Self { of_place, of_block }
    }

    /// The bound of an exact score.
    #[expect(clippy::cast_possible_truncation, reason = "rounding is far below the margin")]
    pub(crate) const fn rounded(score: f64) -> f32 {
        score as f32
    }

    /// Returns the number of places.
    pub(crate) const fn places(&self) -> usize {
        self.of_place.len()
    }

    /// The bound of a place.
    #[inline]
    pub(crate) fn of(&self, place: usize) -> f32 {
        self.of_place[place]
    }

    /// The bound that `count` rows reach; `rows` says how many a place stands for.
    pub(crate) fn reach(&self, count: usize, rows: impl Fn(usize) -> usize) -> Reach {
        let mut reach = Reach::new(count);
        // In several sweeps: where bounds rise from place to place, a single one would have to keep each for a while.
        for sweep in 0..SWEEPS.min(self.of_block.len()) {
            for block in (sweep..self.of_block.len()).step_by(SWEEPS) {
                if self.of_block[block] > reach.least {
                    let places = block * BLOCK..(block + 1) * BLOCK;
                    for (place, bound) in places.clone().zip(&self.of_place[places]) {
                        reach.offer(*bound, || rows(place));
                    }
                }
            }
        }
        reach
    }

    /// The places with at least this bound, in their order.
    pub(crate) fn from(&self, least: f32) -> impl ExactSizeIterator<Item = usize> {
        let mut places = Vec::with_capacity(2 * self.of_block.len());
        for (block, bounds) in self.of_place.as_chunks::<BLOCK>().0.iter().enumerate() {
            if self.of_block[block] >= least {
                // Without a branch for each place: which ones reach it cannot be foreseen.
                let mut reached = 0_u32;
                for (at, bound) in bounds.iter().enumerate() {
                    reached |= u32::from(*bound >= least) << at;
                }
                while reached != 0 {
                    places.push(block * BLOCK + reached.trailing_zeros() as usize);
                    reached &= reached - 1;
                }
            }
        }
        places.into_iter()
    }
}

/// The search for the highest bound that a number of rows reach.
#[derive(Debug)]
pub(crate) struct Reach {
    count: usize,
    /// The highest bounds so far, each with the rows that have it.
    highest: Vec<(f32, usize)>,
    /// The sum of those rows.
    rows: usize,
    /// A bound that enough rows reach; minus infinity until they were met.
    least: f32,
}

impl Reach {
    /// For `count` rows, one at least.
    pub(crate) const fn new(count: usize) -> Self {
        Self { count, highest: Vec::new(), rows: 0, least: f32::NEG_INFINITY }
    }

    /// Takes a bound; `rows` says how many have it, and is asked only where that matters.
    #[inline]
    pub(crate) fn offer(&mut self, bound: f32, rows: impl FnOnce() -> usize) {
        if bound > self.least {
            let rows = rows();
            self.highest.push((bound, rows));
            self.rows += rows;
            if self.rows >= 2 * self.count {
                self.cut();
            }
        }
    }

    /// The bound; minus infinity when there are not so many rows.
    pub(crate) fn bound(mut self) -> f32 {
        if self.rows >= self.count {
            self.cut();
        }
        self.least
    }

    /// Drops the bounds that are not needed for enough rows.
    fn cut(&mut self) {
        self.highest.sort_unstable_by(|left, right| right.0.total_cmp(&left.0));
        while let Some(&(bound, rows)) = self.highest.last() {
            self.least = bound;
            if self.rows - rows < self.count {
                break;
            }
            self.rows -= rows;
            self.highest.pop();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bounds(places: u16) -> Vec<f32> {
        let bound = |place| if place % 7 == 0 { f32::NEG_INFINITY } else { f32::from(place * 31 % 17) - 8.0 };
        (0..places).map(bound).collect()
    }

    #[test]
    fn the_places_from_a_bound_on_are_those_that_reach_it() {
        for places in [0, 1, 15, 16, 17, 100] {
            let bounds = bounds(places);
            let known = Bounds::new(bounds.clone());
            for least in [-9.0, -8.0, -0.5, 0.0, 3.0, 9.0] {
                let plain: Vec<usize> = (0..bounds.len()).filter(|place| bounds[*place] >= least).collect();
                assert_eq!(known.from(least).collect::<Vec<_>>(), plain, "{least} of {places}");
            }
        }
    }

    #[test]
    fn a_place_counts_for_as_many_rows_as_it_has() {
        let (bounds, rows) = (bounds(100), |place: usize| place % 4);
        let mut each: Vec<f32> = (0..100).flat_map(|place| vec![bounds[place]; rows(place)]).collect();
        each.sort_by(|left, right| right.total_cmp(left));
        for count in 1..200 {
            let expected = each.get(count - 1).copied().unwrap_or(f32::NEG_INFINITY);
            let reached = Bounds::new(bounds.clone()).reach(count, rows).bound();
            assert_eq!(reached.to_bits(), expected.to_bits(), "{count}");
        }
    }
}
