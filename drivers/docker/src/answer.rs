//! Answers of a daemon: a whole body, reports in JSON one after the other, or the output of a container.
//!
//! Limits: 64 MiB for a body, a report or a message.

use std::io;
use std::pin::Pin;

use bytes::{Buf, Bytes, BytesMut};
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::task::JoinSet;

use crate::api::Error;

const MAX_BYTES: usize = 64 << 20;
/// The least room for one read.
const READ: usize = 8 << 10;
/// Bytes before a message: the number of its stream, three zeros, and its length.
const HEADER: usize = 8;
const STDERR: u8 = 2;

/// An answer that is being received. A read that is given up loses nothing.
pub(crate) struct Answer {
    source: Pin<Box<dyn AsyncRead + Send>>,
    buffer: BytesMut,
    /// Ends with this.
    _connection: JoinSet<()>,
}

/// A piece of output.
pub(crate) struct Message {
    pub(crate) of_errors: bool,
    pub(crate) bytes: Bytes,
}

/// How the output of a terminal, which has no headers, is cut into messages.
#[derive(Clone, Copy)]
pub(crate) enum Cut {
    /// Where the function says that the first one ends; it returns `None` until enough has come to tell.
    By(fn(&[u8]) -> Option<usize>),
    AsItComes,
}

impl Answer {
    pub(crate) fn new(source: Pin<Box<dyn AsyncRead + Send>>, connection: JoinSet<()>) -> Self {
        Self { source, buffer: BytesMut::new(), _connection: connection }
    }

    /// Returns everything up to the end.
    pub(crate) async fn rest(mut self) -> Result<Bytes, Error> {
        while self.fill().await? {}
        Ok(self.buffer.freeze())
    }

    /// Returns the next report; `None` at the end. One that tells of a failure is an error.
    pub(crate) async fn report(&mut self) -> Result<Option<Value>, Error> {
        loop {
            if let Some(report) = self.take_report()? {
                let failure = text(&report["errorDetail"]["message"]).or_else(|| text(&report["error"]));
                return failure.map_or(Ok(Some(report)), |words| Err(Error::Reported(words)));
            }
            if !self.fill().await? {
                return match self.buffer.trim_ascii().is_empty() {
                    true => Ok(None),
                    false => Err(io::Error::other("the daemon's answer breaks off").into()),
                };
            }
        }
    }

    /// Reads all reports, and returns the last text for people among them.
    pub(crate) async fn last_words(mut self) -> Result<String, Error> {
        let mut last = String::new();
        while let Some(report) = self.report().await? {
            last = text(&report["stream"]).unwrap_or(last);
        }
        Ok(last)
    }

    /// Returns the next piece of output; `None` at the end.
    pub(crate) async fn message(&mut self, cut: Cut) -> Result<Option<Message>, Error> {
        let message = self.peek(cut).await?.map(|(start, end)| {
            let of_errors = start == HEADER && self.buffer[0] == STDERR;
            Message { of_errors, bytes: self.buffer.split_to(end).freeze().slice(start..) }
        });
        Ok(message)
    }

    /// Returns the text of a command's next output, and leaves it to be read; empty at the end.
    pub(crate) async fn next_words(&mut self) -> String {
        let (start, end) = self.peek(Cut::AsItComes).await.ok().flatten().unwrap_or_default();
        String::from_utf8_lossy(&self.buffer[start..end]).into_owned()
    }

    /// Waits for a message, and returns where its bytes start and end in the buffer.
    async fn peek(&mut self, cut: Cut) -> io::Result<Option<(usize, usize)>> {
        loop {
            let found = first_message(&self.buffer, cut);
            if let Some((_, end)) = found
                && end <= self.buffer.len()
            {
                return Ok(found);
            }
            if !self.fill().await? {
                let start = found.map_or(0, |(start, _)| start);
                return Ok((start < self.buffer.len()).then_some((start, self.buffer.len())));
            }
        }
    }

    fn take_report(&mut self) -> serde_json::Result<Option<Value>> {
        let mut reports = serde_json::Deserializer::from_slice(&self.buffer).into_iter::<Value>();
        let report = match reports.next() {
            Some(Err(error)) if error.is_eof() => None,
            other => other.transpose()?,
        };
        let read = reports.byte_offset();
        if report.is_some() {
            self.buffer.advance(read);
        }
        Ok(report)
    }

    /// Reads more; `false` at the end.
    async fn fill(&mut self) -> io::Result<bool> {
        if self.buffer.len() > MAX_BYTES {
            return Err(io::Error::other("the daemon sends more than 64 MiB in one piece"));
        }
        self.buffer.reserve(READ);
        Ok(self.source.read_buf(&mut self.buffer).await? > 0)
    }
}

/// Returns where the bytes of the first message start and end, as soon as that is known.
fn first_message(output: &[u8], cut: Cut) -> Option<(usize, usize)> {
    if *output.first()? <= STDERR {
        let [_, _, _, _, length @ ..] = *output.first_chunk::<HEADER>()?;
        return Some((HEADER, HEADER + u32::from_be_bytes(length) as usize));
    }
    match cut {
        Cut::By(end) => Some((0, end(output)?)),
        Cut::AsItComes => Some((0, output.len())),
    }
}

/// Returns a text of an answer, unless it is missing or empty.
pub(crate) fn text(value: &Value) -> Option<String> {
    value.as_str().filter(|text| !text.is_empty()).map(str::to_owned)
}

/// Returns the id of what an answer is about.
pub(crate) fn id(answer: &Value) -> Result<String, Error> {
    Ok(text(&answer["Id"]).ok_or_else(|| io::Error::other("the daemon's answer has no id"))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns an answer that arrives in two parts.
    fn answer(bytes: &'static [u8], at: usize) -> Answer {
        let (first, second) = bytes.split_at(at);
        Answer::new(Box::pin(AsyncReadExt::chain(first, second)), JoinSet::new())
    }

    #[tokio::test]
    async fn messages_are_the_same_however_they_arrive() {
        let output = b"\x01\0\0\0\0\0\0\x02a\n\x02\0\0\0\0\0\0\x01bline\nrest";
        let lines = Cut::By(|output| Some(output.iter().position(|byte| *byte == b'\n')? + 1));
        for at in 0..=output.len() {
            let (mut answer, mut found) = (answer(output, at), Vec::new());
            assert_eq!(answer.next_words().await, "a\n");
            while let Some(message) = answer.message(lines).await.expect("output") {
                found.push((message.of_errors, message.bytes));
            }
            let expected = [(false, "a\n"), (true, "b"), (false, "line\n"), (false, "rest")];
            assert_eq!(found, expected.map(|(of_errors, text)| (of_errors, Bytes::from(text))));
        }
    }

    #[tokio::test]
    async fn reports_are_the_same_however_they_arrive() {
        let reports = b"{\"stream\":\"a\"}\r\n{\"stream\":\"b\"}{}\n";
        for at in 0..=reports.len() {
            assert_eq!(answer(reports, at).last_words().await.expect("reports"), "b");
        }
    }

    #[tokio::test]
    async fn a_report_of_a_failure_and_half_a_report_are_errors() {
        let failed = answer(b"{}\n{\"errorDetail\":{\"message\":\"full\"}}\n", 0).last_words().await;
        assert_eq!(failed.expect_err("a failure").to_string(), "full");
        assert!(answer(b"{}\n{\"a", 0).last_words().await.is_err());
    }
}
