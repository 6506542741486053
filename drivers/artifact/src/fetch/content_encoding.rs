//! HTTP's `Content-Encoding`. We ask for none, but some servers answer with gzip regardless.

use std::io::{self, Cursor, Read};

use flate2::read::MultiGzDecoder;
use ureq::Body;
use ureq::http::Response;

use crate::source::Source;
use crate::unpack::{Coding, Packing};

const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];
/// Bytes of a body that are enough to decode its beginning.
const PREVIEW: u64 = 64 << 10;

/// The treatment of a body that is marked as gzip.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Decoding {
    Always,
    /// For objects of S3, which are wanted as they were stored.
    Never,
    /// For gzip files, which servers often mark without compressing them again.
    IfCompressedTwice,
}

impl Decoding {
    /// Returns the treatment of an HTTP source.
    pub(super) fn of(source: &Source) -> Self {
        let packing = source.packing.or_else(|| Packing::of_name(&source.address.path));
        let is_gzip = matches!(packing, Some(Packing::One(Coding::Gzip) | Packing::Tar(Coding::Gzip)));
        if is_gzip { Self::IfCompressedTwice } else { Self::Always }
    }

    /// Returns the content of a response. The caller limits its size.
    pub(super) fn content(self, response: Response<Body>) -> io::Result<Box<dyn Read>> {
        let encoding = response.headers().get("content-encoding");
        let is_marked = encoding.is_some_and(|name| name.as_bytes().eq_ignore_ascii_case(b"gzip"));
        let mut body = response.into_body().into_reader();
        if !is_marked || self == Self::Never {
            return Ok(Box::new(body));
        }

        let mut preview = Vec::new();
        body.by_ref().take(PREVIEW).read_to_end(&mut preview)?;
        let decodes = preview.starts_with(&GZIP_MAGIC) && (self == Self::Always || holds_gzip(&preview));

        let body = Cursor::new(preview).chain(body);
        if decodes { Ok(Box::new(MultiGzDecoder::new(body))) } else { Ok(Box::new(body)) }
    }
}

fn holds_gzip(compressed: &[u8]) -> bool {
    let mut magic = [0; 2];
    MultiGzDecoder::new(compressed).read_exact(&mut magic).is_ok() && magic == GZIP_MAGIC
}
