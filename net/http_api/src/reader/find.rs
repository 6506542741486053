//! Search in a log, on the client that has it.
//!
//! Limits: the first [`MAX_MATCHES`] lines, each cut to [`CONTEXT`] bytes on either side of the match.

use axum::body::Body;
use futures::TryStreamExt as _;
use regex::bytes::RegexBuilder;
use serde::Serialize;

use crate::ApiError;

const MAX_MATCHES: usize = 500;
const CONTEXT: usize = 500;
/// Longest text that is searched for, in bytes.
const MAX_TEXT: usize = 800;
/// The end of a piece that is searched only together with the next, so that matches and their lines are whole.
const OVERLAP: usize = 4 << 10;

/// The lines of a log that contain a text.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct LogMatches {
    matches: Vec<LogMatch>,
    /// Whether there are more.
    truncated: bool,
}

/// A line, with its offset in the log.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct LogMatch {
    offset: usize,
    line: String,
}

/// Returns the lines that contain a text, ignoring case, with their offsets from the start of `log`.
pub(crate) async fn find(log: Body, text: &str) -> Result<LogMatches, ApiError> {
    if text.len() > MAX_TEXT {
        return Err(ApiError::bad_request(format!("find must not be longer than {MAX_TEXT} bytes")));
    }
    let pattern = RegexBuilder::new(&regex::escape(text)).case_insensitive(true).build();
    let pattern = pattern.map_err(|error| ApiError::bad_request(error.to_string()))?;
    let (mut pieces, mut window, mut matches) = (log.into_data_stream(), Vec::new(), Vec::new());
    // The offset of the window in the log, and the position in the window where the search goes on.
    let (mut offset, mut from) = (0, 0);
    loop {
        let piece = pieces.try_next().await.map_err(|error| ApiError::internal(error.to_string()))?;
        window.extend_from_slice(piece.as_deref().unwrap_or_default());
        let limit = window.len().saturating_sub(if piece.is_some() { OVERLAP } else { 0 });
        while let Some(found) = pattern.find_at(&window, from).filter(|found| found.start() < limit) {
            if matches.len() == MAX_MATCHES {
                return Ok(LogMatches { matches, truncated: true });
            }
            let in_line = |byte: &&u8| **byte != b'\n';
            let start = found.start()
                - window[..found.start()].iter().rev().take(CONTEXT).take_while(in_line).count();
            from = found.end() + window[found.end()..].iter().take(CONTEXT).take_while(in_line).count();
            matches.push(LogMatch {
                offset: offset + start,
                line: String::from_utf8_lossy(&window[start..from]).into_owned(),
            });
        }
        if piece.is_none() {
            return Ok(LogMatches { matches, truncated: false });
        }
        let done = limit.saturating_sub(CONTEXT);
        window.drain(..done);
        (offset, from) = (offset + done, from.max(limit) - done);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    async fn search(log: &str, piece: usize, text: &str) -> Value {
        let pieces: Vec<_> =
            log.as_bytes().chunks(piece).map(|piece| std::io::Result::Ok(piece.to_vec())).collect();
        json!(find(Body::from_stream(futures::stream::iter(pieces)), text).await.unwrap())
    }

    #[tokio::test]
    async fn a_line_is_found_once_however_the_log_is_cut() {
        let log = format!("{0}an Ä.b, ä.b\n{0}äxb\nä.B", "123456789\n".repeat(1_000));
        for piece in [7, 4_096, 10_004, 100_000] {
            let expected =
                json!([{ "Offset": 10_000, "Line": "an Ä.b, ä.b" }, { "Offset": 20_019, "Line": "ä.B" }]);
            assert_eq!(search(&log, piece, "ä.b").await["Matches"], expected, "{piece}");
        }
        assert_eq!(search(&log, 999, "5").await["Truncated"], true);
    }
}
