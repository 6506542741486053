//! Go's scalar types that the engine lacks: numbers of Vault, times and versions.
//!
//! The engine sees the string that Go would print. As in `kinds.rs`, its address leads to the rest.

use std::collections::BTreeMap;

use gotmpl::Value;
use jiff::ZonedDateTime;
use parking_lot::Mutex;
use semver::Version;
use serde_json::Value as Json;

use crate::go_time::{DEFAULT_LAYOUT, RFC3339_NANO, format_time, utc_time};
use crate::kinds::place_of;
use crate::sprig::{Arguments, time_method, version_method};

#[derive(Clone)]
pub(crate) enum Scalar {
    /// Go's `json.Number`: a string that encoders write without quotes.
    Number(serde_json::Number),
    /// The time of a variable: an integer that prints as a date.
    UnixNanos(i64),
    Time(ZonedDateTime),
    Version {
        version: Version,
        original: String,
    },
}

/// The scalars of one rendering.
#[derive(Default)]
pub(crate) struct Scalars(Mutex<BTreeMap<usize, (Value, Scalar)>>);

impl Scalars {
    /// Returns the value that stands for a scalar.
    pub(crate) fn add(&self, scalar: Scalar) -> Value {
        let text = match &scalar {
            Scalar::Number(number) => number.to_string(),
            Scalar::UnixNanos(nanos) => crate::go_time(DEFAULT_LAYOUT, *nanos),
            Scalar::Time(time) => format_time(DEFAULT_LAYOUT, time),
            Scalar::Version { version, .. } => version.to_string(),
        };

        let value = Value::String(text.into());
        self.0.lock().extend(place_of(&value).map(|place| (place, (value.clone(), scalar))));
        value
    }

    pub(crate) fn get(&self, value: &Value) -> Option<Scalar> {
        self.0.lock().get(&place_of(value)?).map(|(_, scalar)| scalar.clone())
    }

    /// Converts a numeric scalar to a number of the engine, and leaves other values alone.
    pub(crate) fn to_number(&self, value: &Value) -> Value {
        let number = self.get(value).and_then(|scalar| {
            let json = scalar.json();
            json.as_i64().map(Value::Int).or_else(|| json.as_f64().map(Value::Float))
        });
        number.unwrap_or_else(|| value.clone())
    }
}

impl Scalar {
    pub(crate) fn json(&self) -> Json {
        match self {
            Self::Number(number) => number.clone().into(),
            Self::UnixNanos(nanos) => (*nanos).into(),
            Self::Time(time) => format_time(RFC3339_NANO, time).into(),
            Self::Version { version, .. } => version.to_string().into(),
        }
    }

    pub(crate) const fn go_type(&self) -> &'static str {
        match self {
            Self::Number(_) => "json.Number",
            Self::UnixNanos(_) => "int64",
            Self::Time(_) => "time.Time",
            Self::Version { .. } => "*semver.Version",
        }
    }

    /// Calls the method that the arguments name; none if the type lacks it.
    pub(crate) fn call(&self, of: &Arguments<'_>) -> gotmpl::Result<Option<Value>> {
        Ok(match (self, of.name) {
            (Self::Number(number), "Int64") => {
                Some(Value::Int(number.as_i64().ok_or_else(|| of.failed("the number is not an integer"))?))
            }
            (Self::Number(number), "Float64") => number.as_f64().map(Value::Float),
            (Self::UnixNanos(nanos), "Time") => Some(of.world.scalars.add(Self::Time(utc_time(*nanos)))),
            (Self::Number(_) | Self::UnixNanos(_), _) => None,
            (Self::Time(time), _) => time_method(time, of)?,
            (Self::Version { original, .. }, "Original") => Some(of.answer(original.clone())?),
            (Self::Version { version, .. }, _) => version_method(version, of)?,
        })
    }
}
