//! Paths of the system's bundle of trusted certificate authorities.

/// Paths at which distributions keep the bundle, in the order in which to try them.
pub const CA_BUNDLE_PATHS: [&str; 3] =
    ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"];
