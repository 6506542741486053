//! Compressed answers.
//!
//! Purpose: gzip for clients that ask for it, as all that use Nomad's Go package do.
//! Limits: bodies below [`WORTH`] bytes go as they are: they fit one packet anyway. Bodies above [`ASIDE`] bytes
//! are compressed on a blocking thread, so that they hold up no other request.

use std::io::{Read, Write};

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::{HeaderMap, HeaderValue, header};

use super::{Reply, ReplyBody};
use crate::ApiError;

/// Smallest body in bytes that is compressed.
const WORTH: usize = 1024;
/// Smallest body in bytes that is compressed elsewhere.
const ASIDE: usize = 128 << 10;

/// A body that is compressed once and sent many times.
pub struct Compressed(Bytes);

impl Compressed {
    pub fn new(body: &[u8]) -> Self {
        Self(deflate(body, Compression::default()).expect("writing to memory does not fail"))
    }

    pub fn as_gzip(&self) -> &[u8] {
        &self.0
    }

    /// Makes a reply of it, unpacked for a client that does not take gzip.
    pub fn reply(&self, content_type: &'static str, request: &HeaderMap) -> Result<Reply, ApiError> {
        if accepted(request) {
            let reply = Reply::new(ReplyBody::Bytes(content_type, self.0.clone()));
            return Ok(reply.with_header(header::CONTENT_ENCODING, HeaderValue::from_static("gzip")));
        }
        let mut plain = Vec::new();
        let read = flate2::bufread::GzDecoder::new(&*self.0).read_to_end(&mut plain);
        read.map_err(|error| ApiError::internal(error.to_string()))?;
        Ok(Reply::new(ReplyBody::Bytes(content_type, plain.into())))
    }
}

/// Tells whether a client takes gzip.
pub(super) fn accepted(headers: &HeaderMap) -> bool {
    let values = headers.get_all(header::ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).any(|coding| {
        let (name, quality) = coding.split_once(';').unwrap_or((coding, ""));
        name.trim().eq_ignore_ascii_case("gzip")
            && !matches!(quality.trim(), "q=0" | "q=0.0" | "q=0.00" | "q=0.000")
    })
}

/// Compresses a body; `None` when it is not worth it.
pub(super) async fn gzip(body: &Bytes) -> Option<Bytes> {
    if body.len() < WORTH {
        return None;
    }
    if body.len() < ASIDE {
        return deflate(body, Compression::fast());
    }
    let body = body.clone();
    tokio::task::spawn_blocking(move || deflate(&body, Compression::fast())).await.ok().flatten()
}

fn deflate(body: &[u8], level: Compression) -> Option<Bytes> {
    let mut encoder = GzEncoder::new(Vec::with_capacity(body.len() / 4), level);
    encoder.write_all(body).ok()?;
    encoder.finish().ok().map(Bytes::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gzip_is_used_when_the_client_names_it() {
        for (value, wanted) in [
            ("gzip", true),
            ("deflate, GZIP;q=0.5", true),
            ("gzip;q=0", false),
            ("identity", false),
            ("br", false),
        ] {
            let headers = HeaderMap::from_iter([(header::ACCEPT_ENCODING, HeaderValue::from_static(value))]);
            assert_eq!(accepted(&headers), wanted, "{value}");
        }
        assert!(!accepted(&HeaderMap::new()));
    }
}
