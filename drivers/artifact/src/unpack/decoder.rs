//! Decompressing, in bounded memory.

use std::io::{self, BufRead, Read};

use super::packing::Coding;
use crate::error::FetchError;

/// Memory that the dictionary of an archive may ask for, in KiB.
const MAX_DICTIONARY_KB: u32 = 256 << 10;

/// Opens what is compressed.
pub(super) fn open<'a>(coding: Coding, from: impl BufRead + 'a) -> Result<Box<dyn Read + 'a>, FetchError> {
    Ok(match coding {
        Coding::Plain => Box::new(from),
        Coding::Gzip => Box::new(flate2::bufread::MultiGzDecoder::new(from)),
        Coding::Bzip2 => Box::new(bzip2::bufread::MultiBzDecoder::new(from)),
        Coding::Xz => Box::new(lzma_rust2::XzReader::new_mem_limit(from, true, MAX_DICTIONARY_KB)),
        Coding::Zstd => Box::new(Frames { source: Some(from), frame: None }),
    })
}

type ZstdFrameDecoder<R> = ruzstd::decoding::StreamingDecoder<R, ruzstd::decoding::FrameDecoder>;

/// Zstandard frames, one after another. A frame may ask for a window of 128 MB.
struct Frames<R: BufRead> {
    source: Option<R>,
    frame: Option<ZstdFrameDecoder<R>>,
}

impl<R: BufRead> Read for Frames<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            if let Some(frame) = &mut self.frame {
                match frame.read(buffer)? {
                    0 if !buffer.is_empty() => {
                        self.source = self.frame.take().map(ZstdFrameDecoder::into_inner)
                    }
                    read => return Ok(read),
                }
            }
            let Some(mut source) = self.source.take() else { return Ok(0) };
            if source.fill_buf()?.is_empty() {
                return Ok(0);
            }
            let frame = ZstdFrameDecoder::new(source).map_err(|error| io::Error::other(error.to_string()))?;
            self.frame = Some(frame);
        }
    }
}
