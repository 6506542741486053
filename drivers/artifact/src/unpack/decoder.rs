//! Decompressing, in bounded memory.
//!
//! A compressed file is one or more frames (gzip's members, the streams of bzip2 and xz), each with its checksum at its end.

use std::io::{self, BufRead, Read};

use bzip2::bufread::BzDecoder;
use flate2::bufread::GzDecoder;
use lzma_rust2::XzReader;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

use super::budget::Counted;
use super::packing::Coding;
use crate::error::FetchError;

/// Memory that the dictionary of an archive may ask for, in KiB.
const MAX_DICTIONARY_KB: u32 = 256 << 10;

/// Opens what is compressed.
pub(super) fn open<R: BufRead>(coding: Coding, from: R) -> Result<Frames<R>, FetchError> {
    let frame = Frame::open(coding, from).map_err(FetchError::io("cannot read the archive"))?;
    Ok(Frames { coding, frame })
}

/// The content of all frames, one after another.
pub(super) struct Frames<R: BufRead> {
    coding: Coding,
    frame: Option<Frame<R>>,
}

impl<R: BufRead> Frames<R> {
    /// Verifies what was read, by reading at most `limit` more bytes to the current frame's checksum.
    /// What follows that frame, such as padding or a signature, is ignored.
    pub(super) fn finish(self, limit: u64) -> Result<(), FetchError> {
        let Some(frame) = self.frame else { return Ok(()) };
        let mut left = limit;
        let mut rest = Counted::new(frame, &mut left, limit, "bytes after the end of the archive");
        io::copy(&mut rest, &mut io::sink()).map(drop).map_err(FetchError::io("cannot read the archive"))
    }
}

impl<R: BufRead> Read for Frames<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if buffer.is_empty() {
            return Ok(0);
        }
        while let Some(frame) = &mut self.frame {
            let read = frame.read(buffer)?;
            if read > 0 {
                return Ok(read);
            }

            let Some(mut source) = self.frame.take().map(Frame::into_source) else { break };
            // xz allows padding between its streams.
            while matches!(self.coding, Coding::Xz) && source.fill_buf()?.first() == Some(&0) {
                source.consume(1);
            }
            if !source.fill_buf()?.is_empty() {
                self.frame = Frame::open(self.coding, source)?;
            }
        }
        Ok(0)
    }
}

enum Frame<R: BufRead> {
    Plain(R),
    Gzip(Box<GzDecoder<R>>),
    Bzip2(Box<BzDecoder<R>>),
    Xz(Box<XzReader<R>>),
    /// It may ask for a window of 128 MB.
    Zstd(Box<FrameDecoder>, R),
}

impl<R: BufRead> Frame<R> {
    /// Opens the next frame with content, unless only skippable ones are left.
    fn open(coding: Coding, source: R) -> io::Result<Option<Self>> {
        Ok(Some(match coding {
            Coding::Plain => Self::Plain(source),
            Coding::Gzip => Self::Gzip(Box::new(GzDecoder::new(source))),
            Coding::Bzip2 => Self::Bzip2(Box::new(BzDecoder::new(source))),
            Coding::Xz => Self::Xz(Box::new(XzReader::new_mem_limit(source, false, MAX_DICTIONARY_KB))),
            Coding::Zstd => return Self::open_zstd(source),
        }))
    }

    fn open_zstd(mut source: R) -> io::Result<Option<Self>> {
        let mut decoder = Box::new(FrameDecoder::new());
        loop {
            let length = match decoder.init(&mut source) {
                Ok(()) => return Ok(Some(Self::Zstd(decoder, source))),
                Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                    length,
                    ..
                })) => u64::from(length),
                Err(error) => return Err(io::Error::other(error)),
            };
            if io::copy(&mut source.by_ref().take(length), &mut io::sink())? < length {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            if source.fill_buf()?.is_empty() {
                return Ok(None);
            }
        }
    }

    fn into_source(self) -> R {
        match self {
            Self::Plain(source) | Self::Zstd(_, source) => source,
            Self::Gzip(decoder) => decoder.into_inner(),
            Self::Bzip2(decoder) => decoder.into_inner(),
            Self::Xz(decoder) => decoder.into_inner(),
        }
    }
}

impl<R: BufRead> Read for Frame<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::Plain(source) => source.read(buffer),
            Self::Gzip(decoder) => decoder.read(buffer),
            Self::Bzip2(decoder) => decoder.read(buffer),
            Self::Xz(decoder) => decoder.read(buffer),
            Self::Zstd(decoder, source) => read_zstd(decoder, source, buffer),
        }
    }
}

fn read_zstd(decoder: &mut FrameDecoder, source: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    while decoder.can_collect() == 0 && !decoder.is_finished() {
        decoder
            .decode_blocks(&mut *source, BlockDecodingStrategy::UptoBlocks(1))
            .map_err(io::Error::other)?;
    }
    if decoder.can_collect() > 0 {
        return decoder.read(buffer);
    }

    // The library calculates the checksum, but leaves the comparison to its caller.
    let stored = decoder.get_checksum_from_data();
    if stored.is_some() && stored != decoder.get_calculated_checksum() {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "the zstd checksum does not match"));
    }
    Ok(0)
}
