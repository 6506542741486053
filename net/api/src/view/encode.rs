//! The forms in which the agent writes some fields of the views that it shares with the client.

use serde::{Serialize, Serializer};

pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

pub(super) fn null_if_default<T, S>(value: &T, serializer: S) -> Result<S::Ok, S::Error>
where
    T: Default + PartialEq + Serialize,
    S: Serializer,
{
    (!is_default(value)).then_some(value).serialize(serializer)
}

/// Writes an amount as an integer if it is whole.
#[expect(clippy::cast_possible_truncation, reason = "the amount is whole")]
pub(super) fn whole_or_fraction<S: Serializer>(
    amount: &(impl Copy + Into<f64>),
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let amount: f64 = (*amount).into();
    if amount.fract() == 0.0 {
        serializer.serialize_i64(amount as i64)
    } else {
        serializer.serialize_f64(amount)
    }
}
