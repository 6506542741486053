//! Times in the layouts of Go.
//!
//! Limits: a word of a layout that stands for nothing is copied.

use jiff::civil::Date;
use jiff::fmt::strtime::BrokenDownTime;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, ZonedDateTime};

/// The layout in which Go prints a time.
pub(crate) const DEFAULT_LAYOUT: &str = "2006-01-02 15:04:05.999999999 -0700 MST";
pub(crate) const RFC3339_NANO: &str = "2006-01-02T15:04:05.999999999Z07:00";

/// Words of a layout, the longer of two that begin alike first, and what they stand for.
const WORDS: [(&str, &str); 30] = [
    ("January", "%B"),
    ("Jan", "%b"),
    ("Monday", "%A"),
    ("Mon", "%a"),
    ("MST", "%Z"),
    ("2006", "%Y"),
    ("-07:00", "%:z"),
    ("-0700", "%z"),
    ("Z07:00", "%:z"),
    ("Z0700", "%z"),
    ("002", "%j"),
    ("01", "%m"),
    ("02", "%d"),
    ("03", "%I"),
    ("04", "%M"),
    ("05", "%S"),
    ("06", "%y"),
    ("_2", "%e"),
    ("15", "%H"),
    (".000000000", ".%9N"),
    (".000000", ".%6N"),
    (".000", ".%3N"),
    (".999999999", "%.f"),
    ("PM", "%p"),
    ("pm", "%P"),
    ("1", "%-m"),
    ("2", "%-d"),
    ("3", "%-I"),
    ("4", "%-M"),
    ("5", "%-S"),
];

/// Returns a time, nanoseconds since the epoch, in UTC and in a layout such as `2006-01-02 15:04:05`.
#[must_use]
pub fn go_time(layout: &str, nanos: i64) -> String {
    format_time(layout, &utc_time(nanos))
}

pub(crate) fn utc_time(nanos: i64) -> ZonedDateTime {
    (Timestamp::UNIX_EPOCH + SignedDuration::from_nanos(nanos)).to_zoned_datetime(TimeZone::UTC)
}

pub(crate) fn format_time(layout: &str, time: &ZonedDateTime) -> String {
    let format = to_strftime(layout, |word| match word {
        "Z07:00" | "Z0700" if time.offset().is_zero() => Some("Z"),
        "MST" if time.time_zone().iana_name().is_none() => Some("%z"),
        _ => None,
    });
    time.strftime(&format).to_string()
}

/// Parses a time. Fields that the layout lacks have their lowest value, and the name of a zone counts as UTC.
pub(crate) fn parse_time(layout: &str, text: &str) -> Result<ZonedDateTime, jiff::Error> {
    let format = to_strftime(layout, |word| match word {
        "Z07:00" | "Z0700" if text.contains('Z') => Some("Z"),
        "MST" => text.rsplit(|letter: char| !letter.is_ascii_uppercase()).find(|name| name.len() >= 3),
        // Seconds may have a fraction, whatever the layout says.
        "05" => Some("%S%.f"),
        _ => word.starts_with('.').then_some(""),
    });

    let fields = BrokenDownTime::parse(format, text)?;
    let date = fields.to_date().or_else(|_| {
        Date::new(fields.year().unwrap_or(0), fields.month().unwrap_or(1), fields.day().unwrap_or(1))
    })?;
    date.to_datetime(fields.to_time()?)
        .to_zoned_datetime(fields.offset().map_or(TimeZone::UTC, TimeZone::fixed))
}

/// Translates a layout; `exception` may override what a word stands for.
fn to_strftime<'a>(layout: &str, exception: impl Fn(&str) -> Option<&'a str>) -> String {
    let layout = layout.replace('%', "%%");
    let (mut format, mut rest) = (String::new(), layout.as_str());
    while let Some(letter) = rest.chars().next() {
        // `_2006` is an underscore and the year.
        let word = WORDS.iter().find(|(word, _)| rest.starts_with(word) && !rest.starts_with("_2006"));
        if let Some((word, directive)) = word {
            format.push_str(exception(word).unwrap_or(directive));
            rest = &rest[word.len()..];
        } else {
            format.push(letter);
            rest = &rest[letter.len_utf8()..];
        }
    }
    format
}

#[cfg(test)]
mod tests {
    use super::go_time;

    #[test]
    fn layouts_of_go_are_followed() {
        let time = 1_795_363_800_123_000_000;
        for (layout, text) in [
            ("2006-01-02T15:04:05Z07:00", "2026-11-22T16:10:00Z"),
            ("Mon, 02 Jan 2006 15:04:05 MST", "Sun, 22 Nov 2026 16:10:00 UTC"),
            ("Jan 2, 2006 at 3:04PM (-0700)", "Nov 22, 2026 at 4:10PM (+0000)"),
            ("15:04:05.000", "16:10:00.123"),
            ("log_2006 %d", "log_2026 %d"),
            ("week ü", "week ü"),
        ] {
            assert_eq!(go_time(layout, time), text, "{layout}");
        }
    }
}
