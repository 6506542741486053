//! As much of HTTP/1.1 as the benchmark needs, over a bare connection: no client of ours is measured along.
//!
//! Limits: one request a connection. A body has a length or comes in chunks.

use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

/// The timeout for connecting, and for each read or write. It is long, so that a stall is measured.
const LIMIT: Duration = Duration::from_secs(200);
/// Bytes that are read at once.
const BUFFER: usize = 256 << 10;

/// An answer whose body has not been read yet.
pub(crate) struct Answer<R> {
    pub(crate) status: u16,
    /// None if the body comes in chunks.
    length: Option<usize>,
    reader: R,
}

/// Sends a request with a JSON body (or none when it is empty) and returns the JSON of a successful answer.
pub(crate) fn request(address: SocketAddr, method: &str, path: &str, body: &str) -> Result<Value> {
    let json = send(address, method, path, body).and_then(Answer::read_head).and_then(Answer::json);
    json.with_context(|| format!("{method} http://{address}{path}"))
}

/// Reads a long answer to its end and returns how many bytes came; they are not kept.
pub(crate) fn download(address: SocketAddr, path: &str) -> Result<u64> {
    let bytes = send(address, "GET", path, "").and_then(Answer::read_head).and_then(Answer::discard);
    bytes.with_context(|| format!("GET http://{address}{path}"))
}

/// Sends a request and returns its connection.
pub(crate) fn send(
    address: SocketAddr,
    method: &str,
    path: &str,
    body: &str,
) -> Result<BufReader<TcpStream>> {
    let mut stream = TcpStream::connect_timeout(&address, LIMIT).context("cannot connect")?;
    stream.set_read_timeout(Some(LIMIT))?;
    stream.set_write_timeout(Some(LIMIT))?;
    let head = format!(
        "{method} {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\
         Content-Type: application/json\r\nContent-Length: {}\r\n\r\n",
        body.len()
    );
    stream.write_all(format!("{head}{body}").as_bytes()).context("cannot send")?;
    Ok(BufReader::with_capacity(BUFFER, stream))
}

impl<R: BufRead> Answer<R> {
    /// Reads the status and the headers.
    pub(crate) fn read_head(mut reader: R) -> Result<Self> {
        let first = read_line(&mut reader)?;
        let status = first.split_whitespace().nth(1).and_then(|code| code.parse::<u16>().ok());
        let status = status.context("the answer has no status")?;

        let mut length = Some(0);
        loop {
            let header = read_line(&mut reader)?;
            let Some((name, value)) = header.split_once(':') else {
                return Ok(Self { status, length, reader });
            };
            if name.eq_ignore_ascii_case("content-length") {
                length =
                    Some(value.trim().parse::<usize>().context("the length of the answer is not a number")?);
            } else if name.eq_ignore_ascii_case("transfer-encoding") {
                length = None;
            }
        }
    }

    /// Reads the body of a successful answer without keeping it, and returns its length.
    pub(crate) fn discard(mut self) -> Result<u64> {
        self.require_success()?;
        let mut bytes = 0_u64;
        self.read_body(|piece| bytes += piece.len() as u64)?;
        Ok(bytes)
    }

    /// Returns the JSON of a successful answer; null for an empty one.
    fn json(mut self) -> Result<Value> {
        self.require_success()?;
        let text = self.text()?;
        if text.is_empty() {
            return Ok(Value::Null);
        }
        serde_json::from_str(&text).context("the answer is not valid JSON")
    }

    fn require_success(&mut self) -> Result<()> {
        if (200..300).contains(&self.status) {
            return Ok(());
        }
        let text = self.text()?;
        bail!("status {}: {}", self.status, text.trim())
    }

    fn text(&mut self) -> Result<String> {
        let mut body: Vec<u8> = Vec::new();
        self.read_body(|piece| body.extend_from_slice(piece))?;
        Ok(String::from_utf8_lossy(&body).into_owned())
    }

    fn read_body(&mut self, mut sink: impl FnMut(&[u8])) -> Result<()> {
        if let Some(length) = self.length {
            return self.read_bytes(length, &mut sink);
        }
        loop {
            let line = read_line(&mut self.reader)?;
            let length = usize::from_str_radix(line.trim(), 16).context("a chunk has no length")?;
            self.read_bytes(length, &mut sink)?;
            read_line(&mut self.reader)?;
            if length == 0 {
                return Ok(());
            }
        }
    }

    fn read_bytes(&mut self, length: usize, sink: &mut impl FnMut(&[u8])) -> Result<()> {
        let mut arrived = 0;
        while arrived < length {
            let buffered = self.reader.fill_buf().context("cannot read the answer")?;
            ensure!(!buffered.is_empty(), "{arrived} of {length} bytes arrived");
            let count = buffered.len().min(length - arrived);
            sink(&buffered[..count]);
            self.reader.consume(count);
            arrived += count;
        }
        Ok(())
    }
}

fn read_line(reader: &mut impl BufRead) -> Result<String> {
    let mut line = String::new();
    reader.read_line(&mut line).context("cannot read the answer")?;
    ensure!(line.ends_with('\n'), "the answer ends early");
    Ok(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(answer: &[u8]) -> Result<Value> {
        Answer::read_head(answer)?.json()
    }

    #[test]
    fn chunks_are_joined_and_the_last_one_must_arrive() {
        let start = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\n[1,\r\n2\r\n2]\r\n";
        assert_eq!(parse(format!("{start}0\r\n\r\n").as_bytes()).unwrap()[1], 2);
        assert_eq!(parse(start.as_bytes()).unwrap_err().to_string(), "the answer ends early");
    }

    #[test]
    fn a_successful_answer_is_its_json() {
        let answer =
            b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\ncontent-length: 7\r\n\r\n{\"a\":1}";
        assert_eq!(parse(answer).unwrap()["a"], 1);
    }

    #[test]
    fn a_refusal_is_an_error_with_its_text() {
        let answer = b"HTTP/1.1 404 Not Found\r\nContent-Length: 13\r\n\r\njob not found";
        assert_eq!(parse(answer).unwrap_err().to_string(), "status 404: job not found");
    }

    #[test]
    fn half_an_answer_is_an_error() {
        let answer = b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{\"a\":";
        assert_eq!(parse(answer).unwrap_err().to_string(), "5 of 9 bytes arrived");
    }
}
