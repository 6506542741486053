//! Text files of the host, whose comments may be in any encoding.

use std::io;
use std::path::Path;

/// Reads a file as text, and replaces what is not UTF-8.
///
/// # Errors
/// The file cannot be read.
pub fn read_lossy(path: impl AsRef<Path>) -> io::Result<String> {
    Ok(String::from_utf8_lossy(&std::fs::read(path)?).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comment_in_latin_1_costs_no_line() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, b"# g\xe9n\xe9r\xe9\nsearch example.org\n").unwrap();
        assert_eq!(read_lossy(&file).unwrap().lines().last(), Some("search example.org"));
    }
}
