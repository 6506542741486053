//! The files that a proxy may use. It runs on the host, so a job names nothing outside its allocation's shared directory.

/// The directories in which images keep the system's CAs.
const SYSTEM_CA_DIRS: [&str; 2] = ["/etc/ssl/", "/etc/pki/tls/"];

/// Returns a path relative to the shared directory of an allocation; `None` if it is not in there.
#[must_use]
pub fn path_in_alloc_dir(path: &str) -> Option<&str> {
    let inner = ["/alloc/", "alloc/", "${NOMAD_ALLOC_DIR}/"].iter().find_map(|dir| path.strip_prefix(dir))?;
    inner.split('/').all(|part| !["", ".", ".."].contains(&part)).then_some(inner)
}

/// The `ca_file` of a terminating gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GatewayFile<'a> {
    /// The bundle of public CAs, for which the host's is used.
    SystemRoots,
    /// A file below the allocation's shared directory.
    InAllocDir(&'a str),
}

impl<'a> GatewayFile<'a> {
    /// Reads the path; `None` if a proxy may not use it.
    #[must_use]
    pub fn parse(path: &'a str) -> Option<Self> {
        // Any other file there is one particular CA, and trusting all in its place would weaken the check.
        let is_bundle = SYSTEM_CA_DIRS
            .iter()
            .filter_map(|dir| path.strip_prefix(dir))
            .any(|file| ["cert.pem", "certs/ca-certificates.crt", "certs/ca-bundle.crt"].contains(&file));
        is_bundle.then_some(Self::SystemRoots).or_else(|| path_in_alloc_dir(path).map(Self::InAllocDir))
    }
}
