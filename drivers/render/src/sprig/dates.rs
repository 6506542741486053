//! Dates and durations.
//!
//! Limits: the local time zone is UTC.

use gotmpl::Value;
use jiff::tz::{TimeZone, TimeZoneDatabase};
use jiff::{SignedDuration, Span, Timestamp, ZonedDateTime};
use primitives::Nanos;

use super::{Arguments, Function, int_of};
use crate::go_time::{format_time, parse_time, utc_time};
use crate::scalars::Scalar;

const HTML_LAYOUT: &str = "2006-01-02";
/// Go's zero time, the start of the year 1.
const ZERO_TIME: Timestamp = Timestamp::constant(-62_135_596_800, 0);
const DAY: i64 = 86_400;
const UNITS: [(&str, i64); 6] =
    [("y", 365 * DAY), ("mo", 30 * DAY), ("d", DAY), ("h", 3_600), ("m", 60), ("s", 1)];

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("date", |of| format_in_zone(of, &of.text(0)?, 1, "UTC")),
    ("unixEpoch", |of| of.answer(argument(of, 0)?.timestamp().as_second().to_string())),
    ("toDate", |of| {
        let time = parse_time(&of.text(0)?, &of.text(1)?);
        Ok(to_value(of, time.unwrap_or_else(|_| ZERO_TIME.to_zoned_datetime(TimeZone::UTC))))
    }),
    ("mustToDate", |of| {
        Ok(to_value(of, parse_time(&of.text(0)?, &of.text(1)?).map_err(|error| of.failed(error))?))
    }),
    ("mustDateModify", modify),
    ("ago", |of| of.answer(seconds(age(&argument(of, 0)?)).to_string())),
    ("duration", |of| of.answer(seconds(int_of(of.value(0)?)).to_string())),
    ("durationRound", round_duration),
];

pub(super) const COMMAND_FUNCTIONS: &[(&str, Function)] = &[
    ("now", |of| Ok(to_value(of, Timestamp::now().to_zoned_datetime(TimeZone::UTC)))),
    ("dateInZone", |of| format_in_zone(of, &of.text(0)?, 1, &of.text(2)?)),
    ("dateModify", |of| modify(of).or_else(|_| of.value(1).cloned())),
    ("htmlDate", |of| format_in_zone(of, HTML_LAYOUT, 0, "UTC")),
    ("htmlDateInZone", |of| format_in_zone(of, HTML_LAYOUT, 0, &of.text(1)?)),
];

/// Calls a method of a time; none if there is no such method.
pub(crate) fn time_method(time: &ZonedDateTime, of: &Arguments<'_>) -> gotmpl::Result<Option<Value>> {
    let instant = time.timestamp();
    Ok(Some(match of.name {
        "Format" => of.answer(format_time(&of.text(0)?, time))?,
        "UTC" | "Local" => to_value(of, time.with_time_zone(TimeZone::UTC)),
        "Unix" => Value::Int(instant.as_second()),
        "UnixMilli" => Value::Int(instant.as_millisecond()),
        "UnixNano" => Value::Int(instant.as_nanosecond().try_into().map_err(|_| of.failed("out of range"))?),
        "Year" => Value::Int(time.year().into()),
        "Month" => of.answer(format_time("January", time))?,
        "Day" => Value::Int(time.day().into()),
        "YearDay" => Value::Int(time.day_of_year().into()),
        "Weekday" => of.answer(format_time("Monday", time))?,
        "Hour" => Value::Int(time.hour().into()),
        "Minute" => Value::Int(time.minute().into()),
        "Second" => Value::Int(time.second().into()),
        "IsZero" => Value::Bool(instant == ZERO_TIME),
        "Before" => Value::Bool(instant < argument(of, 0)?.timestamp()),
        "After" => Value::Bool(instant > argument(of, 0)?.timestamp()),
        "Equal" => Value::Bool(instant == argument(of, 0)?.timestamp()),
        "AddDate" => {
            let later = add_date(time, [of.int(0)?, of.int(1)?, of.int(2)?]);
            to_value(of, later.map_err(|error| of.failed(error))?)
        }
        _ => return Ok(None),
    }))
}

/// Calls a method of a time or duration in the API's JSON, where they are plain strings and numbers.
pub(crate) fn json_method(value: &Value, of: &Arguments<'_>) -> gotmpl::Result<Option<Value>> {
    match value {
        Value::String(text) => match text.parse::<Timestamp>() {
            Ok(instant) => time_method(&instant.to_zoned_datetime(TimeZone::UTC), of),
            Err(_) => Ok(None),
        },
        Value::Int(_) | Value::Uint(_) => Ok(duration_method(int_of(value), of.name)),
        // A time that has not come yet is null.
        Value::Nil if of.name == "IsZero" => Ok(Some(Value::Bool(true))),
        _ => Ok(None),
    }
}

fn duration_method(nanos: i64, name: &str) -> Option<Value> {
    let in_seconds = SignedDuration::from_nanos(nanos).as_secs_f64();
    Some(match name {
        "String" => Value::String(Nanos(nanos).to_string().into()),
        "Hours" => Value::Float(in_seconds / 3_600.0),
        "Minutes" => Value::Float(in_seconds / 60.0),
        "Seconds" => Value::Float(in_seconds),
        "Milliseconds" => Value::Int(nanos / 1_000_000),
        "Microseconds" => Value::Int(nanos / 1_000),
        "Nanoseconds" => Value::Int(nanos),
        _ => return None,
    })
}

/// As in Go, a day that the month lacks spills into the next.
fn add_date(time: &ZonedDateTime, [years, months, days]: [i64; 3]) -> Result<ZonedDateTime, jiff::Error> {
    time.first_of_month()?
        .checked_add(Span::new().try_years(years)?)?
        .checked_add(Span::new().try_months(months)?)?
        .checked_add(Span::new().try_days(days.saturating_add(i64::from(time.day()) - 1))?)
}

/// Reads a time. Strings are RFC 3339. Integers are Unix seconds or, if too large for that, the API's nanoseconds.
fn argument(of: &Arguments<'_>, at: usize) -> gotmpl::Result<ZonedDateTime> {
    if let Some(Scalar::Time(time)) = of.world.scalars.get(of.value(at)?) {
        return Ok(time);
    }

    let instant = match of.world.scalars.to_number(of.value(at)?) {
        Value::String(text) => text.parse::<Timestamp>().map_err(|error| of.failed(error))?,
        other => {
            let number = int_of(&other);
            Timestamp::from_second(number).unwrap_or_else(|_| utc_time(number).timestamp())
        }
    };
    Ok(instant.to_zoned_datetime(TimeZone::UTC))
}

fn to_value(of: &Arguments<'_>, time: ZonedDateTime) -> Value {
    of.world.scalars.add(Scalar::Time(time))
}

fn format_in_zone(of: &Arguments<'_>, layout: &str, at: usize, zone: &str) -> gotmpl::Result<Value> {
    // The renderer cannot open the host's database.
    let zone = TimeZoneDatabase::bundled().get(zone).unwrap_or(TimeZone::UTC);
    of.answer(format_time(layout, &argument(of, at)?.with_time_zone(zone)))
}

fn modify(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let Nanos(offset) = of.text(0)?.parse::<Nanos>().map_err(|error| of.failed(error))?;
    let time = argument(of, 1)?.checked_add(SignedDuration::from_nanos(offset));
    Ok(to_value(of, time.map_err(|error| of.failed(error))?))
}

/// Rounds down to the largest unit that the duration exceeds.
fn round_duration(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let value = of.value(0)?;
    let duration = match (of.world.scalars.get(value), value) {
        (Some(Scalar::Time(time)), _) => seconds(age(&time)),
        (_, Value::String(text)) => text.parse().unwrap_or(Nanos::ZERO),
        _ => Nanos(int_of(value)),
    };

    let length = duration.0.saturating_abs();
    let unit = UNITS.into_iter().find(|(_, unit)| length > seconds(*unit).0);
    of.answer(
        unit.map_or_else(|| "0s".to_owned(), |(name, unit)| format!("{}{name}", length / seconds(unit).0)),
    )
}

fn age(time: &ZonedDateTime) -> i64 {
    Timestamp::now().as_second() - time.timestamp().as_second()
}

const fn seconds(count: i64) -> Nanos {
    Nanos(count.saturating_mul(1_000_000_000))
}
