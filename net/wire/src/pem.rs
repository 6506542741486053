//! Readable errors for PEM files: the parser's own print lines of the file as lists of numbers.

use rustls_pki_types::pem::Error;

/// Describes what is wrong with a PEM text, without quoting any of it.
#[must_use]
pub(crate) fn describe_pem_error(error: &Error) -> String {
    match error {
        Error::MissingSectionEnd { .. } => "it is truncated: an END line is missing".to_owned(),
        Error::IllegalSectionStart { .. } => "a BEGIN line is malformed".to_owned(),
        Error::Base64Decode(_) => "the text between BEGIN and END is not valid base64".to_owned(),
        other => other.to_string(),
    }
}
