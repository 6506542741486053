//! The systemd journal as the reader of standard error: it takes a line's severity from a prefix (sd-daemon(3)).

use std::os::unix::fs::MetadataExt as _;

/// Whether standard error is the stream that systemd names. A process that only inherited the variable has another.
pub(super) fn reads_standard_error() -> bool {
    let (Ok(named), Ok(own)) = (std::env::var("JOURNAL_STREAM"), std::fs::metadata("/proc/self/fd/2")) else {
        return false;
    };
    named == format!("{}:{}", own.dev(), own.ino())
}
