//! The clocks of a simulated machine.

use model::{Nanos, Now, Timestamp};

use crate::Random;

const DAY: i64 = 86_400;
/// The errors that a date can have, in seconds.
const ERRORS: [i64; 6] = [90, 1_800, 7_200, 40 * DAY, 3 * 365 * DAY, 20 * 365 * DAY];

/// The kind of clocks that a world has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clocks {
    /// All show the true date.
    Right,
    /// Dates are off by up to years, and jump. They are corrected when the faults end.
    Wrong,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Clock {
    pub(super) error: Nanos,
}

impl Clock {
    /// A clock that is right, ahead or behind, each as often.
    pub(crate) fn draw(random: &mut Random) -> Self {
        let (sign, size) = (random.choose([-1, 0, 1]), random.choose(ERRORS));
        Self { error: Nanos::from_secs(sign.unwrap_or(0) * size.unwrap_or(0)) }
    }

    pub(crate) fn read(self, true_date: Timestamp) -> Now {
        Now { date: true_date + self.error, ..Now::steady(true_date) }
    }
}
