//! Bytes that are no UTF-8 inside of texts, so that `base64Decode` and `key` can deliver a keystore or a keytab.
//!
//! The engine has only texts. Each such byte is one of the last 128 code points, which are for private use, until it is
//! written, encoded or hashed. Limits: `len` counts it as four; those code points become bytes wherever they came from.

/// Added to a byte from 0x80 on.
const OFFSET: u32 = 0x10_FF00;
/// The first byte of all those code points in UTF-8.
const LEAD_BYTE: u8 = 0xF4;

/// Returns a text that [`to_bytes`] turns into exactly these bytes.
#[must_use]
pub fn from_bytes(bytes: &[u8]) -> String {
    if let Ok(text) = str::from_utf8(bytes)
        && !bytes.contains(&LEAD_BYTE)
    {
        return text.to_owned();
    }

    let stand_in = |byte: u8| char::from_u32(OFFSET + u32::from(byte));
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        for letter in chunk.valid().chars() {
            if byte_of(letter).is_some() {
                text.extend(letter.to_string().bytes().filter_map(stand_in));
            } else {
                text.push(letter);
            }
        }
        text.extend(chunk.invalid().iter().copied().filter_map(stand_in));
    }
    text
}

/// Returns the bytes that a text stands for.
#[must_use]
pub fn to_bytes(text: &str) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(text.len());
    for letter in text.chars() {
        match byte_of(letter) {
            Some(byte) => bytes.push(byte),
            None => bytes.extend_from_slice(letter.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
    bytes
}

fn byte_of(letter: char) -> Option<u8> {
    u8::try_from(u32::from(letter).checked_sub(OFFSET)?).ok().filter(|byte| !byte.is_ascii())
}

#[cfg(test)]
mod tests {
    use super::{from_bytes, to_bytes};

    #[test]
    fn all_bytes_come_back() {
        let every: Vec<u8> = (0..=u8::MAX).collect();
        for bytes in [every.as_slice(), "\u{10ff80}\u{10ff7f}\u{10ffff}".as_bytes(), b"\xf4\x8f".as_slice()] {
            assert_eq!(to_bytes(&from_bytes(bytes)), bytes);
        }
        assert_eq!(from_bytes("grün".as_bytes()), "grün");
    }
}
