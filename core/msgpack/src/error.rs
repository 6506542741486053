//! Errors of reading.

use std::fmt::Display;

/// The reason why bytes cannot be read. It is one pointer wide, so that results stay in registers.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub struct Error(Box<Problem>);

#[derive(Debug, thiserror::Error)]
pub(crate) enum Problem {
    #[error("the data ends in the middle of a value")]
    Truncated,
    #[error("no value begins with the byte {0:#04x}")]
    Marker(u8),
    #[error("a text is not UTF-8")]
    Text,
    #[error("values nest more than {} deep", crate::MAX_DEPTH)]
    TooDeep,
    #[error("a list or map has more items than its type: {0} left")]
    Excess(u32),
    /// An error that the type being read raised about its data.
    #[error("{0}")]
    Refused(String),
}

impl From<Problem> for Error {
    #[cold]
    fn from(problem: Problem) -> Self {
        Self(Box::new(problem))
    }
}

impl serde::de::Error for Error {
    #[cold]
    fn custom<T: Display>(message: T) -> Self {
        Problem::Refused(message.to_string()).into()
    }
}
