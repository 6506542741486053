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

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use crate::ca::{CaRequest, CertInfo, ClusterCa, LeafRequest, Presented};
    use crate::{Credentials, Region, Role};

    #[test]
    fn certificates_and_keys_may_begin_with_a_byte_order_mark() {
        let marked = |pem: &str| format!("\u{feff}{pem}");
        let now = SystemTime::now();
        let root = ClusterCa::create(&CaRequest::default(), now).unwrap().to_pem();
        let ca = ClusterCa::load(&marked(&root.cert_pem), &marked(&root.key_pem)).unwrap();
        let leaf = ca.issue(&LeafRequest::new(Role::Client, Region::new("global").unwrap()), now).unwrap();

        let cert = marked(&leaf.cert_pem);
        Credentials::from_pem(&marked(&root.cert_pem), &cert, &marked(&leaf.key_pem)).unwrap();
        CertInfo::from_pem(&cert).unwrap();
        Presented::own(&cert).unwrap();
    }
}
