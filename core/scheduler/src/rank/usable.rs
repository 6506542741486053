//! Usable device capacity: the part of a node's free devices that tasks of given shapes could still get.
//!
//! For one shape it blends two amounts: what is free on the instances where one more task fits, and the part of that for which
//! the node's other resources suffice. The first is the complement of fragmentation in FGD (Weng et al., USENIX ATC 2023). The
//! second notices early that CPU or memory will run out before the devices do.
//!
//! Lanes are added in a fixed order and nothing is fused, so every instruction set gives the same bits.

#![expect(clippy::cast_precision_loss, reason = "an estimate that only ranks nodes")]

use model::Share;
use multiversion::multiversion;
use state::columns::FreeGroup;
use state::tables::TaskShape;

use super::LANES;
use crate::usage::Amounts;

/// The most shapes that are weighed.
pub(crate) const MAX_SHAPES: usize = 64;

/// The weight of the second amount.
const BACKED_WEIGHT: f32 = 0.25;

/// Reciprocals are enlarged by this factor, so that an exact fit is not rounded down.
const ROUNDING_SLACK: f32 = 1.000_000_5;

/// One number for each shape.
pub(super) type PerShape = [f32; MAX_SHAPES];

/// Task shapes as columns. Plain requests are stored as reciprocals, since multiplying is cheaper than dividing.
#[derive(Debug)]
#[repr(C, align(64))]
pub(super) struct ShapeColumns {
    /// Tasks per unit of CPU, memory, disk and bandwidth; infinite where a shape requests none.
    per_unit: [PerShape; 4],
    /// The requested part of each instance.
    per_instance: PerShape,
    /// The devices that one task takes.
    devices: PerShape,
}

impl ShapeColumns {
    pub(super) const EMPTY: Self = Self {
        per_unit: [[0.0; MAX_SHAPES]; 4],
        per_instance: [0.0; MAX_SHAPES],
        devices: [0.0; MAX_SHAPES],
    };

    /// Stores a shape whose tasks also request `amounts`.
    pub(super) fn set(&mut self, lane: usize, shape: &TaskShape, amounts: Amounts) {
        for (dimension, request) in floats(amounts).into_iter().enumerate() {
            self.per_unit[dimension][lane] = ROUNDING_SLACK / request;
        }

        self.per_instance[lane] = fraction(shape.per_instance);
        self.devices[lane] = fraction(shape.per_instance) * shape.count as f32;
    }

    /// Returns the weighted sum of each shape's usable capacity, on a node with `room` left.
    pub(super) fn usable(&self, weights: &PerShape, group: &FreeGroup, room: Amounts) -> f32 {
        weighted_usable(self, weights, group.whole as f32, &group.remainders, floats(room))
    }
}

fn floats(amounts: Amounts) -> [f32; 4] {
    [amounts.cpu_mhz, amounts.memory_mb, amounts.disk_mb, amounts.mbits].map(|quantity| quantity as f32)
}

/// Converts an amount to devices.
#[inline(always)]
pub(super) fn fraction(share: Share) -> f32 {
    share.millionths() as f32 / Share::WHOLE.millionths() as f32
}

/// Unlike `f32::min`, this is a single vector instruction. It returns `right` if `left` is NaN, as 0 times infinity is.
#[inline(always)]
fn lesser(left: f32, right: f32) -> f32 {
    if left < right { left } else { right }
}

#[multiversion(targets("x86_64+avx2+fma"))]
fn weighted_usable(
    shapes: &ShapeColumns,
    weights: &PerShape,
    whole: f32,
    remainders: &[Share],
    room: [f32; 4],
) -> f32 {
    let mut reachable = [whole; MAX_SHAPES];
    for remainder in remainders {
        let remainder = fraction(*remainder);
        for (reachable, share) in reachable.iter_mut().zip(&shapes.per_instance) {
            *reachable += if remainder >= *share { remainder } else { 0.0 };
        }
    }

    let mut usable = [0.0; MAX_SHAPES];
    for lane in 0..MAX_SHAPES {
        let mut tasks = f32::MAX;
        for (dimension, left) in room.iter().enumerate() {
            tasks = lesser(left * shapes.per_unit[dimension][lane], tasks);
        }

        let backed = lesser(reachable[lane], tasks * shapes.devices[lane]);
        let blend = weights[lane] * ((1.0 - BACKED_WEIGHT) * reachable[lane] + BACKED_WEIGHT * backed);
        let fits = (tasks >= 1.0) & (reachable[lane] >= shapes.devices[lane]);
        usable[lane] = if fits { blend } else { 0.0 };
    }

    let mut sums = [0.0; LANES];
    for block in usable.as_chunks::<LANES>().0 {
        for (sum, term) in sums.iter_mut().zip(block) {
            *sum += term;
        }
    }
    sums.iter().sum()
}
