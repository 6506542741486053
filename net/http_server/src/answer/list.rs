//! JSON lists of any length. A short one is encoded whole; a long one is encoded chunk by chunk while it is sent.
//!
//! Limits: a long list keeps its records alive, so it has to be read within [`MAX_DURATION`].

use std::io::{self, Write as _};
use std::time::Duration;
use std::{fmt, iter, mem, vec};

use axum::body::Body;
use flate2::Compression;
use flate2::write::GzEncoder;
use tokio::time::Instant;

use super::budget::MAX_SMALL;
use super::reply::cannot_encode;
use super::{AnswerAccount, Charge, Pace, Reply, ReplyBody, pretty};
use crate::{ApiError, Filtered};

/// A chunk ends with the first entry beyond this many bytes.
const CHUNK: usize = 128 << 10;
/// Bytes of the compressor and of the chunks that a connection buffers.
const STREAM_MEMORY: usize = 1 << 20;
const MAX_DURATION: Duration = Duration::from_mins(30);

/// A list of which only the beginning is encoded.
pub struct LongList {
    chunks: Box<dyn Iterator<Item = io::Result<Vec<u8>>> + Send>,
    account: AnswerAccount,
    /// The bytes that it holds until it is sent.
    pub(super) memory: usize,
}

struct Encoder<T, F> {
    entries: vec::IntoIter<T>,
    write: F,
    /// The byte before the next entry; none after the end of the list.
    separator: Option<u8>,
}

impl Reply {
    /// A JSON list of the entries that the caller may see, each of which `write` appends to a buffer.
    pub async fn paced_list<T: Send + 'static>(
        mut pace: Pace<'_>,
        entries: Filtered<T>,
        write: impl Fn(&T, &mut Vec<u8>) -> serde_json::Result<()> + Send + 'static,
    ) -> Result<Reply, ApiError> {
        let entry_bytes = size_of_val(entries.as_slice());
        let mut encoder = Encoder { entries: entries.into_inner().into_iter(), write, separator: Some(b'[') };
        let (mut head, mut head_bytes) = (Vec::new(), 0);
        while head_bytes <= MAX_SMALL && encoder.separator.is_some() {
            pace.step().await?;
            let chunk = encoder.next_chunk().map_err(cannot_encode)?;
            head_bytes += chunk.len();
            head.push(chunk);
        }

        let body = if encoder.separator.is_none() {
            ReplyBody::Json(head.concat())
        } else {
            let rest = iter::from_fn(move || encoder.separator.map(|_| Ok(encoder.next_chunk()?)));
            ReplyBody::LongList(Box::new(LongList {
                chunks: Box::new(head.into_iter().map(Ok).chain(rest)),
                account: pace.account(),
                memory: head_bytes + entry_bytes + STREAM_MEMORY,
            }))
        };
        Ok(Reply { filtered: true, ..Reply::new(body) })
    }
}

impl LongList {
    pub(super) fn indented(self) -> Self {
        let indent = |(position, chunk): (usize, io::Result<Vec<u8>>)| {
            Ok(pretty::indent_part(&chunk?, usize::from(position > 0)))
        };
        Self { chunks: Box::new(self.chunks.enumerate().map(indent)), ..self }
    }

    pub(super) fn compressed(self) -> Self {
        let (mut chunks, mut encoder) = (self.chunks, Some(GzEncoder::new(Vec::new(), Compression::fast())));
        let compress = move || {
            let Some(chunk) = chunks.next() else { return encoder.take().map(GzEncoder::finish) };
            let encoder = encoder.as_mut()?;
            Some(chunk.and_then(|chunk| encoder.write_all(&chunk)).map(|()| mem::take(encoder.get_mut())))
        };
        Self { chunks: Box::new(iter::from_fn(compress)), ..self }
    }

    /// Returns a body that encodes each chunk in a slice of its own, and keeps the charge until it is dropped.
    pub(super) fn into_body(self, charge: Charge) -> Body {
        let deadline = Instant::now() + MAX_DURATION;
        Body::from_stream(futures::stream::try_unfold((self, charge), move |(mut list, charge)| async move {
            if Instant::now() > deadline {
                return Err(io::Error::from(io::ErrorKind::TimedOut));
            }
            let _core = list.account.next_slice().await;
            Ok(list.chunks.next().transpose()?.map(|chunk| (chunk, (list, charge))))
        }))
    }
}

impl fmt::Debug for LongList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LongList").finish_non_exhaustive()
    }
}

impl<T, F: Fn(&T, &mut Vec<u8>) -> serde_json::Result<()>> Encoder<T, F> {
    fn next_chunk(&mut self) -> serde_json::Result<Vec<u8>> {
        let is_first = self.separator == Some(b'[');
        let mut chunk = Vec::with_capacity(if is_first { 0 } else { CHUNK + CHUNK / 8 });
        while chunk.len() < CHUNK
            && let Some(entry) = self.entries.next()
        {
            chunk.extend(self.separator.replace(b','));
            (self.write)(&entry, &mut chunk)?;
        }

        if self.entries.as_slice().is_empty() {
            chunk.extend(self.separator.take().filter(|byte| *byte == b'['));
            chunk.push(b']');
        }
        Ok(chunk)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::AtomicUsize;
    use std::sync::atomic::Ordering::Relaxed;

    use http_body_util::BodyExt as _;

    use super::super::{AnswerBudget, ResponseFormat, render};
    use super::*;
    use crate::fair_pool::Owner;

    fn entry(number: usize) -> (usize, String) {
        (number, "x".repeat(1_000))
    }

    /// Returns a list of so many entries, and the count of those that were encoded.
    async fn list(length: usize) -> (Reply, Arc<AtomicUsize>) {
        let account = Arc::new(AnswerBudget::default()).account(Owner::Anonymous);
        let encoded = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&encoded);
        let write = move |number: &usize, out: &mut Vec<u8>| {
            counter.fetch_add(1, Relaxed);
            serde_json::to_writer(out, &entry(*number))
        };
        let entries = Filtered::again((0..length).collect());
        (Reply::paced_list(account.pace(), entries, write).await.unwrap(), encoded)
    }

    async fn sent(reply: Reply, gzip: bool) -> Vec<u8> {
        let response = render(reply, ResponseFormat { pretty: false, gzip }, Charge::default()).await;
        response.into_body().collect().await.unwrap().to_bytes().to_vec()
    }

    #[tokio::test]
    async fn a_list_of_any_length_is_the_same_as_if_encoded_at_once() {
        for length in [0, 1, 200, 2_500] {
            let expected = serde_json::to_vec(&Vec::from_iter((0..length).map(entry))).unwrap();
            assert!(sent(list(length).await.0, false).await == expected, "{length}");
            assert!(
                sent(list(length).await.0.indented(), false).await == pretty::indent(&expected),
                "{length}"
            );
        }
    }

    #[tokio::test]
    async fn a_long_list_is_compressed() {
        let packed = sent(list(2_500).await.0, true).await;
        let unpacked = io::read_to_string(flate2::read::GzDecoder::new(&*packed)).unwrap();
        assert!(unpacked.as_bytes() == sent(list(2_500).await.0, false).await);
    }

    #[tokio::test]
    async fn what_nobody_reads_is_not_encoded() {
        let (reply, encoded) = list(100_000).await;
        let mut body = render(reply, ResponseFormat::default(), Charge::default()).await.into_body();
        body.frame().await.unwrap().unwrap();
        drop(body);
        assert!(encoded.load(Relaxed) < 2_500);
    }
}
