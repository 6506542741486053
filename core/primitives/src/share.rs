//! Fixed-point amounts of devices, for tasks that share a card.
//!
//! The unit is a millionth of a device, so sums are exact and do not depend on their order.

use std::fmt;
use std::iter::Sum;
use std::ops::{Add, AddAssign};

use serde::{Deserialize, Serialize};

const UNITS_PER_DEVICE: u32 = 1_000_000;

/// An amount of devices: a part of one, or a sum of such parts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Share(u64);

impl Share {
    /// Nothing.
    pub const ZERO: Self = Self(0);
    /// One whole device.
    pub const WHOLE: Self = Self(UNITS_PER_DEVICE as u64);

    /// Returns the amount of `count` whole devices.
    #[must_use]
    pub const fn devices(count: u64) -> Self {
        Self::WHOLE.times(count)
    }

    /// Converts a fraction of one device. It rounds down, so that six sixths fit on a card, but never to zero.
    #[must_use]
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
    pub fn from_fraction(fraction: f64) -> Self {
        // The nearest float to a decimal fraction may be just below it.
        const TOLERANCE: f64 = 1e-6;

        let units = (fraction * f64::from(UNITS_PER_DEVICE) + TOLERANCE) as u64;
        Self(units.clamp(1, Self::WHOLE.0))
    }

    /// Wraps a number of millionths of a device.
    #[must_use]
    pub const fn from_millionths(millionths: u64) -> Self {
        Self(millionths)
    }

    /// Returns the amount in millionths of a device.
    #[must_use]
    pub const fn millionths(self) -> u64 {
        self.0
    }

    /// Returns the amount in devices.
    #[must_use]
    #[expect(clippy::cast_precision_loss, reason = "exact up to nine billion devices")]
    pub const fn as_f64(self) -> f64 {
        self.0 as f64 / UNITS_PER_DEVICE as f64
    }

    /// Returns the amount in whole devices, rounded up.
    #[must_use]
    pub const fn ceil(self) -> u64 {
        self.0.div_ceil(Self::WHOLE.0)
    }

    /// Subtracts `other`, stopping at zero.
    #[must_use]
    pub const fn saturating_sub(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }

    /// Multiplies the amount by `count`.
    #[must_use]
    pub const fn times(self, count: u64) -> Self {
        Self(self.0.saturating_mul(count))
    }
}

impl Add for Share {
    type Output = Self;

    #[inline]
    fn add(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }
}

impl AddAssign for Share {
    #[inline]
    fn add_assign(&mut self, other: Self) {
        *self = *self + other;
    }
}

impl Sum for Share {
    fn sum<I: Iterator<Item = Self>>(shares: I) -> Self {
        shares.fold(Self::ZERO, Add::add)
    }
}

impl fmt::Display for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_f64().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fractions_of_six_decimals_are_exact() {
        for millionths in 1..=UNITS_PER_DEVICE {
            let share = Share::from_millionths(millionths.into());
            assert_eq!(Share::from_fraction(share.as_f64()), share);
        }
    }

    #[test]
    fn a_card_holds_exactly_n_nths() {
        for parts in 1..=1_000_u32 {
            let share = Share::from_fraction(1.0 / f64::from(parts));
            assert_eq!(Share::WHOLE.millionths() / share.millionths(), u64::from(parts));
        }
    }

    #[test]
    fn a_tiny_share_still_counts() {
        assert_eq!(Share::from_fraction(1e-12).to_string(), "0.000001");
    }
}
