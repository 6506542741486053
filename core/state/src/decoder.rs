//! The MessagePack decoder of entries and snapshots.
//!
//! Limits: reads from a slice only, so that no text is copied twice and every type is compiled for one deserializer.

use rmp_serde::decode::{Deserializer, Error, ReadRefReader};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};

/// Decodes values that follow each other in a slice.
pub(crate) struct Decoder<'a> {
    bytes: &'a [u8],
    values: Deserializer<ReadRefReader<'a, [u8]>>,
    /// Values that were decoded.
    count: usize,
}

impl<'a> Decoder<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, values: Deserializer::from_read_ref(bytes), count: 0 }
    }

    /// Decodes the next value.
    pub(crate) fn value<T: DeserializeOwned>(&mut self) -> Result<T, Error> {
        self.count += 1;
        T::deserialize(&mut self.values)
    }

    /// How many bytes follow the last value; none if it ends the slice.
    pub(crate) fn trailing(mut self) -> Option<usize> {
        // The deserializer does not tell its position, but a marker cannot be read only at the end.
        if matches!(u8::deserialize(&mut self.values), Err(Error::InvalidMarkerRead(_))) {
            return None;
        }
        let mut rest = self.bytes;
        for _ in 0..self.count {
            if rmp_serde::from_read::<_, IgnoredAny>(&mut rest).is_err() {
                break;
            }
        }
        Some(rest.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_byte_behind_the_last_value_is_noticed() {
        let trailing = |tail: &[u8]| {
            let bytes = [&[0xa2, b'h', b'i', 7][..], tail].concat();
            let mut decoder = Decoder::new(&bytes);
            assert_eq!(decoder.value::<String>().unwrap(), "hi");
            assert_eq!(decoder.value::<u8>().unwrap(), 7);
            decoder.trailing()
        };
        assert_eq!(trailing(&[]), None);
        assert_eq!(trailing(&[1, 2, 3]), Some(3));
        for byte in 0..=u8::MAX {
            assert_eq!(trailing(&[byte]), Some(1), "{byte}");
        }
    }
}
