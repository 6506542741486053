//! Removal of credentials from the URLs that errors quote.
//!
//! Clients already hide the values of variables and tokens. A URL comes from the job file, which a purge deletes and a record outlives.

/// Returns a text whose URLs have no user, password or query.
pub(crate) fn without_url_credentials(text: &str) -> String {
    let (mut redacted, mut rest) = (String::with_capacity(text.len()), text);
    while let Some((before, after)) = rest.split_once("://") {
        let end = after.find(|character: char| character.is_whitespace() || character == '"');
        let (url, following) = after.split_at(end.unwrap_or(after.len()));

        let authority = url.split('/').next().unwrap_or(url);
        let url = authority.rfind('@').map_or(url, |at| &url[at + 1..]);
        redacted.extend([before, "://", url.split('?').next().unwrap_or(url)]);
        rest = following;
    }
    redacted + rest
}
