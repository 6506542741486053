//! Size limit of the released program.
//!
//! Limits: it builds nothing, so it sees the last release build, if there is one.

use std::path::{Path, PathBuf};

use super::Finding;
use crate::run::target_dir;

/// Largest program, in megabytes of a million bytes. Lower it when the program shrinks.
const MAX_MEGABYTES: u64 = 45;

/// Returns where a release build leaves the program.
pub(super) fn program() -> PathBuf {
    target_dir().join("release/nomadctl")
}

/// Returns a finding if the program exists and is too large.
pub(crate) fn check(program: &Path) -> Option<Finding> {
    let bytes = std::fs::metadata(program).ok()?.len();
    (bytes > MAX_MEGABYTES * 1_000_000).then(|| Finding {
        path: program.to_owned(),
        line: 1,
        rule: format!("a program of {bytes} bytes, at most {MAX_MEGABYTES} MB without symbols"),
    })
}

#[cfg(test)]
mod tests {
    use super::{MAX_MEGABYTES, check};

    #[test]
    fn a_program_past_the_limit_is_a_finding() {
        let path = std::env::temp_dir().join(format!("nomadctl-size-{}", std::process::id()));
        let file = std::fs::File::create(&path).unwrap();
        let found = [0, 1].map(|more| {
            file.set_len(MAX_MEGABYTES * 1_000_000 + more).unwrap();
            check(&path).is_some()
        });
        std::fs::remove_file(&path).unwrap();
        assert_eq!(found, [false, true]);
        assert!(check(&path).is_none(), "a program that was not built breaks no rule");
    }
}
