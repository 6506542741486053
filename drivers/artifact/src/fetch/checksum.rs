//! Checksums of downloads: given, or listed in a file that is downloaded too.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::Path;

use sha2::digest::DynDigest;

use super::http::Http;
use super::s3;
use crate::error::FetchError;
use crate::source::{Getter, Source};

/// Checks a download, if its source has a checksum.
pub(super) fn verify(
    source: &Source,
    headers: &BTreeMap<String, String>,
    download: &Path,
    http: &Http,
) -> Result<(), FetchError> {
    if source.checksum.is_empty() {
        return Ok(());
    }
    let bad = || {
        FetchError::Unusable(format!("checksum {:?} is neither type:hex nor file:address", source.checksum))
    };
    let (kind, wanted) = match source.checksum.split_once(':') {
        Some(("file", address)) => {
            let list = Source::parse(address, &BTreeMap::new())?;
            ("", listed(&list, source, headers, http)?)
        }
        Some((kind, value)) => (kind, value.to_owned()),
        None => ("", source.checksum.clone()),
    };
    let mut hasher = hasher(kind, wanted.len()).ok_or_else(bad)?;
    let wanted = hex::decode(&wanted).map_err(|_| bad())?;
    let found = digest(&mut *hasher, download).map_err(FetchError::io("cannot read the download"))?;
    if found == wanted {
        return Ok(());
    }
    let (wanted, found) = (hex::encode(wanted), hex::encode(found));
    Err(FetchError::Unavailable(format!("checksums did not match: expected {wanted}, got {found}")))
}

fn digest(hasher: &mut dyn DynDigest, path: &Path) -> std::io::Result<Vec<u8>> {
    let mut file = File::open(path)?;
    let mut buffer = vec![0; 1 << 16];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(hasher.finalize_reset().into_vec()),
            read => hasher.update(&buffer[..read]),
        }
    }
}

/// By its name, or by the number of its digits.
fn hasher(kind: &str, digits: usize) -> Option<Box<dyn DynDigest>> {
    Some(match (kind, digits) {
        ("md5" | "", 32) => Box::new(md5::Md5::default()),
        ("sha1" | "", 40) => Box::new(sha1::Sha1::default()),
        ("sha256" | "", 64) => Box::new(sha2::Sha256::default()),
        ("sha512" | "", 128) => Box::new(sha2::Sha512::default()),
        _ => return None,
    })
}

fn listed(
    list: &Source,
    source: &Source,
    headers: &BTreeMap<String, String>,
    http: &Http,
) -> Result<String, FetchError> {
    let (address, download) = (&list.address, &source.address);
    // The job's headers may hold a token, which is meant for the download's host alone.
    let is_same_origin = address.scheme == download.scheme && address.host() == download.host();
    let text = if list.getter == Getter::S3 {
        s3::text(list, http)?
    } else if is_same_origin {
        http.text(address, headers)?
    } else {
        http.text(address, &BTreeMap::new())?
    };

    let path = download.decoded_path();
    let missing =
        || FetchError::Unusable(format!("{}{} has no checksum of {path:?}", address.host(), address.path));
    find(&text, &path, &source.file_name).ok_or_else(missing)
}

/// Finds the checksum of the file that is served at `path` and saved as `name`. The line that names most of the path wins.
fn find(text: &str, path: &str, name: &str) -> Option<String> {
    let path = Path::new(path);
    let entries = || text.lines().filter_map(entry);

    let by_path = entries().filter(|(file, _)| path.ends_with(file)).max_by_key(|(file, _)| file.len());
    let found = by_path
        .or_else(|| entries().find(|(file, _)| *file == name))
        .or_else(|| entries().find(|(file, _)| Path::new(file).file_name() == path.file_name()));

    let sum = found.map_or(text.trim(), |(_, sum)| sum);
    is_checksum(sum).then(|| sum.to_owned())
}

/// Splits a line of `sha256sum`, or of BSD (`SHA256 (file) = sum`), into file and checksum.
fn entry(line: &str) -> Option<(&str, &str)> {
    let (first, rest) = line.trim().split_once(char::is_whitespace)?;
    let (file, sum) = if is_checksum(first) {
        (rest.trim_start().trim_start_matches(['*', '?']), first)
    } else {
        let (file, sum) = rest.rsplit_once('=')?;
        (file.trim().strip_prefix('(')?.strip_suffix(')')?, sum.trim())
    };
    Some((file.trim_start_matches("./"), sum))
}

fn is_checksum(word: &str) -> bool {
    word.len() >= 32 && word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::find;

    #[test]
    fn lists_of_checksums_are_read_in_three_forms() {
        let sum = "d41d8cd98f00b204e9800998ecf8427e";
        for text in [
            format!("00000000000000000000000000000000  other\n{sum} *./a.txt\n"),
            format!("MD5 (a.txt) = {sum}"),
            format!("{sum}\n"),
        ] {
            assert_eq!(find(&text, "/a.txt", "a.txt").as_deref(), Some(sum), "{text}");
        }
        assert_eq!(find(&format!("{sum}  b.txt"), "/a.txt", "a.txt"), None);
    }

    #[test]
    fn the_line_that_names_most_of_the_path_wins() {
        let sum = |digit: &str| digit.repeat(32);
        let text = format!(
            "{} arm/a\n{} x86/a\n{} a\n{} dist/b c\n{} saved",
            sum("1"),
            sum("2"),
            sum("3"),
            sum("4"),
            sum("5")
        );
        for (path, name, digit) in
            [("/v1/x86/a", "a", "2"), ("/v1/a", "saved", "3"), ("/b c", "b c", "4"), ("/get", "saved", "5")]
        {
            assert_eq!(find(&text, path, name), Some(sum(digit)), "{path}");
        }
    }
}
