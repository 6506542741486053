//! Sources of artifacts, in go-getter's notation: `git::https://host/repo//dir?ref=v1`.
//!
//! Options of the job are added to those of the address; `archive`, `checksum` and `filename` are ours and never sent.
//! Mercurial and Google's storage are not fetched from; their addresses are refused with the reason.

mod address;
mod detect;

use std::collections::BTreeMap;

pub(crate) use address::Address;

use crate::error::FetchError;
use crate::unpack::Packing;

/// The protocol that fetches a source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Getter {
    /// HTTP and HTTPS.
    Http,
    /// The `git` program.
    Git,
    /// S3 and what speaks like it.
    S3,
    /// The host's own files, as far as the operator opens them.
    File,
}

/// The parsed source of an artifact.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Source {
    /// The protocol that fetches it.
    pub(crate) getter: Getter,
    /// The address, without what is ours.
    pub(crate) address: Address,
    /// The part that is wanted; empty for everything. May have `*` and `?`.
    pub(crate) subdir: String,
    /// Its archive or compression format.
    pub(crate) packing: Option<Packing>,
    /// `type:hex`, `file:address`, or empty.
    pub(crate) checksum: String,
    /// Name of the downloaded file.
    pub(crate) file_name: String,
}

impl Source {
    /// Reads an address with the options of its job.
    pub(crate) fn parse(text: &str, options: &BTreeMap<String, String>) -> Result<Self, FetchError> {
        let (forced, rest) = split_forced(text);
        let detected = detect::complete(rest);
        let (found, rest) = split_forced(&detected);
        let (rest, subdir) = split_subdir(rest);
        let mut address = Address::parse(&rest)
            .ok_or_else(|| FetchError::Unusable(format!("{text:?} is not a valid download URL")))?;
        let getter = getter(forced.or(found).unwrap_or(&address.scheme))?;
        // `s3` names who fetches; the other side speaks HTTP.
        if getter == Getter::S3 && address.scheme == "s3" {
            "https".clone_into(&mut address.scheme);
        }
        for (key, value) in options {
            address.query.retain(|(own, _)| own != key);
            address.query.push((key.clone(), value.clone()));
        }
        let packing = packing(&mut address)?;
        let checksum = address.take("checksum").unwrap_or_default();
        let named = address.take("filename").filter(|name| !name.is_empty());
        let file_name = named.unwrap_or_else(|| address.base_name());
        if file_name.contains('/') || matches!(file_name.as_str(), "." | "..") {
            return Err(FetchError::Unusable(format!("{file_name:?} is not a valid file name")));
        }
        Ok(Self { getter, address, subdir, packing, checksum, file_name })
    }
}

/// Splits `git::rest`.
fn split_forced(text: &str) -> (Option<&str>, &str) {
    match text.split_once("::") {
        Some((name, rest)) if !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric()) => {
            (Some(name), rest)
        }
        _ => (None, text),
    }
}

/// Splits `https://host/path//subdir?query` into the address without the part, and the part.
fn split_subdir(text: &str) -> (String, String) {
    let (path, query) = text.split_once('?').map_or((text, None), |(path, query)| (path, Some(query)));
    let start = path.find("://").map_or(0, |at| at + 3);
    let Some(at) = path[start..].find("//") else { return (text.to_owned(), String::new()) };
    let (before, part) = (&path[..start + at], path[start + at..].trim_matches('/'));
    let query = query.map(|query| format!("?{query}")).unwrap_or_default();
    (format!("{before}{query}"), part.to_owned())
}

fn getter(name: &str) -> Result<Getter, FetchError> {
    match name {
        "http" | "https" => Ok(Getter::Http),
        "git" => Ok(Getter::Git),
        "s3" => Ok(Getter::S3),
        "file" => Ok(Getter::File),
        "hg" | "gcs" => Err(FetchError::Unusable(format!(
            "artifacts by {name:?} are not supported; http, https, git, s3 and file are"
        ))),
        other => Err(FetchError::Unusable(format!("download not supported for scheme {other:?}"))),
    }
}

fn packing(address: &mut Address) -> Result<Option<Packing>, FetchError> {
    match address.take("archive").as_deref() {
        None | Some("") => Ok(Packing::of_name(&address.path)),
        Some("false" | "0" | "f" | "F" | "FALSE" | "False") => Ok(None),
        Some(name) => {
            let unknown = || FetchError::Unusable(format!("archive {name:?} is not known"));
            Packing::of_name(&format!("x.{name}")).ok_or_else(unknown).map(Some)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> String {
        match Source::parse(text, &BTreeMap::new()) {
            Err(error) => error.to_string(),
            Ok(source) => {
                let Source { getter, address, subdir, packing, checksum, file_name } = source;
                format!("{getter:?} {address} sub={subdir} {packing:?} sum={checksum} name={file_name}")
            }
        }
    }

    #[test]
    fn addresses_are_read_as_go_getter_does() {
        for (text, expected) in [
            ("https://a.b/x.tar.gz", "Http https://a.b/x.tar.gz sub= Some(Tar(Gzip)) sum= name=x.tar.gz"),
            (
                "https://a.b/x.tar.gz?archive=false&v=1&checksum=md5:00",
                "Http https://a.b/x.tar.gz?v=1 sub= None sum=md5:00 name=x.tar.gz",
            ),
            ("https://a.b/x?archive=zip&filename=y", "Http https://a.b/x sub= Some(Zip) sum= name=y"),
            (
                "https://a.b/x.zip//in/ner?k=v",
                "Http https://a.b/x.zip?k=v sub=in/ner Some(Zip) sum= name=x.zip",
            ),
            ("git::https://a.b/r.git//d?ref=v1", "Git https://a.b/r.git?ref=v1 sub=d None sum= name=r.git"),
            ("git@a.b:o/r.git", "Git ssh://git@a.b/o/r.git sub= None sum= name=r.git"),
            ("github.com/o/r//d?ref=m", "Git https://github.com/o/r.git?ref=m sub=d None sum= name=r.git"),
            ("s3::https://s3.amazonaws.com/b/k", "S3 https://s3.amazonaws.com/b/k sub= None sum= name=k"),
            (
                "s3://b.s3-us-west-2.amazonaws.com/k.txt",
                "S3 https://b.s3-us-west-2.amazonaws.com/k.txt sub= None sum= name=k.txt",
            ),
            ("b.s3.amazonaws.com/k.txt", "S3 https://b.s3.amazonaws.com/k.txt sub= None sum= name=k.txt"),
            ("/srv/x.xz", "File file:///srv/x.xz sub= Some(One(Xz)) sum= name=x.xz"),
            ("ftp://a/b", "download not supported for scheme \"ftp\""),
            ("hg::http://a/b", "artifacts by \"hg\" are not supported; http, https, git, s3 and file are"),
            ("https://a.b/x?filename=../y", "\"../y\" is not a valid file name"),
            ("https://a.b/x?archive=rar", "archive \"rar\" is not known"),
            ("", "\"\" is not a valid download URL"),
        ] {
            assert_eq!(read(text), expected, "{text}");
        }
        let options = BTreeMap::from([("ref".to_owned(), "v2".to_owned())]);
        let source = Source::parse("git::https://a.b/r?ref=v1", &options).expect("source");
        assert_eq!(source.address.query, [("ref".to_owned(), "v2".to_owned())]);
    }
}
