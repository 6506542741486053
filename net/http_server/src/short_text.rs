//! Small-string optimisation.
//!
//! Purpose: the texts of a request lie in its future, so that a blocking query has less to fetch and free when it is woken.
//! Limits: a longer text is on the heap; each read checks the encoding, which takes nanoseconds for a short one.

use smallvec::SmallVec;

/// A text that needs no allocation up to `N` bytes.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct ShortText<const N: usize>(SmallVec<u8, N>);

impl<const N: usize> ShortText<N> {
    pub(crate) fn new(text: &str) -> Self {
        Self(SmallVec::from(text.as_bytes()))
    }

    pub(crate) fn push_str(&mut self, text: &str) {
        self.0.extend(text.as_bytes());
    }

    /// Returns the length in bytes.
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn as_str(&self) -> &str {
        // The bytes are those of a text.
        std::str::from_utf8(&self.0).unwrap_or_default()
    }
}

impl<const N: usize> std::fmt::Debug for ShortText<N> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Debug::fmt(self.as_str(), f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_kept_whole_whether_it_fits_or_not() {
        for text in ["", "web", "größer als acht"] {
            assert_eq!(ShortText::<8>::new(text).as_str(), text);
        }
    }

    #[test]
    fn a_text_grows_beyond_its_place() {
        let mut text = ShortText::<8>::new("größer");
        text.push_str(" als acht");
        assert_eq!((text.as_str(), text.len()), ("größer als acht", 17));
    }
}
