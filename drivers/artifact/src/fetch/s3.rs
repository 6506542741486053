//! Objects of S3 and of what speaks like it, one or all below a prefix.
//!
//! Credentials come from the options of the artifact, then from the environment that the operator passes on; without
//! any the request is not signed, which is enough for what is public.

use std::path::Path;

use jiff::Timestamp;

use super::content_encoding::Decoding;
use super::http::Http;
use super::sign::{Credentials, headers};
use crate::error::FetchError;
use crate::request::Limits;
use crate::source::{Address, Source};
use crate::unpack::Tree;

/// Downloads one object.
pub(super) fn object(source: &Source, http: &Http, to: &Path, limit: u64) -> Result<(), FetchError> {
    let (address, credentials) = prepare(source);
    let done = http.download(
        &address,
        &headers(&address, &credentials, Timestamp::now()),
        Decoding::Never,
        to,
        limit,
    );
    done.map_err(|error| explain(error, &credentials))
}

/// Reads a short object.
pub(super) fn text(source: &Source, http: &Http) -> Result<String, FetchError> {
    let (address, credentials) = prepare(source);
    let text = http.text(&address, &headers(&address, &credentials, Timestamp::now()));
    text.map_err(|error| explain(error, &credentials))
}

/// Says how to give credentials where they are missing.
fn explain(error: FetchError, credentials: &Credentials) -> FetchError {
    match error {
        FetchError::Unavailable(text) if text.ends_with(": 403") && credentials.key_id.is_empty() => {
            FetchError::Unavailable(format!(
                "{text}: the request was not signed. Give aws_access_key_id and aws_access_key_secret in the options of the \
                 artifact, or name AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in client.artifact.set_environment_variables; \
                 credentials of the machine's own role are not used"
            ))
        }
        other => other,
    }
}

/// Downloads every object below a prefix, within the budget of an archive.
pub(super) fn directory(source: &Source, http: &Http, to: &Path, limits: &Limits) -> Result<(), FetchError> {
    let (address, credentials) = prepare(source);
    let (bucket, prefix) = split_bucket(&address);
    let prefix = if prefix.is_empty() { prefix } else { format!("{}/", prefix.trim_end_matches('/')) };
    let mut tree = Tree::create(to, limits)?;
    let mut next: Option<String> = None;
    let mut found = false;
    loop {
        let mut list = Address { path: bucket.clone(), query: Vec::new(), ..address.clone() };
        let mut ask = |key: &str, value: &str| list.query.push((key.to_owned(), value.to_owned()));
        next.iter().for_each(|token| ask("continuation-token", token));
        ask("list-type", "2");
        ask("prefix", &prefix);
        let page = http.text(&list, &headers(&list, &credentials, Timestamp::now()));
        let page = page.map_err(|error| explain(error, &credentials))?;
        for key in values(&page, "Key").filter(|key| !key.ends_with('/')) {
            found = true;
            let path = format!("{}/{}", bucket.trim_end_matches('/'), encoded(&key));
            let object = Address { path, query: Vec::new(), ..address.clone() };
            let mut body =
                http.open(&object, &headers(&object, &credentials, Timestamp::now()), Decoding::Never)?;
            let name = key.strip_prefix(&prefix).unwrap_or(&key);
            tree.file(Path::new(name), 0o644, &mut body)?;
        }
        next = values(&page, "NextContinuationToken").next();
        if next.is_none() {
            break;
        }
    }
    if found { Ok(()) } else { Err(FetchError::Unavailable(format!("{address} names no object"))) }
}

fn encoded(key: &str) -> String {
    use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
    const KEY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~').remove(b'/');
    utf8_percent_encode(key, KEY).to_string()
}

fn prepare(source: &Source) -> (Address, Credentials) {
    let mut address = source.address.clone();
    let mut option = |name: &str, variable: &str| {
        let given = address.take(name).filter(|value| !value.is_empty());
        given.or_else(|| std::env::var(variable).ok()).unwrap_or_default()
    };
    let key_id = option("aws_access_key_id", "AWS_ACCESS_KEY_ID");
    let secret = option("aws_access_key_secret", "AWS_SECRET_ACCESS_KEY");
    let session = option("aws_access_token", "AWS_SESSION_TOKEN");
    let region = option("region", "AWS_REGION");
    if let Some(version) = address.take("version") {
        address.query.push(("versionId".to_owned(), version));
    }
    if !key_id.is_empty() {
        // The path must be sent as it is signed: S3 takes a bare `+` for a space.
        address.path = encoded(&address.decoded_path());
    }
    let region = if region.is_empty() { region_of(address.host()) } else { region };
    (address, Credentials { key_id, secret, session, region })
}

/// `s3-eu-west-1.amazonaws.com`, `bucket.s3.eu-west-1.amazonaws.com`; elsewhere and without one `us-east-1`.
fn region_of(host: &str) -> String {
    let own = host.strip_suffix(".amazonaws.com").unwrap_or_default();
    let after = own.rsplit_once("s3").map(|(_, after)| after.trim_start_matches(['-', '.']));
    after.filter(|region| region.contains('-')).unwrap_or("us-east-1").to_owned()
}

/// The path of the bucket, and the key in it. Only Amazon has buckets in the name of the host.
fn split_bucket(address: &Address) -> (String, String) {
    let path = address.decoded_path();
    let key = path.trim_start_matches('/');
    let in_host = address.host().ends_with(".amazonaws.com") && !address.host().starts_with("s3");
    if in_host {
        return ("/".to_owned(), key.to_owned());
    }
    let (bucket, key) = key.split_once('/').unwrap_or((key, ""));
    (format!("/{bucket}"), key.to_owned())
}

/// The texts of an element in an answer.
fn values<'a>(page: &'a str, element: &str) -> impl Iterator<Item = String> + use<'a> {
    let (open, close) = (format!("<{element}>"), format!("</{element}>"));
    let mut rest = page;
    std::iter::from_fn(move || {
        let start = rest.find(&open)? + open.len();
        let end = start + rest[start..].find(&close)?;
        let text = &rest[start..end];
        rest = &rest[end..];
        Some(unescape(text))
    })
}

/// Replaces XML's character references.
fn unescape(text: &str) -> String {
    let mut parts = text.split('&');
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let reference = part.split_once(';').and_then(|(name, rest)| Some((character(name)?, rest)));
        let (first, rest) = reference.unwrap_or(('&', part));
        plain.push(first);
        plain.push_str(rest);
    }
    plain
}

fn character(reference: &str) -> Option<char> {
    match reference {
        "lt" => Some('<'),
        "gt" => Some('>'),
        "quot" => Some('"'),
        "apos" => Some('\''),
        "amp" => Some('&'),
        _ => {
            let number = reference.strip_prefix('#')?;
            let (digits, radix) = number.strip_prefix('x').map_or((number, 10), |digits| (digits, 16));
            char::from_u32(u32::from_str_radix(digits, radix).ok()?)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn regions_and_buckets_are_found_in_addresses() {
        for (text, region, bucket, key) in [
            ("s3::https://s3.amazonaws.com/b/k/l", "us-east-1", "/b", "k/l"),
            ("s3::https://s3-eu-west-1.amazonaws.com/b/k", "eu-west-1", "/b", "k"),
            ("b.s3.eu-west-1.amazonaws.com/k", "eu-west-1", "/", "k"),
            ("s3://b.s3-us-west-2.amazonaws.com/k", "us-west-2", "/", "k"),
            ("s3::http://127.0.0.1:9000/b/k?region=x", "x", "/b", "k"),
        ] {
            let source = Source::parse(text, &std::collections::BTreeMap::new()).expect(text);
            let (address, credentials) = prepare(&source);
            assert_eq!(credentials.region, region, "{text}");
            assert_eq!(split_bucket(&address), (bucket.to_owned(), key.to_owned()), "{text}");
        }
        let page = "<a><Key>x&amp;lt;</Key><Key>&#39;&#xFC;&y;&</Key></a>";
        assert_eq!(values(page, "Key").collect::<Vec<_>>(), ["x&lt;", "'ü&y;&"]);
    }
}
