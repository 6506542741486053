//! The request that follows a redirect, and which of the job's credentials it may carry.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use ureq::http::Uri;
use url::{Position, Url};

use crate::error::FetchError;
use crate::source::Address;

/// The characters that a query cannot have on the wire.
const QUERY: &AsciiSet = &CONTROLS.add(b'"').add(b'<').add(b'>');

/// One request on the way to a file.
pub(super) struct Hop {
    pub(super) url: String,
    headers: BTreeMap<String, String>,
    /// The `Authorization` for the user and password of the first URL.
    login: Option<String>,
}

impl Hop {
    pub(super) fn first(address: &Address, headers: &BTreeMap<String, String>) -> Self {
        let has_own = headers.keys().any(|name| name.eq_ignore_ascii_case("authorization"));
        let login = address.user().filter(|_| !has_own).map(|mut user| {
            if !user.contains(&b':') {
                user.push(b':');
            }
            format!("Basic {}", STANDARD.encode(user))
        });
        Self { url: address.without_user().to_string(), headers: headers.clone(), login }
    }

    pub(super) fn headers(&self) -> impl Iterator<Item = (&str, &str)> {
        let login = self.login.as_deref().map(|login| ("authorization", login));
        login.into_iter().chain(self.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())))
    }

    /// Returns the request for the `location` of a redirect. What it leaves behind does not return on a later one.
    ///
    /// # Errors
    /// The location is no HTTP URL.
    pub(super) fn follow(mut self, location: &str) -> Result<Self, FetchError> {
        let invalid = |error| FetchError::Unavailable(format!("invalid redirect: {error}"));
        let from = Url::parse(&self.url).map_err(invalid)?;
        let location = location.split_once('#').map_or(location, |(location, _)| location);
        let (path, query) = location.split_at(location.find('?').unwrap_or(location.len()));
        let to = from.join(&path.replace('\\', "%5C")).map_err(invalid)?;
        if !matches!(to.scheme(), "http" | "https") {
            return Err(FetchError::Unusable(format!("a redirect leads to a {}: URL", to.scheme())));
        }

        let is_same_host = from.host() == to.host();
        let is_upgrade = is_same_host && (from.scheme(), to.scheme()) == ("http", "https");
        // Another port of the host may be somebody else's.
        if (from.origin() != to.origin() && !is_upgrade) || !to.username().is_empty() {
            self.login = None;
        }
        self.headers.retain(|name, _| match name.to_ascii_lowercase().as_str() {
            // Job files written for Nomad rely on these headers at other ports.
            "authorization" | "cookie" => is_upgrade || (is_same_host && from.scheme() == to.scheme()),
            "host" => is_same_host,
            _ => true,
        });

        // Path and query stay as they are written where they can, since a signature may cover them.
        let written = absolute(path);
        let path = written.as_ref().map_or(to.path(), Uri::path);
        let query = utf8_percent_encode(query, QUERY).to_string().replace(' ', "+");
        Ok(Self { url: format!("{}{path}{query}", &to[..Position::BeforePath]), ..self })
    }
}

/// Parses a location whose path does not depend on that of the request.
fn absolute(location: &str) -> Option<Uri> {
    let is_path = location.starts_with('/') && !location.starts_with("//");
    location.parse().ok().filter(|uri: &Uri| is_path || uri.scheme().is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hop(url: &str) -> Hop {
        let headers =
            ["Authorization", "Cookie", "Host", "X-Own"].map(|name| (name.to_owned(), String::new()));
        Hop { url: url.to_owned(), headers: headers.into(), login: Some(String::new()) }
    }

    fn carried(hop: &Hop) -> String {
        let login = hop.login.iter().map(|_| "login");
        login.chain(hop.headers.keys().map(String::as_str)).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn credentials_stay_with_their_server() {
        for (from, location, expected) in [
            ("http://a/x", "/y", "login Authorization Cookie Host X-Own"),
            ("http://a/x", "http://A:80/y", "login Authorization Cookie Host X-Own"),
            ("http://a:81/x", "https://a:82/y", "login Authorization Cookie Host X-Own"),
            ("http://a/x", "http://a:81/y", "Authorization Cookie Host X-Own"),
            ("https://a/x", "https://a:81/y", "Authorization Cookie Host X-Own"),
            ("http://a/x", "http://other:pw@a/y", "Authorization Cookie Host X-Own"),
            ("https://a/x", "http://a/y", "Host X-Own"),
            ("http://a/x", "https://b/y", "X-Own"),
            ("http://a/x", "//a.b/y", "X-Own"),
        ] {
            assert_eq!(carried(&hop(from).follow(location).unwrap()), expected, "{from} to {location}");
        }

        let back = hop("http://a/x").follow("http://b/").unwrap().follow("http://a/y").unwrap();
        assert_eq!(carried(&back), "X-Own");
    }

    #[test]
    fn a_location_is_relative_to_its_request_and_keeps_its_escapes() {
        let target = |location| hop("http://a:81/d/x?q").follow(location).map(|hop| hop.url);
        assert_eq!(target("../a b?s=a%2Fb'c d#part").unwrap(), "http://a:81/a%20b?s=a%2Fb'c+d");
        assert_eq!(target("/g/%2e%2e/a?\"b\"").unwrap(), "http://a:81/g/%2e%2e/a?%22b%22");
        assert_eq!(target(r"/\b/c").unwrap(), r"http://a:81/\b/c");
        assert_eq!(target("https://b").unwrap(), "https://b/");
        assert_eq!(target("?r").unwrap(), "http://a:81/d/x?r");
        assert_eq!(target("file:///etc/passwd").unwrap_err().to_string(), "a redirect leads to a file: URL");
    }
}
