//! The first look at all nodes: scores of their cohorts in single precision, eight at a time.
//!
//! The compiler makes the loops into vector code for AVX-512, AVX2 and the baseline; which one runs is found out
//! once per process. The results only leave nodes out: they are within [`Bounds::MARGIN`](super::Bounds::MARGIN)
//! of the exact score for quantities below 2³¹, whichever code computed them.

use model::GroupAsk;
use multiversion::multiversion;
use multiversion::target::target_cfg_f;

use super::Algorithm;
use super::pack::DISK_WEIGHT;

/// Places that are scored at once.
pub(crate) const LANES: usize = 8;

/// The data to scan, for [`LANES`] places: a fixed length leaves no remainder to score one by one. Dimensions are CPU, memory,
/// disk and bandwidth.
#[derive(Debug, Clone)]
#[repr(align(32))]
pub(crate) struct Columns {
    pub(crate) has: [[i32; LANES]; 4],
    pub(crate) used: [[i32; LANES]; 4],
    /// 1 where no further allocation is taken, else 0.
    pub(crate) capped: [i32; LANES],
    /// The term that is added to the score.
    pub(crate) affinity: [f32; LANES],
}

impl Columns {
    /// Places that take nothing.
    pub(crate) const EMPTY: Self =
        Self { has: [[0; LANES]; 4], used: [[0; LANES]; 4], capped: [1; LANES], affinity: [0.0; LANES] };
}

/// The request that a scan evaluates on every node.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Scan {
    algorithm: Algorithm,
    ask: [i32; 4],
    /// Weights of the dimensions for `pack`; together 1, or all 0.
    weights: [f32; 4],
    /// The factor applied to scores: 1 divided by the number of terms of a mean.
    scale: f32,
}

impl Scan {
    /// None when an ask is beyond what the columns can hold.
    pub(crate) fn new(algorithm: Algorithm, ask: &GroupAsk, scale: f32) -> Option<Self> {
        let asked = [ask.cpu_mhz, ask.memory_mb, ask.disk_mb, ask.mbits];
        let mut weights = [1.0, 1.0, DISK_WEIGHT, 1.0];
        for (weight, asked) in weights.iter_mut().zip(asked) {
            *weight = if asked > 0 { *weight } else { 0.0 };
        }
        let sum: f64 = weights.iter().sum();
        #[expect(clippy::cast_possible_truncation, reason = "rounding is far below the margin")]
        let share = |weight: f64| if sum > 0.0 { (weight / sum) as f32 } else { 0.0 };
        let narrow = |quantity: u64| i32::try_from(quantity).ok().filter(|quantity| *quantity < i32::MAX);
        let ask = [narrow(asked[0])?, narrow(asked[1])?, narrow(asked[2])?, narrow(asked[3])?];
        Some(Self { algorithm, ask, weights: weights.map(share), scale })
    }

    /// Scores every place; minus infinity where there is no room. Returns how many are without room.
    pub(crate) fn run(&self, columns: &[Columns], bounds: &mut [f32]) -> usize {
        scan(*self, columns, bounds.as_chunks_mut().0) as usize
    }
}

/// The vector instructions that scans use on this machine. The first processors with AVX-512 slow down when they use it,
/// and get AVX2.
#[must_use]
pub fn vector_level() -> &'static str {
    ["baseline", "AVX2", "AVX-512"][level()]
}

#[multiversion(targets("x86_64+avx512f+avx512bw+avx512dq+avx512vl", "x86_64+avx2+fma"))]
fn level() -> usize {
    let wide = target_cfg_f!(target_feature = "avx512f");
    let narrow = target_cfg_f!(target_feature = "avx2");
    if wide { 2 } else { usize::from(narrow) }
}

#[multiversion(targets("x86_64+avx512f+avx512bw+avx512dq+avx512vl", "x86_64+avx2+fma"))]
fn scan(asked: Scan, columns: &[Columns], bounds: &mut [[f32; LANES]]) -> u32 {
    let fused = target_cfg_f!(target_feature = "fma");
    let line = match asked.algorithm {
        Algorithm::Pack => None,
        Algorithm::Binpack => Some([20.0 / 18.0, -1.0 / 18.0]),
        Algorithm::Spread => Some([-2.0 / 18.0, 1.0 / 18.0]),
    };
    let mut full = 0;
    for (columns, bounds) in columns.iter().zip(bounds) {
        match line {
            None => pack(columns, asked.ask, asked.weights, bounds),
            Some(line) => powers(columns, asked.ask, line, fused, bounds),
        }
        full += settle(columns, asked.ask, asked.scale, bounds);
    }
    full
}

/// The fill of one dimension after placement.
#[inline(always)]
#[expect(clippy::cast_precision_loss, reason = "rounding is far below the margin")]
fn fill(has: i32, used: i32, ask: i32) -> f32 {
    (used.max(0) as f32 + ask as f32) / has.max(1) as f32
}

#[inline(always)]
fn pack(columns: &Columns, ask: [i32; 4], weights: [f32; 4], bounds: &mut [f32; LANES]) {
    let Columns { has, used, .. } = columns;
    for (at, bound) in bounds.iter_mut().enumerate() {
        *bound = weights[0] * fill(has[0][at], used[0][at], ask[0])
            + weights[1] * fill(has[1][at], used[1][at], ask[1])
            + weights[2] * fill(has[2][at], used[2][at], ask[2])
            + weights[3] * fill(has[3][at], used[3][at], ask[3]);
    }
}

/// 10 to the power of a number between 0 and 1, to 4 parts in a million. `fused` says that the processor multiplies and
/// adds in one step, where that is not a call.
#[inline(always)]
fn power_of_ten(exponent: f32, fused: bool) -> f32 {
    /// Adding it rounds to a whole number, which is then in the lowest bits.
    const ROUND: f32 = 12_582_912.0;
    /// The series of e to the power of a number from -½·ln 2 to ½·ln 2.
    const SERIES: [f32; 5] = [1.0 / 24.0, 1.0 / 6.0, 0.5, 1.0, 1.0];
    let exponent = exponent.clamp(0.0, 1.0) * std::f32::consts::LOG2_10;
    let rounded = exponent + ROUND;
    let rest = (exponent - (rounded - ROUND)) * std::f32::consts::LN_2;
    let mut sum: f32 = 1.0 / 120.0;
    for next in SERIES {
        sum = if fused { sum.mul_add(rest, next) } else { sum * rest + next };
    }
    sum * f32::from_bits((rounded.to_bits() << 23).wrapping_add(0x3f80_0000))
}

/// A line through the sum of the powers of the free fractions, held between 0 and 1. Nothing of nothing is 0.
#[inline(always)]
fn powers(columns: &Columns, ask: [i32; 4], line: [f32; 2], fused: bool, bounds: &mut [f32; LANES]) {
    let Columns { has, used, .. } = columns;
    for (at, bound) in bounds.iter_mut().enumerate() {
        let cpu = power_of_ten(1.0 - fill(has[0][at], used[0][at], ask[0]), fused);
        let memory = power_of_ten(1.0 - fill(has[1][at], used[1][at], ask[1]), fused);
        let score = (line[0] + line[1] * (cpu + memory)).clamp(0.0, 1.0);
        let some = (has[0][at] > 0) & (has[1][at] > 0);
        *bound = if some { score } else { 0.0 };
    }
}

/// Adds affinities, and shuts places that are without room; returns how many are.
#[inline(always)]
fn settle(columns: &Columns, ask: [i32; 4], scale: f32, bounds: &mut [f32; LANES]) -> u32 {
    let Columns { has, used, capped, affinity } = columns;
    let mut full = 0;
    for (at, bound) in bounds.iter_mut().enumerate() {
        let free = |has: i32, used: i32| has.wrapping_sub(used.max(0));
        let fits = (free(has[0][at], used[0][at]) >= ask[0])
            & (free(has[1][at], used[1][at]) >= ask[1])
            & (free(has[2][at], used[2][at]) >= ask[2])
            & (free(has[3][at], used[3][at]) >= ask[3])
            & (capped[at] == 0);
        full += u32::from(!fits);
        let score = (*bound + affinity[at]) * scale;
        *bound = if fits { score } else { f32::NEG_INFINITY };
    }
    full
}
