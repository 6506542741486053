//! Streams of frames on their way to the terminal.
//!
//! Purpose: copy a stream, or show only its last lines first.
//! Limits: the first burst of a tail is held back until the agent is silent for 300 ms, for 3 s and 4 MiB at most.

use std::time::{Duration, Instant};

use api::{FrameText, LogStream};
use frontend::CommandError;
use frontend::Context;
use frontend::format::JsonLines;
use frontend::logs::{MAX_TAIL, Tail, last_lines};
use serde_json::json;

/// Silence that ends the first burst.
const QUIET: Duration = Duration::from_millis(300);
/// Ends the first burst of a file that is never silent.
const MAX_BURST_TIME: Duration = Duration::from_secs(3);

/// Prints a stream to its end, or until nobody reads any more. With JSON output, each line becomes an object.
pub(crate) async fn copy(
    stream: LogStream,
    context: &Context<'_>,
    tail: Option<Tail>,
) -> Result<(), CommandError> {
    if !context.ui.is_json() {
        return copy_with(stream, context, tail, |bytes| context.ui.raw_out(bytes)).await;
    }

    let mut lines = JsonLines::new(context.ui, json!({}));
    let outcome = copy_with(stream, context, tail, |bytes| lines.push(bytes)).await;
    lines.finish();
    outcome
}

/// Passes the bytes of a stream to a function.
pub(crate) async fn copy_with(
    mut stream: LogStream,
    context: &Context<'_>,
    tail: Option<Tail>,
    mut write: impl FnMut(&[u8]),
) -> Result<(), CommandError> {
    if let Some(Tail::Lines(lines)) = tail {
        let (burst, more) = first_burst(&mut stream).await?;
        write(last_lines(&burst, lines));
        if !more {
            return Ok(());
        }
    }
    while let Some(frame) = stream.next().await.map_err(reading)? {
        match frame {
            FrameText::Data(bytes) => write(&bytes),
            FrameText::Event(event) => context.ui.warn(&format!("nomadctl: {event:?} event")),
            FrameText::Alive => {}
        }
        if context.ui.is_closed() {
            return Ok(());
        }
    }
    Ok(())
}

/// Reads until the stream pauses or ends; tells whether more may come.
async fn first_burst(stream: &mut LogStream) -> Result<(Vec<u8>, bool), CommandError> {
    let mut burst = Vec::new();
    let mut limit = Duration::from_secs(5);
    let mut first_data = None;
    loop {
        match tokio::time::timeout(limit, stream.next()).await {
            Err(_) => return Ok((burst, true)),
            Ok(Err(error)) => return Err(reading(error)),
            Ok(Ok(None)) => return Ok((burst, false)),
            Ok(Ok(Some(FrameText::Data(bytes)))) => {
                burst.extend_from_slice(&bytes);
                let excess = burst.len().saturating_sub(MAX_TAIL);
                burst.drain(..excess);
                limit = QUIET;
                if first_data.get_or_insert_with(Instant::now).elapsed() >= MAX_BURST_TIME {
                    return Ok((burst, true));
                }
            }
            Ok(Ok(Some(FrameText::Alive))) => return Ok((burst, true)),
            Ok(Ok(Some(FrameText::Event(_)))) => {}
        }
    }
}

/// Converts the error of a file request into a command error.
pub(super) fn reading(error: api::ApiError) -> CommandError {
    CommandError::request("reading file", &error)
}
