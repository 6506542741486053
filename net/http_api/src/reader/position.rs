//! Start position of a read.

use crate::ApiError;
use crate::query::{Parameters, parse_int};

/// The position at which reading begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Position {
    /// So many bytes after the start.
    Start(u64),
    /// So many bytes before the end.
    End(u64),
    /// An offset in one of the rotated files of a log, which stays valid when older files are removed.
    InFile { number: u64, offset: u64 },
}

impl Position {
    /// Reads `origin` and `offset`.
    pub(crate) fn of(raw: &Parameters) -> Result<Self, ApiError> {
        let offset = match raw.text("offset") {
            "" => 0,
            text => {
                let number = parse_int(text);
                number.map_err(|error| ApiError::bad_request(format!("error parsing offset: {error}")))?
            }
        };
        let offset = u64::try_from(offset).unwrap_or(0);
        match raw.text("origin") {
            "start" | "" => Ok(Self::Start(offset)),
            "end" => Ok(Self::End(offset)),
            _ => Err(ApiError::bad_request("origin must be start or end")),
        }
    }

    /// Like [`Position::of`], but `resume=NUMBER:OFFSET` takes precedence.
    pub(crate) fn in_log(raw: &Parameters) -> Result<Self, ApiError> {
        let parse = |(number, offset): (&str, &str)| {
            Some(Self::InFile { number: number.parse().ok()?, offset: offset.parse().ok()? })
        };
        match raw.text("resume") {
            "" => Self::of(raw),
            text => text.split_once(':').and_then(parse).ok_or_else(|| {
                ApiError::bad_request("resume must be the number of a log file and an offset, such as 3:1024")
            }),
        }
    }

    /// Finds the place in files of these numbers and sizes: a number, and an offset in that file.
    pub(super) fn within(self, files: &[(u64, u64)]) -> (u64, u64) {
        let total: u64 = files.iter().map(|(_, size)| size).sum();
        let mut left = match self {
            Self::Start(offset) => offset,
            Self::End(offset) => total.saturating_sub(offset),
            Self::InFile { number, offset } => return (number, offset),
        };
        for (number, size) in files {
            if left < *size {
                return (*number, left);
            }
            left -= size;
        }
        files.last().copied().unwrap_or((0, 0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_place_is_counted_over_all_files_and_ends_with_the_last() {
        let files = [(3, 10), (4, 0), (5, 7)];
        for (position, place) in [
            (Position::Start(0), (3, 0)),
            (Position::Start(10), (5, 0)),
            (Position::Start(99), (5, 7)),
            (Position::End(0), (5, 7)),
            (Position::End(8), (3, 9)),
            (Position::End(99), (3, 0)),
            (Position::InFile { number: 5, offset: 2 }, (5, 2)),
        ] {
            assert_eq!(position.within(&files), place, "{position:?}");
        }
        assert_eq!(Position::End(5).within(&[]), (0, 0));
    }
}
